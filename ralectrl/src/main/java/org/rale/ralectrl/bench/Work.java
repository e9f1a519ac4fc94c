package org.rale.ralectrl.bench;

/** Supplies a lane with requests, and gets the replies in the same order. */
interface Work {

  /** Adds one request to the lines. Returns false if there are no more requests. */
  boolean next(RequestLines lines);

  /**
   * Handles a reply.
   *
   * @param nanos the time from just before the request was written to just after the reply was read
   */
  void replied(BenchReply reply, long nanos);

  /**
   * Handles a broken connection. The replies to the requests in flight are lost, so their outcome
   * is unknown.
   *
   * @param requests how many requests were in flight
   */
  void lost(int requests, String why);

  /** Returns whether to go on trying when no server can be reached. */
  boolean outlastsOutage();
}
