package org.rale.client.connection;

import org.rale.request.Request;

/** Whether a request may be sent again if it was sent and no reply came. */
enum RetryRule {
  /** The request changes nothing, so it may be sent again to any server. */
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

  static RetryRule of(Request request) {
    if (request instanceof Request.Change) {
      return DEDUPLICATED;
    }
    boolean changesTheCluster =
        request instanceof Request.Add
            || request instanceof Request.Remove
            || request instanceof Request.Transfer
            || request instanceof Request.Stop;
    return changesTheCluster ? NEVER : ALWAYS;
  }
}
