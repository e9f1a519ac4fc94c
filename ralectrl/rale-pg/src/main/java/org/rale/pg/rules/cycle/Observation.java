package org.rale.pg.rules.cycle;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;

/**
 * What an agent knows at one moment.
 *
 * @param now see {@code Agent.step}
 * @param fresh whether the last exchange with the store succeeded, on a lease that is still valid
 * @param reportedAt when the poll that made the report began
 */
public record Observation(
    Policy policy,
    Identity identity,
    long now,
    long epochMs,
    ClusterState cluster,
    boolean fresh,
    Report report,
    long reportedAt) {
  /** A time before any reading of the clock, from which differences don't overflow. */
  public static final long LONG_AGO = Long.MIN_VALUE / 4;

  /**
   * The values of {@link AgentReport#instance} that stand for this agent; see {@code Agent.Agent}.
   */
  public record Identity(String current, String former) {
    public boolean includes(String instance) {
      return instance.equals(current) || (!former.isEmpty() && instance.equals(former));
    }
  }

  public static Observation initial(Policy policy, Identity identity) {
    Report none =
        new Report(
            new Server.Empty(),
            Data.NONE,
            SessionState.UNTROUBLED,
            false,
            Consent.NONE,
            false,
            false,
            "",
            Report.Notes.NONE);
    return new Observation(policy, identity, 0, 0, ClusterState.EMPTY, false, none, LONG_AGO);
  }

  public Observation at(long now, long epochMs) {
    return new Observation(policy, identity, now, epochMs, cluster, fresh, report, reportedAt);
  }

  public Observation withPolicy(Policy policy) {
    return new Observation(policy, identity, now, epochMs, cluster, fresh, report, reportedAt);
  }

  public Observation withCluster(ClusterState cluster) {
    return new Observation(policy, identity, now, epochMs, cluster, true, report, reportedAt);
  }

  public Observation withStaleCluster() {
    return new Observation(policy, identity, now, epochMs, cluster, false, report, reportedAt);
  }

  public Observation withReport(Report report, long reportedAt) {
    return new Observation(policy, identity, now, epochMs, cluster, fresh, report, reportedAt);
  }

  /** Returns the milliseconds that have passed since this time. */
  public long since(long time) {
    return now - time;
  }

  public String instance() {
    return identity.current();
  }

  public String node() {
    return policy.node();
  }

  public Server server() {
    return report.server();
  }

  public Data data() {
    return report.data();
  }

  public Position position() {
    return data().wal().end();
  }

  public boolean running() {
    return server() instanceof Server.Running;
  }

  public boolean writable() {
    return switch (server()) {
      case Server.Primary _ -> true;
      case Server.Unavailable server -> server.writable();
      case Server.Empty _,
          Server.Foreign _,
          Server.Undecided _,
          Server.Stopped _,
          Server.Standby _ ->
          false;
    };
  }

  /** Returns whether PostgreSQL answers as a primary, or may be one that fails only the agent. */
  public boolean mayBeServing() {
    return server() instanceof Server.Primary
        || isUnavailable(Server.Cause.REFUSING)
        || isUnavailable(Server.Cause.SILENT);
  }

  public boolean isUnavailable(Server.Cause cause) {
    return server() instanceof Server.Unavailable server && server.cause() == cause;
  }

  /** Returns whether the data are as a primary has left them, which only an inspection clears. */
  public boolean endsAsPrimary() {
    return data().crashed()
        || (server() instanceof Server.Stopped stopped
            && stopped.ending() != Server.Ending.IN_RECOVERY);
  }

  public boolean paused() {
    return cluster.has(Key.PAUSE);
  }

  /** Returns the fencing token of the lock, whoever holds it; 0 if it is free. */
  public long token() {
    return cluster.get(Key.PRIMARY).revision();
  }

  /** Returns whether the local data belong to another database system than the cluster's. */
  public boolean isOtherSystem() {
    return cluster.has(Key.SYSTEM)
        && !data().system().isEmpty()
        && !cluster.system().equals(data().system());
  }

  /** Returns the report of another agent that uses this one's name, if there is one. */
  public @Nullable AgentReport namesake() {
    AgentReport member = cluster.member(node());
    return member == null || member.instance().isEmpty() || identity.includes(member.instance())
        ? null
        : member;
  }

  /** Returns an update that applies only while the lock is as it was read. */
  public Update asHolder() {
    return Update.NONE.ifUnchanged(cluster, Key.PRIMARY);
  }
}
