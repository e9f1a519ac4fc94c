package org.rale.pg.rules;

import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.TaskProgress;

/** Measures how far and how fast a server replays the WAL that it has. */
final class ReplayMeter {
  /** A backlog that is replayed within this time does not count. */
  private static final long INTERVAL_MS = 1000;

  private record Sample(long at, long replayed, long received) {}

  private @Nullable Sample last;
  private @Nullable TaskProgress progress;
  private double bytesPerMs;

  /**
   * @param unhindered false if replay is paused, delayed or blocked, which a promotion would end
   */
  void measure(long now, long replayed, long received, boolean unhindered) {
    Sample before = last;
    if (before != null && now - before.at() < INTERVAL_MS) {
      return;
    }
    last = new Sample(now, replayed, received);
    if (before == null || replayed >= before.received() || replayed < before.replayed()) {
      progress = null;
      return;
    }
    long advance = replayed - before.replayed();
    if (unhindered) {
      double rate = (double) advance / (now - before.at());
      bytesPerMs = progress == null || bytesPerMs == 0 ? rate : (3 * bytesPerMs + rate) / 4;
    }
    long done = advance + (progress == null ? 0 : progress.done());
    progress = new TaskProgress(TaskProgress.Task.REPLAY, done, done + received - replayed);
  }

  void reset() {
    last = null;
    progress = null;
  }

  /** Returns the progress since replay fell behind; null if it keeps up. */
  @Nullable TaskProgress progress() {
    return progress;
  }

  /** Returns how long the backlog would take, unless replay was not seen to move. */
  OptionalLong remainingMs() {
    if (progress == null) {
      return OptionalLong.of(0);
    }
    return bytesPerMs * INTERVAL_MS < 1
        ? OptionalLong.empty()
        : OptionalLong.of((long) ((progress.total() - progress.done()) / bytesPerMs));
  }
}
