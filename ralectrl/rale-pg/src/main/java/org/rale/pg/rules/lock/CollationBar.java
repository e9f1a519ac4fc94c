package org.rale.pg.rules.lock;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Sorting;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

/**
 * Keeps a standby that sorts text differently from the primary out of failovers and read pools
 * (P-22). It would miss rows, and accept duplicate keys.
 *
 * <p>Each agent judges its own server, and the others go by {@link AgentReport#barred}. What the
 * verdict rests on is kept in each {@link KnownServer}, because reports vanish with their agents.
 */
public final class CollationBar {
  private static final ProblemCode FINDING = ProblemCode.COLLATION_CHANGED;

  /** Since when the examination has been possible and outstanding. */
  private long outstandingSince = Long.MAX_VALUE;

  public void observe(Observation seen) {
    // An inherited server counts too: the former agent may have ended before its first verdict.
    boolean outstanding =
        seen.server() instanceof Server.Standby standby
            && standby.hot()
            && !seen.report().examined();
    if (outstanding) {
      outstandingSince = Math.min(outstandingSince, seen.now());
    } else if (!seen.running() || seen.report().examined()) {
      outstandingSince = Long.MAX_VALUE;
    }
  }

  /** Returns whether the server has just started, perhaps with new libraries that would bar it. */
  public boolean awaitsExamination(Observation seen) {
    return outstandingSince != Long.MAX_VALUE
        && seen.since(outstandingSince) < seen.policy().ttlMs()
        && !accepts(seen)
        && !isChosen(seen)
        && ofPrimary(seen.cluster()) == Sorting.SOUND;
  }

  /**
   * Returns whether queries should stay away from this standby.
   *
   * @param inherited whether the server was started by a former agent
   */
  public boolean barsReads(Observation seen, boolean inherited) {
    // Without a first answer from the store, the agent can't know of its own earlier verdict.
    boolean unjudged = seen.cluster() == ClusterState.EMPTY && hasFinding(seen) && !accepts(seen);
    // A restart of the agent must not take its server out of the read pool.
    return unjudged || bars(seen) || (awaitsExamination(seen) && !inherited);
  }

  /** Returns the value for {@link AgentReport#barred}. */
  public static boolean bars(Observation seen) {
    return sorting(seen) == Sorting.DIFFERENT;
  }

  public static Optional<Problem> obstacle(Observation seen) {
    return bars(seen)
        ? Optional.of(
            Problem.of(
                FINDING,
                "this server is not promoted automatically: it sorts text differently from the last"
                    + " primary, so it could accept duplicate keys",
                "start another server, or stop the applications, run rale-pg failover --to "
                    + seen.node()
                    + ", and rebuild the indexes (see \"Upgrade the operating system\" in"
                    + " operate/UPGRADE.md)"))
        : Optional.empty();
  }

  /** Returns the record of the local server, with the WAL that it has acknowledged. */
  public static KnownServer record(Observation seen, Position acknowledged) {
    Policy policy = seen.policy();
    return new KnownServer(
        seen.node(), policy.address(), policy.traits().zone(), acknowledged, sorting(seen));
  }

  /** Returns the value for the local {@link KnownServer}. */
  public static Sorting sorting(Observation seen) {
    if (accepts(seen)) {
      return Sorting.TOLERATED;
    }
    Sorting recorded = recorded(seen.cluster().server(seen.node()));
    if (!hasFinding(seen)) {
      if (seen.report().examined()) {
        return Sorting.SOUND;
      } else if (recorded != Sorting.DIFFERENT) {
        return recorded;
      }
    }
    Sorting primary = ofPrimary(seen.cluster());
    boolean differs =
        primary == Sorting.SOUND || (primary == Sorting.UNKNOWN && recorded == Sorting.DIFFERENT);
    return differs && !isChosen(seen) ? Sorting.DIFFERENT : Sorting.TOLERATED;
  }

  /** Returns whether this is the last primary, or the successor that an administrator has named. */
  private static boolean isChosen(Observation seen) {
    ClusterState cluster = seen.cluster();
    String self = seen.node();
    KnownServer reporter = cluster.reporter();
    // The last holder of the lock may have failed before its promotion.
    boolean served =
        cluster.syncPrimary().equals(self) || (reporter != null && reporter.name().equals(self));
    return cluster.lastHolder().equals(self)
        || cluster.handoverTarget().equals(self)
        || (served && !cluster.has(Key.PRIMARY));
  }

  private static Sorting ofPrimary(ClusterState cluster) {
    return cluster.site().hasNoLeader()
        ? Sorting.UNKNOWN
        : recorded(cluster.server(cluster.lastHolder()));
  }

  private static Sorting recorded(@Nullable KnownServer server) {
    return server == null ? Sorting.UNKNOWN : server.sorting();
  }

  private static boolean hasFinding(Observation seen) {
    return seen.report().notes().warnings().stream().anyMatch(each -> each.code() == FINDING);
  }

  private static boolean accepts(Observation seen) {
    return seen.report().notes().inventory().accepts(FINDING.word());
  }
}
