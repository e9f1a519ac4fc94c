package org.rale.raled;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.rale.PeerEvents;
import org.rale.Rale;
import org.rale.RaleConfig;
import org.rale.Transport;
import org.rale.clusterdb.RewriteLimits;
import org.rale.replica.ClusterView;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.PeerMessage;

/** A cluster of one node without a network, for tests of the layers above the node. */
public final class LoneNode {
  private LoneNode() {}

  /**
   * Creates the node.
   *
   * @param turned called on its loop after each turn
   */
  public static Rale create(Path directory, Runnable turned) throws Exception {
    RaleConfig config =
        new RaleConfig(
            1,
            "node1",
            "127.0.0.1",
            7400,
            7401,
            1,
            directory,
            0,
            Limits.MAX_VALUE_BYTES,
            RewriteLimits.DEFAULT,
            150,
            300,
            50,
            5_000,
            List.of());
    return Rale.init(config, new NoPeers(turned));
  }

  /** Starts its loop, and founds the cluster. */
  public static void start(Rale node) throws InterruptedException {
    Thread turns =
        new Thread(
            () -> {
              try {
                node.run();
              } catch (InterruptedException e) {
                throw new IllegalStateException(e);
              }
            },
            "rale-loop");
    turns.setDaemon(true);
    turns.start();
    // On an overloaded machine, the first syncs can take longer than a request may by default.
    BlockingQueue<Response> replies = new LinkedBlockingQueue<>();
    node.submit(new Request.Add(1, "node1", "127.0.0.1", 7400, 7401), 60_000, replies::add);
    if (replies.take() instanceof Response.Failed failed) {
      throw new IllegalStateException(failed.text());
    }
  }

  private record NoPeers(Runnable turned) implements Transport {
    @Override
    public void start(PeerEvents events, ClusterView view) {}

    @Override
    public void publish(ClusterView view) {}

    @Override
    public void send(int nodeId, PeerMessage message) {}

    @Override
    public void flush() {
      turned.run();
    }

    @Override
    public int reconnectMs() {
      return 0;
    }

    @Override
    public void close() {}
  }
}
