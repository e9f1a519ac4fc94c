package org.rale.raled.etcd.service;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import org.rale.raled.auth.Access;
import org.rale.request.Response.Failed;

/**
 * The errors that clients of etcd know. They compare the text first and then the code, so both are
 * etcd's, to the letter.
 */
public enum EtcdError {
  EMPTY_KEY(Code.INVALID_ARGUMENT, "etcdserver: key is not provided"),
  TOO_LARGE(Code.INVALID_ARGUMENT, "etcdserver: request is too large"),
  DUPLICATE_KEY(Code.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
  TOO_MANY_OPERATIONS(Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
  KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "etcdserver: key not found"),
  VALUE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: value is provided"),
  LEASE_PROVIDED(Code.INVALID_ARGUMENT, "etcdserver: lease is provided"),
  LEASE_NOT_FOUND(Code.NOT_FOUND, "etcdserver: requested lease not found"),
  TTL_TOO_LARGE(Code.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
  COMPACTED(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
  FUTURE_REVISION(Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
  STORE_FULL(Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
  TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),
  TIMED_OUT(Code.UNAVAILABLE, "etcdserver: request timed out"),
  /** Only for calls that ask for it: their clients give up after it, and try again after others. */
  NO_LEADER(Code.UNAVAILABLE, "etcdserver: no leader"),
  STOPPED(Code.UNAVAILABLE, "etcdserver: server stopped"),
  NOT_CAPABLE(Code.FAILED_PRECONDITION, "etcdserver: not capable"),
  BAD_TRANSFEREE(Code.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
  AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
  /** The client has not logged in. */
  USER_EMPTY(Code.INVALID_ARGUMENT, "etcdserver: user name is empty"),
  INVALID_TOKEN(Code.UNAUTHENTICATED, "etcdserver: invalid auth token"),
  AUTH_FAILED(
      Code.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
  PERMISSION_DENIED(Code.PERMISSION_DENIED, "etcdserver: permission denied"),
  INVALID_PERMISSION(Code.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
  USER_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: user name already exists"),
  USER_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: user name not found"),
  ROLE_EXISTS(Code.FAILED_PRECONDITION, "etcdserver: role name already exists"),
  ROLE_NOT_FOUND(Code.FAILED_PRECONDITION, "etcdserver: role name not found"),
  ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
  PERMISSION_NOT_GRANTED(
      Code.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role");

  private final Code code;
  private final String text;

  EtcdError(Code code, String text) {
    this.code = code;
    this.text = text;
  }

  public Status status() {
    return code.toStatus().withDescription(text);
  }

  /**
   * Returns the error for a call without memory. Clients give up a lease or a watch after any other
   * code than UNAVAILABLE.
   */
  public static Status noRoom(boolean streams) {
    return streams
        ? Status.UNAVAILABLE.withDescription("the node has too many requests")
        : TOO_MANY_REQUESTS.status();
  }

  /** Ends a call that has not reached its service. */
  <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call) {
    return refuse(call, status());
  }

  static <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, Status status) {
    call.close(status, new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** Ends the call with the error that the work throws, if it does. */
  static void guard(StreamObserver<?> call, Runnable work) {
    try {
      work.run();
    } catch (StatusRuntimeException e) {
      call.onError(e);
    }
  }

  /** Creates the exception that a call is ended with. */
  public StatusRuntimeException exception() {
    return status().asRuntimeException();
  }

  /**
   * Translates a failure of this node into etcd's error.
   *
   * <p>Code UNAVAILABLE means that another node may do better.
   */
  public static Status of(Failed failed) {
    if (Access.isForAddress(failed)) {
      return USER_EMPTY.because(failed);
    }
    return switch (failed.code()) {
      case KEY_TOO_LONG, VALUE_TOO_LARGE, LINE_TOO_LONG -> TOO_LARGE.status();
      case KEY_NOT_FOUND -> KEY_NOT_FOUND.status();
      case LEASE_NOT_FOUND -> LEASE_NOT_FOUND.status();
      case REVISION_TOO_OLD -> COMPACTED.status();
      case REVISION_IN_FUTURE -> FUTURE_REVISION.status();
      case STORE_FULL -> STORE_FULL.status();
      case OVERLOADED -> TOO_MANY_REQUESTS.status();
      case NO_LEADER, TIMEOUT, UNKNOWN_OUTCOME -> TIMED_OUT.status();
      case SHUTTING_DOWN, NOT_MEMBER -> STOPPED.status();
      case NOT_SUPPORTED -> NOT_CAPABLE.status();
      case BAD_REQUEST, UNKNOWN_COMMAND -> described(Code.INVALID_ARGUMENT, failed);
      case LEASE_LIMIT, REVISION_MISMATCH, MEMBERSHIP_REFUSED, NODE_UNREACHABLE ->
          described(Code.FAILED_PRECONDITION, failed);
      case FORBIDDEN ->
          (failed.equals(Access.NOT_LOGGED_IN) ? USER_EMPTY : PERMISSION_DENIED).status();
      case INTERNAL -> described(Code.INTERNAL, failed);
    };
  }

  /** Adds RALE's reason, where a person needs it more than a client needs etcd's exact text. */
  Status because(Failed failed) {
    return status().withDescription(text + ": " + failed.text());
  }

  private static Status described(Code code, Failed failed) {
    return code.toStatus().withDescription(failed.text());
  }

  /**
   * Returns the refusal of a feature of etcd that RALE lacks.
   *
   * @param instead a sentence that says what to use
   */
  public static StatusRuntimeException unimplemented(String instead) {
    return Status.UNIMPLEMENTED.withDescription(instead).asRuntimeException();
  }
}
