package org.rale.raled;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.rale.raled.authority.Rotations;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;

/** A node that only records the calls to it. */
public final class FakeNode implements NodeLifecycle {
  final List<String> calls = new CopyOnWriteArrayList<>();
  private final NodeConfig config;
  private final BlockingQueue<Integer> end = new LinkedBlockingQueue<>();
  private final CountDownLatch stopAsked = new CountDownLatch(1);

  public FakeNode(NodeConfig config) {
    this.config = config;
  }

  public void end(int exitCode) {
    end.add(exitCode);
    stopAsked.countDown();
  }

  @Override
  public String start(boolean mayFound) throws StartException {
    calls.add("start");
    if (config.nodeName().equals("damaged")) {
      throw new StartException(ExitCode.BAD_DATA, "cluster.db is damaged");
    }
    if (config.nodeName().equals("broken")) {
      throw new IllegalStateException("an invariant is broken");
    }
    return "raled: node " + config.nodeId() + " ready (fake)";
  }

  @Override
  public void requestStop(boolean graceful) {
    calls.add("stop " + (graceful ? "gracefully" : "at once"));
    end(ExitCode.OK);
  }

  @Override
  public String status() {
    return "all is fake";
  }

  @Override
  public String health() {
    return "never better";
  }

  @Override
  public void reload(NodeConfig reloaded) {
    calls.add("reload " + reloaded.keepAlive().timeout().toSeconds());
  }

  @Override
  public long turns() {
    return 0;
  }

  @Override
  public void awaitStop() throws InterruptedException {
    stopAsked.await();
  }

  @Override
  public int awaitEnd() throws InterruptedException {
    return end.take();
  }

  @Override
  public void reloadKeysWith(Rotations.Reloader reloader) {}
}
