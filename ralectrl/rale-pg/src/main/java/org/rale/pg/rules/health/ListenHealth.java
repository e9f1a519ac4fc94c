package org.rale.pg.rules.health;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Listening;
import org.rale.pg.rules.model.Listening.Cause;
import org.rale.pg.rules.model.Listening.Gap;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/** Reports the addresses on which the server should listen, and decides whether to restart it. */
public final class ListenHealth {
  private final Outbox out;

  /**
   * The listen_addresses of the other servers; empty for one that does not report them. Those of a
   * lost primary must still count during the failover.
   */
  private final Map<String, String> others = new HashMap<>();

  private Optional<Problem> warning = Optional.empty();

  public ListenHealth(Outbox out) {
    this.out = out;
  }

  public void observe(Observation seen) {
    for (AgentReport member : seen.cluster().members()) {
      Map<String, String> settings = member.agent().inventory().settings();
      if (!member.name().equals(seen.node())) {
        others.put(member.name(), settings.getOrDefault(Inventory.LISTEN_ADDRESSES, ""));
      }
    }
    if (seen.fresh()) {
      others
          .keySet()
          .removeIf(
              name -> seen.cluster().server(name) == null && seen.cluster().member(name) == null);
    }
    Optional<Problem> found = find(seen);
    if (!found.equals(warning)) {
      found.ifPresent(problem -> out.warn(problem.text()));
    }
    warning = found;
  }

  public Optional<Problem> warning() {
    return warning;
  }

  private Optional<Problem> find(Observation seen) {
    List<Gap> gaps = listening(seen).gaps().stream().filter(gap -> counts(seen, gap)).toList();
    return gaps.stream()
        .map(Gap::cause)
        .min(Comparator.naturalOrder())
        .map(cause ->
            Problem.of(
                ProblemCode.LISTEN_ADDRESS_MISSING,
                gaps.stream()
                    .map(gap -> gap.item() + reason(gap.cause()))
                    .collect(Collectors.joining(", or on ", "PostgreSQL does not listen on ", "")),
                hint(seen, cause)));
  }

  /** An address may be absent on purpose, because it is virtual or translated. */
  private boolean counts(Observation seen, Gap gap) {
    if (gap.cause() != Cause.ABSENT) {
      return true;
    } else if (gap.item().equalsIgnoreCase(seen.policy().address().host())) {
      return listening(seen).loopbackOnly();
    }
    // BESIDE-0.9: its agents report no list, so any address may be on theirs.
    boolean unknown =
        others.containsValue("")
            || (others.isEmpty() && (!seen.fresh() || seen.cluster().servers().size() > 1));
    return !unknown
        && others.values().stream()
            .flatMap(list -> Stream.of(list.split(",", -1)))
            .noneMatch(gap.item()::equalsIgnoreCase);
  }

  private static String reason(Cause cause) {
    return switch (cause) {
      case ABSENT -> ", which is not an address of this machine";
      case TAKEN -> ", where another program has its port";
      case LATE, STILL_LATE -> ", which was not available when it started";
    };
  }

  private static String hint(Observation seen, Cause cause) {
    String restart =
        (seen.paused() ? "run rale-pg resume, and then " : "run ")
            + "rale-pg restart --node "
            + seen.node();
    return switch (cause) {
      case ABSENT ->
          "bring that address up, or remove it from listen_addresses in rale-pg.conf and restart"
              + " the agent; for a virtual address, list * instead";
      case TAKEN -> "stop that program, and " + restart;
      case LATE, STILL_LATE -> restart;
    };
  }

  /** Returns the items for which the server is to be restarted now; usually none. */
  List<String> toRebind(Observation seen) {
    List<String> late =
        listening(seen).gaps().stream()
            .filter(gap -> gap.cause() == Cause.LATE)
            .map(Gap::item)
            .toList();
    return !late.isEmpty() && isQuiet(seen) && isDispensable(seen) ? late : List.of();
  }

  private static boolean isQuiet(Observation seen) {
    ClusterState cluster = seen.cluster();
    return !seen.paused()
        && (cluster.hasPrimary() || cluster.site().state().follows())
        && !cluster.has(Key.SUSPECT)
        && !cluster.has(Key.SWITCHOVER)
        && cluster.request() == null
        && Cutover.underWay(cluster) == null;
  }

  private static boolean isDispensable(Observation seen) {
    return switch (seen.server()) {
      // Without a stream, it may be about to be promoted. A restart would end a pause of replay.
      case Server.Standby standby ->
          (standby.streaming() || standby.delayed())
              && standby.replay() != Server.Replay.PAUSED
              && !isNeededByStrictMode(seen);
      case Server.Primary _ -> listening(seen).loopbackOnly();
      case Server.Unavailable _,
          Server.Stopped _,
          Server.Empty _,
          Server.Foreign _,
          Server.Undecided _ ->
          false;
    };
  }

  private static boolean isNeededByStrictMode(Observation seen) {
    ClusterState cluster = seen.cluster();
    AgentReport primary = cluster.leader();
    if (primary == null
        || (seen.policy().mode() != Policy.Mode.STRICT
            && !"strict".equals(primary.agent().inventory().settings().get("synchronous_mode")))) {
      return false;
    }
    Quorum quorum = cluster.quorum();
    if (!quorum.contains(seen.node())) {
      return quorum.isEmpty() && seen.policy().mayLead();
    }
    // Of several standbys that lack an address, only the first by name may go.
    long staying =
        quorum.standbys().stream()
            .filter(name -> !name.equals(seen.node()))
            .flatMap(name -> Stream.ofNullable(cluster.member(name)))
            .filter(other ->
                other.streaming()
                    && (other.missingAddress().isEmpty()
                        || other.name().compareTo(seen.node()) > 0))
            .count();
    return staying < quorum.standbys().size() - 1 || staying < quorum.required();
  }

  private static Listening listening(Observation seen) {
    return seen.report().sessions().listening();
  }
}
