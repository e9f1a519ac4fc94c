package org.rale.ralectrl.bench;

import java.util.BitSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Goes once through a set of keys, and removes each from the set if the server replies as expected.
 */
final class KeySweep implements Work {

  /** What to do with each key. */
  enum Step {
    /** Check that it exists, with a value of the right size. */
    CHECK,
    PUT,
    DELETE
  }

  private final Step step;
  private final int valueBytes;
  private final BitSet left;
  private final ErrorKinds errors = new ErrorKinds();
  private final AtomicInteger handled = new AtomicInteger();
  private int lastAsked = -1;
  private int lastReplied = -1;

  /**
   * @param left the numbers of the keys; those that are done are removed
   */
  KeySweep(Step step, BenchSettings settings, BitSet left) {
    this.step = step;
    this.valueBytes = settings.valueBytes();
    this.left = left;
  }

  @Override
  public boolean next(RequestLines lines) {
    int key = left.nextSetBit(lastAsked + 1);
    if (key < 0) {
      return false;
    }
    lastAsked = key;
    switch (step) {
      case CHECK -> lines.get(key);
      case PUT -> lines.put(key, key % RequestLines.STARTS);
      case DELETE -> lines.delete(key);
    }
    return true;
  }

  @Override
  public void replied(BenchReply reply, long nanos) {
    lastReplied = left.nextSetBit(lastReplied + 1);
    handled.incrementAndGet();
    if (!reply.isOk()) {
      errors.add(ErrorKinds.kind(reply.text()), reply.text(), 1);
    } else if (step != Step.CHECK || reply.valueBytes() == valueBytes) {
      left.clear(lastReplied);
    }
  }

  @Override
  public void lost(int requests, String why) {
    lastReplied = lastAsked;
    handled.addAndGet(requests);
    errors.add(ErrorKinds.LOST, why, requests);
  }

  /** Returns false: the next pass reports that no server can be reached. */
  @Override
  public boolean outlastsOutage() {
    return false;
  }

  /** Returns how many keys were handled so far. Any thread may call this. */
  int handled() {
    return handled.get();
  }

  ErrorKinds errors() {
    return errors;
  }
}
