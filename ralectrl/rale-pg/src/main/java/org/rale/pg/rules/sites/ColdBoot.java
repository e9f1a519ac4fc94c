package org.rale.pg.rules.sites;

import java.util.Optional;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteHints;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.SiteMark;

/**
 * Keeps a site whose servers have all booted from electing a primary until it knows that the other
 * site has not taken over (P-20).
 *
 * <p>A server is <i>warm</i> if it has seen a primary of its site since it booted, or if {@link
 * WarmServers} names it. Each warm agent adds the other running servers there, and so do a
 * promotion and {@code rale-pg site confirm}. The site thus stays warm as long as one machine does.
 */
final class ColdBoot {
  private final Outbox out;
  private boolean hasSeenPrimary;

  /** The revision of {@link Key#SITE_WARM} at this agent's first read; -1 before that. */
  private long firstRevision = -1;

  ColdBoot(Outbox out) {
    this.out = out;
  }

  void noteRead(ClusterState cluster) {
    firstRevision = firstRevision < 0 ? cluster.get(Key.SITE_WARM).revision() : firstRevision;
  }

  void notePrimary() {
    hasSeenPrimary = true;
  }

  private boolean isWarm(Observation seen) {
    return hasSeenPrimary || WarmServers.of(seen.cluster()).has(seen.node(), seen.instance());
  }

  /** Vouches for the servers that have booted while this one was warm. */
  void record(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (!cluster.site().state().writes() || cluster.isRestored()) {
      return;
    }
    WarmServers stored = WarmServers.of(cluster);
    if (!stored.equals(stored.withMembersOf(cluster)) && isWarm(seen)) {
      out.write(seen, WarmServers.admit(Update.NONE.ifUnchanged(cluster, Key.SITE_WARM), cluster));
    }
  }

  /** Returns why this server may not be elected, once the other site has had time to reply. */
  Optional<Problem> obstacle(Observation seen, SiteMark known, SiteReplies replies) {
    if (!seen.policy().waitsForOtherSite()
        || !mayHaveBeenReplaced(seen.cluster(), known)
        || replies.confirm(known.other().state())) {
      return Optional.empty();
    }
    boolean errors = !replies.errors().isEmpty();
    if (isWarm(seen) && !(errors && hasDiedWithPrimary(seen))) {
      return Optional.empty();
    }
    return Optional.of(
        Problem.of(ProblemCode.SITE_UNCONFIRMED, SiteHints.WAITING, SiteHints.UNCONFIRMED));
  }

  private static boolean mayHaveBeenReplaced(ClusterState cluster, SiteMark known) {
    SiteState own = known.site().state();
    OtherSite other = known.other();
    boolean neverFollowed = other.state().number() == 0 && other.servers().isEmpty();
    boolean leftBehind = own.supersedes(other.state()) && !SiteSplit.of(cluster).bothWrite();
    return own.writes() && !neverFollowed && !leftBehind;
  }

  /**
   * Returns whether the agent and the primary were killed together, and nobody has vouched for the
   * server since. A container is lost in this way, and returns without a boot.
   */
  private boolean hasDiedWithPrimary(Observation seen) {
    return !hasSeenPrimary
        && seen.data().crashed()
        && seen.cluster().get(Key.SITE_WARM).revision() == firstRevision;
  }
}
