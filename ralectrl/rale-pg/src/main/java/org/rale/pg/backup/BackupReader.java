package org.rale.pg.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.BackupWarnings;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.client.connection.Deadline;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;

/**
 * Reads the full backups that await it, one at a time and beside the {@link BackupTimer}'s own
 * work. A reading can take many hours, and no backup waits for it. Any thread may call it.
 */
final class BackupReader {
  private static final Duration FIRST_RETRY = Duration.ofMinutes(30);
  private static final Duration LAST_RETRY = Duration.ofDays(1);
  private static final int FAILURES_TO_REPORT = 3;
  private static final String HINT = "correct that, or run rale-pg backup enable --read no";

  private final Host host;
  private final Executor background;
  private @Nullable Runner running;
  private Deadline next = Deadline.in(Duration.ZERO);
  private Duration pause = FIRST_RETRY;
  private int failures;
  private String reason = "";
  private boolean hasRead;
  private boolean isNew = true;

  BackupReader(Host host, Executor background) {
    this.host = host;
    this.background = background;
  }

  /**
   * Begins a reading if one is due, and returns a warning if readings keep failing, also under an
   * earlier primary.
   */
  Optional<Problem> step(
      Repository repository, BackupPolicy policy, Catalog catalog, ClusterState cluster)
      throws IOException, OperationException {
    Soundness soundness = new Soundness(catalog);
    List<String> awaited = soundness.awaited();
    boolean wanted = !awaited.isEmpty() && BackupAudit.whyUnread(repository, policy).isEmpty();
    synchronized (this) {
      if (!wanted) {
        cancel();
        return Optional.empty();
      } else if (isNew && isInherited(cluster)) {
        failures = FAILURES_TO_REPORT;
        reason = "the reading is being repeated";
      }
      isNew = false;
      if (running == null && next.isOver()) {
        // The timer may have been stopped since this look began.
        repository.requireNotCancelled();
        Runner runner = new Runner(host);
        running = runner;
        background.execute(() -> read(runner, policy, awaited.getFirst()));
      }
      return awaited.stream()
          .filter(label -> failures >= FAILURES_TO_REPORT && soundness.isOwn(label))
          .findFirst()
          .map(label ->
              Problem.of(
                  ProblemCode.BACKUP_FAILED,
                  "the backup %s could not be read, so older ones stay (%s)"
                      .formatted(label, reason),
                  HINT));
    }
  }

  private static boolean isInherited(ClusterState cluster) {
    return BackupWarnings.stored(cluster).stream().anyMatch(each -> each.hint().equals(HINT));
  }

  private void read(Runner runner, BackupPolicy policy, String label) {
    Optional<String> failure = Optional.empty();
    try {
      host.log().info("reading the backup " + label);
      new BackupAudit(Repository.of(new Tools(host, runner), policy), host.log()::warn)
          .read(label, Repository.UNLIMITED);
      host.log().info("read the backup " + label);
    } catch (IOException e) {
      failure = Optional.of(OperationException.of(e).text());
    } catch (OperationException e) {
      failure = Optional.of(e.text());
    }
    end(runner, label, failure);
  }

  private synchronized void end(Runner runner, String label, Optional<String> failure) {
    if (runner.cancelled()) {
      return;
    } else if (failure.isEmpty()) {
      reset();
      hasRead = true;
      return;
    }
    running = null;
    failures++;
    reason = failure.get();
    host.log().warn("could not read the backup %s: %s".formatted(label, reason));
    next = Deadline.in(pause);
    pause = Collections.min(List.of(pause.multipliedBy(4), LAST_RETRY));
  }

  /** Returns whether a reading has come to a result since the last call. */
  synchronized boolean takeResult() {
    boolean result = hasRead;
    hasRead = false;
    return result;
  }

  /** Lets the next step try again, because an administrator may have corrected something. */
  synchronized void retry() {
    next = Deadline.in(Duration.ZERO);
  }

  synchronized void cancel() {
    if (running != null) {
      running.cancel();
    }
    isNew = true;
    reset();
  }

  private void reset() {
    running = null;
    failures = 0;
    pause = FIRST_RETRY;
    retry();
  }
}
