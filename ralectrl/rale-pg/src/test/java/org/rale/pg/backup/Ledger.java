package org.rale.pg.backup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.rale.pg.host.Disk;

/**
 * What a database contained when, and which files of the repository lead there. It uses no code of
 * a restore.
 */
final class Ledger {
  /**
   * The database after one step of its life. Unless it is {@link #quiet}, each step ends with a
   * commit that is archived.
   *
   * @param parent the moment that it continues; null for the first
   * @param contents a word for each row, table and database
   * @param wal the files that lead here from the parent
   * @param backup the directory of the backup that this step took, or null
   */
  record Moment(
      int number,
      Moment parent,
      Instant time,
      long timeline,
      Set<String> contents,
      Set<Path> wal,
      Path backup) {}

  final List<Moment> moments = new ArrayList<>();

  /** Segments, and the directories of backups. */
  final Set<Path> damaged = new HashSet<>();

  /** The numbers of the moments whose step has committed nothing. */
  final Set<Integer> quiet = new HashSet<>();

  /** The first moment from which a stray copy has gone its own way. */
  int disputedFrom = Integer.MAX_VALUE;

  Moment last() {
    return moments.get(moments.size() - 1);
  }

  /** Returns the last moment up to a time. */
  Moment at(Instant time) {
    return moments.stream()
        .filter(each -> !each.time().isAfter(time))
        .reduce((earlier, later) -> later)
        .orElse(moments.get(0));
  }

  /** Returns the WAL with the next commit, without which nothing shows that a time was reached. */
  Set<Path> walAfter(Moment moment) {
    Set<Path> wal = new HashSet<>();
    for (Moment next : moments.subList(moment.number() + 1, moments.size())) {
      wal.addAll(next.wal());
      if (!quiet.contains(next.number())) {
        break;
      }
    }
    return wal;
  }

  /** Returns the label of a sound backup from which the WAL leads beyond this moment. */
  Optional<String> backupFor(Moment target) {
    if (walAfter(target).stream().allMatch(this::isSound)) {
      for (Moment each = target;
          each != null && each.wal().stream().allMatch(this::isSound);
          each = each.parent()) {
        Path backup = each.backup();
        if (backup != null
            && isSound(backup)
            && isSound(backup.resolveSibling(Disk.name(backup).replaceFirst("_.*", "")))) {
          return Optional.of(Disk.name(backup));
        }
      }
    }
    return Optional.empty();
  }

  private boolean isSound(Path file) {
    return Files.exists(file) && !damaged.contains(file);
  }
}
