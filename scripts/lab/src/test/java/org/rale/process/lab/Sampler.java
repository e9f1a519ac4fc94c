package org.rale.process.lab;

import static org.rale.process.lab.Unchecked.unchecked;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A thread that repeats a step in one session, and connects again after an error. */
final class Sampler {
  private static final Duration RECONNECT = Duration.ofMillis(50);

  interface Step {
    void run(Connection connection) throws SQLException;
  }

  final AtomicLong samples = new AtomicLong();

  /** The errors that ended an established session. */
  final List<String> errors = new CopyOnWriteArrayList<>();

  private final Thread thread;
  private volatile boolean stopped;
  private volatile @Nullable Session session;

  Sampler(Site site, String name, Duration interval, Supplier<Session> connector, Step step) {
    thread =
        new Thread(
            () -> {
              while (!stopped) {
                try (Session opened = connector.get()) {
                  session = opened;
                  while (!stopped) {
                    step.run(opened.jdbc());
                    samples.incrementAndGet();
                    LockSupport.parkNanos(interval.toNanos());
                  }
                } catch (SQLException e) {
                  if (!stopped) {
                    errors.add(name + ": " + e.getMessage());
                    site.note(name + ": " + e.getMessage());
                  }
                } catch (IllegalStateException unreachable) {
                  // The verdict requires new samples, so this can't go unnoticed for good.
                }
                LockSupport.parkNanos(RECONNECT.toNanos());
              }
            },
            name);
    thread.setDaemon(true);
    thread.start();
  }

  void stop() {
    stopped = true;
    Session current = session;
    if (current != null) {
      unchecked(() -> {
        current.jdbc().abort(Runnable::run);
        return null;
      });
    }
  }
}
