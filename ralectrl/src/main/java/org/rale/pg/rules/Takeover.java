package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.List;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Quorum;
import org.rale.postgres.Update;

/**
 * A standby's side of fast failover. It grants the primary a short lease as long as it hears from
 * it. After a silence it challenges the primary through the store and withdraws the grant. If the
 * primary does not object before both its leases have run out, the standby may take the lock.
 */
final class Takeover {
  private static final long LOOK_MS = 100;
  private static final long SHORTEST_SILENCE_MS = 300;
  private static final long LONGEST_SILENCE_MS = 3000;

  /** A pause lengthens the silence that counts. Its effect halves in this time. */
  private static final long MEMORY_MS = 15_000;

  /** The rest is for clocks of different speed, and for freezing the primary. */
  private static final long WAIT_MS = Action.ShortLease.LENGTH_MS + 100;

  private static final long GRANT_AGAIN_MS = 1000;

  private final Context c;
  private final Recovery recovery;

  /** When the primary was last heard; {@link Context#LONG_AGO} until its guard has called. */
  private long heardAt = Context.LONG_AGO;

  private long heardTerm;
  private long silenceMs;
  private long longestPause;
  private long longestPauseAt;
  private long objectedAt = Context.LONG_AGO;

  /** The revision of {@link Key#SUSPECT}, and when this agent first read it. */
  private long challenge;

  private long challengeSeenAt;
  private boolean detached;
  private long detachedAt = Context.LONG_AGO;

  /** The term of the last {@link Command.Grant}; -1 if an earlier agent may have sent one. */
  private long requested;

  private boolean mayGrant;
  private long withdrawnAt = Context.LONG_AGO;
  private long grantFailedAt = Context.LONG_AGO;

  Takeover(Context c, Recovery recovery) {
    this.c = c;
    this.recovery = recovery;
    // An earlier agent may have withdrawn a grant a moment ago.
    this.mayGrant = c.policy.fast();
    this.requested = mayGrant ? -1 : 0;
  }

  /** Returns the value for {@link Member#revoked}. */
  long revoked() {
    return detached ? challenge : 0;
  }

  /** Returns whether this server can get the lock only through {@link #step}. */
  boolean applies() {
    return c.cluster.term() != 0 && c.cluster.quorum().contains(c.node());
  }

  private boolean isTermOpen() {
    return applies() && c.cluster.get(Key.PRIMARY).revision() == c.cluster.term();
  }

  void observe() {
    long revision = c.cluster.get(Key.SUSPECT).revision();
    if (revision != challenge) {
      if (challenge != 0 && isTermOpen()) {
        objectedAt = c.now;
      }
      challenge = revision;
      challengeSeenAt = c.now;
      detached = false;
    }
    Member leader = c.cluster.leader();
    if (!(c.server() instanceof Server.Standby standby)) {
      heardAt = Context.LONG_AGO;
      detached = false;
      return;
    }
    if (mayGrant && standby.upstream().grant() == 0) {
      withdrawnAt = c.now;
    }
    mayGrant = standby.upstream().grant() != 0;
    // A primary that is being restarted is silent for a known reason.
    if (!isTermOpen()
        || leader == null
        || !leader.acceptsWrites()
        || heardTerm != c.cluster.term()) {
      heardAt = Context.LONG_AGO;
      heardTerm = c.cluster.term();
      silenceMs = 0;
    }
    if (isTermOpen()) {
      c.lookEvery(silenceMs > SHORTEST_SILENCE_MS / 2 ? LOOK_MS / 4 : LOOK_MS);
      if (leader != null && leader.acceptsWrites()) {
        listen(standby);
      }
    }
  }

  private void listen(Server.Standby standby) {
    long call = standby.upstream().callSilentMs();
    if (heardAt == Context.LONG_AGO && (call < 0 || call >= SHORTEST_SILENCE_MS)) {
      return;
    }
    if (call >= 0) {
      heardAt = Math.max(heardAt, c.reportedAt - call);
    }
    if (standby.streaming()) {
      heardAt = Math.max(heardAt, c.reportedAt - standby.sourceSilentMs());
    }
    long silence = c.reportedAt - heardAt;
    if (silence < silenceMs && silenceMs > recentPause()) {
      longestPause = Math.min(silenceMs, LONGEST_SILENCE_MS);
      longestPauseAt = c.now;
    }
    silenceMs = silence;
  }

  private long recentPause() {
    return longestPause >> Math.min(Integer.SIZE, (c.now - longestPauseAt) / MEMORY_MS);
  }

  private boolean isPrimarySilent() {
    long limit = Math.max(SHORTEST_SILENCE_MS, Math.min(LONGEST_SILENCE_MS, 2 * recentPause()));
    return heardAt != Context.LONG_AGO
        && silenceMs >= limit
        && c.now - objectedAt >= LONGEST_SILENCE_MS;
  }

  /**
   * Grants the lease or challenges the primary, and returns whether this standby may take the lock.
   * While a challenge stands, a server must not begin to follow or to grant: another standby may
   * rely on its report.
   */
  boolean step(Server.Standby standby) {
    Entry suspect = c.cluster.get(Key.SUSPECT);
    boolean vacant = !c.cluster.has(Key.PRIMARY);
    // A standby that the guard has never reached is no witness for the primary either.
    boolean silent =
        isPrimarySilent()
            || (suspect.exists()
                && !c.cluster.challenger().equals(c.node())
                && heardAt == Context.LONG_AGO);
    if (!applies() || c.paused() || !(vacant || (isTermOpen() && silent))) {
      if (!suspect.exists()) {
        grant(standby, isTermOpen() ? c.cluster.term() : 0);
      } else if (c.cluster.challenger().equals(c.node())) {
        c.write(Update.NONE.ifUnchanged(c.cluster, Key.SUSPECT).delete(Key.SUSPECT));
      }
      return false;
    }
    c.hurry();
    if (!suspect.exists()) {
      if (!vacant) {
        c.log(c.cluster.holder() + " has been silent for " + silenceMs + " ms, and is challenged");
      }
      c.write(
          Update.NONE
              .ifUnchanged(c.cluster, Key.PRIMARY, Key.SYNC, Key.SUSPECT)
              .put(Key.SUSPECT.path(), c.node(), c.lock.lease()));
      return false;
    }
    recovery.scanArchive();
    if (!hasWithdrawn(standby) || !(isReleased() || hasWaited(challengeSeenAt))) {
      return false;
    }
    return c.cluster.quorum().neededForFailover() == 1 || (detach(standby) && isMostAdvanced());
  }

  /** Withdraws the grant, and returns whether no primary can still rely on it. */
  boolean hasWithdrawn(Server.Standby standby) {
    if (isReleased()) {
      return true;
    }
    grant(standby, 0);
    return requested == 0 && standby.upstream().grant() == 0 && hasWaited(withdrawnAt);
  }

  private boolean hasWaited(long since) {
    if (c.now - since < WAIT_MS) {
      c.lookAt(since + WAIT_MS);
    }
    return c.now - since >= WAIT_MS;
  }

  /** Returns whether the last holder of the lock has reported that its PostgreSQL is stopped. */
  private boolean isReleased() {
    return !c.cluster.has(Key.PRIMARY)
        && c.cluster.releaseCause(c.cluster.get(Key.LAST).revision()) != null;
  }

  private void grant(Server.Standby standby, long term) {
    // A grant that sessions don't see yet would take effect later, unless it is overwritten.
    if (standby.upstream().grant() == term && requested == term) {
      return;
    }
    if (!c.report.failure().isEmpty()) {
      grantFailedAt = c.now;
      c.tell(ProblemCode.COMMAND_FAILED, c.report.failure());
    }
    if (c.now - grantFailedAt >= GRANT_AGAIN_MS) {
      mayGrant = true;
      requested = term;
      c.command(new Command.Grant(term));
    }
  }

  /** A position counts only if it can't advance, and includes all WAL that is on the disk. */
  private boolean detach(Server.Standby standby) {
    detached = standby.upstream().detached();
    if (!detached) {
      recovery.useArchive(false);
      recovery.endReaders();
      if (c.now - detachedAt >= LOOK_MS) {
        detachedAt = c.now;
        c.command(new Command.Detach());
      }
    }
    return detached;
  }

  /** Cuts all ties to any primary, and returns whether the position is final. */
  boolean isolate(Server.Standby standby) {
    grant(standby, 0);
    return detach(standby);
  }

  private boolean isMostAdvanced() {
    Quorum quorum = c.cluster.quorum();
    long own = c.data().wal().endOn(c.cluster.position().timeline());
    int covered = 1;
    List<String> missing = new ArrayList<>();
    for (String name : quorum.standbys()) {
      Member member = c.cluster.member(name);
      if (name.equals(c.node())) {
        continue;
      }
      if (member == null || member.revoked() != challenge) {
        missing.add(name);
      } else if (member.lsn() <= own) {
        covered++;
      }
    }
    if (covered < quorum.neededForFailover()
        && !missing.isEmpty()
        && c.now - challengeSeenAt > LONGEST_SILENCE_MS) {
      c.tell(
          ProblemCode.MISSING_WAL,
          "this server may not be promoted: "
              + String.join(", ", missing)
              + " may have acknowledged WAL that it lacks",
          "start that server, or accept the loss with rale-pg failover --to " + c.node());
    }
    return covered >= quorum.neededForFailover();
  }
}
