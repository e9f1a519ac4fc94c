package org.rale.pg.rules.model;

import java.util.Map;
import java.util.Set;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.TaskProgress;

/** What an {@code Agent} is told. */
public sealed interface AgentInput {
  /** The time of {@code Agent.wakeAt} has come. */
  record Tick() implements AgentInput {}

  /** How an {@link Action.Exchange} has ended. */
  sealed interface ExchangeResult extends AgentInput {}

  /**
   * The cluster was read, after any grant or renewal of the lease.
   *
   * @param ttlMs that of the lease; 0 if no renewal was asked for
   * @param written whether the update is known to have been applied
   * @param writeError why the update failed, if its outcome is unknown or raled refused it; empty
   *     if there was none, or if only its conditions did not hold
   */
  record Exchanged(long lease, long ttlMs, ClusterState cluster, boolean written, String writeError)
      implements ExchangeResult {}

  /** The lease could not be renewed because it has ended. */
  record LeaseEnded() implements ExchangeResult {}

  /**
   * The exchange failed. Its update may have been applied, or may be applied later.
   *
   * @param problem what is wrong, and what to do
   */
  record StoreFailed(String problem) implements ExchangeResult {}

  /** A key of the cluster may have changed. This only saves time: each renewal reads them, too. */
  record StoreChanged() implements AgentInput {}

  record Polled(Report report) implements AgentInput {}

  /** PostgreSQL may have ended. This only saves time, too. */
  record ServerChanged() implements AgentInput {}

  /**
   * {@link Command.Drain} has stopped the primary.
   *
   * @param end a position after every commit of a session, synchronous or not
   */
  record Drained(Position end) implements AgentInput {}

  record JobAdvanced(TaskProgress progress) implements AgentInput {}

  record JobEnded(Job.Result result) implements AgentInput {}

  /**
   * @param error why the probe failed; empty if it succeeded
   * @param freeBytes the space left on the fuller file system
   */
  record DiskProbed(String error, long freeBytes) implements AgentInput {}

  /**
   * What other machines have found. None reports on its own server, and both sets are empty if none
   * answered.
   *
   * @param reached the servers that some machine could connect to
   * @param unreached the other servers that some machine tried
   * @param failures how many machines could not connect to this server
   */
  record Witnessed(Set<String> reached, Set<String> unreached, int failures)
      implements AgentInput {}

  /**
   * The result of {@link Command.Reload}. If PostgreSQL's files must be tested first, it may come
   * after later polls.
   *
   * @param policy the settings in force from now on
   * @param answer what was done, or what is wrong with the files
   */
  record Reloaded(Policy policy, Answer answer) implements AgentInput {}

  /**
   * The answer to an {@link Action.Remember} whose shared settings differ from the last.
   *
   * @param policy the settings in force from now on
   * @param shared those of that action
   */
  record Reconfigured(Policy policy, SharedSettings shared) implements AgentInput {}

  /**
   * @param problem why the action failed, and what to do; empty if it succeeded
   * @param mayBePaused false if it is certain that this agent has left none of them paused
   */
  record PoolersAnswered(String problem, boolean mayBePaused) implements AgentInput {}

  record SiteReplied(SiteReply reply) implements AgentInput {}

  /**
   * The agents of the other site that are asking this server have changed. This is how a site
   * learns of the first servers of the other one.
   *
   * @param servers the addresses of their servers, by name
   */
  record SiteCalled(Map<String, Address> servers) implements AgentInput {}

  /**
   * @param error why a file could not be written; empty if both were
   */
  record SitePublished(String error) implements AgentInput {}

  /** The configuration is to be reloaded. */
  record ReloadRequested() implements AgentInput {}

  /** PostgreSQL is to be shut down, and then the agent. */
  record StopRequested() implements AgentInput {}
}
