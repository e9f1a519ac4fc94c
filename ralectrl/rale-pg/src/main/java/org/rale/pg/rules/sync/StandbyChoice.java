package org.rale.pg.rules.sync;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.SwitchoverRequest;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.lock.Criterion;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Chooses the standbys that a primary's commits should wait for.
 *
 * <p>A standby that has an unusable database, lacks a library, a tablespace or an address, or
 * awaits a clone is chosen last. A standby that sorts text differently is chosen only if no other
 * can be, or if a zone requires it. One that admits no sessions is chosen only if no other admits
 * any.
 */
public final class StandbyChoice {
  private StandbyChoice() {}

  /**
   * Returns the streaming servers that could be promoted, the most advanced first. Other receivers,
   * such as pg_receivewal, are not among them.
   */
  public static List<String> standbys(ClusterState cluster, Server.Primary primary) {
    List<String> names = new ArrayList<>(primary.senders().size());
    for (Server.Sender sender : primary.senders()) {
      AgentReport member = cluster.member(sender.name());
      if (member != null
          && isPromotable(member, member.mayLead())
          && !names.contains(member.name())) {
        names.add(member.name());
      }
    }
    return names;
  }

  /**
   * With fast failover all healthy standbys take part. Otherwise one does: a switchover's target,
   * the present one, or else the most advanced.
   */
  static Quorum pick(
      Observation seen,
      Server.Primary primary,
      Receivers receivers,
      StandbyProgress progress,
      Quorum recorded,
      boolean fast) {
    List<String> standbys = standbys(seen.cluster(), primary);
    standbys.removeIf(name -> isBarredByZone(seen, name));
    // The key can be empty for a moment when fast failover begins or ends.
    Quorum awaited = Quorum.parseNames(primary.syncNames());
    standbys.removeIf(name ->
        !recorded.contains(name) && !awaited.contains(name) && wouldHoldUpCommits(seen, name));
    standbys.removeIf(progress::hasTimedOut);
    dropDisputed(seen, receivers, standbys);
    // Mode strict keeps a stalled standby if there is no other.
    boolean mayGoAlone = fast && seen.policy().mode() == Policy.Mode.ON;
    if (mayGoAlone || (fast && !standbys.stream().allMatch(progress::isStalled))) {
      standbys.removeIf(progress::isStalled);
    }
    if (!standbys.isEmpty()) {
      return best(seen, primary, standbys, fast);
    }
    // A standby whose agent is silent still gives a second copy.
    for (String name : recorded.standbys()) {
      boolean streams = primary.sender(name) != null && receivers.isConnected(seen, name);
      if (streams
          && !isGivenUp(seen, progress, name, mayGoAlone)
          && !isKnownToBeBarred(seen, name)) {
        return Quorum.of(List.of(name));
      }
    }
    return Quorum.NONE;
  }

  /**
   * With remote_apply, each commit would wait for replay that is delayed or paused. A standby that
   * is synchronous already stays so, because its readers rely on that.
   */
  static boolean wouldHoldUpCommits(Observation seen, String name) {
    AgentReport member = seen.cluster().member(name);
    return seen.policy().mode() == Policy.Mode.ON
        && seen.report().notes().mayAwaitReplay()
        && !isForcedTarget(seen.cluster(), name)
        && member != null
        && (member.delayed() || member.pause() != AgentReport.Pause.NONE);
  }

  /**
   * Commits wait for a name that an impostor uses only if there is no other, and the key omits it.
   */
  private static void dropDisputed(Observation seen, Receivers receivers, List<String> standbys) {
    boolean hasUndisputed = !standbys.stream().allMatch(name -> receivers.isDisputed(seen, name));
    standbys.removeIf(name ->
        receivers.isDisputed(seen, name) && (hasUndisputed || !receivers.isConnected(seen, name)));
  }

  private static boolean isGivenUp(
      Observation seen, StandbyProgress progress, String name, boolean mayGoAlone) {
    return (mayGoAlone && progress.isStalled(name))
        || (progress.hasTimedOut(name) && seen.policy().mode() == Policy.Mode.ON);
  }

  private static boolean isKnownToBeBarred(Observation seen, String name) {
    AgentReport member = seen.cluster().member(name);
    return member != null && (!member.mayLead() || isBarredByZone(seen, name));
  }

  /** Chooses by zone, then by health, and if only one can take part, by priority. */
  private static Quorum best(
      Observation seen, Server.Primary primary, List<String> standbys, boolean fast) {
    String target = seen.cluster().switchoverTarget();
    List<AgentReport> apart =
        Criterion.otherZone(seen.policy()).sparing(target).best(members(seen.cluster(), standbys));
    List<AgentReport> prompt =
        apart.stream()
            .filter(member -> member.name().equals(target) || !wouldDelayFailover(member, fast))
            .toList();
    // Bad pages don't count: the standby's WAL is as good a copy as any.
    Criterion health =
        standbys.contains(target)
            ? Criterion.NONE
            : Criterion.UNBARRED.then(Criterion.unimpaired(seen.cluster()));
    if (fast && !prompt.isEmpty()) {
      return Quorum.of(health.best(prompt).stream().map(AgentReport::name).toList());
    }
    AgentReport single =
        Criterion.named(List.of(target))
            .then(prompt.isEmpty() ? Criterion.UNBARRED : health)
            .then(Criterion.PRIORITY)
            .then(Criterion.named(List.of(primary.syncNames())))
            .best(prompt.isEmpty() ? apart : prompt)
            .getFirst();
    return Quorum.of(List.of(single.name()));
  }

  /** Returns the reports of these servers, in the same order. */
  public static List<AgentReport> members(ClusterState cluster, List<String> names) {
    return names.stream().flatMap(name -> Stream.ofNullable(cluster.member(name))).toList();
  }

  /**
   * Mode strict rather waits than acknowledge a commit in only one zone, unless no server is in
   * another, or a forced switchover needs this standby.
   */
  public static boolean isBarredByZone(Observation seen, String standby) {
    ClusterState cluster = seen.cluster();
    return seen.policy().mode() == Policy.Mode.STRICT
        && !isForcedTarget(cluster, standby)
        && isBarredByZone(zones(cluster, seen.policy()), seen.node(), standby);
  }

  private static boolean isForcedTarget(ClusterState cluster, String standby) {
    return SwitchoverRequest.isForced(cluster) && cluster.switchoverTarget().equals(standby);
  }

  private static boolean isBarredByZone(Map<String, String> zones, String primary, String standby) {
    String home = zones.getOrDefault(primary, "");
    Predicate<String> apart = zone -> !home.isEmpty() && !zone.isEmpty() && !zone.equals(home);
    return !apart.test(zones.getOrDefault(standby, "")) && zones.values().stream().anyMatch(apart);
  }

  /** Returns the zone of each server, including those that are down. */
  private static Map<String, String> zones(ClusterState cluster, Policy local) {
    Map<String, String> zones = new HashMap<>();
    cluster.servers().forEach(server -> zones.put(server.name(), server.zone()));
    cluster.members().forEach(member -> zones.put(member.name(), member.traits().zone()));
    zones.put(local.node(), local.traits().zone());
    return zones;
  }

  /**
   * Returns whether a primary in mode strict would find a standby, if the local server had these
   * settings.
   */
  public static boolean satisfiesStrictMode(ClusterState cluster, Policy local) {
    Map<String, String> zones = zones(cluster, local);
    return cluster.members().stream()
        .anyMatch(member ->
            member.streaming()
                && isPromotable(
                    member, member.name().equals(local.node()) ? local.mayLead() : member.mayLead())
                && !isBarredByZone(zones, cluster.holder(), member.name()));
  }

  private static boolean isPromotable(AgentReport member, boolean mayLead) {
    return mayLead
        && member.state() == AgentReport.State.REPLICA
        && member.pause() != AgentReport.Pause.SETTING;
  }

  /** A fast failover needs the position of each standby, which is final only if replay goes on. */
  private static boolean wouldDelayFailover(AgentReport member, boolean fast) {
    return !member.isFit()
        || (fast && (member.pause() != AgentReport.Pause.NONE || !member.isHotStandby()));
  }
}
