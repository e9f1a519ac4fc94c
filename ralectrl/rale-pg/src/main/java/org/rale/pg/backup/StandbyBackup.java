package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.TaskProgress;
import org.rale.client.connection.Deadline;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.TimelineHistory;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.Tools;

/**
 * A backup from which a standby can catch up with the primary, and then has the primary's files.
 * Another server's backup would not do: it may have damage that no checksum shows, such as zeroed
 * pages, and that may be the very reason for the clone.
 */
public final class StandbyBackup {
  /** A new timeline reaches the archive within the usual archive_timeout. */
  private static final Duration PATIENCE = Duration.ofSeconds(70);

  private static final Duration POLL = Duration.ofSeconds(1);

  private static final int ATTEMPTS = 3;

  /** The first line of any backup_label. Its groups are the LSN and the segment. */
  public static final String LABEL_START =
      "START WAL LOCATION: (\\p{XDigit}{1,8}/\\p{XDigit}{1,8}) \\(file ([0-9A-F]{24})\\)";

  /** The beginning of pgBackRest's backup_label, on one line. */
  private static final Pattern START = Pattern.compile(LABEL_START + ".* LABEL: pgBackRest ");

  private final Repository repository;
  private final Catalog.Backup backup;

  private StandbyBackup(Repository repository, Catalog.Backup backup) {
    this.repository = repository;
    this.backup = backup;
  }

  /**
   * Returns the latest sound one, if backups are enabled, and the archive and the primary together
   * have all later WAL.
   *
   * @param allowed tests the label
   */
  public static Optional<StandbyBackup> find(
      Tools tools, Source source, Source.Facts primary, Predicate<String> allowed)
      throws IOException, OperationException {
    Host host = tools.host();
    BackupPolicy policy = new KnownSchedule(host).recorded();
    if (policy == null
        || ServerConfiguration.ofData(host.data().path()).value("restore_command").isEmpty()) {
      return Optional.empty();
    }
    Stanza stanza = open(tools, policy);
    Catalog catalog = stanza.catalog();
    if (!catalog.belongsTo(primary.system())) {
      return Optional.empty();
    }
    String origin = source.originLabel();
    String history =
        primary.wal().forks().stream()
            .map(fork -> fork.timeline() + "\t" + Position.format(fork.lsn()) + "\t\n")
            .collect(Collectors.joining());
    for (Deadline deadline = Deadline.in(PATIENCE);
        !deadline.isOver();
        LockSupport.parkNanos(POLL.toNanos())) {
      ArchivedWal archive = new ArchivedWal(stanza, catalog, catalog.current().orElseThrow());
      Lineage lineage = archive.lineage(primary.wal().end().timeline(), history);
      Catalog.Backup backup = null;
      for (int index = lineage.backups().size() - 1; index >= 0 && backup == null; index--) {
        Catalog.Backup each = lineage.backups().get(index);
        if (!each.damaged()
            && !new Soundness(catalog).isBroken(each.label())
            && allowed.test(each.label())
            && (hasLabel(each, origin) || isOfPrimary(each, stanza.holding(each), primary))) {
          backup = each;
        }
      }
      if (backup == null || lineage.gapAfter(backup).isPresent()) {
        break;
      } else if (leadsPastForks(archive, lineage, backup)) {
        Repository repository = stanza.holding(backup);
        // Replay would create a missing tablespace at the primary's path.
        boolean usable =
            lineage.reach(backup) >= primary.oldest()
                && repository.tablespaces(backup).keySet().equals(source.tablespaces().keySet());
        return usable ? Optional.of(new StandbyBackup(repository, backup)) : Optional.empty();
      }
    }
    return Optional.empty();
  }

  /** Returns the label of the primary's latest backup, if pgBackRest has found bad pages in it. */
  public static Optional<String> damagedOfPrimary(Tools tools, Source.Facts primary)
      throws IOException {
    BackupPolicy policy = new KnownSchedule(tools.host()).recorded();
    if (policy == null) {
      return Optional.empty();
    }
    try {
      return new Stanza(tools, policy, warning -> {})
          .catalog().backups().stream()
              .filter(each ->
                  each.database().system().equals(primary.system())
                      && each.end().timeline() == primary.wal().end().timeline())
              .reduce((earlier, later) -> later)
              .filter(Catalog.Backup::damaged)
              .map(Catalog.Backup::label);
    } catch (OperationException e) {
      return Optional.empty(); // A standby must be repairable without the repository.
    }
  }

  /** What is known of the pages that clone_command has restored. */
  public enum Pages {
    /** They are the primary's, or the copy is no backup of pgBackRest, so nothing can be known. */
    ACCEPTED,
    /** pgBackRest found none bad, but they are another server's, and may differ unnoticed. */
    OF_OTHER_SERVER,
    /** pgBackRest found bad ones, or the backup could not be looked up. */
    DOUBTFUL
  }

  /** Looks up the backup that clone_command has restored. */
  public static Pages judge(Tools tools, Path copy, Source source, Source.Facts primary)
      throws IOException, OperationException {
    String label = Disk.read(copy.resolve("backup_label")).replace('\n', ' ');
    Matcher start = START.matcher(label);
    if (!start.lookingAt()) {
      return Pages.ACCEPTED;
    }
    boolean origin = source.originLabel().startsWith(start.group());
    for (Repository repository : repositoriesOf(tools, copy)) {
      try {
        for (Catalog.Backup each : repository.catalog().backups()) {
          if (each.database().system().equals(primary.system()) && hasLabel(each, label)) {
            if (each.damaged()) {
              return Pages.DOUBTFUL;
            }
            return origin || isOfPrimary(each, repository, primary)
                ? Pages.ACCEPTED
                : Pages.OF_OTHER_SERVER;
          }
        }
      } catch (OperationException e) {
        tools.host().log().warn("could not look up what clone_command has restored: " + e.text());
      }
    }
    return origin ? Pages.ACCEPTED : Pages.DOUBTFUL;
  }

  /**
   * pgBackRest leaves the options by which it has found a backup in restore_command, so this also
   * works for a repository that rale-pg does not know.
   */
  private static List<Repository> repositoriesOf(Tools tools, Path copy) throws IOException {
    String command = ServerConfiguration.ofData(copy).unescaped("restore_command");
    Optional<List<String>> base =
        ArchiveCheck.commandsOf(command).stream()
            .flatMap(words -> ArchiveCheck.pgBackRestOf(words).stream())
            .findFirst();
    try {
      return base.isPresent() ? new Repository(tools, base.get()).all() : List.of();
    } catch (OperationException e) {
      tools.host().log().warn("could not look up what clone_command has restored: " + e.text());
      return List.of();
    }
  }

  /** Returns whether this is the backup's backup_label, on one line. */
  private static boolean hasLabel(Catalog.Backup backup, String label) {
    Matcher start = START.matcher(label);
    return start.lookingAt()
        && TimelineHistory.parseLsn(start.group(1)) == backup.begin()
        && WalDirectory.timelineOf(start.group(2)) == backup.end().timeline();
  }

  /**
   * A timeline has only one primary. A backup takes a file from one of an earlier timeline only if
   * the checksum is the same. But with backup-standby, pgBackRest reads the tables elsewhere.
   */
  private static boolean isOfPrimary(
      Catalog.Backup backup, Repository repository, Source.Facts primary)
      throws IOException, OperationException {
    return backup.end().timeline() == primary.wal().end().timeline()
        && !mayBeOfStandby(backup.label(), repository.backupInfo());
  }

  /** Each label begins with that of its full backup, and any of that set may have lent it files. */
  static boolean mayBeOfStandby(String label, List<String> backupInfo) {
    String full = label.split("_", 2)[0];
    return backupInfo.stream().noneMatch(line -> line.startsWith(label + "="))
        || backupInfo.stream()
            .anyMatch(
                line -> line.startsWith(full) && !line.contains("\"option-backup-standby\":false"));
  }

  /**
   * After a reboot, the repository may be mounted later than the agent starts. Giving it up would
   * waste what was fetched.
   */
  private static Stanza open(Tools tools, BackupPolicy policy)
      throws IOException, OperationException {
    Deadline deadline = Deadline.in(tools.host().data().isOverwritten() ? PATIENCE : Duration.ZERO);
    for (; ; LockSupport.parkNanos(POLL.toNanos())) {
      try {
        Stanza stanza = new Stanza(tools, policy, tools.host().log()::warn);
        if (stanza.catalog().current().isPresent() || deadline.isOver()) {
          return stanza;
        }
      } catch (OperationException e) {
        if (deadline.isOver() || tools.runner().cancelled()) {
          throw e;
        }
      }
    }
  }

  /**
   * Recovery would stay on an old timeline without a history file for each number, or if the
   * archive has only the old timeline's segment for a fork.
   */
  private static boolean leadsPastForks(
      ArchivedWal archive, Lineage lineage, Catalog.Backup backup) {
    return lineage.wal().forks().stream()
            .map(Position::lsn)
            .filter(lsn -> lsn >= backup.begin())
            .allMatch(lsn ->
                lineage
                    .fileAt(lsn)
                    .map(lineage.segments().nameAt(lsn)::equals)
                    .orElse(lineage.segments().floor(lsn) < lsn))
        && LongStream.rangeClosed(backup.end().timeline() + 1, lineage.timeline())
            .allMatch(archive::hasHistory);
  }

  public String label() {
    return backup.label();
  }

  /**
   * Makes a directory and these tablespaces equal to the backup, by fetching the files that differ.
   */
  public void restore(
      Path directory, Map<String, Path> tablespaces, Consumer<TaskProgress> progress)
      throws IOException, OperationException {
    for (int attempt = 1; ; attempt++) {
      try {
        repository.restore(
            backup,
            directory,
            tablespaces,
            /* delta= */ true,
            percent ->
                progress.accept(
                    new TaskProgress(
                        TaskProgress.Task.CLONE, backup.bytes() / 100 * percent, backup.bytes())));
        break;
      } catch (OperationException e) {
        if (attempt == ATTEMPTS) {
          throw e;
        }
      }
    }
    RestoredSettings.removeRecoverySettings(directory);
  }
}
