package org.rale.pg.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.pg.host.OperationException;

/**
 * What the first repository keeps. It follows the rules of {@code pgbackrest expire}, whose dry run
 * can't take account of a backup that is yet to be taken. It is pure.
 *
 * @param settings the options {@code repo1-retention-*} that are set, by the rest of their names
 * @param automatic whether it is applied after each backup
 */
record Retention(Map<String, String> settings, boolean automatic) {
  /** pgBackRest's maximum. */
  static final String FOREVER = "9999999";

  static final Retention EVERYTHING = new Retention(Map.of("full", FOREVER), true);

  private static final List<String> NAMES =
      List.of("full", "full-type", "diff", "archive", "archive-type", "history");
  private static final Pattern OPTION = Pattern.compile(" --repo1-retention-([a-z-]+)=(\\S*)");
  private static final Pattern QUOTED_OPTION =
      Pattern.compile(" --(?!repo1-retention-)[\\w-]+=\"[^\"]*\"");

  /**
   * Reads the options that pgBackRest logs when a backup begins.
   *
   * @param keep see {@link org.rale.agentkeys.BackupPolicy#keep}
   */
  static Retention parse(String line, long keep) throws OperationException {
    String options = QUOTED_OPTION.matcher(line).replaceAll("");
    Map<String, String> settings = new TreeMap<>();
    OPTION.matcher(options).results().forEach(each -> settings.put(each.group(1), each.group(2)));
    for (String name : NAMES) {
      String value = settings.get(name);
      if (value != null && !value.matches(values(name))) {
        throw new OperationException(
            "could not understand the option repo1-retention-%s".formatted(name),
            "check pgBackRest's configuration");
      }
    }
    if (keep > 0) {
      // If the file counts days, so does this. Clusters of release 0.5 rely on that.
      settings.put("full", Long.toString(keep));
    }
    return new Retention(settings, !options.contains(" --no-expire-auto"));
  }

  private static String values(String name) {
    return switch (name) {
      case "full-type" -> "count|time";
      case "archive-type" -> "full|diff|incr";
      case "history" -> "\\S+"; // It is only passed on.
      default -> "\\+?0*[1-9]\\d{0,6}";
    };
  }

  /** Returns the retention that keeps all backups, and the continuous WAL of the latest. */
  static Retention withWalOf(long fullBackups) {
    return new Retention(Map.of("full", FOREVER, "archive", Long.toString(fullBackups)), true);
  }

  /** Returns the options for exactly this retention, whatever a section for expire says. */
  List<String> options() {
    return NAMES.stream()
        .map(name ->
            settings.containsKey(name)
                ? "--repo1-retention-" + name + "=" + settings.get(name)
                : "--reset-repo1-retention-" + name)
        .toList();
  }

  /** Returns a sentence for a plan. */
  String describe() {
    String text =
        !limits("full")
            ? "Keep all full backups"
            : isByTime()
                ? "Keep the full backups that cover the last " + limit("full") + " days"
                : "Keep " + limit("full") + " full backups";
    if (limits("diff")) {
      text += ", differential ones only among the last " + limit("diff") + " backups";
    }

    String wal = walLimit();
    if (limits(wal)) {
      text +=
          ", continuous WAL only for the last %d backups of the type %s"
              .formatted(limit(wal), walType());
    }
    return text + (limits("full") ? ", and delete what is older." : ".");
  }

  /**
   * Returns the retention to give pgBackRest, which counts every backup and spares none. Each limit
   * is raised as far as the ways back and the backups from the future require.
   */
  Retention allowingFor(BackupSeries found, Instant now) {
    BackupSeries series = found.asOf(now);
    Map<String, String> raised = new TreeMap<>(settings);
    for (String name : List.of("full", "diff", "archive")) {
      String labels = labels(name.equals("archive") ? walType() : name);
      String limit = name.equals("archive") ? walLimit() : name;
      Stream<String> needed =
          series
              .spared()
              // The limit of differential backups deletes no full one.
              .filter(label -> !(name.equals("diff") && label.endsWith("F")))
              .flatMap(
                  label -> series.all(labels).filter(base -> base.compareTo(label) <= 0).limit(1));
      String oldest =
          needed.reduce(
              oldestKept(limit, series.counted(labels), series, now),
              BinaryOperator.minBy(String::compareTo));
      if (!oldest.equals(oldestKept(limit, series.all(labels), series, now))) {
        long count = series.all(labels).filter(label -> label.compareTo(oldest) >= 0).count();
        raised.put(name, oldest.isEmpty() ? FOREVER : Long.toString(count));
        if (name.equals("full")) {
          raised.remove("full-type");
        }
      }
    }
    return new Retention(raised, automatic);
  }

  /**
   * Returns the labels of the backups that pgBackRest deletes with these options, the oldest first.
   */
  List<String> expired(BackupSeries series, Instant now) {
    String oldestFull = oldestKept("full", series.all(labels("full")), series, now);
    String oldestDiff = oldestKept("diff", series.all(labels("diff")), series, now);
    List<String> expired = new ArrayList<>();
    String base = "";
    for (String label : series.ends().keySet()) {
      // An incremental backup goes with the full or differential one before it.
      base = label.endsWith("I") ? base : label;
      if (label.compareTo(oldestFull) < 0
          || (base.endsWith("D") && base.compareTo(oldestDiff) < 0)) {
        expired.add(label);
      }
    }
    return expired;
  }

  /**
   * Returns the label of the last backup without any known damage. One that leads to the present
   * database is preferred to one that a restore or an upgrade has left behind.
   */
  static Optional<String> lastSound(Catalog catalog, Lineage lineage) {
    return Stream.concat(
            catalog.ends().keySet().stream(), lineage.backups().stream().map(Catalog.Backup::label))
        .filter(label -> !catalog.isDamaged(label) && !new Soundness(catalog).isBroken(label))
        .reduce((earlier, later) -> later);
  }

  /** Returns whether a backup may need another. Its label begins with that of its full backup. */
  static boolean mayNeed(String label, String other) {
    return other.startsWith(Soundness.fullOf(label)) && other.compareTo(label) <= 0;
  }

  /** Applies a limit to labels that begin with the latest. The result is empty if all are kept. */
  private String oldestKept(String name, Stream<String> labels, BackupSeries series, Instant now) {
    if (name.equals("full") && isByTime()) {
      Instant covered = now.minus(Duration.ofDays(limit(name)));
      return labels
          .filter(label -> !series.ends().getOrDefault(label, now).isAfter(covered))
          .findFirst()
          .orElse("");
    }
    return labels.skip(limit(name) - 1).findFirst().orElse("");
  }

  /** Returns a pattern for the backups that a limit of this type counts. */
  private static String labels(String type) {
    return switch (type) {
      case "full" -> ".*F";
      case "diff" -> ".*[FD]";
      default -> ".*";
    };
  }

  private String walType() {
    return settings.getOrDefault("archive-type", "full");
  }

  /** Returns the name of the setting that limits the continuous WAL. */
  private String walLimit() {
    return walType().equals("diff") && !settings.containsKey("archive") ? "diff" : "archive";
  }

  private boolean isByTime() {
    return "time".equals(settings.get("full-type"));
  }

  private boolean limits(String name) {
    return !settings.getOrDefault(name, FOREVER).equals(FOREVER);
  }

  private long limit(String name) {
    return Long.parseLong(settings.getOrDefault(name, FOREVER));
  }
}
