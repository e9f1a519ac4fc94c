package org.rale.pg.setup;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;
import org.rale.pg.host.Processes;
import org.rale.pg.managers.Managers;
import org.rale.pg.managers.Program;

/**
 * Refuses a set-up while another manager would restart the server, or promote a standby.
 *
 * @param patroniStopped whether a {@link PatroniTakeover} has made sure of the other servers
 */
record ManagerCheck(
    DraftSettings draft, LocalRaled raled, SetupListener listener, boolean patroniStopped) {
  /** These become the parent of a daemon without supervising it. */
  private static final Set<String> REAPERS =
      Set.of("systemd", "init", "tini", "docker-init", "dumb-init");

  private static final String SESSIONS =
      """
      select min(application_name) from pg_stat_activity where backend_type = 'client backend'
        and application_name in ('Patroni', 'Patroni heartbeat', 'Patroni restapi', 'repmgr', 'repmgrd')
      """;

  /** Checks a data directory, which may be empty. The set-up itself disables a package's unit. */
  void requireNone(Path data) throws Failure {
    Managers managers = new Managers(data, draft.file);
    for (Managers.Manager each :
        Stream.concat(managers.running().stream(), managers.atBoot().stream()).toList()) {
      if (!each.isPackagedUnit()) {
        throw refusal(each.problem(), each.remedy());
      }
    }
  }

  /** Checks a database that the set-up is about to stop. */
  void requireNone(Database database) throws Failure {
    requireNone(database.data());
    if (database.isRunning()) {
      requireNoSupervisor(database);
      // A manager in a container, or on another machine, shows only by its session.
      String session = database.query("postgres", SESSIONS).out().strip();
      if (!session.isEmpty()) {
        throw refusal(
            session + " is connected to " + database, "Stop and disable it on every server.");
      }
    }
    if (!patroniStopped && Program.PATRONI.hasUsed(database.data())) {
      List<String> members = new RemotePatroni(database, raled).running();
      if (!members.isEmpty()) {
        throw refusal(
            "Patroni still manages this database, at " + String.join(", ", members),
            Program.PATRONI.remedy);
      }
    }
    for (Program program : Program.values()) {
      if (program.hasUsed(database.data()) && !(patroniStopped && program == Program.PATRONI)) {
        listener.warn(
            program.title
                + " has managed this database: it must be stopped and disabled on all other servers"
                + " too");
      }
    }
  }

  private static void requireNoSupervisor(Database database) throws Failure {
    long pid =
        Text.number(
            database.postgres().read(database.data().resolve("postmaster.pid")).split("\n", 2)[0]);
    long parent = Processes.status(pid).parent();
    String name = Processes.read(parent, "comm").strip();
    if (parent > 1 && !REAPERS.contains(name) && !isAncestor(parent)) {
      throw refusal(
          "%s (process %d) supervises %s".formatted(name, parent, database),
          "Stop PostgreSQL through that program, and keep it from starting PostgreSQL again.");
    }
    Matcher unit =
        Pattern.compile("(?m)/([^/\\n]+\\.service)$").matcher(Processes.read(pid, "cgroup"));
    if (unit.find()
        && !Managers.isPackagedUnit(unit.group(1))
        && Text.number(Account.SYSTEMD.property(unit.group(1), "MainPID")) == pid) {
      throw refusal(
          unit.group(1) + " supervises " + database,
          "Run as root: systemctl disable --now " + unit.group(1));
    }
  }

  /** The shell that waits for this command can't restart a server meanwhile. */
  private static boolean isAncestor(long pid) {
    return Stream.iterate(
            ProcessHandle.current().pid(),
            each -> each > 0,
            each -> Processes.status(each).parent())
        .anyMatch(each -> each == pid);
  }

  private static Failure refusal(String problem, String remedy) {
    return Failure.failed(problem + "; nothing was changed", remedy);
  }
}
