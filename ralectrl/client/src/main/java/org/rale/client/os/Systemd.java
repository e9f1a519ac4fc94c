package org.rale.client.os;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.rale.client.output.Failure;
import org.rale.settings.AtomicFile;

/** This machine's systemd, as the commands that set up a node or a server use it. */
public final class Systemd {
  /** Has the administrator's units, drop-in files, and the links that start units at boot. */
  public static final Path UNITS = Path.of("/etc/systemd/system");

  /** Runs a command, with the calling program's environment and time limit. */
  public interface Launcher {
    Subprocess.Result run(List<String> command) throws Failure, IOException;
  }

  private final Launcher launcher;

  public Systemd(Launcher launcher) {
    this.launcher = launcher;
  }

  /** Returns whether systemd has booted this machine, by the test of sd_booted(3). */
  public static boolean isPresent() {
    return Files.isDirectory(Path.of("/run/systemd/system"));
  }

  public boolean isActive(String unit) throws Failure {
    return run("is-active", "--quiet", unit).succeeded();
  }

  public boolean isEnabled(String unit) throws Failure {
    return run("is-enabled", unit).out().strip().equals("enabled");
  }

  /** Returns the value of a unit's property; empty if systemd does not answer. */
  public String property(String unit, String name) throws Failure {
    return run("show", "--value", "-p", name, "--", unit).out().strip();
  }

  /** Runs systemctl, which may fail. */
  public Subprocess.Result run(String... arguments) throws Failure {
    try {
      return launcher.run(Stream.concat(Stream.of("systemctl"), Stream.of(arguments)).toList());
    } catch (IOException e) {
      throw Failure.failed("could not run systemctl: " + e.getMessage(), "Check PATH.");
    }
  }

  /** Runs systemctl, which must succeed. */
  public void require(String... arguments) throws Failure {
    Subprocess.Result result = run(arguments);
    if (!result.succeeded()) {
      throw Failure.failed(
              "systemctl " + String.join(" ", arguments) + " failed",
              "Correct that, and repeat the command.")
          .with(result.errorLines());
    }
  }

  /** Runs {@code systemctl enable} or {@code disable}, and makes its effect durable. */
  public void changeLinks(String... arguments) throws Failure {
    require(arguments);
    try {
      syncLinks();
    } catch (IOException e) {
      throw Failure.failed(
          "could not sync the links of systemd's units: " + e.getMessage(),
          "Check the disk, and repeat the command.");
    }
  }

  /**
   * systemd leaves this to the kernel. A unit's file decides which targets get links, so all of
   * them are synced.
   */
  private static void syncLinks() throws IOException {
    if (!Files.isDirectory(UNITS)) {
      return;
    }
    try (DirectoryStream<Path> targets =
        Files.newDirectoryStream(UNITS, "*.{wants,requires,upholds}")) {
      for (Path target : targets) {
        if (Files.isDirectory(target)) {
          AtomicFile.syncDirectory(target);
        }
      }
    }
    AtomicFile.syncDirectory(UNITS);
  }
}
