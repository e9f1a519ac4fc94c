package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.ConfigurationReport.LocalValue;
import org.rale.agentkeys.ConfigurationReport.Source;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.client.output.Failure;
import org.rale.pg.admin.AgentRequests;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.host.ControlFile;

/**
 * Completes a change of the shared configuration that the servers have written into their files:
 * restarts them if that was asked for, and reports where the change is in force.
 *
 * @param settings the names of the settings that the command has given a value
 */
record ConfigCompletion(
    ClusterAdmin admin,
    ParsedCommand arguments,
    ConfigOutput output,
    Set<String> settings,
    Overrides overrides) {

  /** What follows if the administrator has given a server its own value for one of the settings. */
  enum Overrides {
    WARN,
    /** The caller depends on the shared value, as backups do on archive_command. */
    FAIL
  }

  /** Returns why the command must fail, although its result has been printed. */
  Optional<Failure> run(
      SharedConfiguration version,
      List<String> difference,
      Map<String, ConfigurationReport> reports)
      throws Failure, InterruptedException {
    ClusterState state = admin.state();
    Map<String, List<String>> pending = new TreeMap<>();
    for (AgentReport member : state.members()) {
      ConfigurationReport report = reports.get(member.name());
      // A report knows nothing of later restarts.
      pending.put(
          member.name(),
          report == null || difference.isEmpty()
              ? member.pendingRestart()
              : report.pendingRestart());
    }
    pending.values().removeIf(List::isEmpty);
    Map<String, String> ineffective = new TreeMap<>();
    if (!pending.isEmpty() && arguments.has(ConfigCommand.RESTART)) {
      pending = restart(state);
      pending.forEach((server, names) ->
          note(
              ineffective,
              server,
              withoutOverridden(due(names, state.member(server)), reports),
              "unchanged by the restart"));
    }
    reports.forEach((server, report) ->
        note(ineffective, server, reviewOverrides(server, report), "overridden"));
    Optional<Failure> failure = failure(ineffective);
    output.applied(version, difference, reports, ineffective.keySet(), pending, state, failure);
    return failure;
  }

  /** A delayed standby keeps a higher limit until it has replayed the primary's restart. */
  private static List<String> due(List<String> names, @Nullable AgentReport server) {
    return server != null && server.delayed()
        ? names.stream().filter(name -> !ControlFile.REPLAY_LIMITS.contains(name)).toList()
        : names;
  }

  /** A standby has to keep a limit such as max_connections that the primary's own files raise. */
  private static List<String> withoutOverridden(
      List<String> names, Map<String, ConfigurationReport> reports) {
    return names.stream()
        .filter(
            name -> reports.values().stream().noneMatch(each -> each.overrides().contains(name)))
        .toList();
  }

  /** Warns of each setting that the server overrides, and returns those that it must not. */
  private List<String> reviewOverrides(String server, ConfigurationReport report) {
    List<String> refused = new ArrayList<>();
    for (LocalValue local :
        settings.stream().sorted().flatMap(name -> report.localValue(name).stream()).toList()) {
      output.warn(describe(server, local));
      if (overrides == Overrides.FAIL || local.source() == Source.AGENT) {
        refused.add(local.name());
      }
    }
    return refused;
  }

  private static String describe(String server, LocalValue local) {
    String source =
        switch (local.source()) {
          case FILES -> "its own configuration";
          case ALTER_SYSTEM -> "ALTER SYSTEM";
          case ALTER_ROLE_ALL -> "ALTER ROLE ALL";
          case AGENT -> "rale-pg's command line";
        };
    return "%s is overridden on %s, where %s from %s is in force"
        .formatted(
            local.name(),
            server,
            local.value().isEmpty() ? "the value" : "'" + local.value() + "'",
            source);
  }

  /** Returns the settings that still wait for a restart, by server. */
  private Map<String, List<String>> restart(ClusterState state)
      throws Failure, InterruptedException {
    boolean switchOver = arguments.has(CommonOptions.SWITCHOVER);
    try {
      if (switchOver) {
        new SwitchoverReview(admin, arguments.force(), output::warn, output::warn, this::confirm)
            .beforeRestarts();
      }
      new ServerRequests(admin, output::progress)
          .restartAll(AgentRequests.order(state), switchOver, arguments.force());
    } catch (Failure e) {
      throw Failure.failed(
              "the change is stored, but not every server was restarted with it",
              "Undo it with rale-pg config rollback, or correct the cause and run rale-pg restart"
                  + " --all.")
          .with(List.of(e.sentence()));
    }
    return AgentRequests.stillPending(admin);
  }

  private void confirm(String question, List<String> concerns) throws Failure {
    concerns.forEach(output::progress);
    try {
      if (!arguments.yes()) {
        output.terminal().confirm(question);
      }
    } catch (Failure e) {
      // Its message says that nothing was changed.
      throw Failure.failed("the switchover was not confirmed, so nothing was restarted", e.hint());
    }
  }

  private void note(Map<String, String> notes, String server, List<String> names, String what) {
    List<String> concerned = names.stream().filter(settings::contains).toList();
    if (!concerned.isEmpty()) {
      notes.put(server, what + " on " + server + ": " + String.join(", ", concerned));
    }
  }

  private Optional<Failure> failure(Map<String, String> ineffective) {
    return ineffective.isEmpty() || arguments.force()
        ? Optional.empty()
        : Optional.of(
            Failure.failed(
                    "the change is stored, but is not in force on "
                        + String.join(", ", ineffective.keySet()),
                    "Remove what takes precedence there, in rale-pg.conf or in the server's own"
                        + " configuration, and run rale-pg reload."
                        + (overrides == Overrides.WARN ? " If it is intended, use --force." : ""))
                .with(List.of(String.join("; ", ineffective.values()))));
  }
}
