package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.rale.client.config.ConfigFile;
import org.rale.client.config.DefaultNode;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.WithReserve;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.Option;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.Syntax;
import org.rale.ralectrl.doctor.Doctor;
import org.rale.ralectrl.doctor.DoctorReport;

final class DoctorCommand implements Subcommand {
  /** A TLS handshake and a login take seconds on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  // BESIDE-0.9: its manual begins each upgrade by hand with this option.
  private static final Option UPGRADE =
      Option.flag("Obsolete: an upgrade from release 0.9 locks no client out.", "--upgrade");

  private static final String NO_LOCKOUT =
      "Nothing is known that would lock a client out when this node is restarted.";

  private int exitCode;

  @Override
  public Syntax syntax() {
    return new Syntax(
        "DOCTOR",
        "check the whole cluster, and say what to do",
        List.of("ralectrl [GLOBAL OPTIONS] DOCTOR"),
        List.of(
            "Asks every node, and checks the nodes, the number of voters, TCP and datagrams between"
                + " all nodes, versions, sync times, room, security, certificates, clients without"
                + " TLS or a login, and whether each PostgreSQL cluster could fail over. Each"
                + " finding is ok, a warning or a problem. Nothing is changed.",
            "Run it as root on a node, or elsewhere as a user who may read all keys. --timeout"
                + " limits each request (15).",
            "Exits with 0 if there is no problem, even with warnings; with 1 if there is one or the"
                + " login is refused; and with 3 if no node answers."),
        null,
        List.of(UPGRADE));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure, IOException {
    if (arguments.has(UPGRADE)) {
      context.output().line(context.output().isJson() ? "{\"status\":\"ok\"}" : NO_LOCKOUT);
      return;
    }
    Doctor doctor = new Doctor(new WithReserve(context.access()), context.timeout(TIMEOUT));
    DoctorReport report;
    try {
      report = examine(doctor, context);
    } catch (InterruptedException e) {
      throw new IllegalStateException("the main thread is never interrupted", e);
    }
    context.output().line(context.output().isJson() ? report.json() : report.text());
    exitCode = report.hasProblem() ? ExitCode.FAILED : ExitCode.DONE;
  }

  @Override
  public int exitCode() {
    return exitCode;
  }

  private static DoctorReport examine(Doctor doctor, CommandContext context)
      throws Failure, InterruptedException {
    try {
      return doctor.examine(context.servers());
    } catch (Failure e) {
      List<ServerAddress> others =
          e.exitCode() == ExitCode.UNAVAILABLE ? othersOfLocalNode(context) : List.of();
      if (others.isEmpty()) {
        throw e;
      }
      try {
        return doctor.examine(others);
      } catch (Failure again) {
        throw e.with(again.details());
      }
    }
  }

  /**
   * Returns the other members according to the file of this machine's node, if that was asked and
   * the file can be read.
   */
  private static List<ServerAddress> othersOfLocalNode(CommandContext context) throws Failure {
    String named = context.options().config();
    Path config =
        named != null
            ? Path.of(named)
            : ServerSelection.isNamed(context.options(), context.environment())
                ? null
                : DefaultNode.find(context.environment()).configuration();
    String data =
        config == null ? null : ConfigFile.read(config, context.environment()).setting("path");
    return data == null
        ? List.of()
        : RecordedMembers.others(Path.of(data, "cluster.db")).orElse(List.of());
  }
}
