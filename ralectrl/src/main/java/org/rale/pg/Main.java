package org.rale.pg;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.rale.Build;
import org.rale.InstalledFiles;
import org.rale.pg.cli.Arguments;
import org.rale.pg.cli.Commands;
import org.rale.pg.cli.Terminal;
import org.rale.pg.setup.Setup;
import org.rale.ralectrl.Preloader;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.output.ShutdownAction;

/** The main class of rale-pg. */
public final class Main {
  private Main() {}

  /** Runs a command, and ends the process with its exit code. */
  public static void main(String[] words) throws InterruptedException {
    InstalledFiles.avoidSpawnHelper();
    Terminal terminal = new Terminal(System.in, utf8(FileDescriptor.out), utf8(FileDescriptor.err));
    int code;
    try {
      code = run(Arguments.parse(List.of(words), System.getenv("RALE_PG_CONFIG")), terminal);
    } catch (Failure e) {
      code = terminal.report(e);
    }
    ShutdownAction.exit(code);
  }

  private static int run(Arguments arguments, Terminal terminal)
      throws Failure, InterruptedException {
    int code = ExitCode.DONE;
    if (arguments.verb().equals("run")) {
      return AgentLoop.run(arguments.config(), terminal.out());
    } else if (arguments.verb().startsWith("_")) {
      return ShellAgent.answer(arguments, terminal.out());
    } else if (arguments.verb().equals("setup")) {
      code = Setup.run(arguments, terminal, AgentLoop.scripts());
    } else if (arguments.verb().equals("--help")) {
      terminal.out().print(Arguments.USAGE);
    } else if (arguments.verb().equals("--version")) {
      terminal.out().println(Build.CURRENT.versionLine("rale-pg"));
    } else {
      for (Preloader preloader : Preloader.values()) {
        preloader.start();
      }
      code = Commands.run(arguments, terminal);
    }
    if (code == ExitCode.DONE && terminal.out().checkError()) {
      terminal.err().println("rale-pg: could not write to standard output");
      return ExitCode.FAILED;
    }
    return code;
  }

  private static PrintStream utf8(FileDescriptor stream) {
    return new PrintStream(new FileOutputStream(stream), true, StandardCharsets.UTF_8);
  }
}
