package org.rale.ralectrl.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import org.rale.client.output.Failure;

/** A thread that serves several lanes, each when its connection is ready. */
final class Driver implements Runnable {
  /**
   * How often to check what the selector does not report: silent servers, and pauses that are over.
   */
  private static final long CHECK_NANOS = 100_000_000;

  private final List<Lane> lanes;
  private final Executor openers;
  private final Selector selector;

  /** Connections that other threads have opened, for this thread to take over. */
  private final Queue<Runnable> opened = new ConcurrentLinkedQueue<>();

  private boolean someEnded;

  /**
   * @param lanes the lanes, which must be connected
   * @param openers opens new connections. It uses other threads, because that takes time, and the
   *     other lanes must not wait for it
   */
  Driver(List<Lane> lanes, Executor openers) throws IOException {
    this.lanes = List.copyOf(lanes);
    this.openers = openers;
    this.selector = Selector.open();
  }

  /** Runs until all lanes are done. */
  @Override
  public void run() {
    try (selector) {
      List<Lane> left = new ArrayList<>(lanes);
      for (Lane lane : lanes) {
        lane.begin(this);
      }
      long checkedAt = System.nanoTime() - CHECK_NANOS;
      while (!left.isEmpty() && !Thread.currentThread().isInterrupted()) {
        long now = System.nanoTime();
        if (someEnded || now - checkedAt >= CHECK_NANOS) {
          checkedAt = now;
          someEnded = false;
          left.forEach(lane -> lane.check(now));
          left.removeIf(Lane::isDone);
        }
        if (!left.isEmpty()) {
          selector.select(this::ready, CHECK_NANOS / 1_000_000);
          takeOpened();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      lanes.forEach(Lane::close);
    }
  }

  private void ready(SelectionKey key) {
    Lane lane = (Lane) key.attachment();
    lane.ready();
    someEnded |= lane.isDone();
  }

  private void takeOpened() {
    for (Runnable next = opened.poll(); next != null; next = opened.poll()) {
      next.run();
      someEnded = true;
    }
  }

  SelectionKey register(Lane lane, SocketChannel channel) throws IOException {
    return channel.register(selector, SelectionKey.OP_READ, lane);
  }

  /**
   * Opens another connection for the lane in the background. This thread then gives the lane the
   * connection, or the reason why there is none.
   */
  void open(Lane lane, Connector connector, int first) {
    openers.execute(() -> {
      try {
        Connector.Connected open = connector.from(first);
        opened.add(() -> lane.take(open));
      } catch (Failure e) {
        opened.add(() -> lane.notOpened(e));
      }
      selector.wakeup();
    });
  }
}
