package org.rale.pg.rules;

import org.rale.postgres.Answer;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Roster;

/** Attends to what every server needs, and passes the decision on according to the lock. */
final class Roles {
  private final Context c;
  private final Shutdown shutdown;
  private final Recovery recovery;
  private final Succession succession;
  private final Publisher publisher;
  private final Takeover takeover;
  private final Candidate candidate;
  private final Restoration restoration;
  private final Holder holder;
  private final Follower follower;
  private final Requests requests;
  private final Departure departure;
  private long twinSince = Context.LONG_AGO;

  /**
   * @param inherited whether PostgreSQL runs already
   */
  Roles(Context c, boolean inherited, Roster roster) {
    this.c = c;
    shutdown = new Shutdown(c);
    recovery = new Recovery(c);
    succession = new Succession(c);
    publisher = new Publisher(c);
    takeover = new Takeover(c, recovery);
    candidate = new Candidate(c, recovery, shutdown, takeover);
    restoration = new Restoration(c, recovery, takeover, candidate, roster);
    holder = new Holder(c, recovery, shutdown, candidate, publisher, succession, inherited);
    follower = new Follower(c, recovery, shutdown);
    requests = new Requests(c, shutdown);
    departure = new Departure(c, shutdown, publisher);
  }

  void leave(int exitCode) {
    departure.begin(exitCode);
  }

  boolean serving() {
    return holder.serving();
  }

  boolean leaving() {
    return departure.begun();
  }

  void reloaded(Answer answer) {
    requests.reloaded(answer);
    follower.retryNow();
  }

  /**
   * @param storeAsked false while the agent has yet to learn whether the store answers
   */
  void decide(boolean storeAsked) {
    if (c.fresh) {
      succession.observe();
      holder.observe();
      candidate.observe();
      takeover.observe();
      restoration.observe();
    }
    if (!c.replacingData() && attendToServer()) {
      c.hurry();
    } else if (departure.begun()) {
      departure.step();
    } else if (!c.fresh) {
      if (storeAsked) {
        serveReads();
      }
    } else if (c.lock.held() || isRegistered()) {
      takeRole();
    }
    if (c.fresh && !c.acted() && !hasTwin()) {
      long revoked = c.cluster.isRestored() ? restoration.revoked() : takeover.revoked();
      publisher.step(holder.serving(), candidate.after(), candidate.yields(), revoked);
    }
  }

  /** Returns whether PostgreSQL is being stopped, so that nothing else can be decided. */
  private boolean attendToServer() {
    if (c.job() instanceof Job.Checkpoint && !c.running()) {
      c.cancel();
    }
    if (shutdown.step() || c.fencing()) {
      if (c.fencing()) {
        c.fence("");
      }
      return true;
    }
    if (!(c.server() instanceof Server.Running server)) {
      return false;
    }
    if (server.vitals().guardSilentMs() >= c.policy.ttlMs() / 2) {
      c.fence("its guard does not respond");
    } else if (c.paused()) {
      return false;
    } else if (c.health.hung()) {
      c.fence("it has not answered for " + c.health.silentSeconds() + " s");
    } else if (c.isUnavailable(Server.Cause.STOPPING) || c.isUnavailable(Server.Cause.ARCHIVING)) {
      shutdown.begin();
    } else if (server instanceof Server.Standby standby
        && standby.replay() == Server.Replay.NEEDS_RESTART) {
      c.log("the primary has a higher setting than this standby: PostgreSQL is restarted with it");
      shutdown.begin();
    } else if (server instanceof Server.Unavailable refusing
        && refusing.cause() == Server.Cause.REFUSING) {
      c.tell(
          ProblemCode.CONNECTION_REFUSED,
          "PostgreSQL refuses rale-pg's connection: " + refusing.detail(),
          "check pg_hba.conf and the connection limits");
    }
    return c.reportOutdated;
  }

  /** Without the store a standby can't follow anyone, but it can answer queries. */
  private void serveReads() {
    if (!c.paused()
        && !c.replacingData()
        && c.data().role() == Data.Role.STANDBY
        && c.server() instanceof Server.Stopped stopped
        && stopped.ending() == Server.Ending.IN_RECOVERY
        && !Eligibility.isOtherSystem(c)) {
      recovery.start(null);
    }
  }

  private void takeRole() {
    requests.step(holder.serving() || follower.streams());
    if (c.acted()) {
      return;
    }
    if (restoration.step()) {
      follower.reset();
    } else if (c.lock.held()) {
      follower.reset();
      holder.step();
    } else if (!c.cluster.has(Key.PRIMARY) || c.lock.leftBehind()) {
      follower.reset();
      candidate.step();
    } else if (c.server() instanceof Server.Standby standby
        && !c.replacingData()
        && takeover.step(standby)) {
      candidate.preempt();
    } else if (c.cluster.has(Key.SUSPECT) && c.lock.token() == c.cluster.term()) {
      c.hurry();
    } else if (!c.acted()) {
      follower.step(holder.lastFlushed());
    }
  }

  private boolean hasTwin() {
    Member self = c.cluster.member(c.node());
    return self != null && !self.instance().isEmpty() && !self.instance().equals(c.instance);
  }

  /**
   * Returns whether the store has this agent under its name. Nothing is done before, because a
   * primary takes two servers with one name for one standby.
   */
  private boolean isRegistered() {
    Member self = c.cluster.member(c.node());
    if (self == null || !hasTwin()) {
      twinSince = Context.LONG_AGO;
      return self != null;
    }
    if (twinSince == Context.LONG_AGO) {
      twinSince = c.now;
    }
    c.cancel();
    if (c.running()) {
      c.fence("another server has its name");
    }
    // The key may be this server's from before a reboot. Then it ends with its lease.
    long limit = 2 * c.policy.ttlMs() + 5000;
    c.tell(
        ProblemCode.DUPLICATE_NODE_NAME,
        "the name "
            + c.node()
            + " is in use at "
            + self.address()
            + ": waiting up to "
            + limit / 1000
            + " s for its lease to expire",
        "give each server a different node name");
    if (c.now - twinSince > limit) {
      c.log(
          "another server is called "
              + c.node()
              + ", at "
              + self.address()
              + ": give each a \"node\" of its own, and start rale-pg again");
      departure.begin(1);
    }
    return false;
  }
}
