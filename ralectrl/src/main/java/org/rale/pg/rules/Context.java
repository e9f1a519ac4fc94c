package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.Member;
import org.rale.postgres.Position;
import org.rale.postgres.Problem;
import org.rale.postgres.ProblemCode;
import org.rale.postgres.Update;

/** What all parts of an agent know, and the actions that they have decided on in this step. */
final class Context {
  /** A time before any reading of the clock, from which differences don't overflow. */
  static final long LONG_AGO = Long.MIN_VALUE / 4;

  private static final long FENCE_AGAIN_MS = 1000;
  private static final Report NO_REPORT =
      new Report(new Server.Empty(), Data.NONE, false, false, "", Report.Notes.NONE);

  final String instance;
  final Lock lock;
  final ShortLease shortLease;
  final Health health;
  final Receivers receivers;
  Policy policy;
  long now;
  long epochMs;

  ClusterState cluster = ClusterState.EMPTY;

  /** Whether the last exchange with the store succeeded. */
  boolean fresh;

  Report report = NO_REPORT;

  /** When the visit that made the report began. */
  long reportedAt = LONG_AGO;

  /** Whether the server may have been changed since. */
  boolean reportOutdated = true;

  /** What the agent waits for, for {@code rale-pg status}. */
  @Nullable Problem problem;

  /** Whether the last decision waits for something that should come soon. */
  boolean hurried;

  /** When the last decision wants the next visit at the latest. */
  long lookAt = Long.MAX_VALUE;

  /** When the server or the lock last changed. */
  long eventAt;

  /** The update that waits for the next exchange. */
  @Nullable Update update;

  /** The last timeline that these data took without a reservation while it was still free. */
  long registeredTimeline;

  boolean exited;

  private List<Action> actions = new ArrayList<>();
  private final List<Command> commands = new ArrayList<>();
  private @Nullable Runnable onWritten;
  private @Nullable Job job;
  private Consumer<Job.Result> onJobEnded = result -> {};
  private boolean cancelled;
  private long changedAt = LONG_AGO;
  private long fencedAt = LONG_AGO;
  private boolean fencing;
  private String told = "";

  Context(Policy policy, String instance, Agent.@Nullable Inheritance inheritance) {
    this.policy = policy;
    this.instance = instance;
    this.lock = new Lock(this, inheritance);
    this.shortLease = new ShortLease(this, inheritance != null && inheritance.shortLease());
    this.health = new Health(this);
    this.receivers = new Receivers(this);
  }

  void begin(long now, long epochMs) {
    this.now = now;
    this.epochMs = epochMs;
  }

  void beginDecision() {
    problem = null;
    hurried = false;
    lookAt = Long.MAX_VALUE;
  }

  List<Action> actions() {
    if (actions.isEmpty()) {
      return List.of();
    }
    List<Action> decided = actions;
    actions = new ArrayList<>();
    return decided;
  }

  void observe(ClusterState next) {
    if (next.get(Key.PRIMARY).revision() != cluster.get(Key.PRIMARY).revision()
        || next.get(Key.SWITCHOVER).revision() != cluster.get(Key.SWITCHOVER).revision()
        || next.get(Key.SUSPECT).revision() != cluster.get(Key.SUSPECT).revision()
        || next.get(Key.RESTORED).revision() != cluster.get(Key.RESTORED).revision()
        || stateOf(next.leader()) != stateOf(cluster.leader())) {
      eventAt = now;
    }
    cluster = next;
    fresh = true;
  }

  private static Member.State stateOf(@Nullable Member member) {
    return member == null ? Member.State.UNKNOWN : member.state();
  }

  void observe(Report next, long began) {
    if (next.server().getClass() != server().getClass()) {
      eventAt = now;
    }
    report = next;
    reportedAt = began;
    reportOutdated = began < changedAt || !commands.isEmpty();
    health.observe(next);
    if (!running() && !reportOutdated) {
      fencing = false;
      lock.disarm();
    }
  }

  String node() {
    return policy.node();
  }

  Server server() {
    return report.server();
  }

  Data data() {
    return report.data();
  }

  Position position() {
    return data().wal().end();
  }

  boolean running() {
    return server() instanceof Server.Running;
  }

  boolean writable() {
    return server() instanceof Server.Primary
        || (server() instanceof Server.Unavailable server && server.writable());
  }

  boolean isUnavailable(Server.Cause cause) {
    return server() instanceof Server.Unavailable server && server.cause() == cause;
  }

  boolean paused() {
    return cluster.has(Key.PAUSE);
  }

  /** Returns whether a fence was ordered, and PostgreSQL has not been seen to end yet. */
  boolean fencing() {
    return fencing;
  }

  void emit(Action action) {
    actions.add(action);
  }

  void log(String message) {
    emit(new Action.Log(message));
  }

  /** Reports what the agent waits for, and logs it unless it was the last such message. */
  void tell(Problem next) {
    problem = next;
    String message = next.text();
    if (!told.equals(message)) {
      told = message;
      log(message);
    }
  }

  void tell(ProblemCode code, String message) {
    tell(Problem.of(code, message));
  }

  void tell(ProblemCode code, String message, String hint) {
    tell(Problem.of(code, message, hint));
  }

  /** Lets {@link #tell} log its last message again, because that problem has ended. */
  void recovered() {
    told = "";
  }

  void hurry() {
    hurried = true;
  }

  void lookEvery(long ms) {
    lookAt(reportedAt + ms);
  }

  void lookAt(long at) {
    lookAt = Math.min(lookAt, at);
  }

  void command(Command command) {
    commands.add(command);
    outdateReport();
  }

  boolean hasCommands() {
    return !commands.isEmpty();
  }

  void visit() {
    emit(new Action.Visit(List.copyOf(commands)));
    commands.clear();
    lookAt = Long.MAX_VALUE;
  }

  /** Kills PostgreSQL. Call it until the server is reported as stopped. */
  void fence(String reason) {
    hurry();
    if (!fencing) {
      log("PostgreSQL is stopped immediately: " + reason);
    }
    if (!fencing || now - fencedAt >= FENCE_AGAIN_MS) {
      fencing = true;
      fencedAt = now;
      emit(new Action.Fence());
      outdateReport();
    }
  }

  private void outdateReport() {
    reportOutdated = true;
    changedAt = now;
    eventAt = now;
  }

  /** Returns an update that applies only while the lock is as it was read. */
  Update asHolder() {
    return Update.NONE.ifUnchanged(cluster, Key.PRIMARY);
  }

  void write(Update next) {
    write(next, () -> {});
  }

  /**
   * Writes to the store. An update that is not confirmed may still be applied at any later time, so
   * its conditions must make that harmless. None is applied across a restore of the store.
   *
   * @param confirmed runs if the update is known to be applied, after the cluster was read again
   */
  void write(Update next, Runnable confirmed) {
    if (update != null) {
      throw new IllegalStateException("two updates in one decision");
    }
    update = next.ifUnchanged(cluster, Key.RESTORED);
    onWritten = confirmed;
  }

  void written(boolean confirmed) {
    Runnable waiting = onWritten;
    onWritten = null;
    update = null;
    if (confirmed && waiting != null) {
      waiting.run();
    }
  }

  /** Returns whether this decision has already changed something. */
  boolean acted() {
    return update != null || reportOutdated || exited;
  }

  @Nullable Job job() {
    return job;
  }

  /** Returns whether a job works on the data directory. No reports are made meanwhile. */
  boolean replacingData() {
    return job instanceof Job.Initdb || job instanceof Job.Rewind || job instanceof Job.Clone;
  }

  /**
   * @param ended gets the result, unless the job is cancelled
   */
  void run(Job next, Consumer<Job.Result> ended) {
    if (job != null) {
      throw new IllegalStateException("two jobs at once");
    }
    job = next;
    onJobEnded = ended;
    cancelled = false;
    emit(new Action.Run(next));
  }

  void cancel() {
    if (job != null && !cancelled) {
      cancelled = true;
      emit(new Action.Cancel());
    }
  }

  void jobEnded(Job.Result result) {
    job = null;
    outdateReport();
    if (!cancelled) {
      onJobEnded.accept(result);
    }
  }

  void exit(int code, long revoke) {
    exited = true;
    emit(new Action.Exit(code, revoke));
  }
}
