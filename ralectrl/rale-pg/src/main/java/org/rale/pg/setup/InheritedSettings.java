package org.rale.pg.setup;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SharedSettings;
import org.rale.client.output.Failure;
import org.rale.pg.config.ClusterSettings;
import org.rale.pg.config.Setting;
import org.rale.pg.config.Settings;

/**
 * The settings that a further server takes from a running one, so that a failover to it changes
 * nothing.
 *
 * @param source the server that reported them
 * @param taken the values that differ from those of a first server
 * @param warnings what the administrator has to add by hand
 */
record InheritedSettings(String source, Map<String, String> taken, List<String> warnings) {
  /**
   * Gives a new rale-pg.conf the settings of the primary, or else of any server that may lead.
   * Returns null if no agent reports any.
   */
  static @Nullable InheritedSettings applyTo(
      DraftSettings draft, ClusterState state, Map<String, String> options) throws Failure {
    AgentReport source = source(state);
    if (source == null) {
      return null;
    }
    Map<String, String> reported = new HashMap<>(source.agent().inventory().settings());
    SharedSettings.Report sharing = source.agent().inventory().sharing();
    if (sharing != null && draft.settings().sharedConfiguration()) {
      // A copy of a shared value would outlast rale-pg config reset on this server alone.
      reported.keySet().removeAll(SharedSettings.NAMES);
      reported.putAll(sharing.file());
    }
    Map<String, String> taken = draft.toTakeFrom(reported);
    if (options.containsKey(Superuser.OPTION)) {
      taken.remove(Setting.SUPERUSER.name());
    }
    List<String> warnings = new ArrayList<>();
    try {
      draft.setAll(taken);
    } catch (Failure e) {
      warnings.add(notCopied(source.name(), e));
      taken.clear();
    }
    Settings own = draft.settings();
    // Servers with different ports may share a machine, and then need different ports here too.
    long httpPort = source.traits().httpPort();
    if (source.address() != null
        && source.address().port() == own.address().port()
        && httpPort != 0
        && httpPort <= 65_535
        && httpPort != own.httpPort().number()) {
      taken.put("http_port", Long.toString(httpPort));
      draft.set("http_port", httpPort);
    }
    for (Setting<String> command : ClusterSettings.COMMANDS) {
      if (!reported.getOrDefault(command.name(), "").isEmpty()) {
        warnings.add(
            "%s is set on %s, but commands are never copied: add it to %s, and run rale-pg reload"
                .formatted(command.name(), source.name(), draft.file));
      }
    }
    if (!own.pgbouncers().isEmpty()) {
      warnings.add(
          "to pause the poolers, this server needs the password of %s: add it to the file that passfile names in %s"
              .formatted(own.pgbouncerUser(), draft.file));
    }
    return new InheritedSettings(source.name(), taken, warnings);
  }

  static String notCopied(String source, Failure reason) {
    return "the settings of %s were not copied (%s): compare the two rale-pg.conf"
        .formatted(source, reason.sentence());
  }

  private static @Nullable AgentReport source(ClusterState state) {
    AgentReport found = null;
    for (AgentReport member : state.members()) {
      if (!member.agent().inventory().settings().isEmpty()
          && (member.name().equals(state.holder()) || (found == null && member.mayLead()))) {
        found = member;
      }
    }
    return found;
  }

  /** Reports what the written file has, and what it lacks. */
  void report(SetupListener listener) {
    taken.forEach(
        (name, value) -> listener.changed("took %s = %s from %s".formatted(name, value, source)));
    warnings.forEach(listener::warn);
  }
}
