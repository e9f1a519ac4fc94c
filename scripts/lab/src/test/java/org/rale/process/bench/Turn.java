package org.rale.process.bench;

import java.util.List;
import java.util.concurrent.Callable;

/** The time for which one client repeats a {@link CallFeature}. It begins with the first call. */
final class Turn {
  /** What is timed. */
  interface Call {
    void run() throws Exception;
  }

  private final Callable<StoreClient> connector;
  private final long nanos;
  private final List<Double> milliseconds;
  private boolean begun;
  private long end;

  /**
   * @param milliseconds gets the duration of each call
   */
  Turn(Callable<StoreClient> connector, double seconds, List<Double> milliseconds) {
    this.connector = connector;
    this.nanos = (long) (seconds * 1e9);
    this.milliseconds = milliseconds;
  }

  /** Returns another client with the same interface. */
  StoreClient connect() throws Exception {
    return connector.call();
  }

  /** Times the call, and returns whether the turn goes on. */
  boolean time(Call call) throws Exception {
    long start = System.nanoTime();
    call.run();
    long now = System.nanoTime();
    milliseconds.add((now - start) / 1e6);
    if (!begun) {
      begun = true;
      end = start + nanos;
    }
    return now - end < 0;
  }

  void repeat(Call call) throws Exception {
    boolean more;
    do {
      more = time(call);
    } while (more);
  }
}
