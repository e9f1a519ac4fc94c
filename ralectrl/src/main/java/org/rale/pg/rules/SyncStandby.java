package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Entry;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Quorum;
import org.rale.postgres.Update;

/**
 * Keeps {@link Key#SYNC} and synchronous_standby_names in step. The key never promises more than
 * PostgreSQL enforces, so every change takes the same steps:
 *
 * <ol>
 *   <li>The key is weakened to a promise that holds under both the old and the new setting. Without
 *       fast failover that is none: the primary is alone.
 *   <li>PostgreSQL gets the new setting.
 *   <li>The new standbys catch up with all that was committed before.
 *   <li>The key names them.
 * </ol>
 */
final class SyncStandby {
  private static final long BARRIER_AGAIN_MS = 1000;

  /** How long commits wait for the synchronous standby after a restart of the primary. */
  private static final long RECONNECT_MS = 2000;

  private final Context c;
  private final Publisher publisher;

  /**
   * The revision at which this agent weakened the key; 0 once it has tried to strengthen it on top
   * of that, because such a write may still arrive.
   */
  private long weakenedAt;

  /** The revision for which a primary without a session was told to wait for no standby. */
  private long releasedAt;

  /** The names that PostgreSQL was last told, until it reports them: the reload may come late. */
  private @Nullable String requested;

  private @Nullable Barrier barrier;
  private long barrierFailedAt = Context.LONG_AGO;

  /** The WAL that a quorum must have before it is named. */
  private static final class Barrier {
    final Quorum quorum;
    final int start;
    long lsn = Long.MAX_VALUE;

    Barrier(Quorum quorum, int start) {
      this.quorum = quorum;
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
          && member.pause() != Member.Pause.SETTING
          && !names.contains(member.name())) {
        names.add(member.name());
      }
    }
    return names;
  }

  /** Returns whether both are as they should be, so that other duties may follow. */
  boolean step(Server.Primary primary) {
    if (c.policy.mode() == Policy.Mode.OFF) {
      return removeKey(publisher.acknowledged(primary, Quorum.NONE)) && waitFor(primary, "");
    }
    Entry sync = c.cluster.get(Key.SYNC);
    boolean own = c.cluster.syncPrimary().equals(c.node());
    Quorum recorded = own ? c.cluster.quorum() : Quorum.NONE;
    String names = primary.syncNames();
    boolean enforced =
        (names.equals(Command.NOBODY) || Quorum.parseNames(names).implies(recorded))
            && recorded.standbys().stream().noneMatch(c.receivers::isDisputed);
    boolean fast = isFast();
    Quorum wanted = pick(primary, recorded, fast);
    if (enforced
        && (wanted.isEmpty() || !(fast || wanted.equals(recorded)))
        && isReconnecting(recorded)) {
      c.hurry();
      return false;
    }

    boolean keeps =
        enforced
            && (fast ? c.cluster.term() != 0 : c.cluster.term() == 0 && wanted.equals(recorded));
    Quorum bridge = keeps ? recorded.union(wanted) : Quorum.NONE;
    long term = fast ? c.lock.token() : 0;
    boolean strict = wanted.isEmpty() && c.policy.mode() == Policy.Mode.STRICT;
    String wantedNames = strict ? Command.NOBODY : wanted.names();
    if (!sync.value().equals(bridge.encode(c.node(), term))
        || c.cluster.position().timeline() != c.position().timeline()
        || (sync.revision() != weakenedAt
            && (!isSettled(primary, wantedNames)
                || (c.shortLease.active() && bridge.isEmpty() && !(fast && !wanted.isEmpty()))))) {
      weaken(recorded, bridge, term, publisher.acknowledged(primary, bridge));
      return false;
    }
    if (strict) {
      c.tell(
          ProblemCode.WAITING_FOR_SYNC_STANDBY,
          "writes wait because no standby is streaming and synchronous_mode is strict",
          "start a standby");
    }
    if (wanted.equals(bridge)) {
      barrier = null;
    }
    return waitFor(primary, wantedNames)
        && (wanted.equals(bridge) || establish(primary, bridge, wanted, term));
  }

  /**
   * Lets a primary that refuses the agent go on alone, if its standbys' agents report none that
   * streams.
   */
  void stepBlind() {
    if (c.policy.mode() == Policy.Mode.OFF) {
      if (removeKey(publisher.recorded()) && !"".equals(requested)) {
        requested = "";
        c.command(new Command.SetSyncNames(""));
      }
      return;
    }
    Entry sync = c.cluster.get(Key.SYNC);
    Quorum recorded = c.cluster.syncPrimary().equals(c.node()) ? c.cluster.quorum() : Quorum.NONE;
    int streaming = 0;
    for (Member member : c.cluster.members()) {
      streaming += member.streaming() && recorded.contains(member.name()) ? 1 : 0;
    }
    if (c.policy.mode() != Policy.Mode.ON || streaming >= Math.max(1, recorded.required())) {
      return;
    }
    if (sync.revision() != weakenedAt || !sync.value().equals(Quorum.NONE.encode(c.node(), 0))) {
      weaken(recorded, Quorum.NONE, 0, publisher.recorded());
    } else if (releasedAt != weakenedAt) {
      releasedAt = weakenedAt;
      barrier = null;
      requested = "";
      c.command(new Command.SetSyncNames(""));
    }
  }

  /** Returns whether the key is gone, so that commits need no longer wait. */
  private boolean removeKey(long acknowledged) {
    barrier = null;
    if (c.shortLease.active()) {
      // Without the key any standby could be promoted, while another still grants the lease.
      weaken(Quorum.NONE, Quorum.NONE, 0, acknowledged);
    } else if (c.cluster.has(Key.SYNC)) {
      c.write(unchanged().delete(Key.SYNC));
    }
    return c.update == null;
  }

  /** Returns whether every running agent takes part in fast failover. */
  private boolean isFast() {
    if (!c.policy.fast()) {
      return false;
    }
    for (Member member : c.cluster.members()) {
      if (!member.fast() && !member.name().equals(c.node())) {
        c.tell(
            ProblemCode.FAST_FAILOVER_INACTIVE,
            "fast failover is not in effect",
            "set failover to fast on " + member.name() + ", or upgrade its agent");
        return false;
      }
    }
    return true;
  }

  /** A primary that went on alone after each crash could never be replaced. */
  private boolean isReconnecting(Quorum recorded) {
    for (String standby : recorded.standbys()) {
      Member member = c.cluster.member(standby);
      if (c.health.primaryMs() < RECONNECT_MS
          && member != null
          && member.state() == Member.State.REPLICA) {
        return true;
      }
    }
    return false;
  }

  /**
   * With fast failover all standbys take part. Otherwise one does: a switchover's target, the
   * present one, or else the most advanced.
   */
  private Quorum pick(Server.Primary primary, Quorum recorded, boolean fast) {
    List<String> standbys = standbys(c.cluster, primary);
    // Commits wait for a name that an impostor uses only if there is no other, and the key omits
    // it.
    boolean hasUndisputed = !standbys.stream().allMatch(c.receivers::isDisputed);
    standbys.removeIf(
        name -> c.receivers.isDisputed(name) && (hasUndisputed || !c.receivers.isConnected(name)));
    if (standbys.isEmpty()) {
      // A standby whose agent is silent still gives a second copy.
      for (String name : recorded.standbys()) {
        Member member = c.cluster.member(name);
        if (sender(primary, name) != null
            && c.receivers.isConnected(name)
            && (member == null || member.mayLead())) {
          return Quorum.of(List.of(name));
        }
      }
      return Quorum.NONE;
    }
    if (fast) {
      return Quorum.of(standbys);
    }
    String target = c.cluster.switchoverTarget();
    String present = primary.syncNames();
    return Quorum.of(
        List.of(
            standbys.contains(target)
                ? target
                : standbys.contains(present) ? present : standbys.get(0)));
  }

  private Update unchanged() {
    return c.asHolder().ifUnchanged(c.cluster, Key.SYNC);
  }

  private void weaken(Quorum recorded, Quorum bridge, long term, long acknowledged) {
    String value = bridge.encode(c.node(), term);
    c.write(
        publisher.withPosition(unchanged().put(Key.SYNC, value), acknowledged),
        () -> {
          weakenedAt = c.cluster.get(Key.SYNC).revision();
          if (bridge.isEmpty() && c.cluster.term() == 0) {
            c.shortLease.end();
          }
          if (!recorded.equals(bridge)) {
            announce(bridge);
          }
        });
  }

  private void announce(Quorum quorum) {
    c.log(
        quorum.isEmpty()
            ? "no standby is synchronous"
            : quorum + (quorum.required() == 1 ? " is" : " are") + " synchronous");
  }

  private boolean isSettled(Server.Primary primary, String names) {
    return primary.syncNames().equals(names) && (requested == null || requested.equals(names));
  }

  /** Sets synchronous_standby_names, and returns whether it had this value already. */
  private boolean waitFor(Server.Primary primary, String names) {
    if (isSettled(primary, names)) {
      requested = null;
      return true;
    }
    barrier = null;
    if (c.report.failure().isEmpty()) {
      requested = names;
      c.command(new Command.SetSyncNames(names));
    } else {
      // The next report has no failure, so this is tried again in a moment.
      c.tell(ProblemCode.COMMAND_FAILED, c.report.failure());
    }
    return false;
  }

  private boolean establish(Server.Primary primary, Quorum recorded, Quorum wanted, long term) {
    c.hurry();
    if (!wanted.standbys().stream().allMatch(c.receivers::isVerified)) {
      barrier = null;
      return true;
    }
    for (Server.Sender each : primary.senders()) {
      // A WAL sender that has not read the setting yet may still release commits.
      if (each.synchronous() != wanted.contains(each.name())) {
        return true;
      }
    }
    Barrier present = barrier;
    if (present == null || !present.quorum.equals(wanted) || present.start != c.health.starts()) {
      raiseBarrier(wanted, wanted.required() > recorded.required());
      return true;
    }
    if (Publisher.flushedBy(primary, wanted) < present.lsn
        || (term != 0 && !c.shortLease.begin())) {
      return true;
    }
    weakenedAt = 0;
    c.write(
        publisher.withPosition(
            unchanged().put(Key.SYNC, wanted.encode(c.node(), term)),
            publisher.acknowledgedBy(primary, wanted, present.lsn)),
        () -> announce(wanted));
    return false;
  }

  /**
   * The checkpointer tells backends to wait. After two checkpoints it has read the setting, so all
   * commits that did not wait lie before the position at that time.
   *
   * @param stricter whether commits wait for more standbys than before
   */
  private void raiseBarrier(Quorum quorum, boolean stricter) {
    if (c.job() != null || c.now - barrierFailedAt < BARRIER_AGAIN_MS) {
      return;
    }
    Barrier raised = new Barrier(quorum, c.health.starts());
    barrier = raised;
    c.run(
        new Job.Checkpoint(stricter ? 2 : 0),
        result -> {
          if (result instanceof Job.Result.Checkpointed done) {
            raised.lsn = done.flushed();
          } else {
            barrier = null;
            barrierFailedAt = c.now;
            c.tell(
                ProblemCode.SYNC_STANDBY_FAILED,
                "could not make " + quorum + " synchronous: " + Repair.problemOf(result));
          }
        });
  }
}
