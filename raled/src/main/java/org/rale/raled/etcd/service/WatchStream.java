package org.rale.raled.etcd.service;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.KeyRange;
import org.rale.raled.etcd.proto.WatchCreateRequest;
import org.rale.raled.etcd.proto.WatchRequest;
import org.rale.raled.etcd.proto.WatchResponse;
import org.rale.raled.session.ClientSession;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.Failed;

/**
 * The watches of one client's stream. Confined to the connection's event loop.
 *
 * <p>A stream never stays open if it will send nothing more: some clients don't notice that their
 * watch was cancelled. So a stream whose client can't create another watch ends with its last one.
 */
final class WatchStream implements StreamObserver<WatchRequest> {
  private static final long NONE = -1;

  private final EtcdNode node;
  private final WatchService service;
  private final ClientSession client = CurrentClient.get().session();
  private final ServerCallStreamObserver<WatchResponse> call;
  private final Map<Long, KeyWatch> watches = new HashMap<>();
  private final WatchProgress progress;

  /**
   * Messages that wait until the client has read the earlier ones. They share their values with the
   * history, and are encoded one at a time. No other message may come between the fragments of an
   * event.
   */
  private final Deque<WatchResponse> unsent = new ArrayDeque<>();

  private long nextId;
  private boolean clientIsDone;
  private boolean ended;

  WatchStream(EtcdNode node, WatchService service, ServerCallStreamObserver<WatchResponse> call) {
    this.node = node;
    this.service = service;
    this.call = call;
    this.progress = new WatchProgress(node, this);
    call.setOnCancelHandler(this::end);
    call.setOnReadyHandler(() -> {
      flush();
      List.copyOf(watches.values()).forEach(KeyWatch::proceed);
      endIfIdle();
    });
  }

  @Override
  public void onNext(WatchRequest request) {
    if (ended) {
      return;
    }
    if (request.hasCreateRequest()) {
      create(request.getCreateRequest());
    } else if (request.hasCancelRequest()) {
      KeyWatch watch = watches.get(request.getCancelRequest().getWatchId());
      if (watch != null) {
        cancel(watch, WatchResponse.newBuilder().setHeader(watch.header()));
      }
    } else if (request.hasProgressRequest()) {
      progress.request();
    }
  }

  private void create(WatchCreateRequest request) {
    long id = request.getWatchId() == 0 ? freeId() : request.getWatchId();
    String refusal = refusal(id, request);
    if (refusal == null && !service.add(client)) {
      refusal = EtcdError.TOO_MANY_REQUESTS.status().getDescription();
    }
    if (refusal != null) {
      send(
          WatchResponse.newBuilder()
              .setHeader(node.header())
              .setWatchId(NONE)
              .setCreated(true)
              .setCanceled(true)
              .setCancelReason(refusal)
              .build());
      endIfIdle();
      return;
    }
    long revision = node.revision();
    KeyWatch watch = new KeyWatch(node, this, id, request, revision);
    watches.put(id, watch);
    send(
        WatchResponse.newBuilder()
            .setHeader(node.header(revision))
            .setWatchId(id)
            .setCreated(true)
            .build());
    watch.proceed();
  }

  /** Returns why there can't be such a watch, or null. */
  private @Nullable String refusal(long id, WatchCreateRequest request) {
    if (watches.containsKey(id) || id < 0) {
      return "etcdserver: mvcc: duplicate watch ID";
    }
    KeyRange range;
    try {
      range = KeyWatch.range(request);
    } catch (StatusRuntimeException e) {
      return KeyWatch.reason(e.getStatus());
    }
    if (range.isEmpty()) {
      return "mvcc: watcher range is empty";
    }
    Failed failed =
        node.refusal(
            new Request.Watch(Ranges.commonPrefix(range), -1, /* previous= */ false, range));
    // Other failures end the stream at the watch's first request, so that its client moves on.
    return failed == null || failed.code() != ErrorCode.FORBIDDEN
        ? null
        : KeyWatch.reason(EtcdError.of(failed));
  }

  private long freeId() {
    while (watches.containsKey(nextId)) {
      nextId++;
    }
    return nextId++;
  }

  Iterable<KeyWatch> watches() {
    return watches.values();
  }

  /** Whether the client reads its messages. Until then, nothing is looked up for it. */
  boolean isReady() {
    return !ended && unsent.isEmpty() && call.isReady();
  }

  void send(WatchResponse message) {
    if (!ended) {
      if (message.getEventsCount() > 0) {
        progress.eventsSent(
            message.getEvents(message.getEventsCount() - 1).getKv().getModRevision());
      }
      client.replyMemory().add(message.getSerializedSize());
      unsent.add(message);
      flush();
    }
  }

  private void flush() {
    while (!unsent.isEmpty() && call.isReady()) {
      WatchResponse message = unsent.remove();
      client.replyMemory().add(-message.getSerializedSize());
      call.onNext(message);
    }
  }

  /** A watch has sent all changes up to a higher revision. */
  void advanced() {
    progress.check();
  }

  /**
   * Ends a watch and tells the client.
   *
   * @param message with the reason
   */
  void cancel(KeyWatch watch, WatchResponse.Builder message) {
    if (!ended && watches.remove(watch.id(), watch)) {
      drop(watch);
      send(message.setWatchId(watch.id()).setCanceled(true).build());
      endIfIdle();
    }
  }

  private void drop(KeyWatch watch) {
    service.remove(client);
    watch.end();
  }

  private void endIfIdle() {
    if (clientIsDone && watches.isEmpty() && unsent.isEmpty() && !ended) {
      end();
      call.onCompleted();
    }
  }

  /** Ends the stream, so that the client resumes at another node. */
  void fail(Status status) {
    if (!ended) {
      end();
      call.onError(status.asRuntimeException());
    }
  }

  private void end() {
    ended = true;
    watches.values().forEach(this::drop);
    watches.clear();
    unsent.forEach(message -> client.replyMemory().add(-message.getSerializedSize()));
    unsent.clear();
  }

  @Override
  public void onCompleted() {
    clientIsDone = true;
    endIfIdle();
  }

  @Override
  public void onError(Throwable gone) {
    end();
  }
}
