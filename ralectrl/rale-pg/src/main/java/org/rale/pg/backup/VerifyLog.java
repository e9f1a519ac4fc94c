package org.rale.pg.backup;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.pg.host.WalDirectory;

/**
 * Reads the log of {@code pgbackrest verify}. Its exit code tells nothing: release 2.38 fails for a
 * flaw anywhere in the repository, and later ones succeed whatever they find. It is pure.
 */
final class VerifyLog {
  private static final String LABEL = "(\\d{8}-\\d{6}F)";
  private static final Pattern RESULT =
      Pattern.compile(
          "backup: (\\S+), status: ([a-z -]+), total files checked: (\\d+), total valid files:"
              + " (\\d+)");
  private static final Pattern COUNTS =
      Pattern.compile(
          "missing: (\\d{1,9}), checksum invalid: (\\d{1,9}), size invalid: (\\d{1,9})");

  /** The errors of a file that can't be decompressed or decrypted. Others may be the storage's. */
  private static final String UNDECODABLE = ": \\[0?(?:29|95)]";

  private static final Pattern BAD_FILE =
      Pattern.compile("invalid result \\S*?" + LABEL + "/\\S+" + UNDECODABLE);
  private static final Pattern BAD_SEGMENT =
      Pattern.compile(
          "invalid (checksum|size|result)"
              + " '?\\S*?(\\d+(?:\\.\\d)?-\\d+)/\\p{XDigit}{16}/(\\p{XDigit}{24})-\\S+?(?:'|"
              + UNDECODABLE
              + ")");
  private static final int MAX_ENTRIES = 10_000;

  private final Set<String> valid = new TreeSet<>();
  private final Map<String, Long> badFiles = new HashMap<>();

  /** Each is the name of a database's archive, a slash, and the name of a segment. */
  private final Set<String> badSegments = new TreeSet<>();

  /** The backup to which the next line of counts belongs. */
  private String subject = "";

  void add(String line) {
    String previous = subject;
    subject = "";
    Matcher result = RESULT.matcher(line);
    Matcher counts = COUNTS.matcher(line);
    Matcher file = BAD_FILE.matcher(line);
    Matcher segment = BAD_SEGMENT.matcher(line);
    if (valid.size() + badFiles.size() + badSegments.size() >= MAX_ENTRIES) {
      return;
    } else if (result.find()) {
      subject = result.group(1);
      if (result.group(2).equals("valid")
          && !result.group(3).equals("0")
          && result.group(3).equals(result.group(4))) {
        valid.add(subject);
      }
    } else if (counts.find()) {
      for (int group = 1; group <= counts.groupCount(); group++) {
        badFiles.merge(previous, Long.parseLong(counts.group(group)), Long::sum);
      }
    } else if (file.find()) {
      badFiles.merge(file.group(1), 1L, Long::sum);
    } else if (segment.find()) {
      badSegments.add(segment.group(2) + "/" + segment.group(3));
    }
  }

  /** Returns whether all files of a backup were read, and matched their checksums. */
  boolean isValid(String label) {
    return valid.contains(label);
  }

  /** Returns what is wrong with a full backup, or with the WAL that makes it consistent. */
  Optional<String> damage(Catalog.Backup backup) {
    long files = badFiles.getOrDefault(backup.label(), 0L);
    if (files > 0) {
      return Optional.of(
          files == 1
              ? "1 file does not match its checksum"
              : files + " files do not match their checksums");
    }
    String archive = backup.database().version() + "-" + backup.database().id() + "/";
    return badSegments.stream()
        .filter(path -> path.startsWith(archive))
        .map(path -> path.substring(archive.length()))
        .filter(segment -> isNeeded(segment, backup))
        .findFirst()
        .map(segment -> "its WAL segment " + segment + " does not match its checksum");
  }

  private static boolean isNeeded(String segment, Catalog.Backup backup) {
    return WalDirectory.isSegment(segment)
        && WalDirectory.timelineOf(segment) == backup.end().timeline()
        && backup.segmentSize().stream()
            .anyMatch(size ->
                WalDirectory.startOf(segment, size) + size > backup.begin()
                    && WalDirectory.startOf(segment, size) < backup.end().lsn());
  }
}
