package org.rale.pg;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.rale.Build;
import org.rale.InstalledFiles;
import org.rale.client.os.Preloader;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.ShutdownAction;
import org.rale.pg.cli.ClusterCommand;
import org.rale.pg.cli.CommandTable;
import org.rale.pg.cli.ParsedCommand;
import org.rale.pg.cli.ReleaseCommand;
import org.rale.pg.cli.RunCommand;
import org.rale.pg.cli.SetupCommand;
import org.rale.pg.cli.Subcommand;
import org.rale.pg.cli.Terminal;
import org.rale.pg.loop.AgentLoop;
import org.rale.pg.loop.CaretakerLoop;
import org.rale.pg.server.fencing.CaretakerProcess;

/** The main class of rale-pg. */
public final class Main {
  private Main() {}

  /** Runs a command, and ends the process with its exit code. */
  public static void main(String[] words) throws InterruptedException {
    InstalledFiles.avoidSpawnHelper();
    Terminal terminal = new Terminal(System.in, utf8(FileDescriptor.out), utf8(FileDescriptor.err));
    ShutdownAction.exit(run(List.of(words), terminal));
  }

  private static int run(List<String> words, Terminal terminal) throws InterruptedException {
    ParsedCommand arguments;
    try {
      arguments = ParsedCommand.parse(words, System.getenv("RALE_PG_CONFIG"));
    } catch (Failure e) {
      return terminal.reportUsage(e);
    }
    try {
      return run(arguments, terminal);
    } catch (Failure e) {
      return terminal.report(e);
    }
  }

  private static int run(ParsedCommand arguments, Terminal terminal)
      throws Failure, InterruptedException {
    Subcommand command = CommandTable.find(arguments.verb());
    int code = ExitCode.DONE;
    // Linking a switch would slow every command. ArchitectureTest checks that no kind is missing.
    if (arguments.help()) {
      terminal.out().print(CommandTable.help(arguments.verb()));
    } else if (arguments.version()) {
      terminal.out().println(Build.CURRENT.versionLine("rale-pg"));
    } else if (command instanceof RunCommand) {
      return AgentLoop.run(arguments.config(), terminal.out());
    } else if (arguments.verb().equals(CaretakerProcess.VERB)) {
      return CaretakerLoop.run(arguments.config(), terminal);
    } else if (arguments.verb().startsWith("_")) {
      throw ParsedCommand.unknownCommand(arguments.verb());
    } else if (command instanceof SetupCommand setup) {
      setup.execute(arguments, terminal, AgentLoop.scripts());
    } else if (command instanceof ReleaseCommand release) {
      release.execute(arguments, terminal);
    } else if (command instanceof ClusterCommand cluster) {
      for (Preloader preloader : Preloader.values()) {
        preloader.start();
      }
      code = cluster.execute(arguments, terminal);
    } else if (command != null) {
      throw new IllegalStateException("unexpected " + command);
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
