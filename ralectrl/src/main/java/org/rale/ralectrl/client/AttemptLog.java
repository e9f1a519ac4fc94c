package org.rale.ralectrl.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreCommand;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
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

  private final String timeout;
  private final List<String> notes = new ArrayList<>();
  private boolean outcomeUnknown;
  private boolean timedOut;

  /** What to do if no server was reached. */
  private String advice =
      "Check that raled runs there, or name another server with --server, --socket or --config.";

  private @Nullable ServerReply refusal;

  /**
   * @param timeout the request's time limit, as text for messages
   */
  AttemptLog(Request request, String timeout) {
    this.changes = RetryRule.of(request) != RetryRule.FREELY;
    this.request = request;
    this.timeout = timeout;
  }

  /** Does the same for a request about users. */
  AttemptLog(AccessRequest request, String timeout) {
    this.changes = request.changes();
    this.request = null;
    this.timeout = timeout;
  }

  /** Notes that the server did not receive the request. */
  void unreached(ServerAddress server, String reason, boolean deadlinePassed) {
    notes.add(server + ": " + reason);
    if (reason.equals(Client.PERMISSION_DENIED)) {
      advice =
          "Use the account of raled, or one that is in the group of its socket, or name a server"
              + " with --server.";
    } else if (reason.contains("certificate") || reason.contains("TLS")) {
      advice = "Check the certificates and settings of TLS, here and at the server.";
    }
    timedOut |= deadlinePassed;
  }

  /** Notes that the server may have received the request, but did not reply. */
  void noReply(ServerAddress server, String reason, boolean deadlinePassed) {
    notes.add(server + ": " + reason);
    timedOut |= deadlinePassed;
    outcomeUnknown |= changes;
  }

  /** Notes that the server replied with an error that other servers may not have. */
  void refused(ServerAddress server, ServerReply reply) {
    Response.Failed failed = (Response.Failed) reply.response();
    notes.add(server + ": " + failed.text());
    refusal = reply;
    outcomeUnknown |= failed.code() == ErrorCode.UNKNOWN_OUTCOME;
  }

  /**
   * Returns whether the reply tells the outcome of the request. If an earlier attempt has an
   * unknown outcome, most errors tell only about the last attempt. The errors listed here are the
   * store's result for the change itself, so they hold for all attempts.
   */
  boolean tellsOutcome(ServerReply reply) {
    return !outcomeUnknown
        || !(reply.response() instanceof Response.Failed failed)
        || failed.code() == ErrorCode.REVISION_MISMATCH
        || failed.code() == ErrorCode.LEASE_NOT_FOUND
        || failed.code() == ErrorCode.LEASE_LIMIT;
  }

  /** Returns the failure that sums up all attempts. */
  Failure failure() {
    if (outcomeUnknown) {
      return unknownOutcome();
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
          "Give it more time with --timeout, or name another server with --server.");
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
        hint());
  }

  private String hint() {
    if (request == null) {
      return "See with USER list and ROLE list whether it was done.";
    }
    if (request instanceof Request.Add || request instanceof Request.Remove) {
      return "See with LIST whether the node is a member before you repeat it.";
    }
    if (request instanceof Request.Transfer) {
      return "See with LIST who leads before you repeat it.";
    }
    if (request instanceof Request.Stop) {
      return "See with PING whether the node still answers.";
    }
    if (request instanceof Request.Change change
        && change.command() instanceof StoreCommand.LeaseGrant) {
      return "Ask for another lease: this one, if there is one, ends when its time is over.";
    }
    if (request instanceof Request.Change change
        && change.command() instanceof StoreCommand.LeaseRevoke) {
      return "See with LEASE list whether it is still there.";
    }
    return request instanceof Request.Change change && change.command() instanceof StoreCommand.Txn
        ? "Read its keys with GET before you write again."
        : "Read the key with GET before you write again.";
  }

  /**
   * Turns a server's error reply into a failure.
   *
   * @param notes what happened at other servers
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
