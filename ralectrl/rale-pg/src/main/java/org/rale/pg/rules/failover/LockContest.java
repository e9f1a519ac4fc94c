package org.rale.pg.rules.failover;

import static org.rale.pg.rules.cycle.Observation.LONG_AGO;

import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.lock.AcknowledgedWal;
import org.rale.pg.rules.lock.CollationBar;
import org.rale.pg.rules.lock.Criterion;
import org.rale.pg.rules.lock.Eligibility;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.sites.Sites;

/** Decides whose turn it is when the lock is free, and takes the lock. */
public final class LockContest {
  /** How long to wait for an agent that may be about to report a position. */
  public static final long REPORT_WAIT_MS = 3000;

  /** How long to wait for a more advanced server to take the lock. */
  private static final long PRECEDENCE_MS = 5000;

  private final Outbox out;
  private final PrimaryLock lock;
  private final Sites sites;
  private final CollationBar collations;

  /** The revision of {@link Key#LAST} during this vacancy; -1 while the lock is held. */
  private long vacancy = -1;

  private long vacantSince;
  private long lastHolderAwayAt;
  private long releasedAt = LONG_AGO;
  private long replacedAt = LONG_AGO;

  public LockContest(Outbox out, PrimaryLock lock, Sites sites, CollationBar collations) {
    this.sites = sites;
    this.collations = collations;
    this.out = out;
    this.lock = lock;
  }

  public void observe(Observation seen) {
    long current = seen.cluster().has(Key.PRIMARY) ? -1 : seen.cluster().get(Key.LAST).revision();
    if (current != vacancy) {
      vacancy = current;
      vacantSince = seen.now();
    }
    if (seen.cluster().member(seen.cluster().lastHolder()) == null) {
      lastHolderAwayAt = seen.now();
    }
    if (sites.isReplaced()) {
      replacedAt = seen.now();
    }
  }

  /** Returns the value for {@link AgentReport#after}. */
  public long after(Observation seen) {
    return vacancy > 0 && seen.reportedAt() >= vacantSince ? vacancy : 0;
  }

  /** Notes that this server failed as the holder of the lock. */
  public void noteFailure(Observation seen) {
    releasedAt = seen.now();
  }

  /** Returns whether the server has failed recently, and lets the others go first. */
  public boolean yields(Observation seen) {
    return seen.since(releasedAt) < seen.policy().ttlMs();
  }

  public long vacantSince() {
    return vacantSince;
  }

  /** Returns whether this server has failed recently, and another one could take the lock. */
  public boolean defers(Observation seen) {
    for (AgentReport member : seen.cluster().members()) {
      if (yields(seen)
          && isRival(seen, member)
          && !member.barred()
          && member.state() == AgentReport.State.REPLICA
          && Successors.canReplace(seen.cluster(), seen.node())) {
        out.report(
            ProblemCode.WAITING_FOR_OTHER_SERVER,
            "this server failed as the primary, so the other servers take precedence");
        return true;
      }
    }
    return false;
  }

  private boolean isRival(Observation seen, AgentReport member) {
    return !member.name().equals(seen.node())
        && member.mayLead()
        && !member.yields()
        && seen.cluster().syncAllows(member.name());
  }

  /** Returns whether no other server has more WAL, or has had its time to take the lock. */
  public boolean isFirst(Observation seen) {
    // A primary that has just come back has the most WAL, and gets its own time to say so.
    boolean back = seen.cluster().member(seen.cluster().lastHolder()) != null;
    long waited = seen.now() - Math.max(vacantSince, back ? lastHolderAwayAt : vacantSince);
    Position own = Eligibility.comparablePosition(seen);
    for (AgentReport member : seen.cluster().members()) {
      AgentReport.State state = member.state();
      boolean standby = state == AgentReport.State.REPLICA;
      if (!isRival(seen, member)
          || !(standby || state == AgentReport.State.DEAD || state == AgentReport.State.STARTING)) {
        continue;
      }
      if (!standby || member.after() != vacancy) {
        if (waited < REPORT_WAIT_MS) {
          return false;
        }
        continue;
      }
      if (member.barred()) {
        if (hasCommitsBeyond(seen, member, own)) {
          out.report(
              ProblemCode.MISSING_WAL,
              "this server may not be promoted: "
                  + member.name()
                  + " may have acknowledged WAL that it lacks",
              "run rale-pg failover --to " + member.name() + ", and rebuild its indexes");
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

  /** A barred standby won't take the lock, but its WAL counts while it is synchronous (P-22). */
  private static boolean hasCommitsBeyond(Observation seen, AgentReport barred, Position own) {
    long replayed = Math.min(barred.lsn(), barred.replayed());
    long whole = Math.max(replayed, AcknowledgedWal.ifEndOfRecord(barred.lsn()));
    return seen.cluster().quorum().contains(barred.name())
        && new Position(barred.timeline(), whole).isAfter(own);
  }

  private static boolean winsTie(Observation seen, AgentReport rival) {
    AgentReport self = seen.cluster().member(seen.node());
    return self == null || Criterion.amongEquals(seen.cluster()).prefers(rival, self);
  }

  public void acquire(Observation seen) {
    if (!seen.policy().mayLead()) {
      out.report(
          ProblemCode.MAY_LEAD_OFF,
          "there is no primary, and may_lead is off here",
          "start another server, or " + Policy.TO_LET_LEAD);
      return;
    }
    Optional<Problem> bar = CollationBar.obstacle(seen);
    if (bar.isPresent()) {
      out.report(bar.get());
    } else if (collations.awaitsExamination(seen)) {
      out.pollSoon();
    } else if (awaitsStoppedPrimary(seen)) {
      out.pollSoon();
    } else if (sites.mayElect(seen)) {
      out.info("requesting the lock");
      out.write(seen, LockUpdates.takeLock(seen, lock));
    }
  }

  /**
   * When a site that was replaced is chosen after all, its primary goes first. Only that server has
   * the unlogged rows and the slots, and without synchronous replication perhaps the last commits.
   */
  private boolean awaitsStoppedPrimary(Observation seen) {
    String last = seen.cluster().lastHolder();
    return !sites.isReplaced()
        && seen.since(replacedAt) < REPORT_WAIT_MS
        && !last.equals(seen.node())
        && seen.cluster().member(last) != null;
  }

  /** The last primary carries on if it is back in time: no other server has more WAL. */
  public void reclaim(Observation seen) {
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
