package org.rale;

import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Does work on files for a thread of the embedding program. An interrupt closes any file that its
 * thread uses, and may come at any time, so the work gets a thread that nobody else knows (S-18).
 * The caller waits, and keeps its interrupt status. An instance serves one call.
 */
final class Uninterrupted {
  /** Work that may fail with an IOException, or with one other checked exception. */
  interface Work<T, E extends Exception> {
    T run() throws IOException, E;
  }

  private final BlockingQueue<Runnable> forCaller = new LinkedBlockingQueue<>();

  /** Returns the result of the work, or throws its exception. */
  <T, E extends Exception> T call(String threadName, Work<T, E> work) throws IOException, E {
    CompletableFuture<Work<T, E>> outcome = new CompletableFuture<>();
    Runnable task =
        () -> {
          Work<T, E> ended = attempt(work);
          forCaller.add(() -> outcome.complete(ended));
        };
    Thread.ofPlatform().name(threadName).start(task);
    boolean interrupted = false;
    while (!outcome.isDone()) {
      try {
        forCaller.take().run();
      } catch (InterruptedException _) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return outcome.join().run();
  }

  /** Does the work, and returns something that repeats only its result or its exception. */
  private static <T, E extends Exception> Work<T, E> attempt(Work<T, E> work) {
    try {
      T result = work.run();
      return () -> result;
    } catch (Throwable e) {
      return () -> {
        throw e;
      };
    }
  }

  /**
   * Lets the work run a callback on the caller's thread. Waits for it, and throws what it throws.
   */
  void onCaller(Runnable callback) {
    try {
      CompletableFuture.runAsync(callback, forCaller::add).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
