package org.rale.ralectrl.commands;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.AccessClient;
import org.rale.client.connection.ChangeNumbers;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.KeptConnection;
import org.rale.client.connection.RangePages;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.Failure;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.protocol.Form;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Sends a line of the protocol as the command of the same name would, and words its reply. */
final class BatchClient implements Closeable {
  private static final String TEXT_ERROR = "ERROR: ";
  private static final long POLL_MS = 2_000;

  private final CommandContext context;
  private final List<ServerAddress> servers;
  private final Duration timeout;
  private final KeptConnection kept = new KeptConnection();
  private final ChangeNumbers numbers = new ChangeNumbers();
  private final ClusterClient cluster;

  /**
   * @param line the reply in the form of the request, without a line end
   * @param failure null unless the reply is an error
   */
  @SuppressWarnings("ArrayRecordComponent") // printed once, and never compared
  record Reply(byte[] line, @Nullable Failure failure) {}

  BatchClient(CommandContext context) throws Failure {
    this.context = context;
    this.servers = context.servers();
    this.timeout = context.timeout(CommandContext.REQUEST_TIMEOUT);
    this.cluster = new ClusterClient(servers, context.access(), timeout, kept);
  }

  /** Returns the reply to any line but QUIT. */
  Reply send(ParsedLine line) throws IOException {
    Form form = line.form();
    try {
      return switch (line) {
        case ParsedLine.Parsed(Request request, _, OptionalInt timeoutMs) -> {
          ServerReply reply = ask(request, timeoutMs);
          yield form instanceof Form.Json json
              ? new Reply(ReplyRenderer.withId(json, reply.json()), null)
              : text(ReplyRenderer.render(form, reply.response()));
        }
        case ParsedLine.Access(AccessRequest.Login _, _, _), ParsedLine.WithLogin _ ->
            throw refused("a login", "use --api-key, RALE_API_KEY or ralectrl.conf");
        case ParsedLine.Access(AccessRequest request, _, OptionalInt timeoutMs) -> {
          Duration limit = limit(timeoutMs, CommandContext.timeoutOf(request));
          AccessClient.Reply reply =
              new AccessClient(servers, context.access(), limit).ask(request);
          yield new Reply(
              form instanceof Form.Json json
                  ? ReplyRenderer.withId(json, reply.json())
                  : ReplyRenderer.render(form, reply.response()),
              null);
        }
        case ParsedLine.Reserve _ -> throw refused("RESERVE", "the reserve is kept for rale-pg");
        case ParsedLine.Answered answered -> new Reply(ReplyRenderer.render(answered), null);
        case ParsedLine.Rejected rejected ->
            new Reply(ReplyRenderer.render(rejected), failure(rejected.failure()));
        case ParsedLine.Quit _ -> throw new IllegalArgumentException("QUIT has no reply");
      };
    } catch (Failure e) {
      return new Reply(error(form, e), e);
    }
  }

  private ServerReply ask(Request request, OptionalInt timeoutMs) throws Failure, IOException {
    return switch (request) {
      case Request.Change change -> {
        spareAgentKeys(change);
        yield askRetrying(numbers.next(change), timeoutMs);
      }
      case Request.Get _,
          Request.Read _,
          Request.Keys _,
          Request.Leases _,
          Request.LeaseKeepAlive _,
          Request.LeaseTime _,
          Request.Ping _,
          Request.Probe _ ->
          askRetrying(request, timeoutMs);
      case Request.Watch _, Request.Wait _, Request.WatchLeader _ ->
          await(request, limit(timeoutMs, CommandContext.REQUEST_TIMEOUT));
      case Request.Status _, Request.ListNodes _ -> view(request);
      // A node that has lost its data would found a second cluster on an ADD of itself.
      case Request.Add _, Request.Remove _, Request.Move _, Request.Transfer _ ->
          new ClusterClient(context.membersFirst(), context.access(), timeout)
              .ask(request, limit(timeoutMs, CommandContext.LONG_TIMEOUT));
      case Request.Backup _, Request.BackupPiece _ ->
          throw refused("BACKUP", "use ralectrl BACKUP");
      case Request.Stop _ -> throw refused("STOP", "use ralectrl STOP");
    };
  }

  private ServerReply askRetrying(Request request, OptionalInt timeoutMs) throws Failure {
    return timeoutMs.isPresent()
        ? cluster.askAllowing(request, Duration.ofMillis(timeoutMs.getAsInt()))
        : cluster.ask(request);
  }

  /** Waits in short polls, so that a server that hangs is soon left for another. */
  private ServerReply await(Request first, Duration wait) throws Failure {
    Deadline end = Deadline.in(wait);
    Request request = first;
    while (true) {
      long leftMs = end.leftMs();
      boolean last = leftMs <= POLL_MS;
      try {
        ServerReply reply =
            cluster.askAllowing(request, Duration.ofMillis(Math.min(leftMs, POLL_MS)));
        Request next = last ? null : continuation(request, reply.response());
        if (next == null) {
          return reply;
        }
        request = next;
      } catch (Failure e) {
        if (last || e.code() != ErrorCode.TIMEOUT) {
          throw e;
        }
      }
    }
  }

  /** Returns the request that goes on waiting, or null if the response has news. */
  private static @Nullable Request continuation(Request request, Response response) {
    if (request instanceof Request.Watch watch && response instanceof Response.Events events) {
      boolean idle = watch.from() >= 0 && events.changes().isEmpty();
      return idle ? new Request.Watch(watch.prefix(), events.revision()) : null;
    }
    boolean sameLeader =
        request instanceof Request.WatchLeader(int leaderId, long term)
            && response instanceof Response.Leader leader
            && leader.leaderId() == leaderId
            && leader.term() == term;
    return sameLeader ? request : null;
  }

  /** The protocol's only nested transaction is the DELETE of a prefix. */
  private void spareAgentKeys(Request.Change change) throws Failure {
    if (change.command() instanceof StoreCommand.NestedTxn nested
        && nested.txn().then().getFirst() instanceof Step.Delete delete) {
      try (RangePages pages = new RangePages(servers, context.access(), timeout)) {
        DeleteCommand.refuseAgentKeys(delete.range().from(), pages);
      }
    }
  }

  /** Asks the server whose view STATUS and LIST show, which is in a cluster if any is. */
  private ServerReply view(Request request) throws Failure, IOException {
    List<ServerReply> replies = new ArrayList<>();
    context.showView((status, node) ->
        replies.add(request instanceof Request.Status ? status : node.ask(request)));
    return replies.getFirst();
  }

  /** A line's own timeout takes precedence over the option. */
  private Duration limit(OptionalInt timeoutMs, Duration byDefault) throws Failure {
    return timeoutMs.isPresent()
        ? Duration.ofMillis(timeoutMs.getAsInt())
        : context.timeout(byDefault);
  }

  /** A successful read is an error in text if its value is not one line. */
  private static Reply text(byte[] line) {
    String start = new String(line, 0, Math.min(line.length, TEXT_ERROR.length()), UTF_8);
    if (!start.equals(TEXT_ERROR)) {
      return new Reply(line, null);
    }
    String message = new String(line, UTF_8).substring(TEXT_ERROR.length());
    return new Reply(line, failure(Failed.of(ErrorCode.BAD_REQUEST, message)));
  }

  private static byte[] error(Form form, Failure failure) {
    String received = failure.json();
    if (received != null && form instanceof Form.Json json) {
      return ReplyRenderer.withId(json, received);
    }
    String detail = failure.details().isEmpty() ? null : String.join("; ", failure.details());
    return ReplyRenderer.render(
        form, new Failed(failure.code(), failure.text(), detail, failure.hint(), 0));
  }

  private static Failure refused(String what, String hint) {
    return failure(Failed.of(ErrorCode.BAD_REQUEST, "BATCH does not send " + what, hint));
  }

  private static Failure failure(Failed failed) {
    String detail = failed.detail();
    List<String> details = detail == null ? List.of() : List.of(detail);
    return Failure.replied(failed.code(), failed.message(), details, failed.hint(), null);
  }

  @Override
  public void close() {
    kept.close();
  }
}
