package org.rale.client.connection;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Resolves host names by a deadline. The system's lookup has none, so it runs in a thread. */
public final class HostLookup {
  /** The latest lookup of each name. While it hangs, callers share it. */
  private static final Map<String, FutureTask<InetAddress[]>> LOOKUPS = new HashMap<>();

  private HostLookup() {}

  /** Thrown when the deadline passes, which says nothing about the host itself. */
  static final class NoAnswerException extends IOException {
    NoAnswerException(Exception cause) {
      super("the host name was not resolved in time", cause);
    }
  }

  /**
   * Returns the host's addresses, at least one.
   *
   * @throws UnknownHostException if the lookup fails
   * @throws IOException if it does not end in time
   */
  public static InetAddress[] addresses(String host, Deadline deadline) throws IOException {
    if (isNumeric(host)) {
      return InetAddress.getAllByName(host);
    }
    try {
      return lookup(host).get(deadline.leftMs(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof UnknownHostException unknown
          ? unknown
          : new UnknownHostException(host);
    } catch (TimeoutException e) {
      throw new NoAnswerException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new NoAnswerException(e);
    }
  }

  private static boolean isNumeric(String host) {
    boolean dotted = true;
    for (int index = 0; index < host.length(); index++) {
      char each = host.charAt(index);
      dotted &= each == '.' || (each >= '0' && each <= '9');
    }
    return dotted || host.indexOf(':') >= 0;
  }

  private static FutureTask<InetAddress[]> lookup(String host) {
    FutureTask<InetAddress[]> task;
    synchronized (LOOKUPS) {
      task = LOOKUPS.get(host);
      if (task != null && !task.isDone()) {
        return task;
      }
      task = new FutureTask<>(new Query(host));
      LOOKUPS.put(host, task);
    }
    try {
      Thread.ofPlatform().name("lookup").daemon().start(task);
    } catch (OutOfMemoryError _) {
      // The limit of tasks is reached, and the agent must still renew its lock.
      task.run();
    }
    return task;
  }

  /** The first lambda would slow the start of a command. */
  private record Query(String host) implements Callable<InetAddress[]> {
    @Override
    public InetAddress[] call() throws UnknownHostException {
      return InetAddress.getAllByName(host);
    }
  }
}
