package org.rale.pg.server.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.Source;
import org.rale.pg.server.session.Tools;
import org.rale.postgres.BackupPolicy;
import org.rale.postgres.Position;
import org.rale.postgres.Progress;
import org.rale.ralectrl.client.Deadline;

/** A backup from which a standby can catch up with the primary. */
public final class StandbyBackup {
  /** A new timeline reaches the archive within the usual archive_timeout. */
  private static final Duration PATIENCE = Duration.ofSeconds(70);

  private static final Duration POLL = Duration.ofSeconds(1);

  private static final int ATTEMPTS = 3;

  private final Repository repository;
  private final Catalog.Backup backup;

  private StandbyBackup(Repository repository, Catalog.Backup backup) {
    this.repository = repository;
    this.backup = backup;
  }

  /**
   * Returns the latest sound backup in the primary's history, if backups are enabled, and the
   * archive and the primary together have all later WAL.
   *
   * @param tablespaces the OIDs on the primary. Replay would create a missing one at the primary's
   *     path
   */
  public static Optional<StandbyBackup> find(
      Tools tools, Source.Facts primary, Set<String> tablespaces)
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
    String history =
        primary.wal().forks().stream()
            .map(fork -> fork.timeline() + "\t" + Position.format(fork.lsn()) + "\t\n")
            .collect(Collectors.joining());
    for (Deadline deadline = Deadline.in(PATIENCE);
        !deadline.isOver();
        LockSupport.parkNanos(POLL.toNanos())) {
      ArchivedWal archive = new ArchivedWal(stanza, catalog, catalog.current().orElseThrow());
      Lineage lineage = archive.lineage(primary.wal().end().timeline(), history);
      Catalog.Backup backup =
          lineage.backups().stream()
              .filter(each -> !each.damaged())
              .reduce((earlier, later) -> later)
              .orElse(null);
      if (backup == null || lineage.gapAfter(backup).isPresent()) {
        break;
      } else if (leadsPastForks(archive, lineage, backup)) {
        Repository repository = stanza.holding(backup);
        boolean usable =
            lineage.reach(backup) >= primary.oldest()
                && repository.tablespaces(backup).keySet().equals(tablespaces);
        return usable ? Optional.of(new StandbyBackup(repository, backup)) : Optional.empty();
      }
    }
    return Optional.empty();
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
            .allMatch(
                lsn ->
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
  public void restore(Path directory, Map<String, Path> tablespaces, Consumer<Progress> progress)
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
                    new Progress(
                        Progress.Task.CLONE, backup.bytes() / 100 * percent, backup.bytes())));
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
