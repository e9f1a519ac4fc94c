package org.rale.pg.server.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.Job;
import org.rale.pg.server.archive.UnarchivedWal;
import org.rale.pg.server.data.ConfigurationFiles;
import org.rale.pg.server.data.Locations;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.UnmanagedFiles;
import org.rale.pg.server.session.Source;
import org.rale.postgres.Position;
import org.rale.postgres.Progress;
import org.rale.postgres.Text;

/** Carries out a {@link Job.Clone}. */
public final class Clone {
  /** A clone may wait for work that can't be seen here, such as a checkpoint or a snapshot. */
  private static final Duration PATIENCE = Duration.ofDays(1);

  private final Host host;
  private final Runner runner;
  private final Replacement replacement;
  private final Job.Clone job;
  private final Source source;
  private final Locations locations;
  private final Consumer<Progress> progress;

  public Clone(
      Host host,
      Runner runner,
      Replacement replacement,
      Job.Clone job,
      Consumer<Progress> progress) {
    this.progress = progress;
    this.host = host;
    this.runner = runner;
    this.replacement = replacement;
    this.job = job;
    this.locations = new Locations(host);
    this.source = new Source(host, runner, job.source());
  }

  public Job.Result run(Divergence divergence, UnarchivedWal unarchived)
      throws IOException, OperationException {
    Path target = replacement.begin(job.keep());
    Source.Facts primary = source.inspectForCopy();
    String system = primary.system();
    Position fork = job.fork();
    if (fork != null && !job.keep()) {
      divergence.keepCommits(fork);
    }
    UnmanagedFiles unmanagedFiles = new UnmanagedFiles(host.data().path());
    if (!job.keep()) {
      unmanagedFiles.requireMovable();
    }
    ConfigurationFiles own = new ConfigurationFiles(host);
    own.save(system);
    String failure =
        host.settings().cloneCommand().isEmpty() ? baseBackup(target) : byCommand(target, system);
    if (failure.isEmpty()) {
      failure = verify(new DataLayout(target));
    }
    if (!failure.isEmpty()) {
      return new Job.Result.Failed(failure);
    }
    own.restore(target);
    // A clone follows the primary, whatever recovery target its tool has set.
    Disk.unmark(target.resolve("recovery.signal"));
    unarchived.save(primary, job.keep() ? target : host.data().path());

    try {
      unmanagedFiles.putBack();
      if (!job.keep()) {
        unmanagedFiles.setAside(0);
      }
      replacement.finish(job.keep());
      host.data().markCopied();
    } finally {
      unmanagedFiles.putBack();
    }

    String missing = host.data().layout().missingPart();
    if (!missing.isEmpty()) {
      host.data().markIncomplete();
      return new Job.Result.Failed(incomplete(missing));
    }
    own.discard();
    new ReinitRequest(host.settings()).complete();
    host.log().info("cloned from the primary");
    return new Job.Result.Done();
  }

  /** Makes the copy independent of its path, and returns why it can't be used; empty if it can. */
  private String verify(DataLayout copy) throws IOException, OperationException {
    String missing = copy.missingPart();
    if (!missing.isEmpty()) {
      return incomplete(missing);
    }
    for (Path doomed : List.of(host.data().path(), host.data().beside(Sibling.REPLACED))) {
      List<DataLayout.Link> links = copy.linksInto(new DataLayout(doomed));
      if (!links.isEmpty()) {
        return "the copy has a tablespace or WAL in %s, which would be removed: let clone_command put it outside %s"
            .formatted(links.get(0).target(), doomed);
      }
    }
    Map<DataLayout.Link, Path> outside = locations.outsideOf(copy);
    for (Path location : outside.values()) {
      replacement.claim(location);
    }
    locations.move(outside);
    return "";
  }

  private static String incomplete(String missing) {
    return "the copy lacks "
        + missing
        + ": check that location here and on the primary, and any clone_command";
  }

  /** Returns why the copy failed; empty if it did not. */
  private String baseBackup(Path target) throws IOException, OperationException {
    List<String> command = new ArrayList<>();
    command.addAll(List.of(host.program("pg_basebackup"), "-D", target.toString()));
    command.addAll(
        List.of("-w", "-X", "stream", "-c", "fast", "-P", "-d", source.backupConninfo()));
    command.add("--label=" + Source.CLONE_LABEL);
    Path wal = host.data().file("pg_wal");
    if (Files.isSymbolicLink(wal)) {
      Path linked = wal.resolveSibling(Files.readSymbolicLink(wal)).normalize();
      command.add("--waldir=" + replacement.claim(locations.choose("pg_wal", Disk.real(linked))));
    }
    List<String> tablespaces = source.tablespaces();
    for (String row : tablespaces) {
      String[] columns = row.split(" ", 2);
      if (columns.length != 2 || Text.number(columns[0]) < 0) {
        throw source.unexpected();
      }
      String tablespace = columns[1];
      String mapped =
          replacement.claim(locations.choose(columns[0], Path.of(tablespace))).toString();
      command.add(
          "--tablespace-mapping="
              + tablespace.replace("=", "\\=")
              + "="
              + mapped.replace("=", "\\="));
    }
    if (tablespaces.isEmpty()) {
      requireRoom(Disk.parent(target));
    }
    logBegin();
    Runner.Output output =
        runner.runWhileAdvancing(
            PATIENCE,
            Processes::activity,
            host.process(command),
            CopyProgress.reader(Progress.Task.CLONE, progress, host.log()::info));
    return output.succeeded() ? "" : "pg_basebackup failed: " + CopyProgress.error(output);
  }

  private void requireRoom(Path directory) throws IOException, OperationException {
    long size;
    try {
      size = Text.number(source.value("(select sum(pg_database_size(oid)) from pg_database)"));
    } catch (OperationException e) {
      return; // The role may not be allowed to see every database.
    }
    long room = directory.toFile().getUsableSpace();
    if (room < size) {
      throw new OperationException(
          "the database on %s needs %s, but %s has only %s free: free up disk space"
              .formatted(job.source(), Text.size(size), directory, Text.size(room)));
    }
  }

  /** Returns why clone_command failed; empty if it did not. */
  private String byCommand(Path target, String system) throws IOException {
    Disk.createPrivate(target);
    ProcessBuilder shell = host.userProcess(List.of("sh", "-c", host.settings().cloneCommand()));
    shell.environment().put("RALE_PG_TARGET", target.toString());
    shell.environment().put("RALE_PG_CONNINFO", source.conninfo());
    logBegin();
    int code =
        runner.runWhileAdvancing(PATIENCE, pid -> measure(target), shell, line -> true).code();
    if (code != 0) {
      return "clone_command exited with status " + code + ": see its output in the log of rale-pg";
    }
    String found = DataDirectory.system(target);
    if (!found.equals(system)) {
      return "clone_command has put %s into %s, but the primary has system %s: correct the command"
          .formatted(found.isEmpty() ? "no database" : "database system " + found, target, system);
    }
    // The command may have recorded its target, as pgBackRest does in restore_command.
    new AutoConf(target).replaceAll(target.toString(), host.data().path().toString());
    Disk.createPrivate(target);
    Disk.deleteEntry(target.resolve("postmaster.pid"));
    Runner.Output sync = runner.run(PATIENCE.toSeconds(), "sync", "-f", target.toString());
    return sync.succeeded() ? "" : "the copy could not be flushed: " + sync.error();
  }

  /** Reports and returns how much clone_command has copied. */
  private long measure(Path target) {
    long bytes = DataDirectory.sizeOf(target.toFile());
    progress.accept(new Progress(Progress.Task.CLONE, bytes, Text.UNKNOWN));
    return bytes;
  }

  private void logBegin() {
    progress.accept(Progress.begun(Progress.Task.CLONE));
    host.log().info("cloning the primary at " + job.source().display());
  }
}
