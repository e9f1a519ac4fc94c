package org.rale.raled.etcd.service;

import io.grpc.Status;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.KeyRange;
import org.rale.raled.etcd.proto.Event;
import org.rale.raled.etcd.proto.KeyValue;
import org.rale.raled.etcd.proto.ResponseHeader;
import org.rale.raled.etcd.proto.WatchCreateRequest;
import org.rale.raled.etcd.proto.WatchCreateRequest.FilterType;
import org.rale.raled.etcd.proto.WatchResponse;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * One watch. It asks the node for the changes after its position, again and again, as any client of
 * WATCH does. While its client does not read, it does not ask.
 */
final class KeyWatch {
  /** The length from which a client that asked for fragments gets another one. */
  private static final int FRAGMENT_BYTES = 1 << 20;

  /** The interval of progress notifications. */
  private static final long PROGRESS_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final EtcdNode node;
  private final WatchStream stream;
  private final long id;
  private final WatchCreateRequest options;
  private final KeyRange range;
  private final Bytes prefix;

  /** The lowest revision whose events the client wants. */
  private final long start;

  /** The revision up to which all changes were sent to the client. */
  private long position;

  private long lastMessage = System.nanoTime();
  private boolean asking;
  private boolean ended;

  /**
   * @param revision the newest one that the client may know
   */
  KeyWatch(EtcdNode node, WatchStream stream, long id, WatchCreateRequest options, long revision) {
    this.node = node;
    this.stream = stream;
    this.id = id;
    // A request may repeat its filters thousands of times.
    List<FilterType> filters =
        Stream.of(FilterType.NOPUT, FilterType.NODELETE)
            .filter(options.getFiltersList()::contains)
            .toList();
    this.options = options.toBuilder().clearFilters().addAllFilters(filters).build();
    this.range = range(options);
    this.prefix = Ranges.commonPrefix(range);
    this.start = options.getStartRevision() > 0 ? options.getStartRevision() : revision + 1;
    this.position = start - 1;
  }

  static KeyRange range(WatchCreateRequest options) {
    // Without a key, the range begins at the first one.
    return options.getKey().isEmpty()
        ? new KeyRange(Bytes.EMPTY, Ranges.of(Ranges.ZERO, options.getRangeEnd()).end())
        : Ranges.of(options.getKey(), options.getRangeEnd());
  }

  long id() {
    return id;
  }

  /** The header with the watch's position. A start in the future is not a revision of this node. */
  ResponseHeader header() {
    return node.header(Math.min(position, node.revision()));
  }

  /** Whether a client that resumes after this revision gets nothing older than it wanted. */
  boolean hasStarted(long revision) {
    return revision >= start - 1;
  }

  Request.Watch request() {
    return new Request.Watch(prefix, position, options.getPrevKv(), range);
  }

  /** Asks for further changes, unless that is under way or the client does not read. */
  void proceed() {
    if (!asking && !ended && stream.isReady()) {
      asking = true;
      node.watches.await(request(), this::answered);
    }
  }

  void end() {
    ended = true;
  }

  private void answered(Response response) {
    asking = false;
    if (ended) {
      return;
    }
    if (response instanceof Response.Events events) {
      send(events);
      stream.advanced();
      proceed();
    } else {
      failed((Failed) response);
    }
  }

  private void failed(Failed failed) {
    if (failed.code() == ErrorCode.FORBIDDEN) {
      stream.cancel(
          this,
          WatchResponse.newBuilder()
              .setHeader(node.header())
              .setCancelReason(reason(EtcdError.of(failed))));
    } else if (failed.code() != ErrorCode.REVISION_TOO_OLD) {
      stream.fail(EtcdError.of(failed));
    } else if (failed.revision() < position) {
      // The client waits for a revision that the cluster has not reached.
      position = failed.revision();
      proceed();
    } else if (failed.revision() < node.revision()) {
      compacted(failed.revision());
    } else {
      // Patroni watches from the revision that it has read. A node that has just got a snapshot
      // would refuse that one again and again, so it makes a newer one.
      asking = true;
      node.revisions.raiseAbove(failed.revision(), () -> compacted(failed.revision()));
    }
  }

  private void compacted(long upTo) {
    stream.cancel(
        this, WatchResponse.newBuilder().setHeader(node.header()).setCompactRevision(upTo + 1));
  }

  /** Returns the error as etcd writes it there. Clients compare it with the errors they know. */
  static String reason(Status status) {
    return status.getCode() == Status.Code.PERMISSION_DENIED
        ? "rpc error: code = PermissionDenied desc = " + status.getDescription()
        : "rpc error: code = InvalidArgument desc = " + status.getDescription();
  }

  private void send(Response.Events events) {
    position = events.revision();
    WatchResponse.Builder message =
        WatchResponse.newBuilder()
            .setHeader(events.changes().isEmpty() ? header() : node.header(position))
            .setWatchId(id);
    long bytes = 0;
    for (KeyChange change : events.changes()) {
      if (isWanted(change)) {
        if (options.getFragment() && bytes >= FRAGMENT_BYTES) {
          stream.send(message.setFragment(true).build());
          message.clearFragment().clearEvents();
          bytes = 0;
        }
        Event event = event(change);
        bytes += event.getSerializedSize();
        message.addEvents(event);
      }
    }
    long now = System.nanoTime();
    boolean progressIsDue =
        options.getProgressNotify()
            && now - lastMessage >= PROGRESS_NANOS
            && hasStarted(message.getHeader().getRevision());
    if (message.getEventsCount() > 0 || progressIsDue) {
      lastMessage = now;
      stream.send(message.build());
    }
  }

  boolean isWanted(KeyChange change) {
    FilterType unwanted = change.item() == null ? FilterType.NODELETE : FilterType.NOPUT;
    return change.revision() >= start
        && range.contains(change.key())
        && !options.getFiltersList().contains(unwanted);
  }

  private static Event event(KeyChange change) {
    Event.Builder event = Event.newBuilder();
    Item item = change.item();
    if (item == null) {
      event.setType(Event.EventType.DELETE);
      event.setKv(
          KeyValue.newBuilder()
              .setKey(KeyValues.string(change.key()))
              .setModRevision(change.revision()));
    } else {
      event.setKv(KeyValues.of(change.key(), item));
    }
    Item previous = change.previous();
    if (previous != null) {
      event.setPrevKv(KeyValues.of(change.key(), previous));
    }
    return event.build();
  }
}
