package org.rale.ralectrl.commands;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.rale.InstalledFiles;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.WithReserve;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.client.syntax.ValueParser;
import org.rale.ralectrl.lock.LockedRun;
import org.rale.request.ErrorCode;

final class LockCommand implements Subcommand {
  private static final Option TTL =
      Option.text("SECONDS", "How long the lock outlives its holder, 1 to 86400 (10).", "--ttl");
  private static final Option WAIT =
      Option.text(
          "SECONDS", "How long to wait for the lock, 0 to 86400; 0 tries once (0).", "--wait");

  private static final Duration DEFAULT_TTL = Duration.ofSeconds(10);
  private static final String END_OF_OPTIONS = "--";

  private int exitCode;

  @Override
  public Syntax syntax() {
    return new Syntax(
        "LOCK",
        "run a command while holding a lock",
        List.of(
            "ralectrl [GLOBAL OPTIONS] LOCK NAME [--ttl SECONDS] [--wait SECONDS] -- COMMAND"
                + " [ARG...]"),
        List.of(
            "Runs a command while holding a cluster-wide exclusive lock: the key lock/NAME,"
                + " attached to a lease. The command has a session of its own. If the lease cannot"
                + " be renewed, all processes of that session receive TERM after 70 percent of the"
                + " TTL and KILL after 90 percent, before another client can acquire the lock. If"
                + " ralectrl is killed, they receive KILL at once. A daemon that has left the"
                + " session is left alone.",
            "INT and TERM are forwarded to the session, and HUP to the command's process group."
                + " The lock is released when that group has exited, or after a forwarded signal,"
                + " when the whole session has.",
            "The command inherits the caller's environment and descriptors. It also gets"
                + " RALE_LOCK_NAME, RALE_LOCK_KEY, RALE_LOCK_LEASE and RALE_LOCK_TOKEN, the"
                + " revision at which the lock was acquired (higher for each later holder).",
            "Exits with the command's exit code, with 128 + N if signal N terminated the"
                + " command, or with a message and one of these codes:",
            "2    usage error; the command was not started (also for 121, 125, 126 and 127)",
            "121  another client holds the lock, and --wait has expired",
            "122  the lock was lost before the command exited",
            "125  any other failure, such as no server reachable",
            "126  the command cannot be executed",
            "127  the command was not found"),
        new Syntax.Positions(
            "NAME -- COMMAND [ARG...]", "The lock's name, and the command to run."),
        List.of(TTL, WAIT));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    InstalledFiles.pin();
    LockedRun.Plan plan = plan(arguments);
    ClusterClient client =
        new ClusterClient(
            context.servers(),
            access(plan, context.access()),
            context.timeout(CommandContext.REQUEST_TIMEOUT));
    try {
      requireExecutable(plan.command().getFirst(), context.environment());
      exitCode = new LockedRun(plan, client, context.output()).run();
    } catch (Failure e) {
      if (e.exitCode() >= ExitCode.LOCK_IS_HELD) {
        throw e;
      }
      // Lower exit codes are reserved for the command.
      throw Failure.of(ExitCode.LOCK_FAILED, e.code(), e.text(), e.details(), e.hint());
    }
  }

  /** A higher limit takes a restart of each node, so no limit may refuse the lock for that. */
  private static ConnectionSecurity access(LockedRun.Plan plan, ConnectionSecurity access) {
    return plan.name().equals("rale-restart") ? new WithReserve(access) : access;
  }

  @Override
  public int exitCode() {
    return exitCode;
  }

  @Override
  public int passesOn(List<String> words) {
    return commandLength(words);
  }

  /** Returns how many words follow {@code --}. */
  static int commandLength(List<String> words) {
    int end = words.indexOf(END_OF_OPTIONS);
    return end < 0 ? 0 : words.size() - end - 1;
  }

  private static LockedRun.Plan plan(ParsedArguments arguments) throws Failure {
    int end = arguments.words().indexOf(END_OF_OPTIONS);
    if (end < 0) {
      throw CommandValues.usageError("LOCK", "-- is missing before the command");
    }
    int after = arguments.words().size() - end - 1;
    int before = arguments.positions().size() - after;
    if (before != 1) {
      throw CommandValues.usageError("LOCK", "expected 1 NAME before --, got " + before);
    }
    if (after == 0) {
      throw CommandValues.usageError("LOCK", "COMMAND is missing after --");
    }
    String name = ValueParser.notEmpty("NAME", arguments.positions().getFirst());
    KeyArguments.key(LockedRun.PREFIX + name);
    String ttl = arguments.text(TTL);
    String wait = arguments.text(WAIT);
    return new LockedRun.Plan(
        name,
        ttl == null ? DEFAULT_TTL : ValueParser.lockTtl("--ttl", ttl),
        wait == null ? Duration.ZERO : ValueParser.wait("--wait", wait),
        arguments.positions().subList(1, arguments.positions().size()));
  }

  /** Checks the command first, so that a typo does not cost a wait for the lock. */
  static void requireExecutable(String command, Map<String, String> environment) throws Failure {
    if ((command + environment.get("PATH")).indexOf('\uFFFD') >= 0) {
      // Java can't name such a file. If it is missing, setsid exits with the same codes.
      return;
    }
    boolean exists = false;
    for (Path path : candidates(command, environment)) {
      if (Files.isRegularFile(path) && Files.isExecutable(path)) {
        return;
      }
      exists |= !command.isEmpty() && Files.exists(path);
    }
    throw Failure.of(
        exists ? ExitCode.NOT_EXECUTABLE : ExitCode.COMMAND_NOT_FOUND,
        ErrorCode.BAD_REQUEST,
        exists
            ? "the command \"%s\" can't be executed".formatted(command)
            : "command \"%s\" not found".formatted(command),
        List.of(),
        "Specify an executable program; use sh -c for shell syntax.");
  }

  private static List<Path> candidates(String command, Map<String, String> environment) {
    List<Path> candidates = new ArrayList<>();
    String path = environment.getOrDefault("PATH", "/usr/bin:/bin");
    List<String> directories =
        command.contains("/") ? List.of("") : List.of(path.split(File.pathSeparator, -1));
    for (String directory : directories) {
      try {
        candidates.add(Path.of(directory, command));
      } catch (InvalidPathException _) {
        // There can be no file with an invalid path.
      }
    }
    return candidates;
  }
}
