package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.AgentStatus;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.Problem;
import org.rale.postgres.Quorum;
import org.rale.postgres.Update;

/** Tells the store what the other agents and {@code rale-pg status} need to know of this server. */
final class Publisher {
  /** A report that has only new positions waits this long, unless another agent needs it. */
  private static final long POSITIONS_MS = 500;

  /** A flush that ends on a page boundary may end within a record. No page is smaller than this. */
  private static final long SMALLEST_PAGE = 1024;

  private final Context c;
  private long lease;
  private long publishedAt = Context.LONG_AGO;
  private String settings = "";

  /** The position of the primary that this standby has yet to replay, and since when. */
  private long behindLsn;

  private long behindSince;
  private long behindBefore;

  Publisher(Context c) {
    this.c = c;
  }

  /** Returns the position by which candidates are ranked. A promotion by hand gains nothing. */
  static Position comparablePosition(Context c) {
    long timeline = c.cluster.position().timeline();
    boolean stray =
        c.data().role() == Data.Role.UNMANAGED
            && timeline != 0
            && c.position().timeline() > timeline;
    return stray && !Eligibility.isOtherSystem(c)
        ? new Position(timeline, c.data().wal().endOn(timeline))
        : c.position();
  }

  /**
   * @param serving whether the server runs as the primary
   */
  void step(boolean serving, long after, boolean yields, long revoked) {
    ClusterState cluster = c.cluster;
    String path = ClusterState.NODE + c.node();
    Member member = member(serving, after, yields, revoked);
    Member stored = cluster.member(c.node());
    long current = c.lock.lease();
    // A position within the shutdown record would look like WAL that was written after it.
    boolean reports = serving && mayHaveAcknowledged() && !c.isUnavailable(Server.Cause.STOPPING);
    if (stored == null
        || lease != current
        || isDue(member, stored)
        || (reports && isPositionDue())) {
      Update update = Update.NONE.ifUnchanged(cluster, path).put(member, current);
      if (reports) {
        update = withPosition(update.ifUnchanged(cluster, Key.PRIMARY, Key.SYNC), acknowledged());
      }
      publishedAt = c.now;
      c.write(update, () -> published(current));
    } else if (!settings.equals(c.report.notes().settings())) {
      String next = c.report.notes().settings();
      c.write(
          Update.NONE.put(ClusterState.SETTINGS + c.node(), next, current), () -> settings = next);
    } else {
      register();
    }
  }

  /** Until a new timeline has an acknowledged commit, a standby can do without it. */
  private boolean mayHaveAcknowledged() {
    return !c.cluster.has(Key.SYNC)
        || c.cluster.position().timeline() == c.position().timeline()
        || (c.server() instanceof Server.Primary primary
            && !primary.syncNames().equals(Command.NOBODY));
  }

  private void published(long current) {
    if (lease != current) {
      lease = current;
      settings = "";
    }
  }

  private boolean isDue(Member member, Member stored) {
    boolean urgent =
        member.state() != stored.state()
            || member.after() != stored.after()
            || member.revoked() != stored.revoked()
            || member.receiverPort() != stored.receiverPort()
            || !member.slots().equals(stored.slots())
            || (member.lsn() != stored.lsn() && !isLeaderServing());
    return (urgent || c.now - publishedAt >= POSITIONS_MS) && !member.isStoredIn(c.cluster);
  }

  private boolean isLeaderServing() {
    Member leader = c.cluster.leader();
    return leader != null && leader.acceptsWrites();
  }

  private boolean isPositionDue() {
    KnownServer reporter = c.cluster.reporter();
    return c.now - publishedAt >= POSITIONS_MS
        && (reporter == null || acknowledged() > reporter.acknowledged().lsn());
  }

  /** Records the servers that are new, and timelines that were taken without a reservation. */
  private void register() {
    ClusterState cluster = c.cluster;
    for (Member member : cluster.members()) {
      // An agent of release 0.2 does not record itself.
      if (cluster.server(member.name()) == null && member.address() != null) {
        String path = ClusterState.SERVER + member.name();
        KnownServer server = new KnownServer(member.name(), member.address(), Position.ZERO);
        c.write(Update.NONE.ifUnchanged(cluster, path).put(server));
        return;
      }
    }
    long timeline = c.position().timeline();
    if (cluster.has(Key.TIMELINE)
        && !cluster.isRestored()
        && timeline > cluster.get(Key.TIMELINE).number()
        && !Eligibility.isOtherSystem(c)) {
      c.write(
          Update.NONE.ifUnchanged(cluster, Key.TIMELINE, Key.SYSTEM).put(Key.TIMELINE, timeline),
          () -> c.registeredTimeline = timeline);
    }
  }

  /**
   * Adds the primary's position to an update.
   *
   * @param acknowledged see {@link KnownServer#acknowledged}
   */
  Update withPosition(Update update, long acknowledged) {
    Position own = c.position();
    Position last = c.cluster.position();
    // A position that was read from pg_wal may be a little short.
    Position position = last.timeline() == own.timeline() && last.isAfter(own) ? last : own;
    KnownServer self =
        new KnownServer(c.node(), c.policy.address(), new Position(own.timeline(), acknowledged));
    return update.put(Key.POSITION, position.encode()).put(self);
  }

  private long acknowledged() {
    return c.server() instanceof Server.Primary primary
        ? acknowledged(primary, c.cluster.quorum())
        : recorded();
  }

  /** Returns how far commits may have been acknowledged, if this quorum covers all earlier ones. */
  long acknowledged(Server.Primary primary, Quorum quorum) {
    return Math.max(
        recorded(),
        quorum.isEmpty()
            ? ifEndOfRecord(c.position().lsn())
            : reachedBy(primary, quorum, Publisher::endOfRecords));
  }

  /** Returns the same for a quorum that is about to be named, having flushed the barrier. */
  long acknowledgedBy(Server.Primary primary, Quorum quorum, long barrier) {
    long earlier = recorded() <= flushedBy(primary, quorum) ? recorded() : 0;
    return Math.max(
        Math.max(earlier, ifEndOfRecord(barrier)),
        reachedBy(primary, quorum, Publisher::endOfRecords));
  }

  /** Returns the LSN that the required number of standbys have flushed. */
  static long flushedBy(Server.Primary primary, Quorum quorum) {
    return reachedBy(primary, quorum, Server.Sender::flushed);
  }

  private static long reachedBy(
      Server.Primary primary, Quorum quorum, ToLongFunction<Server.Sender> position) {
    long[] reached = new long[quorum.standbys().size()];
    for (int index = 0; index < reached.length; index++) {
      Server.Sender sender = SyncStandby.sender(primary, quorum.standbys().get(index));
      reached[index] = sender == null ? 0 : position.applyAsLong(sender);
    }
    Arrays.sort(reached);
    return reached[reached.length - quorum.required()];
  }

  /** Returns what was last reported as acknowledged on this timeline. */
  long recorded() {
    KnownServer self = c.cluster.server(c.node());
    long timeline = c.position().timeline();
    if (self != null && self.acknowledged().timeline() == timeline) {
      return self.acknowledged().lsn();
    }
    List<Position> forks = c.data().wal().forks();
    return forks.isEmpty() ? 0 : forks.get(forks.size() - 1).lsn();
  }

  private static long endOfRecords(Server.Sender sender) {
    return Math.max(ifEndOfRecord(sender.flushed()), sender.replayed());
  }

  /** A server that restarts drops an incomplete record, and must not seem to lack anything then. */
  private static long ifEndOfRecord(long flushed) {
    return flushed % SMALLEST_PAGE == 0 ? 0 : flushed;
  }

  private Member member(boolean serving, long after, boolean yields, long revoked) {
    long last = c.cluster.position().timeline();
    Position position =
        c.cluster.isRestored()
            ? c.position()
            : revoked == 0 ? comparablePosition(c) : new Position(last, c.data().wal().endOn(last));
    Server.Standby standby =
        c.server() instanceof Server.Standby each && !c.replacingData() ? each : null;
    Server.Replay replay = standby == null ? Server.Replay.IDLE : standby.replay();
    Member.Pause pause =
        switch (replay) {
          case NEEDS_RESTART -> Member.Pause.SETTING;
          case PAUSED -> Member.Pause.REQUESTED;
          default -> Member.Pause.NONE;
        };
    List<Problem> warnings = new ArrayList<>(c.receivers.warnings());
    warnings.addAll(c.report.notes().warnings());
    return new Member(
        c.node(),
        c.instance,
        c.policy.address(),
        state(serving),
        position.timeline(),
        position.lsn(),
        after,
        standby != null && standby.streaming(),
        c.server() instanceof Server.Running running ? running.vitals().receiverPort() : 0,
        standby == null ? 0 : standby.replayed(),
        pause,
        c.report.notes().pendingRestart(),
        lagSeconds(standby),
        c.policy.mayLead(),
        yields,
        c.policy.fast(),
        revoked,
        new AgentStatus("", c.problem, warnings),
        c.report.notes().durabilityRisks(),
        c.report.notes().slots());
  }

  private Member.State state(boolean serving) {
    Server server = c.server();
    if (c.replacingData()) {
      return c.job() instanceof Job.Initdb
          ? Member.State.INITDB
          : c.job() instanceof Job.Clone ? Member.State.CLONE : Member.State.REWIND;
    } else if (server instanceof Server.Empty) {
      return Member.State.EMPTY;
    } else if (server instanceof Server.Foreign) {
      return Member.State.FOREIGN;
    } else if (server instanceof Server.Stopped) {
      return Member.State.DEAD;
    } else if (server instanceof Server.Standby) {
      return Member.State.REPLICA;
    } else if (c.health.hung()) {
      return Member.State.HUNG;
    } else if (!serving) {
      return Member.State.STARTING;
    } else if (server instanceof Server.Primary primary) {
      return primary.checkpointTimeline() == c.position().timeline()
          ? Member.State.PRIMARY
          : Member.State.PROMOTED;
    }
    return Member.State.BUSY;
  }

  /**
   * Returns how long the standby has been behind the primary's reports. It needs no other clock,
   * and grows even if no WAL arrives.
   */
  private long lagSeconds(Server.@Nullable Standby standby) {
    long wanted = c.cluster.position().lsn();
    if (standby == null || standby.replayed() >= wanted) {
      behindLsn = 0;
      return 0;
    }
    if (behindLsn == 0 || standby.replayed() >= behindLsn) {
      behindBefore = behindLsn == 0 ? 0 : Math.max(0, c.reportedAt - behindSince);
      behindLsn = wanted;
      behindSince = c.now;
    }
    return Math.max(behindBefore, c.reportedAt - behindSince) / 1000;
  }
}
