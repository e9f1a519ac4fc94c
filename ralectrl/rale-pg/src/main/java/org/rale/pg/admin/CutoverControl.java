package org.rale.pg.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.Update;
import org.rale.agentkeys.diagnosis.Successors;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.rules.lock.LockUpdates;

/**
 * Begins a {@link Cutover} that the servers have prepared, and sees it through. The agents don't
 * depend on it.
 */
public final class CutoverControl {
  /** How long the agents may show no progress. */
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private final Orders orders;
  private final ClusterAdmin admin;

  public CutoverControl(Orders orders) {
    this.orders = orders;
    admin = orders.admin;
  }

  /** Returns the server that would make a cutover, and fails if none may begin. */
  public static String leader(ClusterState state) throws Failure {
    Cutover other = Cutover.underWay(state);
    if (other != null) {
      throw Failure.failed(
          "the database is stopped for another " + other.kind().word(),
          "Wait for it with %s, or run rale-pg %s --cancel."
              .formatted(other.kind().finishCommand(), other.kind().word()));
    } else if (state.has(Key.PAUSE)) {
      throw Failure.failed("the cluster is in maintenance", "Run rale-pg resume first.");
    } else if (state.has(Key.RESTORED) || state.has(Key.SWITCHOVER) || state.has(Key.HANDOVER)) {
      throw Failure.failed("the primary is changing", "See rale-pg list, and try again.");
    } else if (state.member(state.lastHolder()) == null) {
      throw Failure.failed(
          "the agent of the last primary is not running",
          "Start it, or choose a primary with rale-pg failover. On new machines, run rale-pg setup"
              + " first.");
    }
    return state.lastHolder();
  }

  /**
   * Fails unless every standby will get the last commit, because their data are the way back from
   * an upgrade.
   */
  public static void requireStreaming(ClusterState state) throws Failure {
    String primary = Orders.primary(state);
    for (AgentReport member : state.members()) {
      if (!member.streaming() && !member.name().equals(primary)) {
        throw Failure.failed(
            member.name() + " does not stream, so the database was not stopped",
            member.follows()
                ? "It waits for its delay. Run rale-pg delay 0 there, and try again."
                : "See rale-pg list, and try again.");
      }
    }
  }

  /** Returns how the present database could return after a failed restore in place. */
  public static TypedOrder.InPlace termsInPlace(ClusterState state, @Nullable BackupPolicy archive)
      throws Failure {
    if (state.hasPrimary()
        && state.members().size() > 1
        && state.members().stream().noneMatch(AgentReport::streaming)) {
      throw Failure.failed(
          "no standby streams, so none would keep the present database",
          "Repair one, or stop their agents and drop them with rale-pg forget.");
    }
    return new TypedOrder.InPlace(Optional.ofNullable(archive), !hasSuccessor(state));
  }

  private static boolean hasSuccessor(ClusterState state) {
    return state.hasPrimary()
        && !Successors.ready(state).isEmpty()
        && Successors.canReplace(state, state.holder());
  }

  /**
   * Fails unless the cluster is still the one for which the administrator has agreed to the plan.
   */
  static void requireAsPlanned(
      ClusterState planned, ClusterState state, Cutover cutover, long reserved) throws Failure {
    Cutover last = Cutover.of(state);
    if (last != null
        && Cutover.isCommitted(state, last.id())
        && !Cutover.isCommitted(planned, last.id())) {
      throw Failure.failed(
          "another %s has been made since the plan, so the database was not stopped"
              .formatted(last.describe()),
          "See rale-pg history.");
    }
    if (!leader(state).equals(planned.lastHolder())
        || !Orders.allServers(state).equals(Orders.allServers(planned))
        || !state.system().equals(planned.system())
        || (reserved != 0 && state.get(Key.TIMELINE).number() != reserved)) {
      throw Failure.failed(
          "the primary or the servers have changed during the preparation, so the database was not"
              + " stopped",
          "Try again.");
    }
    if (cutover.kind() == Cutover.Kind.UPGRADE) {
      requireStreaming(state);
    }
    if (cutover.method() != Cutover.Method.BESIDE) {
      requireSameTerms(planned, state, cutover.method());
    }
  }

  private static void requireSameTerms(
      ClusterState planned, ClusterState state, Cutover.Method method) throws Failure {
    if ((planned.hasPrimary() && !planned.get(Key.LAST).equals(state.get(Key.LAST)))
        || (method == Cutover.Method.IN_PLACE_WITH_STANDBY && !hasSuccessor(state))) {
      throw Failure.failed(
          "the primary or its standbys have changed since the plan, so the database was not"
              + " stopped",
          "Try again.");
    }
  }

  /** Gives out a timeline beyond the cluster's and this one (P-04). */
  public long reserveTimeline(long highest) throws Failure {
    ClusterState state = admin.state();
    long next = state.site().timelineAfter(Math.max(highest, state.get(Key.TIMELINE).number()));
    admin.write(Update.NONE.ifUnchanged(state, Key.TIMELINE, Key.RESTORED).put(Key.TIMELINE, next));
    return next;
  }

  /**
   * Stops the database.
   *
   * @param planned the state for which the servers have prepared
   * @param reserved the timeline of a restored database; 0 for an upgrade
   */
  public void begin(ClusterState planned, Cutover cutover, long reserved) throws Failure {
    ClusterState state = admin.state();
    requireAsPlanned(planned, state, cutover, reserved);
    orders.requireCurrent();
    orders.ifInterrupted(goesOn(cutover));
    admin.write(LockUpdates.beginCutover(state, cutover).ifUnchanged(state, Key.TIMELINE));
  }

  private static String goesOn(Cutover cutover) {
    boolean overwrites =
        cutover.kind() == Cutover.Kind.RESTORE && cutover.method() != Cutover.Method.BESIDE;
    return "the %1$s goes on without this command, and %2$s, run rale-pg %1$s --cancel at once. Otherwise run %3$s"
        .formatted(
            cutover.kind().word(),
            overwrites
                ? "overwrites the database, which may have begun. To stop it, and take any way back"
                    + " that the plan has promised"
                : "replaces the database. To prevent that",
            cutover.kind().finishCommand());
  }

  /** Returns the primary of the new database, or fails once the former database is back. */
  public String awaitPrimary(Cutover begun) throws Failure, InterruptedException {
    ClusterState state = admin.state();
    Deadline nextNote = Deadline.in(Duration.ZERO);
    for (Cutover now; (now = Cutover.underWay(state)) != null; state = orders.next()) {
      orders.ifInterrupted(goesOn(now));
      AgentReport member = state.member(now.node());
      TaskProgress progress = member == null ? null : member.agent().progress();
      if (progress == null || progress.task() == TaskProgress.Task.CHECKPOINT) {
        admin.progress(now.node() + ": " + activity(now));
      } else if (nextNote.isOver()) {
        admin.progress(now.node() + ": " + progress.text());
        nextNote = Deadline.in(Duration.ofSeconds(3));
      }
    }
    if (Cutover.isCommitted(state, begun.id())) {
      orders.ifInterrupted(
          "the database is replaced already, so it is too late for --cancel. The agents go on to"
              + " start it, and to clone any standbys. Run "
              + begun.kind().finishCommand());
      return await("the new database has no primary", ClusterState::hasPrimary).holder();
    }
    Cutover ended = Cutover.of(state);
    if (ended == null || !ended.id().equals(begun.id())) {
      throw Failure.failed(
          "raled no longer has the record of this %s, which may have replaced the database"
              .formatted(begun.kind().word()),
          "See rale-pg history and rale-pg list.");
    }
    String canceled = "the %s was canceled: %s".formatted(begun.kind().word(), ended.reason());
    admin.progress("returning to the former database");
    throw Failure.failed(
        canceled,
        "The former database accepts writes on "
            + awaitFormer(canceled)
            + ". Correct the cause, and try again.");
  }

  private static String activity(Cutover cutover) {
    if (cutover.phase() == Cutover.Phase.STOPPING) {
      return "stopping the database";
    } else if (cutover.kind() == Cutover.Kind.UPGRADE) {
      return "running pg_upgrade";
    }
    return cutover.method() == Cutover.Method.BESIDE
        ? "exchanging the data"
        : "recovering the backup";
  }

  /** Cancels the cutover that is under way, and returns the primary of the former database. */
  public String cancel() throws Failure, InterruptedException {
    while (true) {
      ClusterState state = admin.state();
      if (admin.store.write(
          cancelable(state).canceled("an administrator asked for that").replacing(state))) {
        return awaitFormer("it was canceled");
      }
    }
  }

  /** Returns the cutover that is under way, and fails if there is none. */
  public static Cutover cancelable(ClusterState state) throws Failure {
    Cutover cutover = Cutover.underWay(state);
    if (cutover == null) {
      throw Failure.failed(
          "the database is not stopped for a restore or an upgrade",
          "A preparation ends with its command. To go back after the exchange, see"
              + " repair/RESTORE.md or operate/UPGRADE.md.");
    }
    return cutover;
  }

  private String awaitFormer(String outcome) throws Failure, InterruptedException {
    orders.ifInterrupted("the agents go on returning to the former database");
    return await(
            outcome + ", but the former database has no primary",
            state -> {
              AgentReport leader = state.leader();
              return leader != null
                  && leader.acceptsWrites()
                  && leader.agent().state().startsWith("leader");
            })
        .holder();
  }

  /** Waits until every standby streams from the new database, and one of them could take over. */
  public void finish(Cutover cutover) throws Failure, InterruptedException {
    ClusterState state =
        await(
            "the database was replaced, but not every standby follows it", CutoverControl::isWhole);
    if (Cutover.isCommitted(state, cutover.id())) {
      admin.write(cutover.in(Cutover.Phase.FINISHED).replacing(state));
    }
  }

  /** Returns whether {@link #finish} would have nothing to wait for. */
  public static boolean isWhole(ClusterState state) {
    AgentReport leader = state.leader();
    List<AgentReport> standbys =
        state.members().stream().filter(each -> !each.equals(leader)).toList();
    return leader != null
        && leader.acceptsWrites()
        && state.missing().isEmpty()
        && standbys.stream()
            .allMatch(each -> each.follows() && each.timeline() == leader.timeline())
        && (standbys.stream().noneMatch(each -> each.mayTakeOver() && each.isFit())
            || !Successors.ready(state).isEmpty());
  }

  private ClusterState await(String otherwise, Predicate<ClusterState> condition)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PATIENCE);
    Deadline nextNote = Deadline.in(Duration.ofSeconds(3));
    for (ClusterState state = admin.state(); ; state = orders.next()) {
      if (condition.test(state)) {
        return state;
      }
      List<String> activities = new ArrayList<>();
      for (AgentReport member : state.members()) {
        for (Problem warning : member.agent().warnings()) {
          if (warning.code() == ProblemCode.RESTORE_NOT_UNDONE
              && !state.has(Key.PRIMARY)
              && state.lastHolder().equals(member.name())) {
            throw Failure.failed(otherwise, "See rale-pg list.")
                .with(List.of(warning.about(member.name()).text()));
          }
        }
        TaskProgress progress = member.agent().progress();
        if (progress != null) {
          deadline = Deadline.in(PATIENCE);
          activities.add(member.name() + ": " + progress.text());
        } else if (member.agent().problem() != null) {
          activities.add(member.name() + ": " + member.agent().problemText());
        }
      }
      state.missing().forEach(server -> activities.add("waiting for the agent of " + server));
      if (deadline.isOver()) {
        throw Failure.failed(otherwise, "The agents keep trying; see rale-pg list.")
            .with(activities);
      } else if (!activities.isEmpty() && nextNote.isOver()) {
        admin.progress(String.join("; ", activities));
        nextNote = Deadline.in(Duration.ofSeconds(3));
      }
    }
  }
}
