package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Segments;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalExcerpt;
import org.rale.pg.host.WalReader;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;
import org.rale.pg.server.session.Source;

/**
 * Reads and saves the local WAL that the primary lacks. It supplies the facts of an inspection;
 * {@code RejoinDecision} in the rules decides what becomes of the data.
 */
public final class Divergence {
  private static final int COPIES_KEPT = 10;

  private static final String NOTE = "README";
  private static final Pattern COPY_NAME = Pattern.compile("\\d+-\\d{8}-\\d{6}");
  private static final Pattern END_OF_WAL =
      Pattern.compile("error in WAL record at|could not find a valid record|could not find file");

  private static final Pattern RECORD = Pattern.compile("rmgr:|desc:|COMMIT|PREPARE");
  private static final Pattern HARMLESS_RECORD =
      Pattern.compile("(?>.*?desc: )(?:ABORT|ABORT_PREPARED|ASSIGNMENT|INVALIDATION) ");

  private final Host host;
  private final Runner runner;
  private final Data local;
  private final WalDirectory wal;

  public Divergence(Host host, Runner runner, Data local) {
    this.host = host;
    this.runner = runner;
    this.local = local;
    this.wal = new WalDirectory(host.data().file("pg_wal"));
  }

  /** See {@link Job.Result.Inspected#commits}. */
  public boolean hasCommits(Source.Facts primary) throws IOException, OperationException {
    if (local.system().isEmpty()) {
      return false;
    }
    if (!local.system().equals(primary.system())) {
      return true;
    }
    long timeline = local.wal().end().timeline();
    List<Position> forks = local.wal().forks();
    Position fork = local.wal().forkFrom(primary.wal());
    if (local.role() == Data.Role.UNMANAGED && primary.wal().endOn(timeline) > 0) {
      // The same number may stand for two different timelines.
      Position begin = forks.isEmpty() ? Position.ZERO : forks.getLast();
      return hasCommitsAfter(begin.isAfter(fork) ? fork : begin);
    }
    return hasCommitsAfter(fork);
  }

  /**
   * See {@link Job.Result.Inspected#differs}. Two servers that are promoted at one LSN can have the
   * same history file, if one of them is promoted by hand.
   */
  public boolean differsBeforeFork(Source source, Source.Facts primary, ClusterState cluster)
      throws IOException, OperationException {
    Position fork = local.wal().forkFrom(primary.wal());
    return local.system().equals(primary.system())
        && cluster.isAbandoned(fork.timeline())
        && !isSameBefore(fork, source, primary).orElse(true);
  }

  /** See {@link Job.Result.Inspected#endsAtFork}. It reads all WAL since the last checkpoint. */
  public boolean endsAtFork(Source source, Source.Facts primary, ClusterState cluster)
      throws IOException, OperationException {
    Position fork = local.wal().forkFrom(primary.wal());
    if (!local.system().equals(primary.system())
        || fork.lsn() == Long.MAX_VALUE
        || local.wal().end().isAfter(fork)) {
      return false;
    }
    boolean mayLookAlike =
        local.role() == Data.Role.UNMANAGED || cluster.isAbandoned(fork.timeline());
    return hasWrittenExactlyUpTo(fork, source)
        && (!mayLookAlike || isSameBefore(fork, source, primary).orElse(false));
  }

  private boolean hasWrittenExactlyUpTo(Position fork, Source source) {
    try {
      ControlFile control = host.data().control();
      if (!local.crashed() && !host.data().wasWritten(control)) {
        return false;
      }
      WalReader reader =
          new WalReader(wal, control, local.wal().end().timeline(), control.counters().redo());
      StrayStatuses statuses = new StrayStatuses(host.data().path(), control, host.version());
      return reader.readToEnd(runner::cancelled, statuses)
          && reader.end().equals(fork)
          && reader.isFollowedByNothing()
          && (!local.crashed() || hasSameFiles(source, fork, reader.nextOid(), statuses));
    } catch (IOException | OperationException e) {
      host.log()
          .warn(
              "could not compare this server with the primary, so it counts as diverged: "
                  + e.getMessage());
      return false;
    }
  }

  private boolean hasSameFiles(Source source, Position fork, long nextOid, StrayStatuses statuses)
      throws IOException, OperationException {
    Optional<String> difference = statuses.find();
    if (difference.isEmpty()) {
      difference = new StrayFiles(host).differenceFrom(source, nextOid);
    }
    if (difference.isEmpty()) {
      difference =
          new NewDatabases(host, runner, source, fork, OptionalLong.of(statuses.nextXid()))
              .findNamesake(RelationFiles.of(host.data()).databases());
    }
    difference.ifPresent(
        what -> host.log().info("this server's WAL ends at the fork, but " + what));
    return difference.isEmpty();
  }

  /** Compares the last pages before the fork; empty if either server lacks them. */
  private Optional<Boolean> isSameBefore(Position fork, Source source, Source.Facts primary)
      throws IOException, OperationException {
    ControlFile control = host.data().control();
    long end = local.wal().end().lsn();
    // A primary fills its last page with zeros, but a standby leaves what the file held before.
    if (!control.state().isStandby()) {
      end += control.pageSize() - end % control.pageSize();
    }
    end = Math.min(end, fork.lsn());
    if (end <= 0) {
      return Optional.empty();
    }
    long size = control.segmentSize();
    Optional<WalExcerpt> own =
        wal.tail(new Segments(local.wal(), size).nameAt(end - 1), end, control);
    return own.isEmpty()
        ? Optional.empty()
        : source.hasSameWal(new Segments(primary.wal(), size).nameAt(end - 1), own.get());
  }

  /**
   * Returns whether overwriting the local data might lose a commit. A rewind has saved those of
   * data that it has begun to change.
   */
  boolean exceeds(Source.Facts primary) throws IOException, OperationException {
    Position end = local.wal().end();
    return local.role() != Data.Role.HALF_REWOUND
        && (hasCommits(primary)
            || (end.timeline() == primary.wal().end().timeline()
                && end.isAfter(primary.wal().end())));
  }

  /** Copies the WAL from the fork on to DATA.wal-kept, if it contains commits. */
  void keepCommits(Position fork) throws IOException, OperationException {
    if (local.system().isEmpty()
        || local.role() == Data.Role.HALF_REWOUND
        || !hasCommitsAfter(fork)) {
      return;
    }
    Path parent = host.data().beside(Sibling.KEPT_WAL);
    long timeline = local.wal().end().timeline();
    String note =
        "WAL of timeline %s of database system %s. The primary lacked its commits after %s.\n"
            .formatted(timeline, local.system(), fork);
    List<Path> copies = new ArrayList<>(Disk.list(parent));
    copies.removeIf(copy -> !COPY_NAME.matcher(Disk.name(copy)).matches());
    if (copies.stream().anyMatch(copy -> Disk.read(copy.resolve(NOTE)).equals(note))) {
      return; // An earlier attempt has copied it.
    }
    ControlFile control = host.data().control();
    long size = control.segmentSize();
    List<String> names = new ArrayList<>(wal.writtenSegments(control));
    names.removeIf(name ->
        WalDirectory.timelineOf(name) < fork.timeline()
            || WalDirectory.startOf(name, size) + size <= fork.lsn());
    if (names.isEmpty()) {
      return;
    }
    Path partial = parent.resolve("partial");
    Disk.delete(partial);
    Disk.createPrivate(parent);
    if (parent.toFile().getUsableSpace() < (names.size() + 1) * size) {
      throw new OperationException(
          "%s of WAL with commits that the primary lacks must be copied to %s first"
              .formatted(Text.size(names.size() * size), parent),
          "free up disk space");
    }
    Disk.createPrivate(partial);
    if (Files.exists(wal.file(TimelineHistory.fileName(timeline)))) {
      names.add(TimelineHistory.fileName(timeline));
    }
    for (String name : names) {
      if (runner.cancelled()) {
        throw new OperationException("it was cancelled");
      }
      Disk.copyInto(wal.file(name), partial);
    }
    Disk.replace(partial.resolve(NOTE), note);
    Path copy = parent.resolve(timeline + "-" + Sibling.timestamp());
    Disk.rename(partial, copy);
    host.log()
        .warn(
            "the WAL after " + fork + " may have commits that the primary lacks: kept in " + copy);
    copies.sort(Comparator.comparing(each -> Disk.name(each).split("-", 2)[1]));
    for (Path old : copies.subList(0, Math.max(0, copies.size() + 1 - COPIES_KEPT))) {
      Disk.delete(old);
    }
  }

  private boolean hasCommitsAfter(Position fork) throws IOException, OperationException {
    if (fork.lsn() == Long.MAX_VALUE) {
      return false;
    }
    if (fork.timeline() == 0 || host.data().hasOtherVersion()) {
      return true;
    }
    ControlFile control = host.data().control();
    long from = fork.lsn();
    for (Position ancestor : local.wal().forks()) {
      if (ancestor.timeline() >= fork.timeline() && ancestor.lsn() > from) {
        if (hasCommits(ancestor.timeline(), from, ancestor.lsn() - 1, control)) {
          return true;
        }
        from = ancestor.lsn();
      }
    }
    Position end = local.wal().end();
    long last = Math.max(end.lsn(), wal.lastPage(end.timeline(), control));
    long lastByte = last - last % control.pageSize() + control.pageSize() - 1;
    return from <= lastByte && hasCommits(end.timeline(), from, lastByte, control);
  }

  /** Reads a timeline from one LSN to its end, and returns true if in doubt. */
  private boolean hasCommits(long timeline, long from, long lastByte, ControlFile control)
      throws IOException {
    long size = control.segmentSize();
    for (long lsn = from - from % size; lsn <= lastByte; lsn += size) {
      if (!Files.exists(wal.file(WalDirectory.segmentAt(timeline, lsn, size)))) {
        return true;
      }
    }
    List<String> command =
        dumpCommand(host, new Position(timeline, from), size, "--rmgr=Transaction");
    Runner.Output output =
        runner.runWhileAdvancing(
            Duration.ofMinutes(2),
            Processes::activity,
            host.process(command),
            line -> !mayBeCommit(line));
    return mayHaveCommits(output);
  }

  /**
   * Returns the command that reads a timeline in pg_wal from a position on. Unless the files are
   * named, pg_waldump takes the segment size from any one, and fails if that is still all zeros.
   */
  public static List<String> dumpCommand(Host host, Position from, long size, String option) {
    Path wal = host.data().file("pg_wal");
    long last = from.lsn();
    while (Files.exists(wal.resolve(WalDirectory.segmentAt(from.timeline(), last + size, size)))) {
      last += size;
    }
    return List.of(
        host.program("pg_waldump"),
        "--path=" + wal,
        "--start=" + Position.format(from.lsn()),
        option,
        WalDirectory.segmentAt(from.timeline(), from.lsn(), size),
        WalDirectory.segmentAt(from.timeline(), last, size));
  }

  static boolean mayHaveCommits(Runner.Output dump) {
    return mayBeCommit(dump.last()) || !(dump.succeeded() || hasMetEndOfWal(dump));
  }

  /** Returns whether pg_waldump has failed only because no valid record follows. */
  public static boolean hasMetEndOfWal(Runner.Output dump) {
    return dump.code() == 1 && END_OF_WAL.matcher(dump.error()).find();
  }

  /** A record of an unknown type or format may be one. */
  static boolean mayBeCommit(String line) {
    return RECORD.matcher(line).find() && !HARMLESS_RECORD.matcher(line).lookingAt();
  }
}
