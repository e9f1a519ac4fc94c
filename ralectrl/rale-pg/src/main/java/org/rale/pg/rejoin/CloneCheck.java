package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Text;
import org.rale.pg.backup.StandbyBackup;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.data.FreeSpace;
import org.rale.pg.server.data.Locations;
import org.rale.pg.server.data.Overwrite;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.data.UnmanagedFiles;
import org.rale.pg.server.session.BadPages;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.Tools;

/**
 * Finds out whether a {@link Job.Clone} can finish, before a server is stopped or overwritten for
 * it.
 */
public final class CloneCheck {
  /** On these, a clone_command may make a snapshot, which needs no room. */
  private static final Set<String> SHARING_BLOCKS = Set.of("btrfs", "zfs", "xfs", "bcachefs");

  private static final long RELEASE_MS = 30_000;

  /** For how long an administrator waits for a trial copy. */
  private static final long TRIAL_SECONDS = 30;

  /**
   * pg_database_size() and pg_tablespace_size() would need rights that the replication role may
   * lack.
   */
  private static final String BASE_SIZE =
      """
      (select sum((pg_stat_file(concat_ws('/', 'base', d, f), true)).size)
         from pg_ls_dir('base', true, false) d,
              pg_ls_dir(case when d ~ '^[0-9]+$' then 'base/' || d else 'none' end, true, false) f)
      """;

  private static final String TABLESPACE_SIZE =
      """
      (select coalesce(sum((pg_stat_file(concat_ws('/', t, v, d, f), true)).size), 0)
         from concat('pg_tblspc/%s') t, pg_ls_dir(t, true, false) v,
              pg_ls_dir(case when v ~ '^PG_' then t || '/' || v else 'none' end, true, false) d,
              pg_ls_dir(concat_ws('/', t, v, d), true, false) f)
      """;

  private final Host host;
  private final Runner runner;
  private final Job.Clone job;
  private final Source source;
  private final ClusterState cluster;

  /** Empty unless the clone is that of {@code rale-pg reinit --in-place}. */
  private final Optional<ReinitRequest.Terms> terms;

  public CloneCheck(Host host, Runner runner, Job.Clone job, ClusterState cluster) {
    this.cluster = cluster;
    terms = job.overwrites() ? new ReinitRequest(host.settings()).terms() : Optional.empty();
    this.host = host;
    this.runner = runner;
    this.job = job;
    source = new Source(host, runner, job.source());
  }

  /**
   * Returns {@link Job.Result.Done} or {@link Job.Result.NoRoom}, and fails for any other obstacle.
   */
  public Job.Result run(Divergence divergence) throws IOException, OperationException {
    new Replacement(host).requireSwappable(job.keep());
    if (!job.keep()) {
      new UnmanagedFiles(host.data().path()).requireMovable();
    }
    // After an upgrade, the clone brings its own programs.
    Source.Facts primary =
        new Staging(host).plan() == null ? source.inspectForCopy() : source.inspect();
    requireNothingLost(divergence, primary);
    Optional<String> shortage = shortage();
    if (shortage.isPresent()) {
      return new Job.Result.NoRoom(shortage.get());
    } else if (!job.overwrites()) {
      requireLocations();
    } else if (!host.data().isOverwritten()) {
      new Overwrite(host).requireLocations(source.tablespaces());
    }
    badPages().ifPresent(found -> host.log().warn(found.beforeClone(primaryName())));
    return new Job.Result.Done();
  }

  /** Returns the source as messages name it. */
  String primaryName() {
    if (source.isAtOtherSite()) {
      return "the other site's primary at " + job.source().display();
    }
    AgentReport leader = cluster.leader();
    return leader != null && job.source().equals(leader.address())
        ? leader.name()
        : job.source().display();
  }

  /** Returns what the primary has counted, for a message; nothing if it does not answer. */
  public Optional<BadPages> badPages() throws IOException {
    try {
      return source.badPages();
    } catch (OperationException e) {
      return Optional.empty();
    }
  }

  /** Fails if the local data may be the only sound copy of some pages (P-15). */
  public void requireSoundSource() throws IOException, OperationException {
    if (!hasOldData()) {
      return;
    }
    Optional<String> found = source.badPages().map(pages -> pages.describe(primaryName()));
    AgentReport leader = cluster.leader();
    if (found.isEmpty() && leader != null) {
      // Its agent remembers what a crash has made PostgreSQL forget.
      found =
          leader.agent().warnings().stream()
              .filter(each -> each.code() == ProblemCode.BAD_PAGES)
              .findAny()
              .map(each -> primaryName() + " has reported bad pages");
    }
    if (found.isEmpty() && !source.isAtOtherSite()) {
      // PostgreSQL does not count what pgBackRest reads.
      found =
          StandbyBackup.damagedOfPrimary(new Tools(host, runner), source.inspect())
              .map(label ->
                  "the latest backup of %s, %s, has bad pages".formatted(primaryName(), label));
    }
    if (found.isPresent()) {
      throw new OperationException(
          "%s, so %s may have the only sound copy, and is not overwritten"
              .formatted(found.get(), host.settings().node()),
          "switch over to a sound server or, if the pages have been repaired since, run rale-pg"
              + " reinit --in-place --force");
    }
  }

  public boolean hasOldData() {
    return host.data().hasDatabase() && !host.data().isOverwritten();
  }

  /**
   * Returns whether pg_basebackup meets a bad page in a short trial, whose copy is thrown away.
   * False proves nothing.
   */
  public boolean trialMeetsBadPage() throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", "exec \"$@\" >/dev/null", "sh"));
    // Version 14 must send the copy, and can't send tablespaces to standard output.
    command.addAll(
        source.baseBackup(
            host.version() >= 15 ? List.of("--target=blackhole") : List.of("-Ft", "-D", "-")));
    command.addAll(List.of("-X", "fetch"));
    return CopyProgress.isBadPage(
        runner
            .run(
                TRIAL_SECONDS, source.backupProcess(command), line -> !CopyProgress.isBadPage(line))
            .last());
  }

  /** Returns the backup from which a clone in place would fetch the files that differ. */
  public Optional<StandbyBackup> findBackup(Predicate<String> allowed, Consumer<String> warn)
      throws IOException {
    if (source.isAtOtherSite()) {
      // Such a backup would need WAL from the archive, which a following site does not read.
      return Optional.empty();
    }
    try {
      return StandbyBackup.find(new Tools(host, runner), source, source.inspect(), allowed);
    } catch (OperationException e) {
      warn.accept("could not look for a backup, so the primary is copied: " + e.text());
      return Optional.empty();
    }
  }

  /** Like {@link #findBackup}, but never another source than the plan has named. */
  Optional<StandbyBackup> plannedBackup() throws IOException {
    return terms.filter(given -> given.source().equals(ReinitRequest.Terms.PRIMARY)).isPresent()
        ? Optional.empty()
        : findBackup(
            label -> terms.map(given -> given.allowsBackup(label)).orElse(true), host.log()::warn);
  }

  /** What an earlier attempt has claimed will be released first. */
  private void requireLocations() throws IOException, OperationException {
    if (!source.isClonedByCommand() && Disk.read(host.data().beside(Sibling.MAKING)).isEmpty()) {
      Map<String, Path> wanted = source.tablespaces();
      host.data().layout().links().stream()
          .filter(DataLayout.Link::isWal)
          .forEach(link -> wanted.put("pg_wal", link.target()));
      Locations locations = new Locations(host);
      for (Map.Entry<String, Path> each : wanted.entrySet()) {
        var _ = locations.choose(each.getKey(), each.getValue());
      }
    }
  }

  /**
   * Returns what room is lacking, and what to do. If the primary does not tell its size, the local
   * one counts.
   */
  public Optional<String> shortage() throws IOException, OperationException {
    DataDirectory data = host.data();
    Map<String, Path> locations = source.tablespaces();
    boolean unpredictable =
        source.isClonedByCommand()
            && (!locations.isEmpty()
                || SHARING_BLOCKS.contains(Files.getFileStore(Disk.parent(data.place())).type()));

    if (data.isOverwritten() || (unpredictable && !job.overwrites())) {
      return Optional.empty();
    }
    if (job.overwrites()) {
      locations.replaceAll(new Overwrite(host).locations()::getOrDefault);
    }
    List<FreeSpace.Tablespace> tablespaces = new ArrayList<>();
    for (Map.Entry<String, Path> each : locations.entrySet()) {
      tablespaces.add(
          new FreeSpace.Tablespace(
              each.getValue(), size(TABLESPACE_SIZE.formatted(each.getKey()))));
    }
    long bytes =
        size(BASE_SIZE).orElseGet(() -> DataDirectory.sizeOf(data.file("base").toFile()))
            + tablespaces.stream().mapToLong(each -> each.bytes().orElse(0)).sum();
    return (job.overwrites() ? FreeSpace.inPlace(data) : FreeSpace.forClone(data))
        .shortage(bytes, tablespaces)
        .map(text -> "for a clone, " + text);
  }

  private OptionalLong size(String expression) throws IOException {
    try {
      return OptionalLong.of(Math.max(0, Text.number(source.value(expression))));
    } catch (OperationException e) {
      return OptionalLong.empty();
    }
  }

  /** The last check before the stopped server is overwritten (P-15). */
  void confirm(Divergence divergence, Source.Facts planned) throws IOException, OperationException {
    // The store did not name this server, but such a write may be under way. The primary's agent
    // voids that before it takes a standby out of the setting (P-05).
    if (!Processes.await(RELEASE_MS, 200, () -> runner.cancelled() || !mayBeSynchronous())) {
      throw new OperationException(
          "commits on the primary still wait for this server, so it is not overwritten",
          "see rale-pg status");
    }
    Source.Facts primary = source.inspect();
    if (!primary.system().equals(planned.system())
        || !primary.wal().forks().equals(planned.wal().forks())) {
      throw new OperationException("the primary has changed, so this server is not overwritten");
    }
    requireNothingLost(divergence, primary);
    boolean consented =
        terms.isPresent() || !hasOldData() || new Staging(host).awaitingClone(cluster) != null;
    if (!consented || !terms.equals(new ReinitRequest(host.settings()).terms())) {
      throw new OperationException(
          "the request was withdrawn or changed, so this server is not overwritten");
    }
  }

  private boolean mayBeSynchronous() {
    if (source.isAtOtherSite()) {
      // The setting there may name another server that is called like this one.
      return false;
    }
    try {
      return List.of(
              source
                  .value("lower(current_setting('synchronous_standby_names'))")
                  .split("[\\s\",()]+"))
          .contains(host.settings().node().toLowerCase(Locale.ROOT));
    } catch (IOException | OperationException e) {
      return true;
    }
  }

  private void requireNothingLost(Divergence divergence, Source.Facts primary)
      throws IOException, OperationException {
    if (job.method() == Job.Clone.Method.IN_PLACE && (job.keep() || divergence.exceeds(primary))) {
      throw new OperationException(
          "this server may have commits that the primary lacks, so it is not overwritten",
          "run rale-pg reinit --in-place again for a plan that gives them up");
    }
    if (terms.isPresent() && !terms.get().force()) {
      requireSoundSource();
    }
  }

  /**
   * Returns whether a plan must say that commits may be lost. Otherwise neither the rules nor
   * {@link #run} would keep the data.
   */
  public boolean mayLoseCommits() throws IOException, OperationException {
    DataDirectory data = host.data();
    if (!data.hasDatabase() || data.has(Sibling.INCOMPLETE)) {
      return false;
    } else if (data.hasOtherVersion() || data.has(Sibling.UNMANAGED)) {
      return true;
    }
    ControlFile control = data.control();
    if (data.resetTrace().isFound(control)) {
      return true;
    }
    Wal own = new WalDirectory(data.file("pg_wal")).scan(control);
    Source.Facts primary = source.inspect();
    return cluster.isAbandoned(own.forkFrom(primary.wal()).timeline())
        || new Divergence(host, runner, new Data(control.system(), own, 0, Data.Role.STANDBY))
            .exceeds(primary);
  }
}
