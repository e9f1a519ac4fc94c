package org.rale.client.connection;

import org.rale.request.Request;

/** The rule for sending a request again after it got no reply. */
enum RetryRule {
  /** Repeating the request does no harm, so it may be sent again to any server. */
  ALWAYS,

  /**
   * The request carries a client id and a sequence number. The cluster applies it only once,
   * however often it is sent.
   */
  DEDUPLICATED,

  /**
   * The request must not be sent again: it might be carried out twice, or undo other clients'
   * changes since the first attempt.
   */
  NEVER;

  @SuppressWarnings("IfChainToSwitch") // short commands link no type switch; see RetryRuleTest
  static RetryRule of(Request request) {
    if (request instanceof Request.Change) {
      return DEDUPLICATED;
    }
    if (request instanceof Request.Get
        || request instanceof Request.Status
        || request instanceof Request.ListNodes
        || request instanceof Request.Ping
        || request instanceof Request.Read
        || request instanceof Request.Keys
        || request.awaitsNews()
        || request instanceof Request.Leases
        || request instanceof Request.LeaseKeepAlive
        || request instanceof Request.LeaseTime
        || request instanceof Request.Backup
        || request instanceof Request.BackupPiece
        || request instanceof Request.Probe
        || request instanceof Request.Move) {
      return ALWAYS;
    }
    if (request instanceof Request.Add
        || request instanceof Request.Remove
        || request instanceof Request.Transfer
        || request instanceof Request.Stop) {
      return NEVER;
    }
    throw new IllegalStateException("no retry rule for " + request.getClass());
  }
}
