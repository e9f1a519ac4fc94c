package org.rale.pg.sim;

import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.SimFailure;

/** Demands that a new primary has the commits that the synchronous mode promises. */
final class Commits {
  /**
   * So many of the segments that a handover completes are kept even by a standby without a slot.
   */
  private static final int LATEST_SEGMENTS = 16;

  private final World world;

  /** The modes that any server was ever given. */
  private final Set<Policy.Mode> modes = EnumSet.noneOf(Policy.Mode.class);

  /** The furthest position that the store has had since the last promotion. */
  private @Nullable Log known;

  /** The last position that the store had when the lock was taken, unless it had the key sync. */
  private Position reported = Position.ZERO;

  /** The last stint of an agent's primary. */
  private @Nullable Stint latest;

  /** The WAL with which the site's promotion is to go on, until a primary has opened. */
  private @Nullable Log ofPromotion;

  private String forcedTo = "";
  private String switchedTo = "";

  /** Whether that handover was part of a stop, which the archive cannot prevent. */
  private boolean stopped;

  Commits(World world) {
    this.world = world;
  }

  void configured(Policy.Mode mode) {
    modes.add(mode);
  }

  @Nullable Log known() {
    return known;
  }

  void acknowledged(Machine primary, Stint stint, boolean waited) {
    if (!stint.managed || stint.acknowledged <= stint.destroyed) {
      return;
    }
    if (!waited && modes.size() == 1 && modes.contains(Policy.Mode.STRICT)) {
      throw new SimFailure(primary + " acknowledges a commit alone in mode strict");
    }
    // After a change from mode off, the promise begins when the store names the primary.
    if (!modes.contains(Policy.Mode.OFF)
        || (primary.policy.mode() != Policy.Mode.OFF
            && !world.restores.isPending()
            && world.store.state().syncPrimary().equals(primary.name))) {
      stint.promised = stint.acknowledged;
      requireOnStandby(stint, world.store.state());
      if (stint != latest && !stint.abandoned && forcedTo.isEmpty()) {
        requirePromised(stint, latest.upTo(latest.end));
      }
    }
  }

  /** The standbys on record may be promoted at any moment. */
  private void requireOnStandby(Stint stint, ClusterState state) {
    Quorum quorum = state.quorum();
    if (quorum.isEmpty()
        || world.restores.isPending()
        || stint.promised <= stint.destroyed
        || !state.syncPrimary().equals(stint.writer)) {
      return;
    }
    Log promised = stint.upTo(stint.promised);
    int copies = 0;
    for (String name : quorum.standbys()) {
      Disk disk = world.machine(name).disk;
      copies += disk == null || disk.log.contains(promised) ? 1 : 0;
    }
    if (copies < quorum.required()) {
      throw new SimFailure(
          "the store names " + quorum + ", but " + copies + " have the commit at " + promised);
    }
  }

  /** Demands that any standbys that can release a commit include as many as the store promises. */
  void requireEnforced(ClusterState state) {
    Machine primary = state.term() == 0 ? null : world.machine(state.syncPrimary());
    if (primary == null
        || world.restores.isPending()
        || !primary.isWritable()
        || !primary.disk.log.stint().managed) {
      return;
    }
    String names = primary.postgres.syncCommit.configured();
    if (names.equals(Command.NOBODY) || (names.isEmpty() && modes.contains(Policy.Mode.OFF))) {
      return;
    }
    Quorum setting = SyncCommit.parse(names);
    long others =
        setting.standbys().stream().filter(name -> !state.quorum().contains(name)).count();
    if (setting.required() - others < state.quorum().required()) {
      throw new SimFailure(
          "the store promises "
              + state.quorum()
              + ", but "
              + primary
              + " waits for ["
              + names
              + "]");
    }
  }

  void storeChanged(ClusterState before, ClusterState after) {
    if (latest != null && before.get(Key.SYNC).revision() != after.get(Key.SYNC).revision()) {
      requireOnStandby(latest, after);
      requireEnforced(after);
    }
    if (before.has(Key.SYNC) && !after.has(Key.SYNC) && modes.contains(Policy.Mode.OFF)) {
      world.stints.forEach(stint -> stint.promised = 0);
    }
    if (!before.position().equals(after.position())) {
      Log log = world.logAt(after.position());
      if (log != null) {
        Stint stint = log.stint();
        stint.reported = Math.max(stint.reported, stint.seen.getOrDefault(log.end(), 0L));
      }
      known = log == null || (known != null && known.contains(log)) ? known : log;
    }
    if (after.get(Key.HANDOVER).revision() > before.get(Key.HANDOVER).revision()) {
      ChangeCause cause = after.releaseCause(before.get(Key.PRIMARY).revision());
      stopped = cause != null && cause.code() == ChangeCause.Code.AGENT_STOPPED;
      // A restored store may have the keys of a switchover that is long past.
      boolean switching =
          (stopped || before.has(Key.SWITCHOVER))
              && before.has(Key.PRIMARY)
              && !before.has(Key.RESTORED);
      switchedTo = switching ? after.handoverTarget() : "";
    }
    if (after.get(Key.PRIMARY).revision() > before.get(Key.PRIMARY).revision()) {
      reported = before.has(Key.SYNC) ? Position.ZERO : before.position();
      switchedTo = after.holder().equals(switchedTo) ? switchedTo : "";
    }
  }

  /** The operator has given up what this server lacks. */
  void forced(Machine target, Log kept) {
    forcedTo = target.name;
    switchedTo = "";
    known = kept;
    for (Stint stint : world.stints) {
      long shared = kept.shared(stint.upTo(stint.end));
      stint.abandoned |= stint.managed && stint.promised > shared;
      stint.promised = Math.min(stint.promised, stint.lastCommit(shared));
    }
  }

  /** A promoted site has chosen this server. {@link SiteData} judges the commits that it lacks. */
  void chosenBySite(Machine target) {
    ofPromotion = target.disk.log.complete();
    forced(target, ofPromotion);
  }

  /** The store has lost what it knew. */
  void forget() {
    known = null;
    reported = Position.ZERO;
    switchedTo = "";
  }

  /** Demands that the server which the agents chose after a restore lacks nothing, in any mode. */
  void requireLatest(Log chosen) {
    if (latest != null
        && (ofPromotion == null || !chosen.contains(ofPromotion))
        && latest.acknowledged > latest.destroyed
        && !chosen.contains(latest.upTo(latest.acknowledged))) {
      throw new SimFailure("the restore loses the commit at " + latest.upTo(latest.acknowledged));
    }
  }

  /** A disk was replaced. The commits that went with it are excused, unless the store knew them. */
  void destroyed(Log before, @Nullable Log after) {
    switchedTo = "";
    for (Stint stint : world.stints) {
      stint.destroyed = Math.max(stint.destroyed, before.shared(stint.upTo(stint.end)));
      Log promised = stint.upTo(stint.promised);
      long left = after == null ? 0 : after.shared(promised);
      if (stint.promised != 0 && before.shared(promised) > left) {
        // A report on a later timeline vouches for all WAL before the fork.
        long inherited =
            known == null || known.timeline() == stint.timeline ? 0 : known.shared(promised);
        long required = Math.max(left, Math.max(stint.reported, inherited));
        stint.promised = stint.lastCommit(Math.min(stint.promised, required));
      }
    }
  }

  void opened(Machine primary, Stint opened) {
    Log base = opened.base;
    world.cutovers.opened(primary, base);
    for (Stint stint : world.stints) {
      requirePromised(stint, base);
    }
    Log wanted = world.logAt(reported);
    long lag = wanted == null ? 0 : wanted.end() - base.shared(wanted);
    if (lag > world.plan.maximumLag() + Log.PAGE && !primary.name.equals(forcedTo)) {
      throw new SimFailure(primary + " lacks " + lag + " bytes of the last reported position");
    }
    if (primary.name.equals(switchedTo) && latest != null) {
      judgeSwitchover(primary, base);
    }
    if (latest != null && !latest.writer.equals(primary.name) && switchedTo.isEmpty()) {
      boolean loses = latest.acknowledged > base.shared(latest.upTo(latest.end));
      world.saw(loses ? Seen.FAILOVER_WITH_LOSS : Seen.FAILOVER);
    }
    latest = opened;
    ofPromotion = null;
    forcedTo = "";
    switchedTo = "";
  }

  private static void requirePromised(Stint stint, Log primary) {
    Log promised = stint.upTo(stint.promised);
    if (stint.promised != 0 && !primary.contains(promised)) {
      throw new SimFailure(
          "the commit at " + promised + " was acknowledged, but the primary has " + primary);
    }
  }

  private void judgeSwitchover(Machine successor, Log base) {
    world.saw(stopped ? Seen.HANDED_OVER_AT_STOP : Seen.SWITCHOVER);
    if (latest.acknowledged != 0 && !base.contains(latest.upTo(latest.acknowledged))) {
      throw new SimFailure(
          "the switchover loses the commit at " + latest.upTo(latest.acknowledged));
    }
    long segments = (Log.segmentStart(base.end()) - latest.archived) / Log.SEGMENT;
    boolean inherited =
        successor.retention == ArchiveRetention.ALL
            || (successor.retention == ArchiveRetention.LATEST
                && !latest.seenUnarchived
                && segments <= LATEST_SEGMENTS);
    if (world.plan.archive()
        && !stopped
        && !inherited
        && latest.archived < Log.segmentStart(base.end())) {
      throw new SimFailure("the switchover leaves a gap in the archive from " + latest.archived);
    }
  }
}
