package org.rale.pg.rules;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Roster;

/**
 * The decisions of one agent.
 *
 * <p>An agent keeps the latest state of the cluster and the latest report of its server, and works
 * out from these what to do next. After it has written to the store or given the server a command,
 * it decides nothing more until it has seen the effect. Only {@link #protect} never waits.
 */
public final class Agent {
  /** Both the lease and the server are attended to at least this often. */
  private static final long ROUND_MS = 1000;

  private static final long FASTEST_VISITS_MS = 10;
  private static final long HURRIED_READS_MS = 250;
  private static final long STORE_RETRY_MS = 200;

  /** A visit without commands is bounded by its timeouts, unless the file system hangs. */
  private static final long VISIT_TIMEOUTS_MS = 5000;

  /**
   * What an agent takes over from its predecessor, whose guard and PostgreSQL still run.
   *
   * @param lease the predecessor's lease; 0 if unknown
   * @param deadline the last {@link Action.Deadline}
   * @param shortLease whether the guard is on an {@link Action.ShortLease}
   */
  public record Inheritance(long lease, long deadline, boolean shortLease) {}

  private final Context c;
  private final Lock lock;
  private final Roles roles;

  private boolean exchanging;
  private boolean writing;
  private boolean storeChanged;
  private long exchangedAt = Context.LONG_AGO;
  private String storeProblem = "";
  private String writeError = "";
  private long writeErrorAt = Context.LONG_AGO;

  private boolean visiting;
  private boolean commanding;
  private boolean stuck;
  private boolean serverChanged = true;
  private long visitBegan = Context.LONG_AGO;
  private long visitEnded = Context.LONG_AGO;

  /**
   * @param instance see {@link Member#instance}
   * @param inheritance null if no PostgreSQL runs
   * @param roster that of the last {@link Action.Remember}
   */
  public Agent(Policy policy, String instance, @Nullable Inheritance inheritance, Roster roster) {
    c = new Context(policy, instance, inheritance);
    lock = c.lock;
    roles = new Roles(c, inheritance != null, roster);
  }

  /**
   * Takes an input, and returns what is to be done. The first input is a {@link Input.Tick}.
   *
   * @param now milliseconds of a monotonic clock that goes on while the machine is suspended
   * @param epochMs the time of day, which is only recorded
   */
  public List<Action> step(Input input, long now, long epochMs) {
    if (c.exited) {
      return List.of();
    }
    c.begin(now, epochMs);
    accept(input);
    protect();
    if (!visiting && !writing && c.update == null && !c.reportOutdated && !c.exited) {
      decide();
    }
    if (!c.exited) {
      c.shortLease.publish();
      visit();
      exchange();
    }
    return c.actions();
  }

  /** Returns when the next {@link Input.Tick} is due. It may change with each step. */
  public long wakeAt() {
    long at = c.now + ROUND_MS;
    if (lock.held() && lock.validUntil() > c.now) {
      at = Math.min(at, lock.validUntil());
    }
    if (!exchanging) {
      at = Math.min(at, nextExchange());
    }
    if (!visiting && !c.replacingData()) {
      at = Math.min(at, nextVisit());
    }
    return at;
  }

  /** Returns the role of the server as of the last step. */
  public RoleStatus roleStatus() {
    Server.Standby standby =
        c.server() instanceof Server.Standby each && !c.replacingData() && !c.fencing()
            ? each
            : null;
    long replayed = standby == null ? 0 : standby.replayed();
    boolean answers =
        c.server() instanceof Server.Primary
            || c.isUnavailable(Server.Cause.REFUSING)
            || c.isUnavailable(Server.Cause.SILENT);
    // An agent that has restarted without the store can't announce the primary that it inherited.
    boolean serves = roles.serving() || (!c.fresh && lock.held() && lock.armed() && c.writable());
    return new RoleStatus(
        serves && answers && !c.fencing() && !c.health.hung(),
        standby != null,
        standby != null && standby.streaming(),
        c.cluster.quorum().contains(c.node()),
        c.cluster.quorum().contains(c.node()) && c.cluster.quorum().standbys().size() > 1,
        c.position(),
        replayed,
        standby == null ? 0 : Math.max(0, c.cluster.position().lsn() - replayed));
  }

  private void accept(Input input) {
    if (input instanceof Input.Exchanged reply) {
      exchanged(reply);
    } else if (input instanceof Input.LeaseEnded) {
      c.log("the lease has ended");
      exchangeFailed("");
      lock.abandon();
      storeChanged = true;
    } else if (input instanceof Input.StoreFailed failed) {
      exchangeFailed(failed.problem());
    } else if (input instanceof Input.StoreChanged) {
      storeChanged = true;
    } else if (input instanceof Input.Visited visited) {
      visited(visited.report());
    } else if (input instanceof Input.ServerChanged) {
      serverChanged = true;
    } else if (input instanceof Input.JobEnded ended) {
      c.jobEnded(ended.result());
    } else if (input instanceof Input.Reloaded reloaded) {
      c.policy = reloaded.policy();
      c.log(reloaded.answer().message());
      roles.reloaded(reloaded.answer());
    } else if (input instanceof Input.ReloadRequested) {
      c.command(new Command.Reload());
    } else if (input instanceof Input.StopRequested) {
      roles.leave(0);
    }
  }

  private void exchanged(Input.Exchanged reply) {
    if (reply.lease() == lock.abandoned()) {
      exchangeFailed("");
      return;
    }
    exchanging = false;
    c.observe(reply.cluster());
    lock.renewed(reply, exchangedAt);
    c.shortLease.renewed(exchangedAt);
    storeProblem = "";
    if (!reply.writeError().isEmpty()) {
      writeError = reply.writeError();
      writeErrorAt = c.now;
    }
    if (writing) {
      writing = false;
      c.written(reply.written());
    }
  }

  private void exchangeFailed(String problem) {
    exchanging = false;
    writing = false;
    storeProblem = problem;
    c.fresh = false;
    c.written(false);
  }

  private void visited(Report report) {
    visiting = false;
    stuck = false;
    visitEnded = c.now;
    if (c.replacingData()) {
      c.reportOutdated = c.hasCommands();
    } else {
      c.observe(report, visitBegan);
    }
  }

  /** Keeps the server from accepting writes without the lock. */
  private void protect() {
    Policy policy = c.policy;
    long limit =
        VISIT_TIMEOUTS_MS + (commanding ? policy.startTimeoutMs() : policy.healthTimeoutMs());
    if (visiting && !stuck && c.now - visitBegan > limit && !c.replacingData()) {
      stuck = true;
      c.log("the data directory has not responded for " + limit / 1000 + " s: check its disk");
      // Nothing can confirm that PostgreSQL has ended, so the lock has to expire.
      lock.abandon();
    }
    lock.expire();
    if (lock.armed() && !lock.held()) {
      c.fence("this server does not hold the lock any longer");
    } else if (!lock.armed() && !c.reportOutdated && c.writable()) {
      c.fence("it accepts writes without the lock; use rale-pg switchover to promote a standby");
    }
    if (stuck && roles.leaving()) {
      c.fence("rale-pg is stopping");
      c.exit(1, 0);
    }
  }

  private void decide() {
    c.beginDecision();
    if (!storeProblem.isEmpty()) {
      c.tell(ProblemCode.STORE_UNREACHABLE, storeProblem);
    }
    // A write that raled refuses is not repeated at once.
    if (c.now - writeErrorAt < STORE_RETRY_MS) {
      c.tell(ProblemCode.STORE_WRITE_FAILED, writeError);
      c.hurry();
      return;
    }
    roles.decide(c.fresh || !storeProblem.isEmpty());
  }

  private void visit() {
    boolean due = !c.replacingData() && c.now >= nextVisit();
    if (!visiting && (due || c.hasCommands())) {
      visiting = true;
      commanding = c.hasCommands();
      serverChanged = false;
      visitBegan = c.now;
      c.visit();
    }
  }

  /**
   * While the agent waits for something, it looks the more often the more recent the last event.
   */
  private long nextVisit() {
    long pause = c.hurried ? Math.min(ROUND_MS, (visitBegan - c.eventAt) / 8) : ROUND_MS;
    if (serverChanged || c.reportOutdated) {
      pause = 0;
    }
    return Math.max(Math.min(visitBegan + pause, c.lookAt), visitEnded + FASTEST_VISITS_MS);
  }

  private void exchange() {
    if (!exchanging && (c.update != null || c.now >= nextExchange())) {
      exchanging = true;
      if (c.update == null && c.shortLease.isChallenged()) {
        // This can't wait for a decision, because a frozen server does not answer visits.
        c.log(c.cluster.challenger() + " does not hear this primary, which objects to a failover");
        c.write(c.asHolder().ifUnchanged(c.cluster, Key.SUSPECT).delete(Key.SUSPECT));
      }
      writing = c.update != null;
      storeChanged = false;
      exchangedAt = c.now;
      c.emit(new Action.Exchange(lock.lease(), c.update));
      c.update = null;
    }
  }

  private long nextExchange() {
    if (!storeProblem.isEmpty()) {
      return exchangedAt + STORE_RETRY_MS;
    }
    if (storeChanged || (c.shortLease.isChallenged() && writeErrorAt < exchangedAt)) {
      return exchangedAt;
    }
    if (c.shortLease.wanted()) {
      return exchangedAt + ShortLease.RENEWAL_MS;
    }
    boolean recent = c.hurried && c.now - c.eventAt < 5 * ROUND_MS;
    return exchangedAt + (recent ? HURRIED_READS_MS : ROUND_MS);
  }
}
