package org.rale.pg.rules.lock;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.DiskState;
import org.rale.pg.rules.model.Policy;

/**
 * A reason to prefer some servers to others. Each choice of a successor or of a synchronous standby
 * composes these with {@link #then}. None of them says who <em>may</em> be promoted.
 */
@FunctionalInterface
public interface Criterion {
  /** A smaller difference is replayed sooner than WAL is fetched. In bytes. */
  long SIGNIFICANT_LAG = 32 << 10;

  Criterion NONE = servers -> servers;

  Criterion SOUND_DISK = preferring(server -> server.disk() == DiskState.OK);
  Criterion FIT = preferring(AgentReport::isFit);
  Criterion UNBARRED = preferring(server -> !server.barred());
  Criterion UNIMPAIRED = preferring(server -> server.impairments().isEmpty());
  Criterion UNDAMAGED = preferring(server -> !server.isDamaged());
  Criterion PRIORITY = highest(Comparator.comparingLong(server -> server.traits().priority()));
  Criterion NAME = highest(Comparator.comparing(AgentReport::name, Comparator.reverseOrder()));

  /** A promotion waits for replay. A small difference does not count. */
  Criterion REPLAY =
      servers -> {
        long furthest = servers.stream().mapToLong(AgentReport::replayed).max().orElse(0);
        return preferring(server -> !isBehind(server.replayed(), furthest)).best(servers);
      };

  /** The part of {@link #amongEquals} that every release has. */
  Criterion AMONG_EQUALS =
      FIT.then(UNIMPAIRED).then(REPLAY).then(UNDAMAGED).then(PRIORITY).then(NAME);

  /** Like {@link #UNIMPAIRED}, and among equals a server that lacks an address comes last. */
  static Criterion unimpaired(ClusterState cluster) {
    return hasOlderRanking(cluster)
        ? UNIMPAIRED
        : UNIMPAIRED.then(preferring(server -> server.missingAddress().isEmpty()));
  }

  /** Returns whether a candidate ignores the preferences that this release has added. */
  static boolean hasOlderRanking(ClusterState cluster) {
    // BESIDE-0.9: agents that rank differently wait for each other.
    return cluster.members().stream()
        .anyMatch(member -> member.mayLead() && member.traits().release().startsWith("0.9."));
  }

  /** Leaves exactly one of several servers that have the same WAL. */
  static Criterion amongEquals(ClusterState cluster) {
    return FIT.then(unimpaired(cluster)).then(AMONG_EQUALS);
  }

  static boolean isBehind(long replayed, long otherReplayed) {
    return otherReplayed - replayed >= SIGNIFICANT_LAG;
  }

  /** Returns the servers that are best by this criterion, in their order; at least one, if any. */
  List<AgentReport> best(List<AgentReport> servers);

  /** Returns the criterion in which the next one decides only the ties of this one. */
  default Criterion then(Criterion next) {
    return servers -> next.best(best(servers));
  }

  /** Returns the criterion that always keeps this server too, if it is among the candidates. */
  default Criterion sparing(String name) {
    return servers -> {
      List<AgentReport> best = best(servers);
      return servers.stream()
          .filter(server -> server.name().equals(name) || best.contains(server))
          .toList();
    };
  }

  /** Returns the criterion that counts only if some candidate has this quality. */
  default Criterion onlyIfOneIs(Predicate<AgentReport> quality) {
    return servers -> servers.stream().anyMatch(quality) ? best(servers) : servers;
  }

  /** Returns whether the first server is strictly better than the second. */
  default boolean prefers(AgentReport one, AgentReport other) {
    return !best(List.of(one, other)).contains(other);
  }

  static Criterion preferring(Predicate<AgentReport> quality) {
    return servers -> {
      List<AgentReport> good = servers.stream().filter(quality).toList();
      return good.isEmpty() ? servers : good;
    };
  }

  static Criterion named(Collection<String> names) {
    return preferring(server -> names.contains(server.name()));
  }

  static Criterion highest(Comparator<AgentReport> order) {
    return servers ->
        servers.stream()
            .filter(server -> order.compare(server, Collections.max(servers, order)) == 0)
            .toList();
  }

  /** Prefers the servers in other zones than the local one. */
  static Criterion otherZone(Policy local) {
    return preferring(server -> server.traits().isApartFrom(local.traits()));
  }
}
