package org.rale.pg.backup;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.TypedReply;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.session.Tools;

/**
 * What the work for one {@link Order} uses, and what it has to report. Any thread may ask for its
 * reply.
 */
public final class OrderContext {
  private final String id;
  private final Consumer<TaskProgress> meter;
  private final long revision;
  private final ClusterState cluster;
  private final Tools tools;
  private final List<String> damaged = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private volatile Order.Reply reply;

  /**
   * @param revision that of the order's key
   */
  public OrderContext(Host host, Order order, long revision, ClusterState cluster) {
    this(new Tools(host, new Runner(host)), order.id(), revision, cluster, progress -> {});
  }

  /** For the same work in a job or a command, to which no order belongs. */
  public OrderContext(Tools tools, ClusterState cluster, Consumer<TaskProgress> meter) {
    this(tools, "", 0, cluster, meter);
  }

  private OrderContext(
      Tools tools, String id, long revision, ClusterState cluster, Consumer<TaskProgress> meter) {
    this.tools = tools;
    this.id = id;
    this.revision = revision;
    this.cluster = cluster;
    this.meter = meter;
    reply = new Order.Reply(revision, Order.Reply.State.RUNNING, "", Map.of(), List.of());
  }

  /** See {@link Order#id}. */
  public String id() {
    return id;
  }

  public ClusterState cluster() {
    return cluster;
  }

  public Tools tools() {
    return tools;
  }

  public Host host() {
    return tools.host();
  }

  public Staging staging() {
    return new Staging(host());
  }

  public Order.Reply reply() {
    return reply;
  }

  public void succeed(TypedReply found) {
    end(Order.Reply.State.DONE, "", found);
  }

  public void fail(String reason) {
    end(Order.Reply.State.FAILED, reason, new TypedReply.Nothing());
  }

  private void end(Order.Reply.State state, String message, TypedReply found) {
    Map<String, String> facts = found.toFacts();
    new TypedReply.DamagedBackups(damaged).write(facts);
    reply = new Order.Reply(revision, state, message, facts, warnings);
  }

  /** Ends a part of the work to which no order belongs, and returns the warnings so far. */
  public List<String> conclude() {
    succeed(new TypedReply.Nothing());
    return reply.warnings();
  }

  public void progress(String activity) {
    reply = new Order.Reply(revision, Order.Reply.State.RUNNING, activity, Map.of(), List.of());
  }

  void progress(String activity, TaskProgress measure) {
    progress(activity);
    meter.accept(measure);
  }

  /** Reports that a backup's files are damaged, whether or not the work succeeds. */
  void foundDamaged(String label) {
    damaged.add(label);
  }

  public void warn(String warning) {
    warnings.add(warning);
  }

  public boolean isLocal(String server) {
    return server.equals(host().settings().node());
  }

  /** Runs a query on the local server. */
  public List<ResultRow> query(String database, String sql) throws SQLException {
    try (SqlSession session = SqlSession.openRegular(host(), database)) {
      tools.runner().onCancel(session::abort);
      session.setTimeout(0);
      return session.change("set lock_timeout = '10s'; " + sql);
    }
  }
}
