package org.rale.request;

/**
 * The errors that a client can tell apart. The names are part of the protocol.
 * docs/store/PROTOCOL.md says what a client should do about each.
 */
public enum ErrorCode {
  /** The request is malformed. */
  BAD_REQUEST,
  /** There is no such command. */
  UNKNOWN_COMMAND,
  /** The key does not exist. */
  KEY_NOT_FOUND,
  /** The key or prefix is longer than {@link Limits#MAX_KEY_BYTES}. */
  KEY_TOO_LONG,
  /** The value is longer than {@code max_value_size}. */
  VALUE_TOO_LARGE,
  /** The line is longer than {@link Limits#MAX_LINE_BYTES}. The node closes the connection. */
  LINE_TOO_LONG,
  /** The key is not at the revision that the request names. */
  REVISION_MISMATCH,
  /** The node knows no leader, or can't reach it. No key was changed. */
  NO_LEADER,
  /** Time ran out, and no key was changed. */
  TIMEOUT,
  /** The change may have been made, or may still be made. */
  UNKNOWN_OUTCOME,
  /** The node is in no cluster. */
  NOT_MEMBER,
  /** The membership can't be changed in this way. The message says why. */
  MEMBERSHIP_REFUSED,
  /** The node that was to join or to lead did not respond in time. */
  NODE_UNREACHABLE,
  /** The client lacks a login or a right, or the command is only allowed on the control socket. */
  FORBIDDEN,
  /** The live data has reached {@code max_size}. Keys can still be deleted. */
  STORE_FULL,
  /** The node has too many requests or clients. */
  OVERLOADED,
  /** The node is starting or stopping. */
  SHUTTING_DOWN,
  /** There is a bug in the node. */
  INTERNAL,
  /** The lease has ended, or is about to end. */
  LEASE_NOT_FOUND,
  /** There are too many leases, or too many keys on this one. */
  LEASE_LIMIT,
  /** The node's settings or the cluster's state do not allow this kind of request. */
  NOT_SUPPORTED,
  /** The node no longer knows the state at a revision, or all changes since. */
  REVISION_TOO_OLD,
  /** The cluster has not reached the revision. */
  REVISION_IN_FUTURE
}
