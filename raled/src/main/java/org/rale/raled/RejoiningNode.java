package org.rale.raled;

import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDbException;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.startup.Preflight;
import org.rale.raled.startup.rejoin.Rejoin;
import org.rale.raled.startup.rejoin.RejoinException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node that was started with {@code --rejoin}. It carries out {@link Rejoin} before and after the
 * start of a normal node.
 */
final class RejoiningNode implements Node {
  private static final Logger log = LoggerFactory.getLogger(RejoiningNode.class);

  private final NodeConfig config;
  private final Function<NodeConfig, Node> nodeFactory;
  private final SecurityContext security;
  private final Rejoin rejoin;
  private @Nullable Node node;

  /** What was reloaded before there was a node. */
  private @Nullable NodeConfig reloaded;

  private boolean stopped;
  private boolean immediately;

  RejoiningNode(
      NodeConfig config, List<MemberAddress> servers, Function<NodeConfig, Node> nodeFactory) {
    this.config = config;
    this.nodeFactory = nodeFactory;
    this.security = new SecurityContext(config.security());
    this.rejoin = new Rejoin(config.raleConfig(), servers, Rejoin.Timeouts.DEFAULT, security);
  }

  @Override
  public String start() throws StartException {
    // A node that left its cluster, deleted its data and then can't listen would be lost to it.
    String problem = Preflight.listeningProblem(config);
    if (problem != null) {
      throw new StartException(ExitCode.FAILED, problem, null);
    }
    boolean mustEnter = prepare();
    // A node that returns to its cluster must not found a new one, even if all the other founders
    // are there.
    Node current = setNode(nodeFactory.apply(mustEnter ? config.withoutFounders() : config));
    String ready = current.start();
    if (mustEnter) {
      Thread thread = new Thread(this::enter, "rale-rejoin");
      thread.setDaemon(true);
      thread.start();
    }
    return ready;
  }

  private boolean prepare() throws StartException {
    try {
      return rejoin.prepare();
    } catch (RejoinException e) {
      int exitCode =
          switch (e.kind()) {
            case WRONG -> ExitCode.USAGE;
            case REFUSED -> ExitCode.FAILED;
            case STOPPED -> ExitCode.OK;
          };
      throw new StartException(exitCode, String.valueOf(e.getMessage()), e);
    } catch (ClusterDbException e) {
      // Only a failed lock gets here: a damaged file is a reason to rejoin, not an error.
      throw new StartException(ExitCode.FAILED, StartException.describe(e), e);
    } catch (IOException e) {
      throw new StartException(
          ExitCode.FAILED,
          "data directory " + config.dataDirectory() + " can't be used: " + e.getMessage(),
          e);
    }
  }

  private void enter() {
    try {
      rejoin.enter();

    } catch (IOException e) {
      log.warn("what --rejoin left in the data directory was not deleted: {}", e.toString());
    }
  }

  /** Stores the node, and passes on a reload and a stop that were requested earlier. */
  private synchronized Node setNode(Node created) {
    node = created;
    if (reloaded != null) {
      created.reload(reloaded);
    }
    if (stopped) {
      created.requestStop(!immediately);
    }
    return created;
  }

  private synchronized @Nullable Node node() {
    return node;
  }

  @Override
  public void requestStop(boolean graceful) {
    rejoin.stop();
    Node current;
    synchronized (this) {
      stopped = true;
      immediately |= !graceful;
      current = node;
    }
    if (current != null) {
      current.requestStop(graceful);
    }
  }

  @Override
  public String status() {
    Node current = node();
    return current == null ? "rejoining" : current.status();
  }

  @Override
  public String health() {
    Node current = node();
    return current == null ? "rejoining" : current.health();
  }

  @Override
  public void reload(NodeConfig fresh) {
    security.configure(fresh.security());
    Node current;
    synchronized (this) {
      reloaded = fresh;
      current = node;
    }
    if (current != null) {
      current.reload(fresh);
    }
  }

  @Override
  public long turns() {
    return started().turns();
  }

  @Override
  public void awaitStop() throws InterruptedException {
    started().awaitStop();
  }

  @Override
  public int awaitEnd() throws InterruptedException {
    return started().awaitEnd();
  }

  private Node started() {
    Node current = node();
    if (current == null) {
      throw new IllegalStateException("not started");
    }
    return current;
  }
}
