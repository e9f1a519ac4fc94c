package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Text;
import org.rale.pg.archive.UnarchivedWal;
import org.rale.pg.backup.KnownSchedule;
import org.rale.pg.backup.Repository;
import org.rale.pg.backup.StandbyBackup;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ApplyDelay;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.GroupAccess;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.data.ConfigurationFiles;
import org.rale.pg.server.data.Locations;
import org.rale.pg.server.data.Overwrite;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.data.UnmanagedFiles;
import org.rale.pg.server.data.Volumes;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.Tools;

/** Carries out a {@link Job.Clone}. */
public final class Clone {
  /** A clone may wait for work that can't be seen here, such as a checkpoint or a snapshot. */
  private static final Duration PATIENCE = Duration.ofDays(1);

  private final Host host;
  private final Runner runner;
  private final Tools tools;
  private final Replacement replacement;
  private final Job.Clone job;
  private final Source source;
  private final Overwrite overwrite;
  private final ClusterState cluster;
  private final CloneCheck check;
  private final Divergence divergence;
  private final UnarchivedWal unarchived;
  private final ConfigurationFiles own;
  private final Consumer<TaskProgress> progress;
  private final boolean requested;

  /** Whether the local data are from before a major upgrade at the other site. */
  private final boolean followsUpgrade;

  private Locations locations;
  private String origin = "the primary";

  /**
   * The primary's, if a restore or an upgrade has given it one. A backup may be older than that.
   */
  private Optional<SecretCipher> keptKey = Optional.empty();

  public Clone(
      Host host,
      Runner runner,
      Replacement replacement,
      Job.Clone job,
      Data local,
      ClusterState cluster,
      Consumer<TaskProgress> progress) {
    this.host = host;
    this.runner = runner;
    this.replacement = replacement;
    this.job = job;
    this.cluster = cluster;
    this.progress = progress;
    tools = new Tools(host, runner);
    locations = new Locations(host);
    overwrite = new Overwrite(host);
    source = new Source(host, runner, job.source());
    check = new CloneCheck(host, runner, job, cluster);
    divergence = new Divergence(host, runner, local);
    unarchived = new UnarchivedWal(host, local, cluster);
    own = new ConfigurationFiles(host);
    requested = host.data().has(Sibling.REINIT);
    followsUpgrade = source.isAtOtherSite() && host.data().hasOtherVersion();
  }

  public Job.Result run() throws IOException, OperationException {
    Path target = replacement.begin(job.keep());
    Source.Facts primary = source.inspectForCopy();
    if (check.run(divergence) instanceof Job.Result.NoRoom refusal) {
      return refusal;
    }
    Position fork = job.fork();
    if (fork != null && !job.keep()) {
      divergence.keepCommits(fork);
    }
    if (source.isAtOtherSite()) {
      own.saveForOtherSite(primary.system());
    } else {
      own.save(primary.system());
    }
    keptKey = SecretCipher.of(source.smallFile(SecretCipher.KEPT_KEY));
    return isInPlace() ? cloneInPlace(primary, target) : cloneBeside(primary, target);
  }

  private boolean isInPlace() {
    return job.overwrites() && host.data().hasDatabase();
  }

  /** The old data stay whole until the copy is complete. */
  private Job.Result cloneBeside(Source.Facts primary, Path target)
      throws IOException, OperationException {
    try {
      copy(target, primary);
      complete(new DataLayout(target));
    } catch (OperationException e) {
      if (!runner.cancelled()) {
        // If the request is withdrawn, no further attempt would give the room back.
        discardCopy();
      }
      return failed(e.text());
    }
    if (requested && !host.data().has(Sibling.REINIT) && host.data().isIntact()) {
      discardCopy();
      throw new OperationException("the request was withdrawn, so the copy is discarded");
    }
    saveUnarchivedWal(primary, target);
    if (job.keep() && host.data().hasDatabase()) {
      markIfPrecaution(primary, target);
    }
    return install(target);
  }

  /** After a forced promotion, even the data of a server that has only lagged are kept (P-07). */
  private void markIfPrecaution(Source.Facts primary, Path copy) throws IOException {
    Path mark = host.data().file(DataDirectory.PRECAUTION_MARK);
    boolean commits;
    try {
      // After a reset, the primary may lack commits from before the fork (P-25).
      commits =
          job.opaque()
              || host.directory(copy).resetTrace().isResetSince(host.data().resetTrace())
              || divergence.hasCommits(primary);
    } catch (IOException | OperationException e) {
      // Data that can't be read must not fail their own replacement.
      commits = true;
    }
    if (commits) {
      Disk.unmark(mark);
    } else {
      Disk.mark(mark);
    }
  }

  /** The old data make room for the copy (P-15). */
  private Job.Result cloneInPlace(Source.Facts primary, Path target)
      throws IOException, OperationException {
    saveUnarchivedWal(primary, target);
    Map<String, Path> tablespaces = source.tablespaces();
    Optional<StandbyBackup> backup = check.plannedBackup();
    check.confirm(divergence, primary);
    try {
      if (backup.isEmpty() || !tryRestore(backup.get(), target, tablespaces)) {
        overwrite.delete();
        copy(target, primary);
      }
      complete(new DataLayout(target));
    } catch (OperationException e) {
      return failed(e.text());
    }
    return install(target);
  }

  private void discardCopy() throws IOException, OperationException {
    var _ = replacement.begin(job.keep());
    locations = new Locations(host);
  }

  /**
   * Saves the WAL that the archive lacks. That WAL goes into the copy with the user's files, unless
   * those stay in a kept directory.
   */
  private void saveUnarchivedWal(Source.Facts primary, Path target) {
    unarchived.save(primary, job.keep() ? target : host.data().path());
  }

  /** Makes the complete copy the data directory. */
  private Job.Result install(Path target) throws IOException, OperationException {
    if (followsUpgrade) {
      own.restoreAfterUpgrade(target, source.isClonedByCommand(), runner);
    } else {
      own.restore(target, source.isClonedByCommand());
    }
    // A clone follows the primary, whatever recovery target its tool has set.
    Disk.unmark(target.resolve("recovery.signal"));
    UnmanagedFiles unmanagedFiles = new UnmanagedFiles(host.data().path());
    try {
      unmanagedFiles.putBack();
      if (!job.keep()) {
        unmanagedFiles.setAside(0);
      }
      replacement.finish(job.keep());
      new Staging(host).cloned(cluster);
      host.data().markCopied();
    } finally {
      unmanagedFiles.putBack();
    }

    String missing = host.data().layout().missingPart();
    if (!missing.isEmpty()) {
      host.data().markIncomplete();
      return new Job.Result.Failed(incomplete(missing).text());
    }
    own.discard();
    new ReinitRequest(host.settings()).complete();
    host.log().info("cloned from " + origin);
    return new Job.Result.Done();
  }

  /** Says on which server to look for the cause, and how to give up. */
  private Job.Result failed(String reason) throws IOException {
    String primary = check.primaryName();
    String problem = "could not clone " + primary + ": " + reason;
    String hint = "look for the cause on %s and on %s".formatted(primary, host.settings().node());
    if (CopyProgress.isBadPage(reason)) {
      hint =
          "repair the bad pages on %s, which its PostgreSQL log names, or switch over to a sound server"
              .formatted(primary);
    }
    if (host.data().has(Sibling.REINIT) && host.data().isIntact()) {
      hint += "; " + new ReinitRequest(host.settings()).withdrawal();
    }
    return new Job.Result.Failed(
        problem + check.badPages().map(found -> "; " + found.describe(primary)).orElse(""), hint);
  }

  private void copy(Path target, Source.Facts primary) throws IOException, OperationException {
    if (!source.isClonedByCommand() || !tryCommand(target, primary)) {
      baseBackup(target);
    }
    ApplyDelay.dropInherited(host, target);
    if (!own.areSaved()) {
      // The fetched files take their permissions from the directory.
      keepGroupAccess(new DataLayout(target));
      SkippedFiles.fetch(host, source, target);
    }
    if (source.isAtOtherSite()) {
      CopiedSiteSettings.adapt(host, runner, target, SiteUnion.exists(cluster));
      Disk.delete(target.resolve(UnarchivedWal.DIRECTORY));
    }
  }

  /** Returns whether bad pages may be the reason for this clone. */
  private boolean mayRepairPages() {
    // A request counts if it was withdrawn meanwhile, and if it was made meanwhile.
    return job.overwrites() || requested || host.data().has(Sibling.REINIT);
  }

  /** Returns false if the primary must be copied instead. */
  private boolean tryCommand(Path target, Source.Facts primary)
      throws IOException, OperationException {
    byCommand(target, primary.system());
    StandbyBackup.Pages pages = StandbyBackup.judge(tools, target, source, primary);
    if (pages == StandbyBackup.Pages.ACCEPTED
        || (pages == StandbyBackup.Pages.OF_OTHER_SERVER && !mayRepairPages())) {
      return true;
    } else if (runner.cancelled()) {
      throw new OperationException("it was cancelled");
    }
    host.log()
        .warn(
            "clone_command has restored a backup that is not known to have the primary's files, or"
                + " has bad pages, so the primary is copied");
    claimLinked(new DataLayout(target));
    discardCopy();
    if (isInPlace()) {
      overwrite.delete();
    }
    return false;
  }

  /**
   * Has the tablespaces and the WAL that clone_command has put elsewhere discarded with its copy.
   * They would take the room and the directories of the next one.
   */
  private void claimLinked(DataLayout copy) throws IOException, OperationException {
    requireUsable(copy);
    String version = host.directory(copy.directory()).version();
    for (DataLayout.Link link : copy.links()) {
      // A claim covers all of PostgreSQL's files there, which may include another database's.
      boolean shared =
          Disk.list(link.target()).stream()
              .filter(entry -> DataLayout.isTablespace(entry) || DataLayout.isWalEntry(entry))
              .anyMatch(entry -> !link.owns(entry, version));
      if (shared) {
        host.log().warn("what clone_command has put into " + link.target() + " is left there");
      } else if (!copy.contains(link.target())) {
        replacement.claim(link.target());
      }
    }
  }

  /**
   * Fetches only the files that differ from a backup. Returns false if the primary must be copied
   * instead.
   */
  private boolean tryRestore(StandbyBackup backup, Path target, Map<String, Path> tablespaces)
      throws IOException, OperationException {
    Map<String, Path> mapped = overwrite.moveTo(target, tablespaces.keySet());
    for (Map.Entry<String, Path> each : tablespaces.entrySet()) {
      mapped.put(
          each.getKey(),
          mapped.containsKey(each.getKey())
              ? replacement.claim(mapped.get(each.getKey()))
              : claim(each.getKey(), each.getValue()));
    }
    host.log().info("cloning from the backup " + backup.label());
    try {
      backup.restore(target, mapped, progress);
    } catch (OperationException e) {
      if (runner.cancelled()) {
        throw e;
      }
      host.log()
          .warn(
              "could not restore the backup %s, so the primary is copied: %s"
                  .formatted(backup.label(), e.text()));
      discardCopy();
      return false;
    }
    origin = "the backup " + backup.label();
    Optional<Path> wal = claimWal();
    if (wal.isPresent()) {
      Disk.delete(target.resolve("pg_wal"));
      Disk.relink(target.resolve("pg_wal"), wal.get());
    }
    return true;
  }

  /** Returns the directory for the copy's WAL, if the server's is behind a link. */
  private Optional<Path> claimWal() throws IOException, OperationException {
    Path wal = host.data().place().resolve("pg_wal");
    return Files.isSymbolicLink(wal)
        ? Optional.of(
            claim("pg_wal", Disk.real(wal.resolveSibling(Files.readSymbolicLink(wal)).normalize())))
        : Optional.empty();
  }

  private Path claim(String link, Path wanted) throws IOException, OperationException {
    Path location = locations.choose(link, wanted);
    // pg_basebackup does not even accept lost+found.
    return replacement.claim(
        Disk.list(location).isEmpty() ? location : locations.choose(link, wanted));
  }

  /** An administrator may have ended the access by closing only the data directory. */
  private void keepGroupAccess(DataLayout copy) throws IOException, OperationException {
    if (GroupAccess.showsIn(copy)
        && source.value("current_setting('data_directory_mode')").equals("0750")) {
      GroupAccess.restoreIn(copy);
    }
  }

  /** Makes the copy durable and independent of its path, and fails if it can't be used. */
  private void complete(DataLayout copy) throws IOException, OperationException {
    requireUsable(copy);
    Map<DataLayout.Link, Path> outside = locations.outsideOf(copy);
    for (Path location : outside.values()) {
      replacement.claim(location);
    }
    locations.move(outside);
    keepGroupAccess(copy);
    if (keptKey.isPresent()) {
      Disk.replace(copy.directory().resolve(SecretCipher.KEPT_KEY), keptKey.get().export());
    }
    Volumes.flush(tools, copy.directory());
  }

  private void requireUsable(DataLayout copy) throws IOException, OperationException {
    String missing = copy.missingPart();
    if (!missing.isEmpty()) {
      throw incomplete(missing);
    }
    for (Path doomed : List.of(host.data().path(), host.data().beside(Sibling.REPLACED))) {
      List<DataLayout.Link> links = copy.linksInto(new DataLayout(doomed));
      if (!links.isEmpty()) {
        throw new OperationException(
            "the copy has a tablespace or WAL in %s, which would be removed"
                .formatted(links.getFirst().target()),
            "let clone_command put it outside %s".formatted(doomed));
      }
    }
  }

  private static OperationException incomplete(String missing) {
    return new OperationException(
        "the copy lacks " + missing,
        "check that location here and on the primary, and any clone_command");
  }

  private void baseBackup(Path target) throws IOException, OperationException {
    List<String> command =
        new ArrayList<>(source.baseBackup(List.of("-D", target.toString(), "-X", "stream", "-P")));
    claimWal().ifPresent(wal -> command.add("--waldir=" + wal));
    Map<String, Path> vacated = job.overwrites() ? overwrite.locations() : Map.of();
    for (Map.Entry<String, Path> each : source.tablespaces().entrySet()) {
      String tablespace = each.getValue().toString();
      String mapped =
          claim(each.getKey(), vacated.getOrDefault(each.getKey(), each.getValue())).toString();
      command.add(
          "--tablespace-mapping="
              + tablespace.replace("=", "\\=")
              + "="
              + mapped.replace("=", "\\="));
    }

    logBegin();
    Runner.Output output =
        runner.runWhileAdvancing(
            PATIENCE,
            Processes::activity,
            source.backupProcess(command),
            CopyProgress.reader(TaskProgress.Task.CLONE, progress, host.log()::info));
    if (!output.succeeded()) {
      throw new OperationException("pg_basebackup failed: " + CopyProgress.error(output));
    }
    Optional<String> miscopied = NewDatabases.findMiscopiedIn(target, host, runner, source);
    if (miscopied.isPresent()) {
      throw new OperationException("during the copy, " + miscopied.get());
    }
  }

  private void byCommand(Path target, String system) throws IOException, OperationException {
    Disk.createPrivate(target);
    ProcessBuilder shell = host.userProcess(List.of("sh", "-c", host.settings().cloneCommand()));
    shell.environment().put("RALE_PG_TARGET", target.toString());
    shell.environment().put("RALE_PG_CONNINFO", source.conninfo());
    BackupPolicy policy = new KnownSchedule(host).recorded();
    shell
        .environment()
        .put("RALE_PG_BACKUP_OPTIONS", policy == null ? "" : String.join(" ", policy.options()));
    // A damaged backup is discarded in favor of the primary, which a failure would prevent.
    shell.environment().put(Repository.FAILS_ON_BAD_PAGES, "n");
    logBegin();
    int code =
        runner.runWhileAdvancing(PATIENCE, pid -> measure(target), shell, line -> true).code();
    if (code != 0) {
      throw new OperationException(
          "clone_command exited with status " + code, "see its output in the log of rale-pg");
    }
    String found = DataDirectory.system(target);
    if (!found.equals(system)) {
      throw new OperationException(
          "clone_command has put %s into %s, but the primary has system %s"
              .formatted(
                  found.isEmpty() ? "no database" : "database system " + found, target, system),
          "correct the command");
    }
    // The command may have recorded its target, as pgBackRest does in restore_command.
    new AutoConf(target).replaceAll(target.toString(), host.data().path().toString());
    Disk.createPrivate(target);
    Disk.deleteEntry(target.resolve("postmaster.pid"));
  }

  /** Reports and returns how much clone_command has copied. */
  private long measure(Path target) {
    long bytes = DataDirectory.sizeOf(target.toFile());
    progress.accept(new TaskProgress(TaskProgress.Task.CLONE, bytes, Text.UNKNOWN));
    return bytes;
  }

  private void logBegin() {
    progress.accept(TaskProgress.begun(TaskProgress.Task.CLONE));
    host.log().info("cloning the primary at " + job.source().display());
  }
}
