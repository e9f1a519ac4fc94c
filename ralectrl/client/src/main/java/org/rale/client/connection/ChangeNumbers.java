package org.rale.client.connection;

import org.rale.dstore.Origin;
import org.rale.request.Request;

/**
 * Numbers the changes of a client that sends one after another (S-15). The cluster then remembers
 * one client and one outcome for all of them, and a change whose outcome was unknown can't overtake
 * a later one.
 */
public final class ChangeNumbers {
  private final RandomId id = RandomId.next();
  private long sequence;

  /** Returns the change with the next number, unless its sender has numbered it. */
  public Request.Change next(Request.Change change) {
    if (change.command().origin().isPresent()) {
      return change;
    }
    long acknowledged = sequence++;
    Origin origin = new Origin(id.high(), id.low(), sequence, acknowledged, /* retry= */ false, 0);
    return new Request.Change(change.command().withOrigin(origin));
  }
}
