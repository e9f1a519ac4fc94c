package org.rale.agentkeys.diagnosis;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Entries;
import org.rale.agentkeys.EffectiveConfiguration.Origin;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.EffectiveConfiguration.Value;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.ServerRequest;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Traits;
import org.rale.agentkeys.diagnosis.Comparison.Side;
import org.rale.agentkeys.diagnosis.Difference.Kind;
import org.rale.agentkeys.diagnosis.Difference.Weight;

/**
 * Applies the {@link Comparison} to two servers of a site. Only people read the result: no agent
 * decides by it, so a difference never delays a failover.
 */
public final class FailoverChanges {
  /** The settings of rale-pg whose difference changes the guarantees, or what clients notice. */
  private static final List<String> AGENT_SETTINGS =
      List.of(
          "synchronous_mode",
          "failover",
          "stand_in",
          "wait_for_other_site",
          "ttl",
          Traits.PAUSE_TOLERANCE,
          "health_timeout",
          "stall_timeout",
          "primary_start_timeout",
          "slot_timeout",
          "maximum_lag",
          "durability_exceptions",
          "shared_configuration",
          "pgbouncers",
          "pgbouncer_user",
          "pgbouncer_databases",
          "on_promote",
          "on_demote");

  static final String NOT_SET = "not set";

  private static final int MAX_SHOWN = 20;

  private final ClusterState state;
  private final AgentReport primary;
  private final AgentReport successor;
  private final boolean exact;
  private final Comparison comparison;

  private FailoverChanges(ClusterState state, AgentReport primary, AgentReport successor) {
    this.state = state;
    this.primary = primary;
    this.successor = successor;
    EffectiveConfiguration present = EffectiveConfiguration.of(state, primary.name());
    EffectiveConfiguration next = EffectiveConfiguration.of(state, successor.name());
    exact = present != null && next != null;
    comparison =
        new Comparison(
            side(primary, exact && present != null ? present : summary(primary), successor),
            side(successor, exact && next != null ? next : summary(successor), primary));
  }

  /** Returns a comparison for each server that could follow the primary. */
  public static List<FailoverChanges> of(ClusterState state) {
    AgentReport primary = state.leader();
    return primary == null || !primary.acceptsWrites()
        ? List.of()
        : state.members().stream()
            .filter(each -> each.mayLead() && !each.name().equals(primary.name()))
            .map(each -> new FailoverChanges(state, primary, each))
            .toList();
  }

  /**
   * Returns what differs in PostgreSQL's configuration among these servers, by name and server. It
   * needs no primary.
   */
  public static Map<String, Map<String, String>> table(
      ClusterState state, Predicate<AgentReport> counts) {
    List<AgentReport> servers =
        state.members().stream()
            .filter(each -> state.get(ClusterState.SETTINGS + each.name()).value().contains("="))
            .filter(each -> counts.test(each) || each.name().equals(state.holder()))
            .toList();
    Map<String, Map<String, String>> table = new TreeMap<>();
    if (servers.isEmpty()) {
      return table;
    }
    AgentReport first =
        servers.stream()
            .filter(each -> each.name().equals(state.holder()))
            .findFirst()
            .orElse(servers.getFirst());
    List<FailoverChanges> pairs =
        servers.stream().map(each -> new FailoverChanges(state, first, each)).toList();
    pairs.stream()
        .flatMap(pair -> pair.differences().stream())
        .filter(each -> each.kind() != Kind.AGENT_SETTING)
        .forEach(each -> table.put(each.name(), new TreeMap<>()));
    table.forEach((name, values) ->
        pairs.forEach(pair -> values.put(pair.successor(), pair.successorsValue(name))));
    return table;
  }

  /** Returns the names of what differs among all servers, and could be replaced by an import. */
  public static Set<String> ofImport(ClusterState state) {
    Set<String> names = new TreeSet<>(table(state, server -> true).keySet());
    Stream.of(Topic.MAPS, Topic.AUTHORITIES, Topic.REVOCATIONS)
        .forEach(topic -> names.remove(topic.word()));
    return names;
  }

  private String successorsValue(String name) {
    EffectiveConfiguration configuration = comparison.successor().configuration();
    for (Map.Entry<Topic, Entries> file : configuration.files().entrySet()) {
      if (file.getKey().word().equals(name)) {
        return file.getValue().digest();
      }
    }
    Value value = configuration.setting(name);
    return value == null ? "default" : value.text();
  }

  public String successor() {
    return successor.name();
  }

  /** Returns all that a failover to the successor would change, whether accepted or not. */
  public List<Difference> differences() {
    return comparison.differences().stream()
        .filter(each -> each.weight() != Weight.UNTIL_RESTART)
        .toList();
  }

  /** Adds a warning for each code, and another for the differences that are accepted by name. */
  void addTo(List<Problem> problems, List<Problem> accepted) {
    Map<ProblemCode, List<Difference>> byCode =
        differences().stream()
            .filter(this::deservesWarning)
            .collect(
                Collectors.groupingBy(
                    each -> each.kind().code(), TreeMap::new, Collectors.toList()));
    byCode.forEach((code, all) -> {
      List<Difference> intended = all.stream().filter(this::isAccepted).toList();
      List<Difference> open = all.stream().filter(each -> !isAccepted(each)).toList();
      if (!intended.isEmpty()) {
        accepted.add(warning(code, intended));
      }
      if (!open.isEmpty()) {
        problems.add(warning(code, open));
      }
    });
  }

  private boolean deservesWarning(Difference difference) {
    ServerRequest request = state.request();
    if (difference.weight() != Weight.SERIOUS
        || (request != null && request.verb() == ServerRequest.Verb.RELOAD)) {
      return false;
    }
    return switch (difference.kind()) {
      // Without the exact reports, a path or a name would count as a difference.
      case SETTING -> exact && !isVersionUnderWay();
      case RULES -> exact ? !isVersionUnderWay() : isOld(primary) || isOld(successor);
      case MAPS, AUTHORITIES, REVOCATIONS, AGENT_SETTING -> true;
    };
  }

  /** A server that fails to apply a version has a warning of its own. */
  private boolean isVersionUnderWay() {
    long present = comparison.primary().configuration().sharedVersion();
    long next = comparison.successor().configuration().sharedVersion();
    return shares(primary) && shares(successor) && present != next && present > 0 && next > 0;
  }

  static boolean shares(AgentReport server) {
    return "on".equals(server.agent().inventory().settings().get("shared_configuration"));
  }

  /** BESIDE-0.9: its agents report no {@link EffectiveConfiguration}. */
  static boolean isOld(AgentReport server) {
    return server.traits().release().startsWith("0.9.");
  }

  private boolean isAccepted(Difference difference) {
    Predicate<String> accepts =
        entry ->
            primary.agent().inventory().accepts(entry)
                || successor.agent().inventory().accepts(entry);
    return difference.isAcceptedBy(accepts, ProblemCode.CONFIGURATION_DIFFERS)
        || difference.isAcceptedBy(accepts, difference.kind().code());
  }

  private Problem warning(ProblemCode code, List<Difference> all) {
    List<Difference> shown = all.subList(0, Math.min(all.size(), MAX_SHOWN));
    String subject =
        switch (all.getFirst().kind()) {
          case RULES -> "the rules of pg_hba.conf";
          case AGENT_SETTING -> "the agent's settings";
          case SETTING, MAPS, AUTHORITIES, REVOCATIONS -> "the configuration";
        };
    List<String> texts = new ArrayList<>(shown.stream().map(Difference::text).toList());
    if (shown.size() < all.size()) {
      texts.add("and %d more, which rale-pg status lists".formatted(all.size() - shown.size()));
    }
    String entries =
        code == ProblemCode.ACCESS_RULES_DIFFER
            ? code.word()
            : shown.stream()
                .map(each -> code.word() + ":" + each.name())
                .collect(Collectors.joining(","));
    boolean othersAgree = code == ProblemCode.ACCESS_RULES_DIFFER && othersHaveTheRules();
    return Problem.of(
            code,
            "a failover would change %s: %s".formatted(subject, String.join(", ", texts)),
            new DifferenceRemedy(primary, successor, comparison, othersAgree).of(shown)
                + Diagnosis.howToAccept(entries))
        .about(successor.name());
  }

  /** Returns whether each further server has the primary's rules, or those of the successor. */
  private boolean othersHaveTheRules() {
    return state.members().stream()
        .allMatch(other ->
            Stream.of(primary, successor)
                .anyMatch(each ->
                    new FailoverChanges(state, each, other)
                        .differences().stream().noneMatch(found -> found.kind() == Kind.RULES)));
  }

  private static Side side(
      AgentReport server, EffectiveConfiguration configuration, AgentReport other) {
    Map<String, String> settings = new HashMap<>();
    for (String name : AGENT_SETTINGS) {
      String value = agentSetting(server, name, other);
      if (value != null) {
        settings.put(name, value);
      }
    }
    return new Side("on " + server.name(), configuration, settings);
  }

  /** Returns null if the value is not known. */
  private static @Nullable String agentSetting(AgentReport server, String name, AgentReport other) {
    Map<String, String> settings = server.agent().inventory().settings();
    if (name.equals("health_timeout") && "".equals(settings.get(name))) {
      return NOT_SET;
    }
    if (!name.equals(Traits.PAUSE_TOLERANCE) || settings.isEmpty() || settings.containsKey(name)) {
      return settings.get(name);
    }
    // BESIDE-0.9: its report is the same whether the file has 300 ms or no value.
    boolean ambiguous =
        isOld(server)
            && Traits.FORMER_DEFAULT_TOLERANCE.equals(
                other.agent().inventory().settings().get(name));
    return ambiguous ? null : NOT_SET;
  }

  /** BESIDE-0.9: returns what agents of both releases report in the same way. */
  private EffectiveConfiguration summary(AgentReport server) {
    Map<String, Value> settings = new HashMap<>();
    Map<Topic, Entries> files = new HashMap<>();
    Text.fields(state.get(ClusterState.SETTINGS + server.name()).value())
        .forEach((name, value) -> {
          if (name.equals(Topic.RULES.word())) {
            files.put(Topic.RULES, new Entries(List.of(), value, null));
          } else if (EffectiveConfiguration.isName(name)) {
            settings.put(
                name.toLowerCase(Locale.ROOT), new Value(value, value, Origin.FILE, false, ""));
          }
        });
    return new EffectiveConfiguration(
        "",
        0,
        settings.isEmpty() ? null : settings,
        files,
        Set.copyOf(server.pendingRestart()),
        Set.of());
  }
}
