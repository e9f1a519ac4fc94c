package org.rale.pg.rules.cycle;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.slf4j.event.Level;

/** Collects what the rules decide, until the agent can send it to the store or the server. */
public final class Outbox {
  /**
   * @param confirmed runs if the update is known to be applied, after the cluster was read again
   */
  public record Write(Update update, Consumer<Observation> confirmed) {}

  private final PollSchedule polls;
  private final List<Action> actions = new ArrayList<>();
  private final List<Command> commands = new ArrayList<>();
  private @Nullable Write write;
  private @Nullable Problem problem;
  private @Nullable Problem logged;
  private boolean exited;

  public Outbox(PollSchedule polls) {
    this.polls = polls;
  }

  /** Forgets what the last decision was waiting for. */
  public void beginDecision() {
    problem = null;
    polls.beginDecision();
  }

  public void emit(Action action) {
    actions.add(action);
  }

  public void debug(String message) {
    emit(new Action.Log(Level.DEBUG, message));
  }

  public void info(String message) {
    emit(new Action.Log(Level.INFO, message));
  }

  public void warn(String message) {
    emit(new Action.Log(Level.WARN, message));
  }

  public void error(String message) {
    emit(new Action.Log(Level.ERROR, message));
  }

  /** Reports what the agent is waiting for, and logs it unless it was the last problem logged. */
  public void report(Problem next) {
    reportQuietly(next);
    if (next.equals(problem) && !next.equals(logged)) {
      logged = next;
      // Servers take turns at every switchover and start.
      Level level = next.code() == ProblemCode.WAITING_FOR_OTHER_SERVER ? Level.INFO : Level.WARN;
      emit(new Action.Log(next.severity() == Severity.CRITICAL ? Level.ERROR : level, next.text()));
    }
  }

  public void report(ProblemCode code, String message) {
    report(Problem.of(code, message));
  }

  public void report(ProblemCode code, String message, String hint) {
    report(Problem.of(code, message, hint));
  }

  /** Reports a routine wait, or with null that there is none, without logging it. */
  public void reportQuietly(@Nullable Problem next) {
    // A lesser problem must not hide that clients cannot write.
    if (problem == null || problem.severity() != Severity.CRITICAL) {
      problem = next;
    }
  }

  /** Notes that the last logged problem has ended, so that its return is logged again. */
  public void problemResolved() {
    logged = null;
  }

  /** Returns what this decision is waiting for, as {@code rale-pg status} shows it. */
  public @Nullable Problem problem() {
    return problem;
  }

  /** Asks for frequent polls, because this decision waits for something that should come soon. */
  public void pollSoon() {
    polls.speedUp();
  }

  /** Asks for a poll no later than this time. */
  public void pollAt(long time) {
    polls.require(time);
  }

  public void command(Command command) {
    commands.add(command);
    polls.invalidateReport();
  }

  public void fence() {
    emit(new Action.Fence());
    polls.invalidateReport();
  }

  public void write(Observation seen, Update update) {
    write(seen, update, _ -> {});
  }

  /**
   * Writes to the store. An update that is not confirmed may still be applied at any later time, so
   * its conditions must make that harmless. None is applied across a restore of the store, a step
   * of a cutover, or a change of the site.
   */
  public void write(Observation seen, Update update, Consumer<Observation> confirmed) {
    AgentInvariant.check(write == null, "a decision writes one update");
    write =
        new Write(
            update.ifUnchanged(seen.cluster(), Key.RESTORED, Key.CUTOVER, Key.SITE), confirmed);
  }

  public void exit(int code, long revoke) {
    exited = true;
    emit(new Action.Exit(code, revoke));
  }

  /** Returns whether the agent must see the effect of an action before it decides anything more. */
  public boolean hasActed() {
    return write != null || polls.isReportOutdated() || exited;
  }

  public boolean hasExited() {
    return exited;
  }

  public boolean hasWrite() {
    return write != null;
  }

  public boolean hasCommands() {
    return !commands.isEmpty();
  }

  public @Nullable Write takeWrite() {
    Write taken = write;
    write = null;
    return taken;
  }

  public List<Command> takeCommands() {
    return drain(commands);
  }

  public List<Action> takeActions() {
    return drain(actions);
  }

  private static <T> List<T> drain(List<T> list) {
    List<T> taken = List.copyOf(list);
    list.clear();
    return taken;
  }
}
