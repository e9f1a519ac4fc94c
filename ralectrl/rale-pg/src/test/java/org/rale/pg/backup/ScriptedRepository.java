package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;

/** A script in the place of pgBackRest, which lists given backups and records its commands. */
final class ScriptedRepository {
  private static final String SCRIPT =
      """
      #!/bin/sh
      cd "${0%/*}" || exit
      [ "$1" = version ] || shift
      case $* in
        info*) if [ -e taken ]; then cat after; else cat before; fi ;;
        backup*--lock-path=/dev/null*) read -r options <options; echo "begin $* $options" ;;
        backup*) echo "$*" >taken ;;
        expire*)
          if [ -e refuses ] && [ "$PGBACKREST_CHECKSUM_PAGE_ERROR" != n ]; then
            echo 'ERROR: [026]: the oldest backup is damaged'
            exit 26
          fi
          echo "$*" >>expired ;;
        annotate*) [ -e annotates ] && echo "$*" >annotated ;;
        repo-ls*--output=json*) [ -e "${5##*/}.lost" ] ;;
        verify*) echo "$*" >verified ;;
        version) echo 'pgBackRest 2.55.1' ;;
      esac
      """;

  private static final Pattern DELETION =
      Pattern.compile("--repo1-retention-(full=\\d+)(?:.* --set=(\\S+))?");

  private final Instant now = Instant.now();
  private final Path directory;
  private final Repository repository;

  ScriptedRepository(Host host, Path directory) throws IOException {
    this.directory = directory;
    Path script = PlainFiles.write(directory.resolve("script"), SCRIPT);
    assertThat(script.toFile().setExecutable(true)).isTrue();
    repository =
        new Repository(
            new Tools(host, new Runner(host)), List.of(script.toString(), "--stanza=main"));
    configure("");
  }

  Repository repository() {
    return repository;
  }

  /** Sets what pgBackRest's own configuration comes to. */
  void configure(String options) throws IOException {
    PlainFiles.write(directory.resolve("options"), options + "\n");
  }

  /** Refuses to expire unless it is told to accept corrupt pages, as release 2.60 may. */
  void refuseExpiry() throws IOException {
    PlainFiles.write(directory.resolve("refuses"), "");
  }

  /** Accepts annotations of existing backups, as release 2.41 does, but does not list them. */
  void acceptAnnotations() throws IOException {
    PlainFiles.write(directory.resolve("annotates"), "");
  }

  /** Lists no file of the full backup of this day. The listing of any other one fails. */
  void loseFiles(int day) throws IOException {
    PlainFiles.write(directory.resolve(label(day, "F") + ".lost"), "");
  }

  /**
   * Takes a word for each day until today: a dash for no backup, or F or D with any of the letters
   * r (read), b (broken), a (an automatic replacement), c (corrupt pages), w (a way back), g (after
   * a gap), x (late on timeline 1), p (on timeline 3), s (small enough to be read at once) and o
   * (without the annotation that it was taken with --keep 1).
   *
   * @param pending whether today's backup appears only once it is taken
   */
  void list(String days, boolean pending) throws IOException {
    List<String> backups = new ArrayList<>();
    String[] words = days.split(" ", -1);
    String full = "";
    for (int index = 0; index < words.length; index++) {
      String word = words[index];
      if (!word.equals("-")) {
        full = word.contains("F") ? label(index + 1, "F") : full;
        String label = word.contains("F") ? full : full + "_" + label(index + 1, "D");
        backups.add(json(label, word, now.minus(Duration.ofDays(words.length - 1L - index))));
      }
    }
    write("before", pending ? backups.subList(0, backups.size() - 1) : backups);
    write("after", backups);
  }

  static String label(int day, String type) {
    return "202601%02d-000000%s".formatted(day, type);
  }

  /** Shortens each label in a text to its days and types, as in 1F_2D. */
  static String brief(String text) {
    return text.replaceAll("2026010?(\\d+)-000000", "$1");
  }

  /** Returns the command by which a backup was taken; empty if none was. */
  String taken() {
    return Disk.read(directory.resolve("taken"));
  }

  String annotated() {
    return Disk.read(directory.resolve("annotated"));
  }

  String verified() {
    return Disk.read(directory.resolve("verified"));
  }

  /** Returns a word for each expiry: the backup that it names, or else how many full ones stay. */
  String expired() {
    return DELETION
        .matcher(Disk.read(directory.resolve("expired")))
        .results()
        .map(each -> each.group(2) != null ? brief(each.group(2)) : each.group(1))
        .collect(Collectors.joining(" "))
        .replace(Retention.FOREVER, "all");
  }

  private void write(String file, List<String> backups) throws IOException {
    PlainFiles.write(
        directory.resolve(file),
        "[{\"repo\": [], \"db\": [{\"id\": 1, \"system-id\": %s, \"version\": \"15\"}], \"backup\": %s}]\n"
            .formatted(PlainFiles.SYSTEM, backups));
  }

  private static String json(String label, String word, Instant ended) {
    Map<String, String> notes =
        new TreeMap<>(word.contains("o") ? Map.of() : Map.of(Soundness.KEEP, "1"));
    for (char letter : word.toCharArray()) {
      notes.putAll(
          switch (letter) {
            case 'r' -> Map.of(Soundness.READ, "1");
            case 'b' -> Map.of(Soundness.DAMAGE, label + " a is missing");
            case 'a' -> Map.of(Soundness.REPLACES, BackupLoss.DAMAGED.word());
            case 'w' -> BackupSeries.WAY_BACK;
            case 'g' -> BackupSeries.AFTER_GAP;
            default -> Map.of();
          });
    }
    int segment = word.matches(".*[xp].*") ? 4 : 1;
    return """
    {"label": "%s", "type": "%s", "database": {"id": 1}, "info": {"size": %d}, \
    "archive": {"start": "%08X%016X"}, "lsn": {"start": "0/%<X000028", "stop": "0/%<X000100"}, \
    "timestamp": {"start": %d, "stop": %<d}, "error": %s, "annotation": {%s}}\
    """
        .formatted(
            label,
            word.contains("F") ? "full" : "diff",
            (1L << 30) + (word.contains("s") ? 0 : 1),
            word.contains("p") ? 3 : 1,
            segment,
            ended.getEpochSecond() - 60,
            word.contains("c"),
            notes.entrySet().stream()
                .map(each -> "\"%s\": \"%s\"".formatted(each.getKey(), each.getValue()))
                .collect(Collectors.joining(", ")));
  }
}
