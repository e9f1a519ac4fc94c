package org.rale.raled.etcd.service;

import java.util.HashMap;
import java.util.Map;
import org.rale.raled.etcd.proto.WatchResponse;
import org.rale.request.Response;

/**
 * Answers a progress request: once all watches of the stream have sent all changes up to the
 * present, the client gets that revision.
 *
 * <p>A watch that waits for a change does not know how far the table is meanwhile. So each one is
 * looked up again, without waiting.
 */
final class WatchProgress {

  private final EtcdNode node;
  private final WatchStream stream;

  /** The revision up to which each watch was found to have nothing to send. */
  private final Map<KeyWatch, Long> seen = new HashMap<>();

  private boolean wanted;
  private int underWay;

  /** Whether a watch has advanced since the last poll began. */
  private boolean moved;

  /** The newest event of the stream. Progress below it would make a client ask for it again. */
  private long newest;

  WatchProgress(EtcdNode node, WatchStream stream) {
    this.node = node;
    this.stream = stream;
  }

  void eventsSent(long revision) {
    newest = Math.max(newest, revision);
  }

  void request() {
    wanted = true;
    if (underWay == 0) {
      lookUp();
    }
  }

  /** A watch has sent some changes, which may have been the last ones. */
  void check() {
    moved = true;
    if (wanted && underWay == 0) {
      lookUp();
    }
  }

  private void lookUp() {
    seen.clear();
    moved = false;
    for (KeyWatch watch : stream.watches()) {
      underWay++;
      node.watches.poll(watch.request(), response -> found(watch, response));
    }
    if (underWay == 0) {
      sendProgress();
    }
  }

  private void found(KeyWatch watch, Response response) {
    underWay--;
    if (response instanceof Response.Events events
        && events.changes().stream().noneMatch(watch::isWanted)) {
      seen.put(watch, events.revision());
    }
    if (underWay == 0) {
      sendProgress();
    }
  }

  private void sendProgress() {
    long revision = node.revision();
    for (KeyWatch watch : stream.watches()) {
      Long upTo = seen.get(watch);
      if (upTo == null || upTo < newest || !watch.hasStarted(Math.min(upTo, node.revision()))) {
        // It has changes to send, and calls check() then, unless it has done so meanwhile.
        if (moved) {
          lookUp();
        }
        return;
      }
      revision = Math.min(revision, upTo);
    }
    wanted = false;
    stream.send(WatchResponse.newBuilder().setHeader(node.header(revision)).setWatchId(-1).build());
  }
}
