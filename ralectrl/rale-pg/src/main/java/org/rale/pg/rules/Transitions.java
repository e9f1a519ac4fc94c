package org.rale.pg.rules;

import java.util.List;
import java.util.Optional;
import org.slf4j.event.Level;

/**
 * Every transition that an agent can make. The diagram in docs/dev/ARCHITECTURE.md is generated
 * from this table, and each row has a scenario test.
 */
final class Transitions {
  /**
   * @param subject "role", or the name of a procedure
   * @param from the states that it may leave; empty for all
   */
  record Rule(String subject, List<Class<?>> from, Class<?> to, String reason) {}

  private static final List<Class<?>> ANY = List.of();

  static final List<Rule> ALL =
      List.of(
          new Rule(
              "role",
              from(
                  Joining.class,
                  Candidate.class,
                  Leader.class,
                  CuttingOver.class,
                  FollowingSite.class),
              Follower.class,
              "another server holds the lock"),
          new Rule(
              "role",
              from(
                  Joining.class,
                  Follower.class,
                  Leader.class,
                  CuttingOver.class,
                  FollowingSite.class),
              Candidate.class,
              "the lock is free"),
          new Rule(
              "role",
              from(Joining.class, Follower.class, Candidate.class),
              Leader.class,
              "this server holds the lock"),
          new Rule("role", ANY, Restoring.class, "raled was restored or emptied"),
          new Rule(
              "role",
              from(
                  Follower.class,
                  Candidate.class,
                  Leader.class,
                  Restoring.class,
                  CuttingOver.class,
                  FollowingSite.class),
              Joining.class,
              "the keys were replaced, or the name is in use"),
          new Rule(
              "role", ANY, CuttingOver.class, "a restore or an upgrade is replacing the database"),
          new Rule("role", ANY, FollowingSite.class, "this site follows the other one"),
          new Rule("role", ANY, Leaving.class, "rale-pg is stopping"),
          new Rule(
              "cutover",
              from(CuttingOver.Waiting.class),
              CuttingOver.Pausing.class,
              "the poolers must be paused"),
          new Rule("cutover", ANY, CuttingOver.Stopping.class, "the old database must stop"),
          new Rule("cutover", ANY, CuttingOver.Converting.class, "the old database has stopped"),
          new Rule(
              "cutover",
              from(CuttingOver.Converting.class),
              CuttingOver.Deciding.class,
              "the conversion has ended"),
          new Rule(
              "cutover",
              ANY,
              CuttingOver.Concluding.class,
              "the store has decided which database stays"),
          new Rule(
              "leader",
              from(Leader.Starting.class),
              Leader.Reserved.class,
              "a timeline is reserved"),
          new Rule(
              "leader",
              from(Leader.Reserved.class),
              Leader.Promoting.class,
              "the promotion is requested"),
          new Rule(
              "leader",
              from(Leader.Starting.class, Leader.Reserved.class, Leader.Promoting.class),
              Leader.Primary.class,
              "PostgreSQL accepts writes"),
          new Rule(
              "leader",
              from(Leader.Reserved.class, Leader.Promoting.class, Leader.Primary.class),
              Leader.Starting.class,
              "PostgreSQL has stopped"),
          new Rule(
              "leader",
              from(Leader.Primary.class),
              Leader.SwitchingOver.class,
              "the switchover's target is ready"),
          new Rule(
              "leader",
              from(Leader.SwitchingOver.class),
              Leader.Starting.class,
              "the switchover was canceled"),
          new Rule("leader", ANY, Leader.Releasing.class, "the server cannot be the primary"),
          new Rule(
              "follower",
              from(Follower.Connecting.class),
              Follower.Confirming.class,
              "the standby streams on the primary's timeline"),
          new Rule(
              "follower",
              from(Follower.Confirming.class),
              Follower.Streaming.class,
              "the stream is steady"),
          new Rule("follower", ANY, Follower.Connecting.class, "the standby has stopped streaming"),
          new Rule(
              "leaving",
              from(Leaving.Beginning.class),
              Leaving.Archiving.class,
              "no other server would archive the remaining WAL"),
          new Rule(
              "leaving",
              from(Leaving.Beginning.class, Leaving.Archiving.class),
              Leaving.Checkpointing.class,
              "the shutdown is to have little left to do"),
          new Rule(
              "leaving",
              from(Leaving.Checkpointing.class),
              Leaving.Pausing.class,
              "the checkpoint has ended"),
          new Rule(
              "leaving",
              from(
                  Leaving.Beginning.class,
                  Leaving.Archiving.class,
                  Leaving.Checkpointing.class,
                  Leaving.Pausing.class),
              Leaving.Stopping.class,
              "nothing is left to prepare"),
          new Rule(
              "leaving",
              from(Leaving.Stopping.class),
              Leaving.AwaitingStandby.class,
              "no standby has the end of the WAL yet"),
          new Rule("leaving", ANY, Leaving.Exiting.class, "the primary has stopped"),
          new Rule(
              "failover",
              ANY,
              FastFailover.Challenged.class,
              "a standby has challenged the primary"),
          new Rule(
              "failover",
              from(FastFailover.Challenged.class, FastFailover.Fetching.class),
              FastFailover.Detached.class,
              "the standby's position is final"),
          new Rule(
              "failover",
              from(FastFailover.Detached.class),
              FastFailover.Fetching.class,
              "a standby that lags in replay has more WAL"),
          new Rule("failover", ANY, FastFailover.Idle.class, "the challenge has ended"),
          new Rule(
              "witnesses",
              from(Witnesses.Idle.class),
              Witnesses.Asking.class,
              "no standby confirms WAL"),
          new Rule(
              "witnesses",
              from(Witnesses.Asking.class, Witnesses.Unreachable.class),
              Witnesses.Cleared.class,
              "nothing points to the primary"),
          new Rule(
              "witnesses",
              ANY,
              Witnesses.Unreachable.class,
              "other machines reach a standby, but not the primary"),
          new Rule(
              "witnesses",
              ANY,
              Witnesses.Idle.class,
              "a standby confirms, or the question is obsolete"),
          new Rule("sync", ANY, SyncStandby.Checkpointing.class, "the setting has been empty"),
          new Rule(
              "sync",
              ANY,
              SyncStandby.Settling.class,
              "commits wait for other standbys than the store names"),
          new Rule(
              "sync",
              from(SyncStandby.Settling.class),
              SyncStandby.CatchingUp.class,
              "the standbys need the WAL of earlier commits"),
          new Rule("sync", ANY, SyncStandby.Idle.class, "the change is complete or obsolete"),
          new Rule(
              "switchover",
              from(Switchover.Idle.class, Switchover.Pausing.class),
              Switchover.Checking.class,
              "a switchover was requested, or must wait again"),
          new Rule(
              "switchover",
              from(Switchover.Checking.class),
              Switchover.Pausing.class,
              "the poolers must be paused"),
          new Rule(
              "switchover",
              from(Switchover.Checking.class, Switchover.Pausing.class),
              Switchover.Stopping.class,
              "the target is ready"),
          new Rule(
              "switchover",
              from(Switchover.Stopping.class),
              Switchover.Confirming.class,
              "PostgreSQL has stopped"),
          new Rule(
              "switchover",
              from(Switchover.Confirming.class),
              Switchover.HandingOver.class,
              "the target has the shutdown record"),
          new Rule(
              "switchover",
              from(Switchover.Idle.class, Switchover.Checking.class, Switchover.Pausing.class),
              Switchover.Refusing.class,
              "a check has failed"),
          new Rule(
              "switchover",
              from(Switchover.Confirming.class),
              Switchover.Canceling.class,
              "the target or the archive may lack WAL"),
          new Rule(
              "switchover",
              from(
                  Switchover.Checking.class,
                  Switchover.Pausing.class,
                  Switchover.Refusing.class,
                  Switchover.Canceling.class),
              Switchover.Idle.class,
              "the request has ended"),
          new Rule(
              "poolers",
              from(Poolers.Idle.class),
              Poolers.Pausing.class,
              "the store has recorded the pause"),
          new Rule(
              "poolers",
              from(Poolers.Pausing.class),
              Poolers.Paused.class,
              "all clients are between transactions"),
          new Rule("poolers", ANY, Poolers.Resuming.class, "the pause is to end"),
          new Rule("poolers", ANY, Poolers.Idle.class, "no pooler is paused"),
          new Rule(
              "repair",
              ANY,
              Repair.Rewinding.class,
              "the server has changes that the primary lacks"),
          new Rule("repair", ANY, Repair.Cloning.class, "the server has no usable data"),
          new Rule(
              "repair",
              from(Repair.Rewinding.class, Repair.Cloning.class),
              Repair.Queued.class,
              "the site needs this server's data until another server has been repaired"),
          new Rule(
              "repair",
              ANY,
              Repair.Idle.class,
              "the job has ended or is needless, or the primary has changed"),
          new Rule(
              "shutdown",
              from(Shutdown.Idle.class),
              Shutdown.Stopping.class,
              "PostgreSQL is to shut down cleanly"),
          new Rule("shutdown", ANY, Shutdown.Fencing.class, "PostgreSQL must stop immediately"),
          new Rule("shutdown", ANY, Shutdown.Idle.class, "no process of PostgreSQL is left"),
          new Rule(
              "request",
              from(Requests.Idle.class),
              Requests.Reloading.class,
              "a reload was requested"),
          new Rule(
              "request",
              from(Requests.Reloading.class, Requests.Testing.class),
              Requests.Answering.class,
              "the configuration was read, or has failed the trial"),
          new Rule(
              "request",
              from(Requests.Idle.class),
              Requests.Testing.class,
              "a restart was requested"),
          new Rule(
              "request",
              from(Requests.Testing.class),
              Requests.Checkpointing.class,
              "the trial has found no error"),
          new Rule(
              "request",
              from(Requests.Checkpointing.class),
              Requests.Pausing.class,
              "the poolers must be paused"),
          new Rule(
              "request",
              from(Requests.Checkpointing.class, Requests.Pausing.class),
              Requests.Recorded.class,
              "the store has recorded the restart"),
          new Rule(
              "request",
              from(Requests.Idle.class, Requests.Recorded.class),
              Requests.Restarting.class,
              "the restart has begun"),
          new Rule("request", ANY, Requests.Idle.class, "the request has ended"));

  private record Event(Class<?> state, Level level, String prefix) {}

  /** The states whose beginning concerns an operator. */
  private static final List<Event> EVENTS =
      List.of(
          new Event(Candidate.class, Level.INFO, "there is no primary: "),
          new Event(Leader.class, Level.INFO, ""),
          new Event(Restoring.class, Level.WARN, ""),
          new Event(CuttingOver.class, Level.INFO, ""),
          new Event(FollowingSite.class, Level.INFO, ""),
          new Event(Joining.class, Level.WARN, "joining the cluster again: "),
          new Event(Leaving.class, Level.INFO, ""),
          new Event(Leaving.Archiving.class, Level.INFO, "waiting for the archive first: "),
          new Event(Leader.Promoting.class, Level.INFO, ""),
          new Event(Leader.Starting.class, Level.INFO, ""),
          new Event(Follower.Confirming.class, Level.INFO, ""),
          new Event(Follower.Connecting.class, Level.INFO, ""),
          new Event(Witnesses.Unreachable.class, Level.ERROR, ""),
          new Event(Switchover.HandingOver.class, Level.INFO, "handing over the lock: "),
          new Event(Poolers.Paused.class, Level.INFO, "the poolers are paused: "),
          new Event(Poolers.Resuming.class, Level.INFO, "resuming the poolers: "),
          new Event(Repair.Rewinding.class, Level.INFO, ""),
          new Event(Repair.Cloning.class, Level.INFO, "a clone is needed: "),
          new Event(Shutdown.Stopping.class, Level.INFO, "shutting down PostgreSQL: "),
          new Event(Shutdown.Fencing.class, Level.WARN, ""),
          new Event(Requests.Testing.class, Level.INFO, ""));

  private Transitions() {}

  /** Returns the log entry for entering this state, unless the state is an internal one. */
  static Optional<Action.Log> event(Class<?> state, String cause) {
    return EVENTS.stream()
        .filter(event -> event.state() == state)
        .findFirst()
        .map(event -> new Action.Log(event.level(), event.prefix() + cause));
  }

  /**
   * @throws IllegalStateException if the transition is not allowed
   */
  static Rule find(Class<?> from, Class<?> to) {
    for (Rule rule : ALL) {
      if (rule.to() == to && (rule.from().isEmpty() || rule.from().contains(from))) {
        return rule;
      }
    }
    throw new IllegalStateException(
        "invalid transition from " + from.getName() + " to " + to.getName());
  }

  /** Returns "handing-over" for the state {@code HandingOver}. */
  static String nameOf(Class<?> state) {
    String type = state.getSimpleName();
    StringBuilder name = new StringBuilder();
    for (int index = 0; index < type.length(); index++) {
      char letter = type.charAt(index);
      name.append(index > 0 && Character.isUpperCase(letter) ? "-" : "")
          .append(Character.toLowerCase(letter));
    }
    return name.toString();
  }

  private static List<Class<?>> from(Class<?>... states) {
    return List.of(states);
  }
}
