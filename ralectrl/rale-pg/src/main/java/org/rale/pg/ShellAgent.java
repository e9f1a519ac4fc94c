package org.rale.pg;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.rale.pg.cli.Arguments;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.postgres.Text;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;

/**
 * Answers a shell agent of release 0.2 that still runs after its files were upgraded. It calls
 * rale-pg with an internal verb to start its guard or a job.
 */
final class ShellAgent {
  private static final Set<String> WHILE_DOWN = Set.of("_guard", "_clone", "_rewind", "_initdb");

  private ShellAgent() {}

  /** Returns the exit code. */
  static int answer(Arguments arguments, PrintStream out) throws Failure {
    if (arguments.verb().equals("_remove")) {
      // PostgreSQL is running, and the next agent removes the replaced directory.
      return ExitCode.DONE;
    }
    if (!WHILE_DOWN.contains(arguments.verb())) {
      throw Arguments.unknownCommand(arguments.verb());
    }
    Settings settings = Settings.read(arguments.config());
    Optional<ProcessHandle> agent = find(Sibling.LOCK.of(settings.dataDirectory()));
    try (AgentLog log =
        new AgentLog(
            out, AgentLog.Destination.ofDescriptor(1), settings.node(), settings.logLevel())) {
      log.logger()
          .error(
              "rale-pg was upgraded, and the previous agent can't start PostgreSQL or a job: "
                  + (agent.isPresent()
                      ? "stopping it, so that its supervisor starts the new one"
                      : "restart rale-pg"));
    }
    agent.ifPresent(ProcessHandle::destroy);
    return ExitCode.FAILED;
  }

  /** Returns the process that the lock file names, if it is an agent that has started this one. */
  private static Optional<ProcessHandle> find(Path lock) {
    try {
      long pid = Text.number(Files.readString(lock).strip());
      byte[] command = Files.readAllBytes(Path.of("/proc/" + pid + "/cmdline"));
      if (!new String(command, StandardCharsets.ISO_8859_1).contains("\0run\0")) {
        return Optional.empty();
      }
      Optional<ProcessHandle> ancestor = ProcessHandle.current().parent();
      while (ancestor.isPresent() && ancestor.get().pid() != pid) {
        ancestor = ancestor.get().parent();
      }
      return ancestor;
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
