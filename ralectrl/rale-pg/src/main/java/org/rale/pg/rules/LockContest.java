package org.rale.pg.rules;

import static org.rale.pg.rules.Observation.LONG_AGO;

import org.rale.postgres.ClusterState;
import org.rale.postgres.DiskState;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Successors;

/** Decides whose turn it is when the lock is free, and takes the lock. */
final class LockContest {
  /** How long to wait for an agent that may be about to report a position. */
  static final long REPORT_WAIT_MS = 3000;

  /** How long to wait for a more advanced server to take the lock. */
  private static final long PRECEDENCE_MS = 5000;

  private final Outbox out;
  private final PrimaryLock lock;
  private final Sites sites;

  /** The revision of {@link Key#LAST} during this vacancy; -1 while the lock is held. */
  private long vacancy = -1;

  private long vacantSince;
  private long lastHolderAwayAt;
  private long releasedAt = LONG_AGO;

  LockContest(Outbox out, PrimaryLock lock, Sites sites) {
    this.sites = sites;
    this.out = out;
    this.lock = lock;
  }

  void observe(Observation seen) {
    long current = seen.cluster().has(Key.PRIMARY) ? -1 : seen.cluster().get(Key.LAST).revision();
    if (current != vacancy) {
      vacancy = current;
      vacantSince = seen.now();
    }
    if (seen.cluster().member(seen.cluster().lastHolder()) == null) {
      lastHolderAwayAt = seen.now();
    }
  }

  /** Returns the value for {@link Member#after}. */
  long after(Observation seen) {
    return vacancy > 0 && seen.reportedAt() >= vacantSince ? vacancy : 0;
  }

  /** Notes that this server failed as the holder of the lock. */
  void noteFailure(Observation seen) {
    releasedAt = seen.now();
  }

  /** Returns whether the server has failed recently, and lets the others go first. */
  boolean yields(Observation seen) {
    return seen.since(releasedAt) < seen.policy().ttlMs();
  }

  long vacantSince() {
    return vacantSince;
  }

  /** Returns whether this server has failed recently, and another one could take the lock. */
  boolean defers(Observation seen) {
    for (Member member : seen.cluster().members()) {
      if (yields(seen)
          && isRival(seen, member)
          && member.state() == Member.State.REPLICA
          && Successors.canReplace(seen.cluster(), seen.node())) {
        out.report(
            ProblemCode.WAITING_FOR_OTHER_SERVER,
            "this server failed as the primary, so the other servers take precedence");
        return true;
      }
    }
    return false;
  }

  private boolean isRival(Observation seen, Member member) {
    return !member.name().equals(seen.node())
        && member.mayLead()
        && !member.yields()
        && seen.cluster().syncAllows(member.name());
  }

  /** Returns whether no other server has more WAL, or has had its time to take the lock. */
  boolean isFirst(Observation seen) {
    // A primary that has just come back has the most WAL, and gets its own time to say so.
    boolean back = seen.cluster().member(seen.cluster().lastHolder()) != null;
    long waited = seen.now() - Math.max(vacantSince, back ? lastHolderAwayAt : vacantSince);
    Position own = Eligibility.comparablePosition(seen);
    for (Member member : seen.cluster().members()) {
      Member.State state = member.state();
      boolean standby = state == Member.State.REPLICA;
      if (!isRival(seen, member)
          || !(standby || state == Member.State.DEAD || state == Member.State.STARTING)) {
        continue;
      }
      if (!standby || member.after() != vacancy) {
        if (waited < REPORT_WAIT_MS) {
          return false;
        }
        continue;
      }
      int order = member.position().compareTo(own);
      if ((order > 0 || (order == 0 && winsTie(seen, member))) && waited < PRECEDENCE_MS) {
        out.report(
            ProblemCode.WAITING_FOR_OTHER_SERVER,
            member.name() + " has at least as much WAL, and takes precedence");
        return false;
      }
    }
    return true;
  }

  /** An agent before release 0.7 would not agree, and each might wait for the other. */
  static boolean allWeighDamage(ClusterState cluster) {
    return cluster.members().stream().allMatch(each -> each.agent().nearMisses() != null);
  }

  private static boolean winsTie(Observation seen, Member rival) {
    Member self = seen.cluster().member(seen.node());
    // Agents that report no disk go by the name alone.
    if (self != null && rival.disk() != DiskState.UNKNOWN) {
      if (self.isFit() != rival.isFit()) {
        return rival.isFit();
      }
      if (self.impairments().isEmpty() != rival.impairments().isEmpty()) {
        return rival.impairments().isEmpty();
      }
      // Release 0.4, which reports no tolerance, would not agree.
      if (rival.traits().pauseToleranceMs() != 0
          && (ReplayLag.isBehind(self.replayed(), rival.replayed())
              || ReplayLag.isBehind(rival.replayed(), self.replayed()))) {
        return rival.replayed() > self.replayed();
      }
      if (self.isDamaged() != rival.isDamaged() && allWeighDamage(seen.cluster())) {
        return self.isDamaged();
      }
      if (self.traits().priority() != rival.traits().priority()) {
        return rival.traits().priority() > self.traits().priority();
      }
    }
    return rival.name().compareTo(seen.node()) < 0;
  }

  void acquire(Observation seen) {
    if (!seen.policy().mayLead()) {
      out.report(
          ProblemCode.MAY_LEAD_OFF,
          "there is no primary, and may_lead is off here",
          "start another server, or turn may_lead on");
      return;
    }
    if (sites.mayElect(seen)) {
      out.info("requesting the lock");
      out.write(seen, LockUpdates.takeLock(seen, lock));
    }
  }

  /** The last primary carries on if it is back in time: no other server has more WAL. */
  void reclaim(Observation seen) {
    if (seen.data().role() != Data.Role.PRIMARY
        || !seen.policy().mayLead()
        || yields(seen)
        || sites.staysOut(seen)) {
      out.write(seen, LockUpdates.discardLock(seen));
    } else if (sites.mayElect(seen)) {
      out.info("reclaiming this server's lock");
      out.write(seen, LockUpdates.retakeLock(seen, lock));
    }
  }
}
