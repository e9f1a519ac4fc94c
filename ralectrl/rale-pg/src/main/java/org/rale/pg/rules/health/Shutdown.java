package org.rale.pg.rules.health;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Outbox;
import org.rale.pg.rules.cycle.StateMachine;
import org.rale.pg.rules.cycle.Transitions;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.slf4j.event.Level;

/** Stops PostgreSQL: by a fast shutdown for as long as that makes progress, or else by a fence. */
public final class Shutdown {
  private static final long STALL_MS = 20_000;

  /** How long a shutdown gets to begin, and receivers that are not standbys to fetch the rest. */
  private static final long URGE_MS = 1000;

  private static final long FENCE_AGAIN_MS = 1000;
  private static final long NOTABLE_ARCHIVING_MS = 2000;

  /** What a primary's shutdown lets the archiver finish, while clients are locked out. */
  public enum ArchiveWait {
    /** Nothing, because its command hangs. */
    NOTHING(0),
    /** A file that it has just begun, of which the archive might otherwise keep a part. */
    CURRENT_FILE(2500),
    /** The segment that the shutdown completes, which no other server would archive. */
    LAST_SEGMENT(10_000),
    /** All WAL, for as long as it makes progress. */
    EVERYTHING(Long.MAX_VALUE);

    private final long limitMs;

    ArchiveWait(long limitMs) {
      this.limitMs = limitMs;
    }

    /** Returns whether the next primary, which may be this server, is to archive the rest. */
    boolean leavesBacklog() {
      return this == NOTHING || this == CURRENT_FILE;
    }
  }

  sealed interface Phase {}

  record Idle() implements Phase {}

  /**
   * @param standbys the servers that must receive the last record
   */
  record Stopping(long since, Set<String> standbys, ArchiveWait archive, long urgedAt)
      implements Phase {}

  record Fencing(long orderedAt) implements Phase {}

  static final Transitions TRANSITIONS =
      Transitions.of("shutdown")
          .allow(List.of(Idle.class), Stopping.class, "PostgreSQL is to shut down cleanly")
          .allowFromAny(Fencing.class, "PostgreSQL must stop immediately")
          .allowFromAny(Idle.class, "no process of PostgreSQL is left")
          .announce(Stopping.class, Level.INFO, "shutting down PostgreSQL: ")
          .announce(Fencing.class, Level.WARN, "");

  private final Outbox out;
  private final ServerHealth health;
  private final StateMachine<Phase> phase;
  private AgentInput.@Nullable Drained drained;
  private int drainedRun;
  private String firstReason = "";
  private int stoppedRun = -1;

  /** For how long the last shutdown had lasted when only the archiver was last seen running. */
  private long archivingUntilMs;

  public Shutdown(Outbox out, ServerHealth health) {
    this.out = out;
    this.health = health;
    phase = new StateMachine<>(out, TRANSITIONS, new Idle());
  }

  /** Begins a shutdown that waits for all standbys to receive the last record. */
  public void begin(Observation seen, String reason) {
    // A cutover replaces pg_wal, and so may the repair of a standby with archive_mode = always.
    boolean walStays = seen.writable() && Cutover.underWay(seen.cluster()) == null;
    begin(seen, reason, walStays ? ArchiveWait.CURRENT_FILE : ArchiveWait.EVERYTHING);
  }

  public void begin(Observation seen, String reason, ArchiveWait archive) {
    begin(seen, reason, allStandbys(seen), archive, new Command.Stop());
  }

  /** Begins a shutdown that also waits for the servers of the other site. */
  public void beginDemotion(Observation seen) {
    Set<String> standbys = allStandbys(seen);
    seen.cluster().otherSite().servers().keySet().stream()
        .map(Pairing::receiverName)
        .forEach(standbys::add);
    begin(seen, "the site was demoted", standbys, ArchiveWait.LAST_SEGMENT, new Command.Stop());
  }

  private static Set<String> allStandbys(Observation seen) {
    // A session that exits may still commit, to drop its temporary tables.
    Set<String> standbys = new TreeSet<>(Set.of(Command.STAND_IN));
    seen.cluster().members().forEach(member -> standbys.add(member.name()));
    seen.cluster().servers().forEach(server -> standbys.add(server.name()));
    return standbys;
  }

  /**
   * Begins a shutdown that waits only for the successor.
   *
   * @param skipsCheckpoint whether to use {@link Command.Drain}
   */
  public void beginHandover(
      Observation seen,
      String reason,
      String successor,
      ArchiveWait archive,
      boolean skipsCheckpoint) {
    begin(
        seen,
        reason,
        Set.of(successor),
        archive,
        skipsCheckpoint
            ? new Command.Drain(successor, !archive.leavesBacklog())
            : new Command.Stop());
  }

  private void begin(
      Observation seen, String reason, Set<String> standbys, ArchiveWait archive, Command stop) {
    if (phase.get() instanceof Idle && seen.running()) {
      phase.enter(new Stopping(seen.now(), standbys, archive, seen.now()), reason);
      noteReason(reason);
      health.expectStop();
      if (archive.leavesBacklog()) {
        out.command(new Command.StopArchiver());
      }
      out.command(stop);
    }
  }

  /** Kills PostgreSQL, and repeats that until the server is reported as stopped. */
  public void fence(Observation seen, String reason) {
    out.pollSoon();
    if (!(phase.get() instanceof Fencing last) || seen.since(last.orderedAt()) >= FENCE_AGAIN_MS) {
      phase.enter(new Fencing(seen.now()), "stopping PostgreSQL immediately: " + reason);
      noteReason("PostgreSQL was stopped immediately: " + reason);
      out.fence();
    }
  }

  private void noteReason(String reason) {
    if (stoppedRun != health.starts()) {
      stoppedRun = health.starts();
      firstReason = reason;
      archivingUntilMs = 0;
    }
  }

  /** Returns why the agent began to stop this run of PostgreSQL; empty if it has not. */
  public String reason() {
    return stoppedRun == health.starts() ? firstReason : "";
  }

  /** Adds to the cause of an outage that the archiver has prolonged it. */
  public ChangeCause explain(ChangeCause cause) {
    return reason().isEmpty() || archivingUntilMs < NOTABLE_ARCHIVING_MS
        ? cause
        : cause.followedBy(
            "; after "
                + archivingUntilMs / 1000
                + " s, its shutdown was still waiting for the WAL archive");
  }

  public void noteDrained(AgentInput.Drained result) {
    drained = result;
    drainedRun = health.starts();
  }

  /** Returns how PostgreSQL was drained, if its last run ended in that way. */
  Optional<AgentInput.Drained> drained() {
    return drainedRun == health.starts() ? Optional.ofNullable(drained) : Optional.empty();
  }

  /** Returns whether the primary has stopped at a known {@link #end}, and not by a crash. */
  public boolean wasOrderly(Observation seen) {
    return seen.server() instanceof Server.Stopped stopped
        && (stopped.ending() == Server.Ending.CLEAN || drained().isPresent());
  }

  /** Returns the position of the shutdown record or, without one, that after the last commit. */
  public Position end(Observation seen) {
    return drained().map(AgentInput.Drained::end).orElse(seen.position());
  }

  /** Returns whether a standby has all WAL that it needs to be handed the lock (P-06). */
  public boolean hasReached(Observation seen, AgentReport standby) {
    Position end = end(seen);
    return wasOrderly(seen)
        && standby.timeline() == end.timeline()
        && (drained().isPresent() ? standby.lsn() >= end.lsn() : standby.lsn() > end.lsn());
  }

  public boolean isUnderWay() {
    return !(phase.get() instanceof Idle);
  }

  public boolean isFencing() {
    return phase.get() instanceof Fencing;
  }

  /** Notes that no process of PostgreSQL is left. */
  public void completed() {
    phase.enter(new Idle());
  }

  /** Continues to stop PostgreSQL, and returns false if that is not under way. */
  public boolean step(Observation seen) {
    switch (phase.get()) {
      case Idle _ -> {}
      case Stopping stopping -> {
        if (seen.isUnavailable(Server.Cause.ARCHIVING)) {
          archivingUntilMs = seen.since(stopping.since());
        }
        await(seen, stopping);
      }
      case Fencing _ -> fence(seen, "it is still running");
    }
    return isUnderWay();
  }

  /**
   * Without a session, nothing shows that a reload has taken effect, but a start always does (P-09,
   * P-10). It waits until the primary can no longer object.
   */
  public void restartWarmStandby(Observation seen) {
    ClusterState cluster = seen.cluster();
    if (!seen.paused()
        && (!cluster.has(Key.PRIMARY) || cluster.hasResigned() || cluster.isRestored())) {
      begin(
          seen,
          "restarting PostgreSQL to cut it off from the last primary, because it admits no"
              + " sessions");
    }
  }

  private void await(Observation seen, Stopping stopping) {
    boolean answers =
        switch (seen.server()) {
          case Server.Primary _, Server.Standby _ -> true;
          case Server.Unavailable _,
              Server.Stopped _,
              Server.Empty _,
              Server.Foreign _,
              Server.Undecided _ ->
              false;
        };
    if (health.stalledMs(seen, stopping.since()) >= STALL_MS) {
      fence(seen, "its shutdown has made no progress for " + STALL_MS / 1000 + " s");
    } else if (seen.since(stopping.since()) >= stopping.archive().limitMs
        && seen.isUnavailable(Server.Cause.ARCHIVING)) {
      fence(seen, "it has shut down, and leaves its unarchived WAL to the next primary");
    } else if (seen.since(stopping.urgedAt()) >= URGE_MS && (answers || seen.writable())) {
      phase.enter(
          new Stopping(stopping.since(), stopping.standbys(), stopping.archive(), seen.now()));
      // A server that still answers has missed the request. Otherwise a client of logical decoding
      // may be in the way, which may never confirm the last position.
      out.command(answers ? new Command.Stop() : new Command.EndSenders(stopping.standbys()));
    }
  }
}
