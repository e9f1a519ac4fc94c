package org.rale.pg.backup;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonObject;

/**
 * Compares the files that a full backup has in the repository with those that its manifest names,
 * by their sizes. It gets the whole listing first, and then the manifest. Both arrive line by line,
 * because a database can have millions of files. It is pure.
 */
final class StoredFiles {
  static final String MANIFEST = "backup.manifest";

  private static final Pattern LISTED =
      Pattern.compile("\"([^\"]+)\":\\{\"type\":\"file\",\"size\":(\\d{1,18})");

  /** Any other name is someone's own file, and the listing may spell it differently. */
  private static final Pattern NAMED = Pattern.compile("([\\w./-]+)=(\\{.*})");

  private static final Pattern COMPRESSION = Pattern.compile("option-compress-type=\"(\\w+)\"");
  private static final long SIZE_BITS = 0xFFFF_FFFFL;

  /** For each file, the hash of its name, followed by 32 bits of its size. */
  private final LongStream.Builder listing = LongStream.builder();

  private final Map<String, Long> bundles = new HashMap<>();
  private long[] sorted = {};
  private long dataFiles;
  private boolean hasManifest;

  private String section = "";
  private String extension = "";
  private boolean bundled;
  private boolean complete;
  private boolean understood = true;
  private long present;
  private long faults;
  private String firstFault = "";

  /** Takes one entry of {@code repo-ls --output=json}. */
  void list(String entry) {
    Matcher file = LISTED.matcher(entry);
    if (file.find()) {
      String name = file.group(1);
      long size = Long.parseLong(file.group(2));
      hasManifest |= name.equals(MANIFEST);
      dataFiles += name.contains("/") ? 1 : 0;
      if (name.startsWith("bundle/")) {
        bundles.put(name, size);
      } else {
        listing.add(key(name) | (size & SIZE_BITS));
      }
    }
  }

  /** Ends the listing, and returns whether it has the manifest. */
  boolean endListing() {
    sorted = listing.build().sorted().toArray();
    return hasManifest;
  }

  /** Takes one line of the manifest. */
  void expect(String line) {
    Matcher type = COMPRESSION.matcher(line);
    if (line.startsWith("[")) {
      section = line;
    } else if (section.equals("[target:file]")) {
      Matcher file = NAMED.matcher(line);
      try {
        if (file.matches()) {
          expect(file.group(1), JsonObject.parse(file.group(2).getBytes(StandardCharsets.UTF_8)));
        }
      } catch (MalformedException e) {
        understood = false;
      }
    } else if (type.matches()) {
      extension = type.group(1).equals("none") ? "" : "." + type.group(1);
    } else {
      bundled |= line.equals("backup-bundle=true");
      // It is the last line.
      complete |= line.startsWith("backrest-checksum=");
    }
  }

  private void expect(String name, JsonObject file) throws MalformedException {
    long size = file.number(file.has("repo-size") ? "repo-size" : "size");
    if (bundled && file.number("size") == 0) {
      // Only the manifest records an empty file.
      return;
    } else if (file.has("bni")) {
      String bundle = "bundle/" + file.number("bni");
      long end = size + (file.has("bno") ? file.number("bno") : 0);
      count(bundle, bundles.containsKey(bundle), bundles.getOrDefault(bundle, -1L) >= end);
      return;
    }
    String stored = name + (file.has("bim") ? ".pgbi" : extension);
    int at = Arrays.binarySearch(sorted, key(stored));
    int first = at < 0 ? -at - 1 : at;
    count(
        stored,
        first < sorted.length && (sorted[first] & ~SIZE_BITS) == key(stored),
        Arrays.binarySearch(sorted, key(stored) | (size & SIZE_BITS)) >= 0);
  }

  private void count(String name, boolean exists, boolean whole) {
    present += exists ? 1 : 0;
    if (!whole && faults++ == 0) {
      firstFault = name + (exists ? " has the wrong size" : " is missing");
    }
  }

  /** Returns false for a layout in which no file is where the manifest is taken to say. */
  boolean isUnderstood() {
    return !complete || (understood && (present > 0 || dataFiles == 0));
  }

  /** Returns what is wrong, as a phrase. */
  Optional<String> damage() {
    if (!complete) {
      return Optional.of(MANIFEST + (hasManifest ? " is incomplete" : " is missing"));
    }
    return faults == 0
        ? Optional.empty()
        : Optional.of(
            firstFault + (faults == 1 ? "" : "; %d files are affected".formatted(faults)));
  }

  private static long key(String name) {
    return (long) name.hashCode() << Integer.SIZE;
  }
}
