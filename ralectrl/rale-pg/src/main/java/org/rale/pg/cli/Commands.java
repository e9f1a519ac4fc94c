package org.rale.pg.cli;

import java.time.ZoneId;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.rale.pg.admin.AgentRequests;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.ForcedFailover;
import org.rale.pg.admin.History;
import org.rale.pg.admin.Maintenance;
import org.rale.pg.admin.SystemAdoption;
import org.rale.pg.config.ClientSettings;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Diagnosis;
import org.rale.postgres.Key;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.ServerRequest;
import org.rale.postgres.SwitchoverRequest;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;

/** Calls the operation behind an administrator's command, and prints its result. */
public final class Commands implements ClusterAdmin.Listener {
  private static final int NO_PRIMARY = 3;

  /** These examine the agent's own way to raled, or its rights there. */
  private static final Set<String> AS_CONFIGURED =
      Set.of("check", "config", "shared-names", "backup", "restore", "upgrade");

  private final Arguments arguments;
  private final Terminal terminal;
  private final ClientSettings settings;

  private Commands(Arguments arguments, Terminal terminal) throws Failure {
    this.arguments = arguments;
    this.terminal = terminal;
    ClientSettings configured = ClientSettings.read(arguments.config());
    this.settings =
        AS_CONFIGURED.contains(arguments.verb())
            ? configured
            : configured.withLocalSocket(System.getenv());
  }

  /** Runs the command, and returns its exit code. */
  public static int run(Arguments arguments, Terminal terminal)
      throws Failure, InterruptedException {
    Commands commands = new Commands(arguments, terminal);
    try (ClusterAdmin admin = new ClusterAdmin(commands.settings, commands)) {
      try {
        return commands.dispatch(admin);
      } finally {
        admin.warnOfWrongCluster();
      }
    }
  }

  @Override
  public void note(String text) {
    terminal.note(text);
  }

  @Override
  public void interrupted() {
    note("interrupted; what the agent has begun is not undone");
    terminal.err().close();
  }

  private int dispatch(ClusterAdmin admin) throws Failure, InterruptedException {
    switch (arguments.verb()) {
      case "status" -> {
        return status(admin);
      }
      case "check" -> {
        return check(admin);
      }
      case "history" -> history(History.read(admin));
      case "switchover" -> switchover(admin);
      case "failover" -> failover(admin);
      case "restart" -> restart(admin);
      case "reload" ->
          new ServerRequests(admin, terminal.out()::println)
              .ask(ServerRequest.Verb.RELOAD, selectedServers(admin));
      case "config" ->
          new ConfigActions(arguments, terminal, settings, this, ConfigCompletion.Overrides.WARN)
              .run(admin);
      case "client-config" -> new ClientConfigOutput(arguments, terminal, settings).run(admin);
      case "shared-names" -> new SharedNamesCommand(arguments, terminal, settings, this).run(admin);
      case "pause" -> Maintenance.PAUSE.run(admin, Maintenance.PATIENCE);
      case "resume" -> Maintenance.RESUME.run(admin, Maintenance.PATIENCE);
      case "backup", "restore", "upgrade" -> operate(admin);
      case "reinit" -> reinit(admin);
      case "adopt" -> adopt(admin);
      case "forget" -> {
        admin.forget(arguments.node());
        terminal.out().println(arguments.node() + " is no longer part of the cluster");
      }
      default -> throw new IllegalArgumentException(arguments.verb());
    }
    return ExitCode.DONE;
  }

  private void operate(ClusterAdmin agents) throws Failure, InterruptedException {
    Dialog dialog = new Dialog(arguments, terminal);
    dialog.conduct(
        settings.cluster(),
        () -> {
          String action =
              arguments.verb().equals("backup") ? BackupActions.action(dialog) : arguments.verb();
          ClientSettings privileged =
              Administrator.settings(arguments, settings, agents, !action.equals("list"));
          try (ClusterAdmin admin = ClusterAdmin.patient(privileged, this)) {
            if (arguments.verb().equals("backup")) {
              new BackupActions(dialog, admin, privileged, this).run(action);
            } else {
              new CutoverDialog(dialog, admin, settings.cluster()).run();
            }
          }
        });
  }

  private int status(ClusterAdmin admin) throws Failure {
    ClusterState state = admin.state();
    StatusOutput output =
        new StatusOutput(
            settings.cluster(),
            state,
            admin.serverSettings(state),
            admin.configurationReports(state),
            admin.zoneObstacles(state));
    terminal.out().print(arguments.json() ? output.json() : output.text());
    return state.hasPrimary() ? ExitCode.DONE : NO_PRIMARY;
  }

  private int check(ClusterAdmin admin) {
    CheckOutput output = new CheckOutput(settings.cluster(), admin.check());
    terminal.out().print(arguments.json() ? output.json() : output.text());
    return output.level().exitCode;
  }

  private void history(History recorded) {
    HistoryOutput history = new HistoryOutput(recorded.changes(), recorded.incidents());
    String output =
        arguments.json() ? history.json(settings.cluster()) : history.text(ZoneId.systemDefault());
    terminal.out().print(output);
  }

  private void switchover(ClusterAdmin admin) throws Failure, InterruptedException {
    String standby = arguments.to().equals(SwitchoverRequest.ANY) ? "" : arguments.to();
    // Even an accepted warning names something that is about to stop working.
    Diagnosis diagnosis = Diagnosis.of(admin.state());
    Stream.concat(diagnosis.problems().stream(), diagnosis.accepted().stream())
        .filter(
            each ->
                each.code() == ProblemCode.SLOT_LOST_AT_FAILOVER
                    || each.code() == ProblemCode.AGENT_SETTING_DIFFERS)
        .forEach(each -> note("warning: " + each.summary()));
    new ServerRequests(admin, terminal.out()::println).switchOver(standby, arguments.force());
  }

  private void failover(ClusterAdmin admin) throws Failure, InterruptedException {
    ForcedFailover failover = ForcedFailover.plan(admin.state(), arguments.to());
    failover.consequences().forEach(terminal.out()::println);
    confirm("Promote " + arguments.to() + "?");
    failover.run(admin);
    terminal.out().println("primary is " + arguments.to());
  }

  private void restart(ClusterAdmin admin) throws Failure, InterruptedException {
    ServerRequests requests = new ServerRequests(admin, terminal.out()::println);
    if (arguments.all()) {
      requests.restartAll(selectedServers(admin), arguments.has(CommandTable.SWITCHOVER));
    } else {
      requests.ask(ServerRequest.Verb.RESTART, selectedServers(admin));
    }
  }

  private List<String> selectedServers(ClusterAdmin admin) throws Failure {
    if (arguments.all()) {
      ClusterState state = admin.state();
      for (String server : state.missing()) {
        note(server + " is skipped, because its agent is not running");
      }
      return AgentRequests.order(state);
    }
    String only = arguments.node().isEmpty() ? settings.node() : arguments.node();
    if (only.isEmpty()) {
      throw Failure.usage(settings.file() + " names no node", "Use --node NODE or --all.");
    }
    return List.of(only);
  }

  private void reinit(ClusterAdmin admin) throws Failure {
    ClusterState state = admin.reinit();
    String when =
        state.member(settings.node()) == null
            ? " when its agent runs"
            : state.has(Key.PAUSE) ? " after rale-pg resume" : "";
    note(settings.node() + " will be cloned" + when + "; rale-pg status shows the progress");
  }

  private void adopt(ClusterAdmin admin) throws Failure {
    SystemAdoption adoption = SystemAdoption.plan(admin);
    ClusterState state = adoption.state();
    terminal
        .out()
        .printf(
            """
            %s has the database system %s, and cluster %s has %s.
            If it is adopted, no server with the previous database can be promoted, and rows that only
            those servers have are no longer part of the cluster.
            """,
            adoption.dataDirectory(),
            adoption.system(),
            settings.cluster(),
            state.system().isEmpty() ? "none" : state.system());
    confirm("Adopt the data of " + settings.node() + "?");
    adoption.run(admin);
    terminal
        .out()
        .printf(
            """
            The data of %s is now the cluster's database. Start rale-pg here if it is not running%s.
            Then, on each standby, set the new bin_directory, start rale-pg, and run rale-pg reinit.
            """,
            settings.node(), state.has(Key.PAUSE) ? ", and run rale-pg resume" : "");
  }

  private void confirm(String question) throws Failure {
    if (!arguments.yes()) {
      terminal.confirm(question);
    }
  }
}
