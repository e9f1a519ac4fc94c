package org.rale.pg.rules.sync;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.model.Server;

/** Decides on the primary whether the standbys allow fast failover (P-09). */
final class Grantors {
  private final Outbox out;
  private final Receivers receivers;
  private final StandbyProgress progress;

  Grantors(Outbox out, Receivers receivers, StandbyProgress progress) {
    this.out = out;
    this.receivers = receivers;
    this.progress = progress;
  }

  /** Returns whether failover is to be fast. */
  boolean suffice(Observation seen, Server.Primary primary, Quorum recorded) {
    return allTakePart(seen)
        && !awaitsWarmStandby(seen, primary, recorded)
        && !areTooFew(seen, primary, recorded);
  }

  /**
   * Returns whether fast failover begins or ends, and the key may keep its standby meanwhile. The
   * guard then asks only that standby, which withdraws its grant before it takes an expired lock.
   */
  static boolean staysNamed(
      Observation seen, Server.Primary primary, Quorum recorded, Quorum wanted, boolean fast) {
    AgentReport standby = onlyMember(seen, recorded);
    boolean wasFast = seen.cluster().term() != 0;
    return fast != wasFast
        && standby != null
        && standby.fast()
        && wanted.contains(standby.name())
        && (wasFast || canGrant(primary, standby));
  }

  private boolean allTakePart(Observation seen) {
    if (!seen.policy().fast()) {
      return false;
    }
    for (AgentReport member : seen.cluster().members()) {
      if (!member.fast() && !member.name().equals(seen.node())) {
        out.report(
            ProblemCode.FAST_FAILOVER_INACTIVE,
            "fast failover is not in effect",
            "set failover to fast on " + member.name() + ", or upgrade its agent");
        return false;
      }
    }
    return true;
  }

  /**
   * A warm standby is not replaced just because another has opened first: the key would name none
   * in between.
   */
  private boolean awaitsWarmStandby(Observation seen, Server.Primary primary, Quorum recorded) {
    AgentReport standby = onlyMember(seen, recorded);
    return seen.cluster().term() == 0
        && standby != null
        && isWarm(standby)
        && !progress.isStalled(standby.name())
        && StandbyChoice.pick(seen, primary, receivers, progress, recorded, false).equals(recorded);
  }

  /**
   * Returns whether the standbys acknowledge commits, but could not renew the short lease. Every
   * delay of the store would then freeze a healthy primary. A standby that has stalled is handled
   * as such.
   */
  private boolean areTooFew(Observation seen, Server.Primary primary, Quorum recorded) {
    if (seen.cluster().members().stream().allMatch(member -> canGrant(primary, member))) {
      return false;
    }
    Quorum quorum = StandbyChoice.pick(seen, primary, receivers, progress, recorded, true);
    int grantors = 0;
    for (String name : quorum.standbys()) {
      AgentReport member = seen.cluster().member(name);
      if (member == null
          || canGrant(primary, member)
          || (seen.cluster().term() != 0 && progress.isStalled(name))) {
        grantors++;
      }
    }
    return grantors < quorum.required();
  }

  private static boolean canGrant(Server.Primary primary, AgentReport member) {
    return member.address() == null
        || !(isWarm(member) || primary.unreachable().contains(member.address()));
  }

  private static boolean isWarm(AgentReport member) {
    return member.state() == AgentReport.State.REPLICA && !member.isHotStandby();
  }

  private static @Nullable AgentReport onlyMember(Observation seen, Quorum quorum) {
    return quorum.standbys().size() == 1
        ? seen.cluster().member(quorum.standbys().getFirst())
        : null;
  }
}
