package org.rale.pg.backup;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.rale.agentkeys.Position;

/** A catalog with {@link BackupNotes}. A label is the number of its day, and its type. */
final class NotedBackups {
  private final List<Catalog.Backup> backups = new ArrayList<>();
  private final Map<String, Map<String, String>> notes = new TreeMap<>();
  private String full = "";
  private int days;

  /**
   * Takes a word for each day: F or D, with any of the letters r (read), b (found broken on that
   * day), a (an automatic replacement), c (corrupt pages) and o (of an older release).
   */
  static NotedBackups of(String words) {
    NotedBackups all = new NotedBackups();
    for (String word : words.split(" ", -1)) {
      all.add(word);
    }
    return all;
  }

  static Instant day(int number) {
    return ArchiveModel.time(24 * number, 0);
  }

  Instant now() {
    return day(days);
  }

  String add(String word) {
    String own = "%03d".formatted(++days);
    boolean isFull = word.contains("F");
    full = isFull ? own + "F" : full;
    String label = isFull ? full : full + "_" + own + "D";
    backups.add(
        new Catalog.Backup(
            label,
            isFull ? "full" : "diff",
            ArchiveModel.DATABASE,
            now(),
            now(),
            0,
            new Position(1, 0),
            OptionalLong.empty(),
            0,
            Map.of(),
            word.contains("c")));
    notes.put(label, new TreeMap<>(word.contains("o") ? Map.of() : Map.of(Soundness.KEEP, "2")));
    if (word.contains("r")) {
      notes.get(full).put(Soundness.READ, "1");
    }
    if (word.contains("a")) {
      notes.get(label).put(Soundness.REPLACES, BackupLoss.DAMAGED.word());
    }
    if (word.contains("b")) {
      damage(full);
    }
    return label;
  }

  void damage(String label) {
    notes.get(label).putAll(soundness().noteOfDamage("a is missing"));
  }

  void delete(List<String> labels) {
    backups.removeIf(each -> labels.contains(each.label()));
  }

  Soundness soundness() {
    Catalog plain = new Catalog(List.of(ArchiveModel.DATABASE), backups);
    return new Soundness(new Catalog(plain.databases(), backups, plain.ends(), notes));
  }

  BackupSeries series() {
    return BackupSeries.of(soundness().catalog(), /* annotated= */ true, 1);
  }
}
