package org.rale.pg.rejoin;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.rale.agentkeys.LsnRanges;
import org.rale.agentkeys.TaskProgress;
import org.rale.pg.archive.UnarchivedWal;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OidRange;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Segments;
import org.rale.pg.host.StallWatch;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.data.ConfigurationFiles;
import org.rale.pg.server.data.Locations;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.UnmanagedFiles;
import org.rale.pg.server.session.Source;

/** Carries out a {@link Job.Rewind}. */
public final class Rewind {

  /** Smaller files stay in place, because pg_rewind may need a key or an included file. */
  private static final long MAX_COPIED_BYTES = 1 << 20;

  private final Host host;
  private final Runner runner;
  private final Job.Rewind job;
  private final Source source;
  private final Consumer<TaskProgress> progress;
  private final List<Path> fetchedFiles = new ArrayList<>();

  /** The files to replace whole. pg_rewind would copy only the pages that the local WAL names. */
  private final List<Path> doubtfulFiles = new ArrayList<>();

  /** Whether pg_rewind has found all the WAL that it needs. */
  private boolean foundCheckpoint;

  private volatile boolean changing;

  public Rewind(Host host, Runner runner, Job.Rewind job, Consumer<TaskProgress> progress) {
    this.progress = progress;
    this.host = host;
    this.runner = runner;
    this.job = job;
    this.source = new Source(host, runner, job.source());
  }

  public Job.Result run(Data local, Divergence divergence, UnarchivedWal unarchived)
      throws IOException, OperationException {
    DataDirectory data = host.data();
    if (data.has(Sibling.INCOMPLETE)) {
      return needsClone("an earlier pg_rewind was interrupted");
    }
    Source.Facts primary = source.inspectForCopy();
    UnmanagedFiles unmanagedFiles = new UnmanagedFiles(data.path());
    unmanagedFiles.requireMovable();
    List<Path> endangered = unmanagedFiles.besideLinkedFiles();
    if (!endangered.isEmpty()) {
      return new Job.Result.Failed(
          "pg_rewind would delete "
              + endangered.getFirst()
              + ": move it away, or wait for a clone, which keeps it");
    }
    divergence.keepCommits(job.fork());
    unarchived.save(primary, data.path());
    ConfigurationFiles own = new ConfigurationFiles(host);
    own.save(primary.system());
    host.log().info("rewinding this server to the primary at " + job.source().display());
    moveInnerTablespaces();
    Job.Result recovery = new CrashRecovery(host, runner, progress, local).run(job.fork());
    if (!(recovery instanceof Job.Result.Done)) {
      return recovery;
    }
    boolean wasPrimary = data.wasWritten(data.control());
    StrayFiles stray = new StrayFiles(host);
    Optional<OidRange> reused = stray.assignedAfter(job.fork(), runner::cancelled);
    if (reused.isEmpty()) {
      return needsClone("some of the WAL after the fork is missing");
    }
    doubtfulFiles.addAll(stray.numbered(reused.get()));
    Set<Long> ownDatabases = new HashSet<>(RelationFiles.of(data).databases());
    ownDatabases.removeIf(reused.get()::contains);
    NewDatabases databases = NewDatabases.after(job.fork(), host, runner, source);
    Optional<Job.Result> obstacle = obstacle(databases, ownDatabases);
    if (obstacle.isPresent()) {
      return obstacle.get();
    }
    Runner.Output output;
    try {
      unmanagedFiles.setAside(MAX_COPIED_BYTES);
      unmanagedFiles.makeOverwritable();
      output = rewind(/* useArchive= */ false);
      // The archive comes last, because it may be slow or out of order.
      if (mayRetry() && fetchWal(primary)) {
        output = rewind(/* useArchive= */ false);
      }
      if (mayRetry() && !host.configured("restore_command", "").isEmpty()) {
        output = rewind(/* useArchive= */ true);
      }
    } finally {
      unmanagedFiles.putBack();
    }

    if (!output.succeeded()) {
      // A clone may need their space.
      for (Path file : fetchedFiles) {
        Disk.deleteEntry(file);
      }
      if (!changing) {
        // If the primary has gone away, the data directory is not at fault.
        source.inspect();
      }
      return new Job.Result.Failed("pg_rewind failed: " + CopyProgress.error(output));
    }
    if (wasPrimary && !changing) {
      return new Job.Result.Failed(
          "pg_rewind found nothing to undo, although this former primary has diverged");
    }
    String missing = data.layout().missingPart();
    if (!missing.isEmpty()) {
      return needsClone("after pg_rewind, " + missing + " is missing");
    }
    // The primary has gone on working meanwhile.
    obstacle = obstacle(databases, ownDatabases);
    if (obstacle.isPresent()) {
      return obstacle.get();
    }
    own.restore(data.path(), source.isClonedByCommand());
    data.markCopied();
    own.discard();
    host.log().info("rewound to the primary");
    return new Job.Result.Done();
  }

  /**
   * Returns the failure if replay after a rewind may not give the primary's databases.
   *
   * @param own the local databases whose files are not replaced whole
   */
  private Optional<Job.Result> obstacle(NewDatabases databases, Set<Long> own)
      throws IOException, OperationException {
    try {
      Optional<String> found = databases.findMiscopied();
      return (found.isPresent() ? found : databases.findNamesake(own))
          .map(Job.Result.NeedsClone::new);
    } catch (OperationException e) {
      // If the primary has gone away, the data directory is not at fault.
      source.inspect();
      return Optional.of(
          needsClone(
              "could not rule out that the primary has copied a database (" + e.text() + ")"));
    }
  }

  private static Job.Result needsClone(String reason) {
    return new Job.Result.Failed(reason + ": this server must be cloned");
  }

  /** Returns whether pg_rewind may have begun to write. Any thread may call it. */
  public boolean isChanging() {
    return changing;
  }

  /** pg_rewind deletes each file that the primary lacks at that path, even one of a tablespace. */
  private void moveInnerTablespaces() throws IOException, OperationException {
    DataDirectory data = host.data();
    Locations locations = new Locations(host);
    Map<DataLayout.Link, Path> outside = locations.outsideOf(data.layout());
    if (!outside.isEmpty()) {
      Replacement.requireRenamable(host);
      data.markIncomplete();
      locations.move(outside);
      data.markComplete();
    }
  }

  private boolean mayRetry() {
    return !foundCheckpoint && !changing && !runner.cancelled();
  }

  /**
   * pg_rewind reads the local WAL back to the last checkpoint before the fork. A later checkpoint
   * removes that WAL here, but the primary's slot for this server retains it.
   *
   * @return whether any segment was fetched
   */
  private boolean fetchWal(Source.Facts primary) throws IOException {
    Path wal = host.data().file("pg_wal");
    // PostgreSQL and pg_rewind both remove a leftover with such a name.
    Path partial = wal.resolve("xlogtemp.0");
    Segments segments = new Segments(primary.wal(), primary.segmentSize());
    LsnRanges shared = LsnRanges.ALL.minus(segments.floor(job.fork().lsn()), LsnRanges.OPEN);
    int fetched = 0;
    try {
      List<String> names =
          segments.select(source.listSegments("pg_wal"), shared).stream()
              .filter(name -> !Files.exists(wal.resolve(name)))
              .sorted(Comparator.reverseOrder())
              .limit(wal.toFile().getUsableSpace() / 2 / segments.size())
              .toList();
      for (String name : names) {
        progress.accept(
            new TaskProgress(
                TaskProgress.Task.WAL_FETCH,
                fetched * segments.size(),
                names.size() * segments.size()));
        source.downloadSegment(name, name, primary, partial);
        Disk.sync(partial);
        Disk.rename(partial, wal.resolve(name));
        fetchedFiles.add(wal.resolve(name));
        fetched++;
      }
    } catch (OperationException e) {
      host.log().warn("could not fetch WAL for pg_rewind: " + e.text());
    } finally {
      Disk.deleteEntry(partial);
    }
    return fetched > 0;
  }

  private Runner.Output rewind(boolean useArchive) throws IOException, OperationException {
    DataDirectory data = host.data();
    List<String> command = new ArrayList<>();
    command.addAll(List.of(host.program("pg_rewind"), "-D", data.path().toString()));
    command.add("--source-server=" + source.queryConninfo());
    command.addAll(List.of("--no-ensure-shutdown", "--progress"));
    if (useArchive) {
      command.add("--restore-target-wal");
    }
    // restore_command expects to run in the data directory.
    ProcessBuilder program = host.process(command).directory(data.path().toFile());
    progress.accept(TaskProgress.begun(TaskProgress.Task.REWIND));
    ControlFile before = data.control();
    data.markIncomplete();

    // A PrintStream ignores errors: a full disk must not hide what pg_rewind has done.
    try (PrintStream log =
        new PrintStream(host.state("rewind.log").toFile(), StandardCharsets.UTF_8)) {
      for (Path file : doubtfulFiles) {
        Disk.rename(file, aside(file));
      }
      Consumer<String> messages =
          line -> {
            foundCheckpoint |= line.contains("rewinding from");
            // pg_rewind only reads until it has printed this, and then its first line of progress.
            changing |= line.contains("need to copy");
            log.println(line);
            host.log().info(line);
          };
      Runner.Output output =
          runner.runWhileAdvancing(
              StallWatch.LOCAL_PATIENCE,
              Processes::activity,
              program,
              CopyProgress.reader(
                  TaskProgress.Task.REWIND, progress.andThen(copied -> changing = true), messages));
      // pg_rewind also succeeds if it finds that no rewind is required.
      changing |= output.succeeded() && !data.control().equals(before);
      return output;
    } catch (IOException | OperationException e) {
      // Only its whole output proves that nothing was written.
      changing |= foundCheckpoint;
      throw e;
    } finally {
      data.leaveStandbySignal();
      if (!changing) {
        putBackDoubtfulFiles();
        data.markComplete();
      }
    }
  }

  /** pg_rewind deletes a file that the primary lacks, and copies a missing one whole. */
  private static Path aside(Path file) {
    return Disk.withSuffix(file, ".doubtful");
  }

  private void putBackDoubtfulFiles() throws IOException {
    for (Path file : doubtfulFiles) {
      if (!Disk.exists(file)) {
        Disk.rename(aside(file), file);
      }
    }
  }
}
