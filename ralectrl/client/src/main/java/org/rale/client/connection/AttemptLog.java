package org.rale.client.connection;

import java.io.IOException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsException;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Records what happened to one request at each server, and sums it up in a failure if no server
 * could serve it.
 */
final class AttemptLog {
  private final boolean changes;

  /** Null if the request is one about users. */
  private final @Nullable Request request;

  /** Null unless the request is one about users. */
  private final @Nullable AccessRequest accessRequest;

  private final String timeout;
  private final List<String> notes = new ArrayList<>();
  private boolean outcomeUnknown;
  private boolean timedOut;
  private boolean tooLong;

  /** The hint to show if no server was reached. */
  private String advice =
      "Check that raled is running there, or specify another server with --server, --socket"
          + " or --config.";

  private @Nullable ServerReply refusal;

  /**
   * @param timeout the request's time limit, as text for messages
   */
  AttemptLog(Request request, String timeout) {
    this.changes = RetryRule.of(request) != RetryRule.ALWAYS;
    this.request = request;
    this.accessRequest = null;
    this.timeout = timeout;
  }

  /** Creates the log for a request about users. */
  AttemptLog(AccessRequest request, String timeout) {
    this.changes = request.changes();
    this.request = null;
    this.accessRequest = request;
    this.timeout = timeout;
  }

  /** Notes that the server did not receive the request. */
  @SuppressWarnings("IfChainToSwitch") // short commands link no type switch
  void unreached(ServerAddress server, IOException error) {
    String reason = ServerConnection.reason(error);
    note(server, reason);
    if (reason.equals(ServerConnection.PERMISSION_DENIED)) {
      advice =
          "Run as raled's user or as a member of the socket's group, or specify a server with"
              + " --server.";
    } else if (error instanceof TlsException tls) {
      // A server that is busy or stopping also ends a handshake.
      advice =
          tls.fault() == TlsException.Fault.OTHER
              ? "Try again. If the handshake keeps failing, see raled's log on that server."
              : "Check the certificates and TLS settings of both client and server.";
    } else if (error instanceof Protocol.HttpReplyException) {
      advice = "Specify the node's dstore_port, usually 7401, instead of its http_port.";
    } else if (error instanceof UnknownHostException
        || error instanceof HostLookup.NoAnswerException) {
      advice =
          "Check the host name and the name servers in /etc/resolv.conf, or specify the server's"
              + " IP address.";
    }
    timedOut |= error instanceof ServerConnection.TimeoutException;
  }

  /** Notes that the server may have received the request, but did not reply. */
  void noReply(ServerAddress server, IOException error) {
    if (error instanceof Protocol.HttpReplyException) {
      unreached(server, error);
      return;
    }
    note(server, ServerConnection.reason(error));
    timedOut |= error instanceof ServerConnection.TimeoutException;
    tooLong |= error instanceof ReplyLines.TooLongException;
    outcomeUnknown |= changes;
  }

  /** Notes that the server replied with an error that other servers may not have. */
  void refused(ServerAddress server, ServerReply reply) {
    Response.Failed failed = (Response.Failed) reply.response();
    note(server, failed.text());
    refusal = reply;
    outcomeUnknown |= failed.code() == ErrorCode.UNKNOWN_OUTCOME;
  }

  /** Notes why a server was of no use, without any effect on the failure's code or hint. */
  void note(ServerAddress server, String text) {
    String note = server + ": " + text;
    if (!notes.contains(note)) {
      notes.add(note);
    }
  }

  /**
   * Returns whether the reply settles the outcome of the request. After an attempt with an unknown
   * outcome, most errors describe only the last attempt. The errors listed here are the store's
   * result for the change itself, so they hold for all attempts.
   */
  boolean settlesOutcome(ServerReply reply) {
    return !outcomeUnknown
        || !(reply.response() instanceof Response.Failed failed)
        || failed.code() == ErrorCode.REVISION_MISMATCH
        || failed.code() == ErrorCode.LEASE_NOT_FOUND
        || failed.code() == ErrorCode.LEASE_LIMIT;
  }

  boolean hasRefusal() {
    return refusal != null;
  }

  /** Returns the failure that sums up all attempts. */
  Failure failure() {
    if (outcomeUnknown) {
      return unknownOutcome();
    }
    if (tooLong) {
      return Failure.of(
          ExitCode.FAILED,
          ErrorCode.LINE_TOO_LONG,
          "the reply exceeds ralectrl's limit of %d MiB".formatted(ReplyLines.MAX_LINE_BYTES >> 20),
          notes,
          request instanceof Request.Watch
              ? "One revision has changed too many keys. Read them with KEYS, and watch from its"
                  + " revision."
              : "Ask for less at a time.");
    }
    if (refusal != null) {
      return asFailure(refusal, notes.size() > 1 ? notes : List.of());
    }
    if (timedOut) {
      return Failure.of(
          ExitCode.UNAVAILABLE,
          ErrorCode.TIMEOUT,
          "no answer within " + timeout,
          notes,
          "Increase --timeout, or specify another server with --server.");
    }
    return Failure.of(
        ExitCode.UNAVAILABLE,
        ErrorCode.NODE_UNREACHABLE,
        "no server could be reached",
        notes,
        advice);
  }

  private Failure unknownOutcome() {
    return Failure.of(
        ExitCode.UNKNOWN_OUTCOME,
        ErrorCode.UNKNOWN_OUTCOME,
        "outcome unknown: the request was sent, and may or may not have been carried out",
        notes,
        request != null
            ? OutcomeHints.of(request)
            : OutcomeHints.of(Objects.requireNonNull(accessRequest)));
  }

  /**
   * Turns a server's error reply into a failure.
   *
   * @param notes the results from other servers
   */
  static Failure asFailure(ServerReply reply, List<String> notes) {
    Response.Failed failed = (Response.Failed) reply.response();
    List<String> details = new ArrayList<>();
    if (failed.detail() != null) {
      details.add(failed.detail());
    }
    details.addAll(notes);
    return Failure.replied(failed.code(), failed.message(), details, failed.hint(), reply.json());
  }
}
