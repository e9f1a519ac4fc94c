package org.rale;

import static java.util.Map.entry;

import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.rale.dstore.StoreCommand;
import org.rale.loop.Durations;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Counts the requests of this node's clients, and measures how long changes take. */
final class RequestMeter {
  private final Durations commits = new Durations();
  private final LongAdder changesBegun = new LongAdder();
  private final LongAdder changesEnded = new LongAdder();
  private final LongAdder changesFailed = new LongAdder();

  /** Contains every code from the start. */
  private final Map<ErrorCode, LongAdder> errors = new EnumMap<>(ErrorCode.class);

  /** By the class of the request or, for a change, of its command. */
  private final Map<Class<?>, Command> commands =
      Map.ofEntries(
          command(Request.Get.class, "GET"),
          command(Request.Read.class, "RANGE"),
          command(Request.Keys.class, "KEYS"),
          command(Request.Watch.class, "WATCH"),
          command(Request.Wait.class, "WAIT"),
          command(Request.Leases.class, "LEASE LIST"),
          command(Request.LeaseKeepAlive.class, "LEASE KEEPALIVE"),
          command(Request.LeaseTime.class, "LEASE TIME"),
          command(Request.Ping.class, "PING"),
          command(Request.Status.class, "STATUS"),
          command(Request.ListNodes.class, "LIST"),
          command(Request.WatchLeader.class, "WATCH-LEADER"),
          command(Request.Backup.class, "BACKUP"),
          command(Request.BackupPiece.class, "BACKUP"),
          command(Request.Add.class, "ADD"),
          command(Request.Remove.class, "REMOVE"),
          command(Request.Move.class, "MOVE"),
          command(Request.Transfer.class, "TRANSFER"),
          command(Request.Probe.class, "PROBE"),
          command(Request.Stop.class, "STOP"),
          command(StoreCommand.Put.class, "PUT"),
          command(StoreCommand.CompareAndSet.class, "CAS"),
          command(StoreCommand.Delete.class, "DELETE"),
          command(StoreCommand.Txn.class, "TXN"),
          command(StoreCommand.NestedTxn.class, "TXN"),
          command(StoreCommand.Advance.class, "TXN"),
          command(StoreCommand.Compact.class, "COMPACT"),
          command(StoreCommand.LeaseGrant.class, "LEASE GRANT"),
          command(StoreCommand.SkipLeaseIds.class, "LEASE GRANT"),
          command(StoreCommand.AllowLeaseKinds.class, "LEASE GRANT"),
          command(StoreCommand.LeaseRevoke.class, "LEASE REVOKE"),
          command(StoreCommand.LeaseExpire.class, "LEASE REVOKE"));

  private record Command(String name, LongAdder count) {}

  RequestMeter() {
    for (ErrorCode code : ErrorCode.values()) {
      errors.put(code, new LongAdder());
    }
  }

  private static Map.Entry<Class<?>, Command> command(Class<?> kind, String name) {
    return entry(kind, new Command(name, new LongAdder()));
  }

  /** Counts a request. Returns a callback that counts its reply and passes it on. */
  Consumer<Response> begin(Request request, Consumer<Response> callback) {
    count(request);
    if (!(request instanceof Request.Change) || request.isRead()) {
      return reply -> {
        if (reply instanceof Failed failed) {
          failed(failed.code());
        }
        callback.accept(reply);
      };
    }
    changesBegun.increment();
    long start = System.nanoTime();
    return reply -> {
      changeEnded(start, reply);
      callback.accept(reply);
    };
  }

  private void changeEnded(long start, Response reply) {
    changesEnded.increment();
    if (!(reply instanceof Failed failed)) {
      commits.add(System.nanoTime() - start);
      return;
    }
    failed(failed.code());
    if (isOfCluster(failed.code())) {
      changesFailed.increment();
    }
  }

  /** A request was refused before it could begin. */
  void refused(Request request, ErrorCode code) {
    count(request);
    failed(code);
  }

  Set<Class<?>> kinds() {
    return commands.keySet();
  }

  private void count(Request request) {
    Class<?> kind =
        request instanceof Request.Change change ? change.command().getClass() : request.getClass();
    Command command = commands.get(kind);
    if (command == null) {
      throw new IllegalStateException("no name for " + kind);
    }
    command.count().increment();
  }

  private void failed(ErrorCode code) {
    LongAdder count = errors.get(code);
    if (count == null) {
      throw new IllegalStateException("no counter for " + code);
    }
    count.increment();
  }

  /** Returns whether the failure is the cluster's, rather than the client's. */
  private static boolean isOfCluster(ErrorCode code) {
    return switch (code) {
      case NO_LEADER, TIMEOUT, UNKNOWN_OUTCOME, OVERLOADED, SHUTTING_DOWN, NOT_MEMBER, INTERNAL ->
          true;
      case BAD_REQUEST,
          UNKNOWN_COMMAND,
          KEY_NOT_FOUND,
          KEY_TOO_LONG,
          VALUE_TOO_LARGE,
          LINE_TOO_LONG,
          REVISION_MISMATCH,
          MEMBERSHIP_REFUSED,
          NODE_UNREACHABLE,
          FORBIDDEN,
          STORE_FULL,
          LEASE_NOT_FOUND,
          LEASE_LIMIT,
          NOT_SUPPORTED,
          REVISION_TOO_OLD,
          REVISION_IN_FUTURE ->
          false;
    };
  }

  NodeMetrics.Requests read() {
    Map<String, Long> byCommand = new TreeMap<>();
    commands.values().forEach(each -> byCommand.merge(each.name(), each.count().sum(), Long::sum));
    Map<ErrorCode, Long> byError = new EnumMap<>(ErrorCode.class);
    errors.forEach((code, count) -> byError.put(code, count.sum()));
    // In this order, so that the difference is never negative.
    long ended = changesEnded.sum();
    long begun = changesBegun.sum();
    return new NodeMetrics.Requests(
        byCommand, byError, begun - ended, changesFailed.sum(), commits.histogram());
  }
}
