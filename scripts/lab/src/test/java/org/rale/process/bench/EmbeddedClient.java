package org.rale.process.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.rale.Rale;
import org.rale.RaleConfig;
import org.rale.bytes.Bytes;
import org.rale.request.Request;
import org.rale.request.Response;

/** The library: lines of JSON for a single node in this process. */
final class EmbeddedClient extends JsonClient {
  private static final int WATCH_MS = 60_000;

  private final Rale node;

  EmbeddedClient(Rale node) {
    this.node = node;
  }

  /** Founds a node that runs until the process exits. */
  static Rale start(Path directory) throws Exception {
    Rale node = Rale.init(RaleConfig.builder(1, "node1", directory).build());
    Thread turns =
        new Thread(
            () -> {
              try {
                node.run();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            },
            "embedded");
    turns.setDaemon(true);
    turns.start();
    node.processCommand("ADD 1 node1 127.0.0.1 5001 6001");
    return node;
  }

  @Override
  String ask(String line) throws InterruptedException {
    return node.processCommand(line);
  }

  private CompletableFuture<Response> changes(String prefix, long revision) {
    CompletableFuture<Response> reply = new CompletableFuture<>();
    node.submit(new Request.Watch(Bytes.utf8(prefix), revision), WATCH_MS, reply::complete);
    return reply;
  }

  @Override
  public Watcher watch(String prefix, long revision) {
    return new Watcher() {
      private CompletableFuture<Response> reply = changes(prefix, revision);

      @Override
      public int next() throws IOException {
        if (!(reply.join() instanceof Response.Events events)) {
          throw new IOException(reply.join().toString());
        }
        reply = changes(prefix, events.revision());
        return events.changes().size();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void close() {}
}
