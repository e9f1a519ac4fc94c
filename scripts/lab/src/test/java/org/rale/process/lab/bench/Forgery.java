package org.rale.process.lab.bench;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.rale.process.lab.Machine;
import org.rale.process.lab.Server;
import org.rale.process.lab.Trait;

/**
 * Makes the files that a long life would have left a database of {@link Trait#OLD_AGE}.
 *
 * @param timeline the one on which that database was created
 */
record Forgery(Server primary, int timeline) {
  private static final long SEGMENT = 16 << 20;

  /** The segment with which its real WAL begins. */
  private static final long FIRST = 0xABC_FF00_0000L;

  void histories(Server server) {
    server.shell(
        """
        cd %s/pg_wal
        for ((n = 2; n < %d; n++)); do printf -v name %%08X.history $n; head -n $((n - 1)) %2$08X.history >$name; done
        """
            .formatted(Server.DATA, timeline));
  }

  /** They are sparse, and have only a header. */
  void segments(Server server, int count, String status) {
    long system = Long.parseLong(primary.sql("select system_identifier from pg_control_system()"));
    Path wal = server.path(Server.DATA + "/pg_wal");
    for (long lsn = FIRST - count * SEGMENT; lsn < FIRST; lsn += SEGMENT) {
      try (RandomAccessFile file = new RandomAccessFile(wal.resolve(name(lsn)).toFile(), "rw")) {
        file.write(
            ByteBuffer.allocate(32)
                .order(ByteOrder.nativeOrder())
                .putLong(8, lsn)
                .putLong(24, system)
                .array());
        file.setLength(SEGMENT);
        Files.createFile(wal.resolve("archive_status/" + name(lsn) + status));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Lists the only backup again under earlier labels, and adds empty segments before the real ones.
   */
  void repository(String path, int backups, int segments) {
    write(
        Machine.HOME + "/segments",
        LongStream.rangeClosed(1, segments)
            .mapToObj(back -> name(FIRST - back * SEGMENT))
            .map(name -> name.substring(0, 16) + "/" + name + "-" + "0".repeat(40) + ".gz\n")
            .collect(Collectors.joining()));
    primary.shell(
        "cd %s/archive/main/*-1; cut -c 1-16 ~/segments | uniq | xargs mkdir -p; xargs touch <~/segments"
            .formatted(path));

    String file = path + "/backup/main/backup.info";
    List<String> lines =
        new ArrayList<>(primary.read(file).lines().filter(line -> !line.isEmpty()).toList());
    int first = lines.indexOf("[backup:current]") + 1;
    String description = lines.get(first).split("=", 2)[1];
    for (int back = 1; back < backups; back++) {
      lines.add(
          first,
          LocalDate.of(2020, 1, 1).minusDays(back).format(DateTimeFormatter.BASIC_ISO_DATE)
              + "-000000F="
              + description);
    }
    // The last section has the checksum of the others, as JSON.
    lines.subList(lines.size() - 2, lines.size()).clear();
    write(
        Machine.HOME + "/checked.json",
        lines.stream()
            .map(line ->
                line.replaceFirst("^\\[(.*)]$", "},\"$1\":{")
                    .replaceFirst("^([\\w-]+)=(.*)", "\"$1\":$2,"))
            .collect(Collectors.joining("", "", "}}"))
            .replace(",}", "}")
            .replaceFirst("^},", "{"));
    String checksum = primary.shell("sha1sum checked.json").substring(0, 40);
    lines.addAll(List.of("[backrest]", "backrest-checksum=\"" + checksum + "\"\n"));
    List.of(file, file + ".copy").forEach(each -> write(each, String.join("\n", lines)));
  }

  /** The text is too long for a command line. */
  private void write(String file, String text) {
    try {
      Files.writeString(primary.path(file), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String name(long lsn) {
    return "%08X%08X%08X".formatted(timeline, lsn >>> 32, (lsn & 0xFFFF_FFFFL) / SEGMENT);
  }
}
