package org.rale.pg.server.configuration;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.ConfigurationCheck.Failure;
import org.rale.pg.server.configuration.ConfigurationCheck.Goal;
import org.rale.pg.server.configuration.ConfigurationReader.Reading;

/**
 * Runs trials of the server's files, keeps the last verdict, and notices when that is out of date.
 * One thread at a time may run, abandon or replace a trial, or call {@link #watchFiles}.
 *
 * <p>A trial runs for every reload and restart, after each edit, and after a change of one of the
 * {@link StartFiles}. A renewal has at least 10 s to replace both a certificate and its key. A
 * configuration that has worked is tested again only for a restart, or if 80 MB are free beside the
 * data directory.
 */
final class Trials {
  /** Files that change all the time must neither postpone nor repeat a trial forever. */
  private static final int MAX_CHANGES = 3;

  /** After so many calls of {@link #watchFiles}, a trial that has not succeeded is repeated. */
  private static final int FIRST_RETRY = 6;

  private static final int LAST_RETRY = 96;

  /** The result of a trial or of a real start, with all that it depends on. */
  record Verdict(
      Snapshot snapshot,
      StartFiles files,
      boolean couldLog,
      Goal goal,
      Optional<Failure> failure) {}

  private final Host host;
  private final ConfigurationReader reader;
  private volatile @Nullable Verdict verdict;
  private volatile boolean due;

  /** The changed files at the last call of {@link #watchFiles}. */
  private @Nullable StartFiles lastSeen;

  private int postponements;
  private boolean abandoned;
  private int looksSinceTrial;
  private int retryAfter = FIRST_RETRY;

  Trials(Host host, ConfigurationReader reader) {
    this.host = host;
    this.reader = reader;
  }

  @Nullable Verdict last() {
    return verdict;
  }

  /** Returns the last verdict, unless any file has changed since. */
  @Nullable Verdict on(Snapshot snapshot) {
    Verdict last = verdict;
    return last != null && !due && last.snapshot().equals(snapshot) && last.files().isCurrent()
        ? last
        : null;
  }

  void remember(@Nullable Verdict next) {
    verdict = next;
  }

  /** Returns whether a trial is needed even if the configuration is unchanged. */
  boolean isDue() {
    return due;
  }

  void request() {
    due = true;
  }

  /** Leaves a trial that could not be made for later. The last verdict stays. */
  void abandon() {
    due = false;
    abandoned = true;
    looksSinceTrial = 0;
  }

  /**
   * Requests a trial once changed files have stayed the same from one call to the next. A renewal
   * replaces the certificate and its key one after the other, and in between they do not match.
   */
  void watchFiles() throws IOException {
    Verdict last = verdict;
    boolean failed = last != null && last.failure().isPresent();
    // The cause may pass without the change of any file, as a shortage of memory does.
    if (!failed && !abandoned) {
      retryAfter = FIRST_RETRY;
    } else if (++looksSinceTrial >= retryAfter) {
      retryAfter = Math.min(2 * retryAfter, LAST_RETRY);
      request();
    }
    if (abandoned) {
      return;
    }
    ServerConfiguration configuration = reader.read().configuration();
    // Without a verdict, an earlier agent has started the server, and any file may have changed.
    StartFiles now = last == null ? StartFiles.configured(host, configuration) : last.files().now();
    if (last == null
        || !now.equals(last.files())
        || last.couldLog() != ConfigurationCheck.canLog(host, configuration)) {
      if (!failed && !now.equals(lastSeen) && postponements < MAX_CHANGES) {
        lastSeen = now;
        postponements++;
        return;
      }
      request();
    }
    lastSeen = null;
    postponements = 0;
  }

  /**
   * Takes a real start in place of a trial.
   *
   * @param configured the state of {@link StartFiles#configured} before that start
   */
  void started(Reading reading, StartFiles configured) {
    abandoned = false;
    StartFiles installed = StartFiles.installed(host, reading.configuration());
    StartFiles files = configured.and(installed).and(inUse(reading.configuration()));
    verdict =
        new Verdict(reading.snapshot(), files, /* couldLog= */ true, Goal.START, Optional.empty());
  }

  /**
   * Runs a trial, and another if files change meanwhile.
   *
   * @throws OperationException if no trial could be made
   */
  Verdict run(ScratchCluster scratch, Goal goal) throws IOException, OperationException {
    for (int attempt = 1; attempt <= MAX_CHANGES; attempt++) {
      Reading before = reader.read();
      ServerConfiguration configuration = before.configuration();
      boolean couldLog = ConfigurationCheck.canLog(host, configuration);
      StartFiles named =
          StartFiles.configured(host, configuration).and(StartFiles.installed(host, configuration));
      ConfigurationCheck check = new ConfigurationCheck(scratch, configuration);
      Optional<Failure> failure = check.run(goal);
      if (!reader.read().snapshot().equals(before.snapshot())) {
        goal = goal == Goal.START_AGAIN ? Goal.START : goal;
      } else if (named.isCurrent() || attempt == MAX_CHANGES) {
        StartFiles files = named.and(inUse(configuration));
        Verdict last = verdict;
        // A postmaster that fails does not show its libraries, but one of them may return.
        files = files.and(check.loaded().orElse(last == null ? files : last.files().now()));
        Verdict next = new Verdict(before.snapshot(), files, couldLog, goal, failure);
        verdict = next;
        due = false;
        abandoned = false;
        looksSinceTrial = 0;
        return next;
      }
    }
    throw new OperationException("its files have changed during each trial");
  }

  private StartFiles inUse(ServerConfiguration configuration) {
    return StartFiles.loadedBy(Disk.readNumber(host.state("postmaster")))
        .and(StartFiles.ofPassphraseCommand(host, configuration));
  }
}
