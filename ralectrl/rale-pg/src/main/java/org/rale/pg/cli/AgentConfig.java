package org.rale.pg.cli;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.ClusterState;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.SettingsChange;
import org.rale.pg.config.SharedEdit;
import org.rale.protocol.JsonLine;

/** {@code config set} and {@code config reset} for the agents' own settings. */
record AgentConfig(ParsedCommand arguments, ConfigOutput output, List<String> operands) {
  static boolean handles(String action, List<String> operands) {
    return (action.equals("set") || action.equals("reset"))
        && operands.stream().anyMatch(SharedEdit::isAgents);
  }

  /** Returns the shared values, for {@code config show}. */
  static Map<String, String> current(ClusterAdmin admin, ConfigOutput output) throws Failure {
    ClusterState state = admin.state();
    try {
      return SettingsChange.stored(state, output.cluster()).values();
    } catch (Failure e) {
      output.warn(e.sentence());
      return Map.of();
    }
  }

  /** Returns why a change that was made, and whose result was printed, has not had its effect. */
  Optional<Failure> run(ClusterAdmin admin) throws Failure, InterruptedException {
    SettingsChange change = new SettingsChange(admin, operands, arguments.force());
    List<String> difference = change.difference();
    output.difference(difference);
    change.check().forEach(output::warn);
    if (arguments.has(CommonOptions.DRY_RUN)) {
      output.unchanged(admin.configuration().current().version(), difference);
      return Optional.empty();
    }
    if (!difference.isEmpty() && !arguments.yes()) {
      output.terminal().confirm("Apply this to all servers?");
      // The servers may have changed while the question was open.
      change = new SettingsChange(admin, operands, arguments.force());
      if (!change.difference().equals(difference)) {
        throw Failure.failed(
            "the settings have changed in the meantime, so nothing was done", "Try again.");
      }
      change.check().forEach(output::warn);
    }
    SettingsChange.Outcome outcome =
        change.make(operands.stream().map(SharedEdit::nameIn).toList());
    print(difference, outcome, admin.state().site().isPaired());
    return Optional.ofNullable(outcome.failure());
  }

  private void print(List<String> difference, SettingsChange.Outcome outcome, boolean paired) {
    if (output.json()) {
      JsonLine json =
          JsonLine.object()
              .field("cluster", output.cluster())
              .field("changed", !difference.isEmpty())
              .strings("diff", difference)
              .strings("warnings", List.copyOf(output.warnings()))
              .strings("applied", outcome.applied())
              .strings(
                  "not_applied",
                  Stream.concat(outcome.down().stream(), outcome.unconfirmed().stream()).toList());
      if (outcome.failure() != null) {
        json.field("error", outcome.failure().sentence());
      }
      output.terminal().out().println(json.end());
      return;
    }
    output.progress(
        (difference.isEmpty() ? "nothing was changed; " : "")
            + "the agents' settings are "
            + (outcome.applied().isEmpty()
                ? "stored"
                : "applied on " + String.join(", ", outcome.applied())));
    outcome
        .down()
        .forEach(server ->
            output.progress(
                server
                    + " is down, and gets them when it is running with shared_configuration = on"));
    outcome.unconfirmed().forEach(server -> output.progress(server + " has not confirmed them"));
    if (paired && !difference.isEmpty()) {
      output.progress(
          "the other site has its own: if it needs this change too, repeat the command there");
    }
  }
}
