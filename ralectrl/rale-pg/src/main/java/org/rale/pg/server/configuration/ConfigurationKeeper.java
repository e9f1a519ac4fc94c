package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.ConfigurationReader.Reading;
import org.rale.pg.server.configuration.Trials.Verdict;

/**
 * Keeps a broken configuration file from stopping commits, a failover or a start. It remembers the
 * files that last passed a {@link ConfigurationCheck}, and those with which the server last
 * started. A bad edit is only reported until it is in the agent's way; then it is reverted.
 *
 * <p>It is thread-safe. {@link #ensureLoadable} and {@link #ensureReloadable} never wait for a
 * trial.
 *
 * <p>Only the edits that are at fault are reverted, and none if the earlier files fail too. Those
 * are kept in {@code DATA.conf-tested} and {@code DATA.conf-started} (JSON, version 1). A file
 * can't be reverted if it is larger than 16 MB, is in a directory where {@code postgres} can't
 * write, or has never been seen to work.
 */
public final class ConfigurationKeeper {
  private static final int PARSE_SECONDS = 5;

  private final Host host;
  private final DataDirectory data;
  private final ConfigurationReader reader;
  private final Trials trials;
  private final Kept tested;
  private final Kept started;

  /** Held while one of the agent's threads edits pg_hba.conf. */
  final Object editLock = new Object();

  /** All trials use the same directory. */
  private final Object trialLock = new Object();

  /** Guarded by {@link #trialLock}. */
  private final ScratchTemplate template = new ScratchTemplate();

  private volatile @Nullable Runner backgroundRunner;
  private volatile @Nullable Snapshot parsed;
  private volatile @Nullable Snapshot reloadable;
  private volatile @Nullable Snapshot irreparable;
  private volatile @Nullable Launch launched;
  private final AtomicReference<@Nullable Launch> answered = new AtomicReference<>();
  private volatile List<Problem> warnings = List.of();

  private record Launch(Reading reading, StartFiles files) {}

  /** A snapshot that outlives the agent. */
  private static final class Kept {
    private final Path file;
    private volatile @Nullable Snapshot snapshot;

    Kept(Path file) {
      this.file = file;
      this.snapshot = Snapshot.load(file);
    }

    synchronized void keep(Snapshot next) throws IOException {
      if (!next.equals(snapshot) && next.unreadable().isEmpty()) {
        next.store(file);
        snapshot = next;
      }
    }
  }

  public ConfigurationKeeper(Host host) {
    this.host = host;
    this.data = host.data();
    this.reader = new ConfigurationReader(data);
    this.trials = new Trials(host, reader);
    this.tested = new Kept(data.beside(Sibling.CONF_TESTED));
    this.started = new Kept(data.beside(Sibling.CONF_STARTED));
  }

  /** Returns the findings of the last {@link #review}. */
  public List<Problem> warnings() {
    return warnings;
  }

  /** Returns whether the files are known to work. */
  public boolean isTested() {
    try {
      return reader.read().snapshot().equals(tested.snapshot);
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns whether the files as they are now have failed a trial. */
  public boolean isBroken() {
    try {
      Verdict last = trials.on(reader.read().snapshot());
      return last != null && last.failure().isPresent();
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Tests the files of a running server, unless that has been done. It may take seconds.
   *
   * @return why the server would not start again, if it would not
   * @throws OperationException if no trial could be made
   */
  public Optional<Problem> test() throws IOException, OperationException {
    // A reload of files that work does not wait for a trial in the background.
    return isEdited() || lastFailure().isPresent() ? testIfDue(new Runner(host)) : Optional.empty();
  }

  private boolean isEdited() throws IOException {
    Verdict last = trials.last();
    return !reader.read().snapshot().equals(last == null ? tested.snapshot : last.snapshot());
  }

  private Optional<Problem> lastFailure() {
    return Optional.ofNullable(trials.last())
        .flatMap(Verdict::failure)
        .map(ConfigurationKeeper::describe);
  }

  private Optional<Problem> testIfDue(Runner runner) throws IOException, OperationException {
    synchronized (trialLock) {
      if (!trials.isDue() && !isEdited()) {
        return lastFailure();
      } else if (isTested()) {
        ScratchCluster.requireRoom(host);
      }
      return testForRestart(runner);
    }
  }

  /** A trial that can't be made is a problem only after an edit. Otherwise it is a precaution. */
  private Optional<Problem> testInBackground() throws IOException {
    Runner runner = new Runner(host);
    backgroundRunner = runner;
    synchronized (trialLock) {
      try {
        return testIfDue(runner);
      } catch (OperationException e) {
        Problem problem = Problem.taskFailed("test PostgreSQL's configuration", e.text());
        if (isEdited() && !runner.cancelled()) {
          return Optional.of(problem);
        }
        host.log().warn(problem.text());
        trials.abandon();
        return lastFailure();
      } finally {
        backgroundRunner = null;
      }
    }
  }

  /** Like {@link #test}, but never relies on an earlier trial. */
  public Optional<Problem> testAgain() throws IOException, OperationException {
    synchronized (trialLock) {
      trials.request();
      return testIfDue(new Runner(host));
    }
  }

  /** Makes {@link #review} repeat the trial if keys, libraries or similar files have changed. */
  public void watchFiles() throws IOException {
    synchronized (trialLock) {
      if (answered.get() == null) {
        trials.watchFiles();
      }
    }
  }

  /** Stores the files with which the server has started, and updates {@link #warnings}. */
  public void review() throws IOException {
    Launch running = answered.getAndSet(null);
    if (running != null) {
      started.keep(running.reading().snapshot());
      tested.keep(running.reading().snapshot());
      synchronized (trialLock) {
        trials.started(running.reading(), running.files());
      }
    }
    List<Problem> found = new ArrayList<>();
    testInBackground().ifPresent(found::add);
    if (hasReverted()) {
      found.add(
          Problem.of(
              ProblemCode.CONFIGURATION_REVERTED,
              "an edit of PostgreSQL's configuration did not work and was undone; the edited files"
                  + " are in "
                  + Reversion.rejected(data),
              "correct it, apply it again, and remove that directory"));
    }
    found.stream()
        .filter(each -> !warnings.contains(each))
        .forEach(each -> host.log().warn(each.text()));
    warnings = List.copyOf(found);
  }

  /**
   * Tests the files even if they are unchanged, because a library may have been removed.
   *
   * @throws OperationException if no trial could be made
   */
  public Optional<Problem> testForRestart(Runner runner) throws IOException, OperationException {
    synchronized (trialLock) {
      try (ScratchCluster scratch = new ScratchCluster(host, runner, template)) {
        ConfigurationCheck.Goal goal =
            reader.read().snapshot().equals(started.snapshot)
                ? ConfigurationCheck.Goal.START_AGAIN
                : ConfigurationCheck.Goal.START;
        return test(scratch, goal).failure().map(ConfigurationKeeper::describe);
      }
    }
  }

  /** Returns the path of pg_hba.conf. */
  public Path rulesFile() throws IOException {
    return Snapshot.accessFiles(data, reader.read().configuration()).getFirst();
  }

  /** Returns the settings that the files have now. */
  public ServerConfiguration settings() throws IOException {
    return reader.read().configuration();
  }

  /** Tests other contents of postgresql.conf and pg_hba.conf, and returns why they don't work. */
  public Optional<String> testInstead(byte[] settings, byte[] rules)
      throws IOException, OperationException {
    synchronized (trialLock) {
      try (Proposal proposal = new Proposal(host, template, rulesFile())) {
        return proposal.whyNoStart(settings, rules);
      }
    }
  }

  /** Like {@link #testInstead}, and also objects to contents that would stop writes. */
  public Optional<String> testChange(byte[] settings, byte[] rules)
      throws IOException, OperationException {
    synchronized (trialLock) {
      try (Proposal proposal = new Proposal(host, template, rulesFile())) {
        return proposal.whyHarmful(settings, rules);
      }
    }
  }

  /**
   * Returns whether the agent has reverted an edit, and the administrator has yet to clear that.
   */
  public boolean hasReverted() throws IOException {
    return !Disk.list(Reversion.rejected(data)).isEmpty();
  }

  /** Makes the next {@link #test} repeat a trial that has failed. */
  public void forgetVerdict() {
    irreparable = null;
    Verdict last = trials.last();
    if (last != null && last.failure().isPresent()) {
      trials.request();
    }
  }

  /**
   * Reverts the settings that the programs of a stopped server would reject. It starts a process
   * only after an edit.
   */
  public void ensureLoadable() {
    try {
      Snapshot now = reader.read().snapshot();
      if (!now.equals(tested.snapshot) && !now.equals(parsed)) {
        Optional<ConfigurationCheck.Failure> failure = parse();
        parsed = now;
        if (failure.isPresent()) {
          revert(now, failure.get(), () -> parse().isEmpty());
        }
      }
    } catch (IOException e) {
      // There is no database, or the command that follows reports the same cause.
    }
  }

  /**
   * Reverts the settings that make a running server ignore every reload, as an unknown name does.
   * An invalid value stays, because a reload skips it and applies the rest.
   *
   * @param applicable asks the server whether it would apply the files; false if it does not answer
   * @return whether the files have changed
   */
  public boolean ensureReloadable(BooleanSupplier applicable) {
    try {
      Snapshot now = reader.read().snapshot();
      if (now.equals(tested.snapshot) || now.equals(reloadable)) {
        return false;
      }
      Optional<ConfigurationCheck.Failure> failure =
          applicable.getAsBoolean() ? Optional.empty() : parse();
      reloadable = now;
      return failure.isPresent()
          && revert(now, failure.get(), () -> applicable.getAsBoolean() || parse().isEmpty());
    } catch (IOException e) {
      return false; // The command that follows reports the same cause.
    }
  }

  private Optional<ConfigurationCheck.Failure> parse() throws IOException {
    Runner.Output output =
        new Runner(host)
            .run(
                PARSE_SECONDS,
                host.program("postgres"),
                "-D",
                data.path().toString(),
                "-C",
                "port");
    // Higher statuses mean that the program has timed out or was killed.
    return output.code() == 1 || output.code() == 2
        ? Optional.of(
            new ConfigurationCheck.Failure(Part.SETTINGS, String.join(" ", output.lines())))
        : Optional.empty();
  }

  /** Reverts the edits that explain why the stopped server has failed. It may take seconds. */
  public void recoverFromFailedStart() {
    ConfigurationCheck.Goal goal = ConfigurationCheck.Goal.START_ALONE;
    Optional.ofNullable(backgroundRunner).ifPresent(Runner::cancel);
    synchronized (trialLock) {
      try (ScratchCluster scratch = new ScratchCluster(host, new Runner(host), template)) {
        Snapshot now = reader.read().snapshot();
        Verdict last = trials.on(now);
        if (last == null || last.goal() != goal) {
          last = test(scratch, goal);
        }
        Optional<ConfigurationCheck.Failure> failure = last.failure();
        if (failure.isEmpty() || now.equals(irreparable)) {
          return;
        }
        Part part = failure.get().part();
        Reversion.Check check =
            () ->
                test(scratch, goal)
                    .failure()
                    .filter(remaining -> remaining.part() == part)
                    .isEmpty();
        if (!revert(now, failure.get(), check)) {
          irreparable = now;
          trials.remember(last);
        }
      } catch (IOException | OperationException e) {
        // The start is tried again as it is, and reports its own failure.
      }
    }
  }

  /** Notes the files with which the server is about to start. */
  public void launching() {
    try {
      Reading reading = reader.read();
      launched = new Launch(reading, StartFiles.configured(host, reading.configuration()));
    } catch (IOException e) {
      launched = null;
    }
  }

  /** Notes that the server has admitted the agent, and returns whether that is news. */
  public boolean serverAnswered() {
    Launch running = launched;
    launched = null;
    if (running != null) {
      answered.set(running);
      irreparable = null;
      trials.remember(null);
    }
    return running != null;
  }

  private Verdict test(ScratchCluster scratch, ConfigurationCheck.Goal goal)
      throws IOException, OperationException {
    Verdict verdict = trials.run(scratch, goal);
    if (verdict.failure().isEmpty()) {
      tested.keep(verdict.snapshot());
    }
    return verdict;
  }

  /**
   * Undoes the edits that fail the check, and returns whether there were any. If the cause lies
   * elsewhere, such as in a missing key, the files stay as they are.
   */
  private boolean revert(Snapshot now, ConfigurationCheck.Failure failure, Reversion.Check check) {
    Reversion reversion = new Reversion(data, now, failure.part(), check);
    // Settings that passed a trial beside the server may still need more memory than there is.
    List<Snapshot> candidates =
        Stream.of(tested.snapshot, started.snapshot)
            .filter(earlier -> earlier != null && earlier.system().equals(now.system()))
            .distinct()
            .toList();
    try {
      for (Snapshot earlier : candidates) {
        List<String> undone = reversion.run(earlier);
        if (!undone.isEmpty()) {
          host.log()
              .warn(
                  "undid the edit of %s, and saved the edited files in %s: %s"
                      .formatted(String.join(", ", undone), reversion.saved(), failure.reason()));
          parsed = null;
          reloadable = null;
          return true;
        }
      }
    } catch (IOException e) {
      host.log().warn("could not revert the configuration: " + OperationException.of(e).text());
    } catch (OperationException e) {
      host.log().warn("could not test the earlier configuration: " + e.text());
    }
    return false;
  }

  private static Problem describe(ConfigurationCheck.Failure failure) {
    return Problem.of(
        ProblemCode.CONFIGURATION_INVALID,
        "PostgreSQL would not start again with its %s (%s)"
            .formatted(
                failure.part() == Part.SETTINGS ? "configuration" : "access rules",
                failure.reason()),
        "correct that, and run rale-pg reload");
  }
}
