package org.rale.pg.rules.failover;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.DiskState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.ServerRequest;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.lock.CollationBar;
import org.rale.pg.rules.lock.Criterion;
import org.rale.pg.rules.lock.LeaseExtension;
import org.rale.pg.rules.lock.PrimaryLock;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.repair.Grant;
import org.rale.pg.rules.repair.StandbyRecovery;

/**
 * A standby's side of fast failover (P-09, P-10). It grants the primary a short lease as long as it
 * hears from it. After a silence it challenges the primary through the store and withdraws the
 * grant. If the primary does not object before both its leases have run out, the standby may take
 * the lock.
 *
 * <p>If the standby could not reach raled either, it gives the primary up to 2.5 s to reconnect. It
 * also tolerates 3 ms of silence for each process that the primary has per processor, because
 * sessions that all become busy at the same instant can delay the guard by one time slice each.
 */
public final class FastFailover {
  /** The extra time allows for clock drift, and for freezing the primary. */
  private static final long WAIT_MS = Action.ShortLease.LENGTH_MS + 100;

  /** How long after a challenge the standbys with a higher priority may delay a failover. */
  private static final long PRIORITY_MS = WAIT_MS + 1000;

  /**
   * The revision of {@link Key#SUSPECT}, and when any {@link LeaseExtension} has passed since this
   * agent first read it.
   */
  record Challenge(long revision, long dueAt) {}

  sealed interface Phase {
    default @Nullable Challenge challenge() {
      return null;
    }
  }

  record Idle() implements Phase {}

  record Challenged(Challenge challenge) implements Phase {}

  /** The standby receives no more WAL, so other standbys can rely on its position. */
  record Detached(Challenge challenge, long since) implements Phase {}

  /** The standby streams up to this LSN from a detached one, which acknowledges nothing. */
  record Fetching(Challenge challenge, long lsn, long since) implements Phase {}

  static final Transitions TRANSITIONS =
      Transitions.of("failover")
          .report(Idle.class, "idle")
          .report(Challenged.class, "challenged")
          .report(Detached.class, "detached")
          .report(Fetching.class, "fetching")
          .allowFromAny(Challenged.class, "a standby has challenged the primary")
          .allow(
              List.of(Challenged.class, Fetching.class),
              Detached.class,
              "the standby's position is final")
          .allow(
              List.of(Detached.class), Fetching.class, "a standby that lags in replay has more WAL")
          .allowFromAny(Idle.class, "the challenge has ended");

  private final Outbox out;
  private final PrimaryLock lock;
  private final StandbyRecovery recovery;
  private final Grant grant;
  private final FailureDetector detector = new FailureDetector();
  private final StateMachine<Phase> phase;

  /** The revision of the last challenge during which this standby fetched WAL. */
  private long fetchedFor;

  public FastFailover(Outbox out, PrimaryLock lock, StandbyRecovery recovery, Grant grant) {
    this.out = out;
    this.lock = lock;
    this.recovery = recovery;
    this.grant = grant;
    phase = new StateMachine<>(out, TRANSITIONS, new Idle());
  }

  /** Returns for how long a standby waits for a silent primary that has not paused lately. */
  public static long waitMs(Observation seen) {
    return FailureDetector.patienceMs(seen) + extensionMs(seen);
  }

  private static long extensionMs(Observation seen) {
    // The primary's clock may be 10 % slower.
    return LeaseExtension.announcedMs(seen.cluster()) * 10 / 9;
  }

  /** Returns the name of the state, unless it is idle. */
  public Optional<String> activity() {
    return phase.get() instanceof Idle ? Optional.empty() : Optional.of(phase.name());
  }

  /** Returns the value for {@link AgentReport#revoked}. */
  public long revoked() {
    return phase.get() instanceof Detached detached ? detached.challenge().revision() : 0;
  }

  /** Returns whether this server can get the lock only through {@link #step}. */
  public boolean applies(Observation seen) {
    return seen.cluster().term() != 0 && seen.cluster().quorum().contains(seen.node());
  }

  private boolean isTermOpen(Observation seen) {
    return applies(seen) && seen.cluster().get(Key.PRIMARY).revision() == seen.cluster().term();
  }

  public void observe(Observation seen) {
    observeChallenge(seen);
    if (!(seen.server() instanceof Server.Standby standby)) {
      detector.loseContact();
      if (phase.get() instanceof Detached detached) {
        phase.enter(new Challenged(detached.challenge()), "the standby has stopped answering");
      }
      return;
    }
    grant.observe(seen, standby);
    // A primary that is being started or restarted is silent for a known reason.
    AgentReport leader = seen.cluster().leader();
    boolean expected =
        isTermOpen(seen)
            && !isPrimaryRestarting(seen)
            && leader != null
            && (leader.acceptsWrites() || leader.state() == AgentReport.State.BUSY);
    detector.expect(seen, expected);
    if (isTermOpen(seen)) {
      out.pollAt(seen.reportedAt() + detector.pollIntervalMs(seen));
    }
    // A stream from another standby is no sign of the primary.
    boolean fetched = fetchedFor != 0 && fetchedFor == seen.cluster().get(Key.SUSPECT).revision();
    if (expected && !fetched) {
      detector.listen(seen, standby);
    }
  }

  /** The store has this before the shutdown begins, unlike the primary's report of its state. */
  private static boolean isPrimaryRestarting(Observation seen) {
    ServerRequest request = seen.cluster().request();
    return request != null
        && request.verb() == ServerRequest.Verb.RESTARTS
        && request.lease() > 0
        && request.node().equals(seen.cluster().holder());
  }

  /** Notes how long the store took to answer, including any failed attempts. */
  public void storeAnswered(Observation seen, long waitedMs) {
    detector.storeAnswered(seen, waitedMs);
  }

  private void observeChallenge(Observation seen) {
    Challenge known = phase.get().challenge();
    long revision = seen.cluster().get(Key.SUSPECT).revision();
    if (revision == (known == null ? 0 : known.revision())) {
      return;
    }
    if (known != null && isTermOpen(seen)) {
      detector.primaryObjected(seen);
    }
    long dueAt = seen.now() + extensionMs(seen);
    phase.enter(revision == 0 ? new Idle() : new Challenged(new Challenge(revision, dueAt)));
  }

  /**
   * Grants the lease or challenges the primary, and returns whether this standby may take the lock.
   * While a challenge stands, a server must not begin to follow or to grant: another standby may
   * rely on its report.
   */
  public boolean step(Observation seen, Server.Standby standby) {
    Challenge challenge = phase.get().challenge();
    if (!suspectsPrimary(seen)) {
      trustPrimary(seen, standby, challenge);
      return false;
    }
    out.pollSoon();
    if (challenge == null) {
      challengePrimary(seen);
      return false;
    }
    recovery.scanArchive(seen);
    boolean hasAllCommits = seen.cluster().quorum().neededForFailover() == 1;
    return outwaitPrimary(seen, standby, challenge)
        && (hasAllCommits || compete(seen, standby, challenge));
  }

  /** Grants the lease, after withdrawing any challenge of its own. */
  private void trustPrimary(
      Observation seen, Server.Standby standby, @Nullable Challenge challenge) {
    if (challenge == null) {
      grant.set(seen, standby, isTermOpen(seen) || mayGetTerm(seen, standby) ? seen.token() : 0);
    } else if (seen.cluster().challenger().equals(seen.node())) {
      out.write(seen, Update.NONE.ifUnchanged(seen.cluster(), Key.SUSPECT).delete(Key.SUSPECT));
    }
  }

  /** The primary asks for the grant before it writes a term. */
  private static boolean mayGetTerm(Observation seen, Server.Standby standby) {
    Quorum named = seen.cluster().quorum();
    // A grant for which no term will come would only delay this standby's promotion.
    boolean awaitsTerm =
        named.contains(seen.node())
            && seen.cluster().members().stream().allMatch(AgentReport::fast);
    return seen.policy().fast()
        && seen.policy().mayLead()
        && standby.streaming()
        && seen.cluster().term() == 0
        && (named.isEmpty() || awaitsTerm)
        && seen.cluster().syncPrimary().equals(seen.cluster().holder());
  }

  /**
   * Withdraws the grant when that is due, and returns whether both short leases have ended (P-09).
   */
  private boolean outwaitPrimary(Observation seen, Server.Standby standby, Challenge challenge) {
    if (seen.now() < challenge.dueAt() && !isReleased(seen)) {
      // The grant stays, because the primary may only be paused.
      out.pollAt(challenge.dueAt());
      return false;
    }
    boolean primaryMayReconnect =
        detector.isInGrace(seen)
            && seen.cluster().has(Key.PRIMARY)
            && !seen.cluster().hasResigned();
    return !primaryMayReconnect
        && hasWithdrawn(seen, standby)
        && (isReleased(seen) || hasWaited(seen, challenge.dueAt()));
  }

  /** Makes this standby's position final, and returns whether it is the one to promote (P-10). */
  private boolean compete(Observation seen, Server.Standby standby, Challenge challenge) {
    if (isStillFetching(seen)) {
      return false;
    }
    if (!recovery.detach(seen, standby)) {
      // This standby could still acknowledge a commit beyond the position that it reports, and
      // another standby would then be promoted without that commit.
      phase.enter(new Challenged(challenge), "the standby's position may still advance");
      return false;
    }
    Detached detached =
        phase.get() instanceof Detached known ? known : new Detached(challenge, seen.now());
    phase.enter(detached);
    if (!isMostAdvanced(seen, challenge)) {
      fetch(seen, standby, challenge);
      return false;
    }
    return !yieldsToFitter(seen, challenge)
        && !yieldsToPriority(seen, challenge)
        && !yieldsToQuicker(seen, standby, detached);
  }

  private boolean isStillFetching(Observation seen) {
    return phase.get() instanceof Fetching fetching
        && seen.position().lsn() < fetching.lsn()
        && seen.since(fetching.since()) < ReplayLag.FETCH_MS;
  }

  private void fetch(Observation seen, Server.Standby standby, Challenge challenge) {
    AgentReport donor = ReplayLag.donor(seen, standby, challenge.revision()).orElse(null);
    if (donor != null
        && standby.hot()
        && donor.address() != null
        // A donor that only lags takes over itself in the end, but a barred one never does.
        && (fetchedFor != challenge.revision() || donor.barred())
        && seen.policy().mayLead()
        && !CollationBar.bars(seen)) {
      fetchedFor = challenge.revision();
      out.info(
          "fetching the last WAL from "
              + donor.name()
              + (donor.barred() ? ", which sorts text differently" : ", which lags in replay"));
      phase.enter(new Fetching(challenge, donor.lsn(), seen.now()));
      recovery.follow(seen, donor.address());
    }
  }

  /** Returns whether a healthier standby has as much WAL, and has not had its time yet. */
  private static boolean yieldsToFitter(Observation seen, Challenge challenge) {
    AgentReport self = seen.cluster().member(seen.node());
    long own = seen.data().wal().endOn(seen.cluster().position().timeline());
    return self != null
        && seen.since(challenge.dueAt()) < seen.policy().ttlMs()
        && seen.cluster().members().stream()
            .anyMatch(other ->
                Criterion.SOUND_DISK.prefers(other, self)
                    && other.mayTakeOver()
                    && other.revoked() == challenge.revision()
                    && other.lsn() >= own);
  }

  /**
   * Returns whether a healthy standby that {@link #outranks} this one has, or may have, as much
   * WAL.
   */
  private static boolean yieldsToPriority(Observation seen, Challenge challenge) {
    long own = seen.data().wal().endOn(seen.cluster().position().timeline());
    return seen.since(challenge.dueAt()) < PRIORITY_MS
        && seen.cluster().members().stream()
            .anyMatch(other ->
                outranks(seen, other, challenge)
                    && seen.cluster().quorum().contains(other.name())
                    && other.state() == AgentReport.State.REPLICA
                    && other.disk() == DiskState.OK
                    && other.mayTakeOver()
                    && (other.revoked() != challenge.revision() || other.lsn() >= own));
  }

  /**
   * Impairments count first. Damage counts before the priority, but never makes this standby wait
   * for a report or for replay.
   */
  private static boolean outranks(Observation seen, AgentReport other, Challenge challenge) {
    AgentReport self = seen.cluster().member(seen.node());
    if (self == null) {
      return false;
    }
    boolean ready =
        other.revoked() == challenge.revision() && !Criterion.REPLAY.prefers(self, other);
    boolean worthWaiting = ready || Criterion.PRIORITY.prefers(other, self);
    Criterion damage = worthWaiting ? Criterion.UNDAMAGED : Criterion.NONE;
    return Criterion.unimpaired(seen.cluster())
        .then(damage)
        .then(Criterion.PRIORITY)
        .prefers(other, self);
  }

  private static boolean yieldsToQuicker(
      Observation seen, Server.Standby standby, Detached detached) {
    return seen.since(detached.since()) < ReplayLag.YIELD_MS
        && ReplayLag.hasQuickerRival(seen, standby, Criterion.unimpaired(seen.cluster()));
  }

  private boolean suspectsPrimary(Observation seen) {
    // A standby that the guard has not reached since its start is no witness for the primary
    // either.
    boolean concurs = seen.cluster().has(Key.SUSPECT) && !detector.hasContact();
    boolean silent =
        isTermOpen(seen)
            && (detector.isPrimarySilent(seen) || concurs || seen.cluster().hasResigned());
    return applies(seen) && !seen.paused() && (silent || !seen.cluster().has(Key.PRIMARY));
  }

  private void challengePrimary(Observation seen) {
    if (seen.cluster().has(Key.PRIMARY)) {
      out.warn(
          seen.cluster().holder()
              + " has been silent for "
              + detector.silenceMs()
              + " ms, and is challenged");
    }
    out.write(
        seen,
        Update.NONE
            .ifUnchanged(seen.cluster(), Key.PRIMARY, Key.SYNC, Key.SUSPECT)
            .put(Key.SUSPECT.path(), seen.node(), lock.lease()));
  }

  /** Withdraws the grant, and returns whether no primary can still rely on it. */
  public boolean hasWithdrawn(Observation seen, Server.Standby standby) {
    return isReleased(seen)
        || (grant.withdraw(seen, standby) && hasWaited(seen, grant.withdrawnAt()));
  }

  private boolean hasWaited(Observation seen, long start) {
    if (seen.since(start) < WAIT_MS) {
      out.pollAt(start + WAIT_MS);
    }
    return seen.since(start) >= WAIT_MS;
  }

  /** Returns whether the last holder of the lock has reported that its PostgreSQL is stopped. */
  private boolean isReleased(Observation seen) {
    return !seen.cluster().has(Key.PRIMARY)
        && seen.cluster().releaseCause(seen.cluster().get(Key.LAST).revision()) != null;
  }

  private boolean isMostAdvanced(Observation seen, Challenge challenge) {
    Quorum quorum = seen.cluster().quorum();
    long own = seen.data().wal().endOn(seen.cluster().position().timeline());
    int covered = 1;
    List<String> missing = new ArrayList<>();
    for (String name : quorum.standbys()) {
      AgentReport member = seen.cluster().member(name);
      if (name.equals(seen.node())) {
        continue;
      }
      if (member == null || member.revoked() != challenge.revision()) {
        missing.add(name);
      } else if (member.lsn() <= own) {
        covered++;
      }
    }
    if (covered < quorum.neededForFailover()
        && !missing.isEmpty()
        && seen.since(challenge.dueAt()) > FailureDetector.LONGEST_SILENCE_MS) {
      out.report(
          ProblemCode.MISSING_WAL,
          "this server may not be promoted: "
              + String.join(", ", missing)
              + " may have acknowledged WAL that it lacks",
          "start that server, or accept the loss with rale-pg failover --to " + seen.node());
    }
    return covered >= quorum.neededForFailover();
  }
}
