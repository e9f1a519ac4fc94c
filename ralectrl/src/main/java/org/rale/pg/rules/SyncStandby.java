package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.pg.cluster.ClusterState;
import org.rale.pg.cluster.Entry;
import org.rale.pg.cluster.Key;
import org.rale.pg.cluster.Member;
import org.rale.pg.cluster.Update;

/**
 * Keeps {@link Key#SYNC} and synchronous_standby_names in step. The key never promises more than
 * PostgreSQL enforces: it names a standby only after commits wait for it and it has all earlier
 * WAL, and it stops naming it before commits stop waiting.
 */
final class SyncStandby {
  private static final long BARRIER_AGAIN_MS = 1000;

  /** How long commits wait for the synchronous standby after a restart of the primary. */
  private static final long RECONNECT_MS = 2000;

  private final Context c;
  private final Publisher publisher;

  /**
   * The revision at which this agent wrote that the primary is alone; 0 once it has tried to name a
   * standby on top of that, because such a write may still arrive.
   */
  private long aloneAt;

  private @Nullable Barrier barrier;
  private long barrierFailedAt = Context.LONG_AGO;

  /** The WAL that a standby must have before it is named. */
  private static final class Barrier {
    final String standby;
    final int start;
    long lsn = Long.MAX_VALUE;

    Barrier(String standby, int start) {
      this.standby = standby;
      this.start = start;
    }
  }

  SyncStandby(Context c, Publisher publisher) {
    this.c = c;
    this.publisher = publisher;
  }

  /** Returns the row of a standby that streams, or null. */
  static Server.@Nullable Sender sender(Server.Primary primary, String name) {
    for (Server.Sender sender : primary.senders()) {
      if (sender.name().equals(name)) {
        return sender;
      }
    }
    return null;
  }

  /**
   * Returns the streaming servers that could be promoted, the most advanced first. Other receivers,
   * such as pg_receivewal, are not among them.
   */
  static List<String> standbys(ClusterState cluster, Server.Primary primary) {
    List<String> names = new ArrayList<>(primary.senders().size());
    for (Server.Sender sender : primary.senders()) {
      Member member = cluster.member(sender.name());
      if (member != null
          && member.state() == Member.State.REPLICA
          && member.mayLead()
          && member.pause() != Member.Pause.SETTING) {
        names.add(member.name());
      }
    }
    return names;
  }

  /** Returns whether both are as they should be, so that other duties may follow. */
  boolean step(Server.Primary primary) {
    if (c.policy.mode() == Policy.Mode.OFF) {
      barrier = null;
      if (c.cluster.has(Key.SYNC)) {
        c.write(unchanged().delete(Key.SYNC));
        return false;
      }
      return waitFor(primary, "");
    }
    Entry sync = c.cluster.get(Key.SYNC);
    boolean own = sync.word(0).equals(c.node());
    String recorded = own ? c.cluster.synchronousStandby() : "";
    String names = primary.syncNames();
    String picked = pick(primary, recorded);
    if (!recorded.isEmpty() && (names.equals(recorded) || names.equals(Command.NOBODY))) {
      barrier = null;
      if (picked.equals(recorded)) {
        return waitFor(primary, picked);
      }
      if (isReconnecting(recorded)) {
        c.hurry();
        return false;
      }
    }
    boolean reported = c.cluster.position().timeline() == c.position().timeline();
    if (!own || !reported || !recorded.isEmpty() || sync.revision() != aloneAt) {
      standAlone(recorded);
      return false;
    }
    if (!picked.isEmpty()) {
      return waitFor(primary, picked) && establish(primary, picked);
    }
    barrier = null;
    if (c.policy.mode() == Policy.Mode.STRICT) {
      c.tell(
          "writes wait because no standby streams, and synchronous_mode is strict: start a"
              + " standby");
      return waitFor(primary, Command.NOBODY);
    }
    return waitFor(primary, "");
  }

  /** A primary that went on alone after each crash could never be replaced. */
  private boolean isReconnecting(String standby) {
    Member member = c.cluster.member(standby);
    return c.health.primaryMs() < RECONNECT_MS
        && member != null
        && member.state() == Member.State.REPLICA;
  }

  /** Prefers a switchover's target, then the present standby, then the most advanced one. */
  private String pick(Server.Primary primary, String recorded) {
    List<String> standbys = standbys(c.cluster, primary);
    if (c.cluster.has(Key.SWITCHOVER) && standbys.contains(c.cluster.switchoverTarget())) {
      return c.cluster.switchoverTarget();
    }
    if (standbys.contains(primary.syncNames())) {
      return primary.syncNames();
    }
    if (!standbys.isEmpty()) {
      return standbys.get(0);
    }
    // A standby whose agent is silent still gives a second copy.
    Member member = c.cluster.member(recorded);
    return sender(primary, recorded) != null && (member == null || member.mayLead())
        ? recorded
        : "";
  }

  private Update unchanged() {
    return c.asHolder().ifUnchanged(c.cluster, Key.SYNC);
  }

  private void standAlone(String recorded) {
    c.write(
        publisher.withPosition(
            unchanged().put(Key.SYNC, c.node() + " -"), publisher.acknowledgedAlone()),
        () -> {
          aloneAt = c.cluster.get(Key.SYNC).revision();
          if (!recorded.isEmpty()) {
            c.log(recorded + " is no longer the synchronous standby");
          }
        });
  }

  /** Sets synchronous_standby_names, and returns whether it had this value already. */
  private boolean waitFor(Server.Primary primary, String name) {
    if (primary.syncNames().equals(name)) {
      return true;
    }
    barrier = null;
    if (c.report.failure().isEmpty()) {
      c.command(new Command.SetSyncNames(name));
    } else {
      // The next report has no failure, so this is tried again in a moment.
      c.tell(c.report.failure());
    }
    return false;
  }

  private boolean establish(Server.Primary primary, String standby) {
    c.hurry();
    Server.Sender sender = sender(primary, standby);
    for (Server.Sender each : primary.senders()) {
      // A WAL sender that has not read the setting yet may still release commits.
      if (each.synchronous() != each.name().equals(standby)) {
        return true;
      }
    }
    Barrier present = barrier;
    if (present == null || !present.standby.equals(standby) || present.start != c.health.starts()) {
      raiseBarrier(standby);
      return true;
    }
    if (sender == null || sender.flushed() < present.lsn) {
      return true;
    }
    aloneAt = 0;
    c.write(
        publisher.withPosition(
            unchanged().put(Key.SYNC, c.node() + " " + standby),
            publisher.acknowledgedBy(sender, present.lsn)),
        () -> c.log(standby + " is the synchronous standby"));
    return false;
  }

  /**
   * The checkpointer tells backends to wait. After two checkpoints it has read the setting, so all
   * commits that did not wait lie before the position at that time.
   */
  private void raiseBarrier(String standby) {
    if (c.job() != null || c.now - barrierFailedAt < BARRIER_AGAIN_MS) {
      return;
    }
    Barrier raised = new Barrier(standby, c.health.starts());
    barrier = raised;
    c.run(
        new Job.Checkpoint(2),
        result -> {
          if (result instanceof Job.Result.Checkpointed done) {
            raised.lsn = done.flushed();
          } else {
            barrier = null;
            barrierFailedAt = c.now;
            c.tell(standby + " can't become the synchronous standby: " + Repair.problemOf(result));
          }
        });
  }
}
