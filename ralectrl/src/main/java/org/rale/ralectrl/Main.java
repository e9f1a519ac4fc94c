package org.rale.ralectrl;

import java.io.BufferedInputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.util.Locale;
import org.rale.InstalledFiles;
import org.rale.client.os.Preloader;
import org.rale.client.output.ShutdownAction;

/** The main class of ralectrl. */
public final class Main {
  /** Set by scripts/ralectrl if standard error is a terminal, because Java can't tell. */
  private static final String TERMINAL_PROPERTY = "rale.terminal";

  private Main() {}

  /**
   * Runs the program, and ends the process with an exit code of {@link
   * org.rale.client.output.ExitCode}.
   */
  public static void main(String[] arguments) {
    InstalledFiles.avoidSpawnHelper();
    // Scripts read the output, so its digits must not follow the caller's locale. For this locale
    // alone, Java also formats a number without loading its locale data.
    Locale.setDefault(Locale.US);
    Preloader.begin(arguments);
    Ralectrl program =
        new Ralectrl(
            System.getenv(),
            new BufferedInputStream(new FileInputStream(FileDescriptor.in)),
            new FileOutputStream(FileDescriptor.out),
            new FileOutputStream(FileDescriptor.err),
            Boolean.getBoolean(TERMINAL_PROPERTY));
    ShutdownAction.exit(program.run(arguments));
  }
}
