package org.rale.pg.cli;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.pg.admin.ConfigurationText;
import org.rale.pg.config.LocalZone;
import org.rale.protocol.JsonLine;

/**
 * The output of config. With JSON, standard output gets one object, and progress goes to standard
 * error.
 *
 * @param partOfOther whether another command uses config, and may change more than that does
 */
record ConfigOutput(
    String cluster, Terminal terminal, boolean json, boolean partOfOther, Set<String> warnings) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ssxxx");

  ConfigOutput(String cluster, Terminal terminal, boolean json, boolean partOfOther) {
    this(cluster, terminal, json, partOfOther, new LinkedHashSet<>());
  }

  void warn(String warning) {
    if (warnings.add(warning)) {
      terminal.note("warning: " + warning);
    }
  }

  /** Reports a server's warnings, except those that were given for all servers. */
  void warn(String server, List<String> found) {
    found.stream()
        .filter(each -> !warnings.contains(each))
        .forEach(each -> warn(server + ": " + each));
  }

  /**
   * @param agents the agents' shared settings. They are printed as comments, so that config apply
   *     takes the text back
   */
  void show(SharedConfiguration version, Map<String, String> agents) {
    if (json) {
      JsonLine object = describe(begin(), version).name("agent_settings").open('{');
      agents.forEach(object::field);
      print(object.close('}'));
    } else {
      if (!agents.isEmpty()) {
        line("# The agents' settings, which only config set and config reset change:");
        agents.forEach((name, value) -> line("#   " + name + " = " + value));
      }
      String nothing = agents.isEmpty() ? "Nothing is shared yet." : "Nothing else is shared yet.";
      line("# " + (version.number() == 0 ? nothing : heading(version)));
      terminal.out().print(ConfigurationText.format(version));
    }
  }

  void history(List<SharedConfiguration> versions) {
    JsonLine all = begin().name("versions").open('[');
    SharedConfiguration previous = SharedConfiguration.NONE;
    for (SharedConfiguration version : versions) {
      List<String> difference = ConfigurationText.difference(previous, version);
      describe(all.open('{'), version).strings("diff", difference).close('}');
      if (!json) {
        line(heading(version));
        difference.forEach(each -> line("  " + each));
      }
      previous = version;
    }
    if (json) {
      print(all.close(']'));
    } else if (versions.isEmpty()) {
      line("nothing is shared yet");
    }
  }

  void difference(List<String> lines) {
    lines.forEach(this::progress);
  }

  void progress(String text) {
    (json ? terminal.err() : terminal.out()).println(Output.printable(text));
  }

  void unchanged(SharedConfiguration version, List<String> difference) {
    if (json) {
      print(result(version, false, difference));
    } else {
      line(
          difference.isEmpty()
              ? "nothing was changed"
              : "the change has passed the test, but was not made");
    }
  }

  /**
   * @param ineffective the servers on which a setting of the change is not in force
   * @param pending the settings that wait for a restart, by server
   * @param failure that with which the command is going to end
   */
  void applied(
      SharedConfiguration version,
      List<String> difference,
      Map<String, ConfigurationReport> reports,
      Set<String> ineffective,
      Map<String, List<String>> pending,
      ClusterState state,
      Optional<Failure> failure) {
    List<String> applied =
        reports.keySet().stream().filter(server -> !ineffective.contains(server)).toList();
    List<String> others = new ArrayList<>(state.servers().stream().map(KnownServer::name).toList());
    others.removeAll(reports.keySet());
    if (json) {
      JsonLine result =
          result(version, !difference.isEmpty(), difference)
              .strings("applied", applied)
              .strings(
                  "not_applied", Stream.concat(others.stream(), ineffective.stream()).toList());
      failure.ifPresent(cause -> result.field("error", cause.sentence()));
      result.name("pending_restart").open('{');
      pending.forEach(result::strings);
      result.close('}').name("overrides").open('{');
      reports.forEach((server, report) -> result.strings(server, report.overrides()));
      print(result.close('}'));
      return;
    }
    line(
        (difference.isEmpty() && !partOfOther ? "nothing was changed; " : "")
            + "version "
            + version.number()
            + (applied.isEmpty() ? " is stored" : " is applied on " + String.join(", ", applied)));
    others.forEach(
        server -> line(server + ": gets it when it is running with shared_configuration = on"));
    reports.forEach((server, report) -> {
      if (!report.overridesNote().isEmpty()) {
        line(server + ": " + report.overridesNote());
      }
    });
    pending.forEach(
        (server, names) -> line(server + ": a restart is pending for " + String.join(", ", names)));
    if (!pending.isEmpty()) {
      line("to complete the change, run rale-pg restart --all");
    }
  }

  void discarded(SharedConfiguration version, boolean changed, String summary) {
    if (json) {
      print(result(version, changed, List.of()));
    } else {
      line(summary);
    }
  }

  void failure(Failure failure) {
    if (json) {
      print(begin().field("error", failure.sentence()));
    }
  }

  private JsonLine begin() {
    return JsonLine.object().field("cluster", cluster);
  }

  private JsonLine result(SharedConfiguration version, boolean changed, List<String> difference) {
    return begin()
        .field("changed", changed)
        .field("version", version.number())
        .strings("diff", difference)
        .strings("warnings", List.copyOf(warnings));
  }

  private static JsonLine describe(JsonLine json, SharedConfiguration version) {
    return version.addTo(
        json.field("version", version.number())
            .fieldOrNull(
                "time",
                version.number() == 0 ? "" : Instant.ofEpochMilli(version.epochMs()).toString()));
  }

  private static String heading(SharedConfiguration version) {
    return "version %d, %s, by %s"
        .formatted(
            version.number(),
            TIME.format(Instant.ofEpochMilli(version.epochMs()).atZone(LocalZone.get())),
            version.author());
  }

  private void print(JsonLine object) {
    terminal.out().println(object.end());
  }

  private void line(String text) {
    terminal.out().println(Output.printable(text));
  }
}
