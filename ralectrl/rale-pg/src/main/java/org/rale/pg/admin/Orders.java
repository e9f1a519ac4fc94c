package org.rale.pg.admin;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.TypedOrder;
import org.rale.bytes.MalformedException;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.store.ConfigurationStore;

/**
 * Gives {@link Order}s to the agents. From the first one until it is closed, no other command can
 * give any.
 */
public final class Orders implements AutoCloseable {
  /** Longer than the lease of a command that was killed. */
  private static final Duration PREDECESSOR = Duration.ofSeconds(35);

  /** An agent may first have to test a configuration. */
  private static final Duration FIRST_REPLY = Duration.ofMinutes(3);

  private static final Duration FIRST_REPORT = Duration.ofSeconds(10);
  private static final Duration BETWEEN_NOTES = Duration.ofSeconds(2);

  final ClusterAdmin admin;
  public final String id = Long.toHexString(new SecureRandom().nextLong());
  private final ConfigurationStore store;
  private final RequestLease lease;
  private final Consumer<String> warn;
  private final Map<String, String> shown = new HashMap<>();
  private Deadline nextNote = Deadline.in(Duration.ZERO);
  private long revision;
  private String outcome = RequestLease.NOT_UNDONE;
  private boolean interrupted;

  public Orders(ClusterAdmin admin, Consumer<String> warn) throws Failure {
    this.admin = admin;
    this.warn = warn;
    store = admin.configuration();
    lease = new RequestLease(admin, this::interrupt);
  }

  /**
   * Sets what Ctrl-C reports from now on. The main thread outlives the signal for a moment, so this
   * fails if another outcome has been reported already.
   */
  public synchronized void ifInterrupted(String next) throws Failure {
    if (interrupted) {
      throw Failure.failed("the command was interrupted", null);
    }
    outcome = next;
  }

  private synchronized void interrupt() {
    interrupted = true;
    admin.listener.interrupted(outcome);
  }

  /** Returns the names of all servers, and fails if one could not be checked. */
  public static List<String> allServers(ClusterState state) throws Failure {
    if (!state.missing().isEmpty()) {
      throw Failure.failed(
          "the agent of " + String.join(", ", state.missing()) + " is not running",
          "Start it or, if that server is gone, run rale-pg forget --node "
              + state.missing().getFirst()
              + ".");
    } else if (state.members().isEmpty()) {
      throw Failure.failed("the cluster has no servers", "Run rale-pg setup first.");
    }
    return state.members().stream().map(AgentReport::name).toList();
  }

  /** Returns the name of the primary, and fails if there is none. */
  public static String primary(ClusterState state) throws Failure {
    if (!state.hasPrimary()) {
      throw Failure.failed("there is no primary", "See rale-pg list.");
    }
    return state.holder();
  }

  /** Returns when the server has succeeded, and fails if it has not. */
  public void run(TypedOrder order, String server) throws Failure, InterruptedException {
    awaitReplies(order, List.of(server));
  }

  public <R> R ask(TypedOrder.WithReply<R> order, String server)
      throws Failure, InterruptedException {
    return Objects.requireNonNull(ask(order, List.of(server)).get(server));
  }

  /** Runs an order, and returns what each of the servers has found. */
  public <R> Map<String, R> ask(TypedOrder.WithReply<R> order, List<String> servers)
      throws Failure, InterruptedException {
    return read(order, awaitReplies(order, servers));
  }

  /** Reads the replies of servers that have succeeded, and fails if one is malformed. */
  public static <R> Map<String, R> read(
      TypedOrder.WithReply<R> order, Map<String, Order.Reply> replies) throws Failure {
    Map<String, R> found = new TreeMap<>();
    for (Map.Entry<String, Order.Reply> each : replies.entrySet()) {
      try {
        found.put(each.getKey(), order.read(each.getValue(), each.getKey()));
      } catch (MalformedException e) {
        throw Failure.failed(
            "the reply of %s has %s".formatted(each.getKey(), e.getMessage()),
            "Install the same release of RALE on all machines.");
      }
    }
    return found;
  }

  /** Returns the replies by server when all have succeeded, and fails as soon as one has not. */
  private Map<String, Order.Reply> awaitReplies(TypedOrder order, List<String> servers)
      throws Failure, InterruptedException {
    requireObedient(servers);
    submit(order.toOrder(id, servers));
    Deadline firstReply = Deadline.in(FIRST_REPLY);
    Map<String, Order.Reply> done = new TreeMap<>();
    while (done.size() < servers.size()) {
      ClusterState state = next();
      requireCurrent();
      done.clear();
      for (String server : servers) {
        Order.Reply reply = admin.store.reply(server);
        if (reply == null || reply.revision() != revision) {
          if (state.member(server) == null || firstReply.isOver()) {
            throw Failure.failed(
                "the agent of " + server + " does not answer", "See its log, and try again.");
          }
        } else if (reply.state() == Order.Reply.State.RUNNING) {
          show(server, reply.message());
        } else {
          reply.warnings().forEach(warning -> warn.accept(server + ": " + warning));
          if (reply.state() == Order.Reply.State.FAILED) {
            throw Failure.failed(server + ": " + reply.message(), null);
          }
          done.put(server, reply);
        }
      }
    }
    return done;
  }

  /** Like {@link ClusterAdmin#next}, and keeps the order alive. */
  ClusterState next() throws Failure, InterruptedException {
    lease.keepAlive();
    return admin.next();
  }

  /** Fails if the last order has expired, since the agents then discard what they have prepared. */
  void requireCurrent() throws Failure {
    if (store.instructions().revision() != revision) {
      throw Failure.failed("the order to the agents has expired", "Try again.");
    }
  }

  private void show(String server, String activity) {
    if (!activity.isEmpty() && nextNote.isOver() && !activity.equals(shown.put(server, activity))) {
      nextNote = Deadline.in(BETWEEN_NOTES);
      admin.progress(server + ": " + activity);
    }
  }

  private void requireObedient(List<String> servers) throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(FIRST_REPORT);
    for (ClusterState state = admin.state(); ; state = next()) {
      Map<String, ConfigurationReport> reports = admin.configurationReports(state);
      List<String> others =
          servers.stream().filter(server -> !reports.containsKey(server)).toList();
      if (others.isEmpty()) {
        return;
      } else if (deadline.isOver()) {
        throw Failure.failed(
            "the agent of " + String.join(", ", others) + " takes no orders",
            "It needs shared_configuration = on in rale-pg.conf.");
      }
    }
  }

  private void submit(Order order) throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(PREDECESSOR);
    while (!store.order(order, revision, lease.id())) {
      if (deadline.isOver()) {
        throw Failure.failed(
            "another backup, restore or upgrade is under way",
            "Wait for that command, or interrupt it.");
      }
      admin.progress("waiting for another command to end");
      revision = 0;
      next();
    }
    revision = store.instructions().revision();
  }

  @Override
  public void close() {
    lease.close();
  }
}
