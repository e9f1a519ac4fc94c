package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.TypedReply.Recovery;
import org.rale.agentkeys.TypedReply.Verification;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.session.Tools;

/**
 * A restored database in a directory of the administrator's choice. It is no part of the cluster,
 * and needs no agent. {@link Restore} builds it as it would for a server whose data, state and
 * socket all lay in that directory.
 */
public final class SideCopy implements AutoCloseable {
  /** The path of a socket has at most 107 bytes. */
  private static final int MAX_PATH = 80;

  private static final String LOST_AND_FOUND = "lost+found";
  private static final String MORE_ROOM = "free up space, or choose a directory on another disk";

  private final OrderContext run;
  private final Host host;
  private final Restore restore;
  private final Optional<Instant> time;
  private Branches branches;

  /**
   * Reads the repository.
   *
   * @param run its host has the {@link #settings} of the copy
   * @param server the local server, or else the same host
   * @param time empty for the end of the archive
   */
  public SideCopy(
      OrderContext run,
      Host server,
      BackupPolicy policy,
      Optional<Instant> time,
      String label,
      long timeline)
      throws IOException, OperationException {
    this.run = run;
    this.time = time;
    host = run.host();
    restore =
        new Restore(
            run, server, policy, new RestorePlan.Target(time.orElse(Instant.MAX), label, timeline));
    try {
      branches = restore.branches();
    } catch (IOException | OperationException e) {
      restore.close();
      throw e;
    }
  }

  /** Returns the settings of a server that has all its files in this directory. */
  public static Map<String, String> settings(Path directory, Path programs, String superuser) {
    return Map.of(
        "node",
        "copy",
        "data_directory",
        directory + "/data",
        "state_directory",
        directory + "/run",
        "socket_directory",
        directory.toString(),
        "bin_directory",
        programs.toString(),
        "superuser",
        superuser);
  }

  /**
   * Fails unless the directory is empty or missing, and belongs to no database or repository.
   *
   * @param reserved paths that it must neither contain nor lie in, nor in their {@link Sibling}s
   */
  public static void requireUsable(Path directory, List<Path> reserved)
      throws IOException, OperationException {
    Path real = resolved(directory);
    for (Path each : reserved) {
      Path other = resolved(each);
      if (new DataLayout(other).contains(real)
          || other.startsWith(real)
          || Stream.of(Sibling.values()).anyMatch(name -> real.startsWith(name.of(other)))) {
        throw new OperationException(directory + " overlaps " + each, "choose another directory");
      }
    }
    for (Path above = real.getParent(); above != null; above = above.getParent()) {
      if (isOccupied(above)) {
        throw new OperationException(
            "%s lies inside %s, which has a database, a tablespace, WAL or a repository"
                .formatted(directory, above),
            "choose another directory");
      }
    }
    if (!directory.toString().matches("[\\w./-]{1," + MAX_PATH + "}")) {
      throw new OperationException(
          "the copy's socket needs a path of at most %d letters, digits and / _ . -"
              .formatted(MAX_PATH),
          "choose another directory");
    } else if (Disk.exists(directory)
        && (!Files.isDirectory(directory)
            || Disk.list(directory).stream()
                .anyMatch(entry -> !Disk.name(entry).equals(LOST_AND_FOUND)))) {
      throw new OperationException(
          directory + " is not an empty directory",
          "choose another or, if it has an earlier copy, stop and remove that");
    }
  }

  private static Path resolved(Path path) {
    Path existing = Disk.existingPart(path);
    return Disk.real(existing).resolve(existing.relativize(path));
  }

  /**
   * Returns whether a directory has a database, a tablespace, WAL or a repository. Its contents
   * decide, since a spare machine knows no paths, and a bind mount has another.
   */
  private static boolean isOccupied(Path directory) throws IOException {
    return Files.exists(directory.resolve("PG_VERSION"))
        || Files.exists(directory.resolve("archive_status"))
        || readable(directory).anyMatch(DataLayout::isTablespace)
        || readable(directory.resolve("archive"))
            .anyMatch(stanza -> Files.exists(stanza.resolve("archive.info")));
  }

  private static Stream<Path> readable(Path directory) throws IOException {
    return Files.isDirectory(directory) && Files.isReadable(directory)
        ? Disk.list(directory).stream()
        : Stream.empty();
  }

  /** Returns the major version of the backup for this target; 0 if there is none. */
  public static int version(Tools tools, BackupPolicy policy, Optional<Instant> time, String label)
      throws IOException, OperationException {
    return new Stanza(tools, policy, warning -> {})
        .catalog().backups().stream()
            .filter(new RestorePlan.Target(time.orElse(Instant.MAX), label, 0)::admits)
            .map(backup -> (int) Text.number(backup.database().version()))
            .reduce(0, (earlier, later) -> later);
  }

  /** Asks the primary to archive its current WAL segment. */
  public interface Archiver {
    void archiveLatestWal() throws InterruptedException;
  }

  /**
   * Has the latest WAL archived, unless the target is the end of the archive, or that has a commit
   * at or after it, on any timeline that may be the present one.
   */
  public void completeArchive(Archiver primary)
      throws IOException, OperationException, InterruptedException {
    for (Lineage each : branches.candidates()) {
      if (time.isEmpty() || !branches.lastCommit(each).time().isBefore(time.get())) {
        return;
      }
    }
    primary.archiveLatestWal();
    branches = restore.branches();
  }

  /** What the copy is for. */
  public enum Purpose {
    /** The copy is deleted once it has opened. */
    VERIFY,
    /** The copy is left running. */
    OPEN
  }

  /** Chooses the backup and the history, and checks the room, without writing anything. */
  public Verification check(Purpose purpose) throws IOException, OperationException {
    return restore.requireScratchRoom(plan(purpose), MORE_ROOM);
  }

  private RestorePlan plan(Purpose purpose) throws IOException, OperationException {
    return purpose == Purpose.VERIFY ? restore.chooseToVerify(branches) : restore.choose(branches);
  }

  /**
   * Recovers the copy. After a failure the directory is empty again.
   *
   * @param force accepts a result in which a database does not open
   */
  public Verification make(Purpose purpose, boolean force) throws IOException, OperationException {
    RestorePlan plan = plan(purpose);
    Verification planned = restore.requireScratchRoom(plan, MORE_ROOM);
    Path data = host.data().path();
    Path directory = Disk.parent(data);
    requireUsable(directory, List.of());
    Disk.provide(directory);
    Disk.createPrivate(directory);
    // Of two commands for one directory, the second fails here.
    Path state = Files.createDirectory(host.settings().stateDirectory());
    boolean open = false;
    try {
      Recovery result =
          restore
              .recovery(
                  branches,
                  plan,
                  new BackupRecovery.Copy(
                      BackupRecovery.Place.ELSEWHERE, 0, /* ownSettings= */ false, force))
              .run();
      if (purpose == Purpose.OPEN) {
        Disk.rename(run.staging().database(), data);
        start(directory.resolve("data.log"));
        open = true;
      }
      return new Verification(result, planned.history());
    } catch (OperationException e) {
      // The log is about to be deleted, and the reason has its complaints.
      String seeLog = "see " + PrivateServer.logFile(host);
      throw new OperationException(
          e.reason().replace(": " + seeLog, ""), e.hint().equals(seeLog) ? "" : e.hint());
    } finally {
      run.staging().discard();
      Disk.deleteEntry(PrivateServer.logFile(host));
      if (!open) {
        remove(data);
      }
      Disk.delete(state);
    }
  }

  private void start(Path log) throws IOException, OperationException {
    run.progress("starting the copy");
    Tools tools = run.tools();
    ProcessBuilder pgCtl =
        tools.process(
            List.of(
                host.program("pg_ctl"),
                "start",
                "--wait",
                "--pgdata=" + host.data().path(),
                "--log=" + log));
    // The copy's own connections, such as those of postgres_fdw, belong to the user.
    pgCtl.environment().remove("PGOPTIONS");
    if (!tools.run(pgCtl).succeeded()) {
      throw new OperationException(
          "the copy did not start: "
              + new Runner.Output(1, Disk.read(log).lines().toList()).error());
    }
  }

  private static void remove(Path data) throws IOException {
    Processes.killPostgres(data);
    for (Path entry : Disk.list(Disk.parent(data))) {
      if (Disk.name(entry).matches("data(\\.log|\\.tablespace-\\d+)?|\\.s\\.PGSQL\\..*")) {
        Disk.delete(entry);
      }
    }
  }

  @Override
  public void close() throws IOException {
    restore.close();
  }
}
