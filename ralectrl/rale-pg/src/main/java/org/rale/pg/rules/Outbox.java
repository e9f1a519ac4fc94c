package org.rale.pg.rules;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.Update;
import org.slf4j.event.Level;

/** Collects what the rules decide, until the agent can send it to the store or the server. */
final class Outbox {
  /**
   * @param confirmed runs if the update is known to be applied, after the cluster was read again
   */
  record Write(Update update, Consumer<Observation> confirmed) {}

  private final PollSchedule polls;
  private final List<Action> actions = new ArrayList<>();
  private final List<Command> commands = new ArrayList<>();
  private @Nullable Write write;
  private @Nullable Problem problem;
  private @Nullable Problem logged;
  private boolean exited;

  Outbox(PollSchedule polls) {
    this.polls = polls;
  }

  /** Forgets what the last decision was waiting for. */
  void beginDecision() {
    problem = null;
    polls.beginDecision();
  }

  void emit(Action action) {
    actions.add(action);
  }

  void debug(String message) {
    emit(new Action.Log(Level.DEBUG, message));
  }

  void info(String message) {
    emit(new Action.Log(Level.INFO, message));
  }

  void warn(String message) {
    emit(new Action.Log(Level.WARN, message));
  }

  void error(String message) {
    emit(new Action.Log(Level.ERROR, message));
  }

  /** Reports what the agent is waiting for, and logs it unless it was the last problem logged. */
  void report(Problem next) {
    reportQuietly(next);
    if (next.equals(problem) && !next.equals(logged)) {
      logged = next;
      // Servers take turns at every switchover and start.
      Level level = next.code() == ProblemCode.WAITING_FOR_OTHER_SERVER ? Level.INFO : Level.WARN;
      emit(new Action.Log(next.severity() == Severity.CRITICAL ? Level.ERROR : level, next.text()));
    }
  }

  void report(ProblemCode code, String message) {
    report(Problem.of(code, message));
  }

  void report(ProblemCode code, String message, String hint) {
    report(Problem.of(code, message, hint));
  }

  /** Reports a routine wait, or with null that there is none, without logging it. */
  void reportQuietly(@Nullable Problem next) {
    // A lesser problem must not hide that clients cannot write.
    if (problem == null || problem.severity() != Severity.CRITICAL) {
      problem = next;
    }
  }

  /** Notes that the last logged problem has ended, so that its return is logged again. */
  void problemResolved() {
    logged = null;
  }

  /** Returns what this decision is waiting for, as {@code rale-pg status} shows it. */
  @Nullable Problem problem() {
    return problem;
  }

  /** Asks for frequent polls, because this decision waits for something that should come soon. */
  void pollSoon() {
    polls.speedUp();
  }

  /** Asks for a poll no later than this time. */
  void pollAt(long time) {
    polls.require(time);
  }

  void command(Command command) {
    commands.add(command);
    polls.invalidateReport();
  }

  void fence() {
    emit(new Action.Fence());
    polls.invalidateReport();
  }

  void write(Observation seen, Update update) {
    write(seen, update, later -> {});
  }

  /**
   * Writes to the store. An update that is not confirmed may still be applied at any later time, so
   * its conditions must make that harmless. None is applied across a restore of the store, a step
   * of a cutover, or a change of the site.
   */
  void write(Observation seen, Update update, Consumer<Observation> confirmed) {
    AgentInvariant.check(write == null, "a decision writes one update");
    write =
        new Write(
            update.ifUnchanged(seen.cluster(), Key.RESTORED, Key.CUTOVER, Key.SITE), confirmed);
  }

  void exit(int code, long revoke) {
    exited = true;
    emit(new Action.Exit(code, revoke));
  }

  /** Returns whether the agent must see the effect of an action before it decides anything more. */
  boolean hasActed() {
    return write != null || polls.isReportOutdated() || exited;
  }

  boolean hasExited() {
    return exited;
  }

  boolean hasWrite() {
    return write != null;
  }

  boolean hasCommands() {
    return !commands.isEmpty();
  }

  @Nullable Write takeWrite() {
    Write taken = write;
    write = null;
    return taken;
  }

  List<Command> takeCommands() {
    return drain(commands);
  }

  List<Action> takeActions() {
    return drain(actions);
  }

  private static <T> List<T> drain(List<T> list) {
    List<T> taken = List.copyOf(list);
    list.clear();
    return taken;
  }
}
