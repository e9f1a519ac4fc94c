package org.rale.pg.backup;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.RestoredBackups;
import org.rale.agentkeys.TaskProgress;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.session.Tools;

/**
 * What the work for one {@link Order} uses, and what it has found. Any thread may ask for its
 * reply.
 */
public final class OrderContext {
  private final String id;
  private final Consumer<TaskProgress> meter;
  private final long revision;
  private final ClusterState cluster;
  private final Tools tools;
  private final Map<String, String> facts = new TreeMap<>();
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

  public void succeed() {
    reply = new Order.Reply(revision, Order.Reply.State.DONE, "", facts, warnings);
  }

  public void fail(String reason) {
    Map<String, String> lasting = new TreeMap<>(facts);
    lasting.keySet().retainAll(List.of(RestoredBackups.FAILURES));
    reply = new Order.Reply(revision, Order.Reply.State.FAILED, reason, lasting, warnings);
  }

  public void progress(String activity) {
    reply = new Order.Reply(revision, Order.Reply.State.RUNNING, activity, Map.of(), List.of());
  }

  void progress(String activity, TaskProgress measure) {
    progress(activity);
    meter.accept(measure);
  }

  public void found(String name, Object value) {
    facts.put(name, value.toString());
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
