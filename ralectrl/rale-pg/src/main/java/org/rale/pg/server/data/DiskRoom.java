package org.rale.pg.server.data;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.rale.agentkeys.Text;

/** Decides whether a second database fits beside the running one. It is pure. */
final class DiskRoom {
  /** The free space that the running server keeps for itself. */
  static final long RESERVE = 256 << 20;

  /**
   * @param fileSystem equal for the directories that share their free space
   * @param free in bytes
   */
  record Place(Path directory, Object fileSystem, long free) {}

  /**
   * @param bytes empty if the server lacks this tablespace, since a backup does not say how large
   *     each is
   */
  record Tablespace(Place place, OptionalLong bytes) {}

  private DiskRoom() {}

  /**
   * Returns which file system can't spare its share of a database of so many bytes, and keep the
   * reserve.
   */
  static Optional<String> shortage(
      long bytes, long reserve, Place data, List<Tablespace> tablespaces) {
    Map<Object, Long> shares = new HashMap<>();
    for (Tablespace each : tablespaces) {
      Place place = each.place();
      if (each.bytes().isPresent()) {
        long needed =
            reserve + shares.merge(place.fileSystem(), each.bytes().getAsLong(), Long::sum);
        if (place.free() < needed) {
          return shortageAt(place, needed);
        }
      }
    }
    // A file system with only tablespaces of unknown size is taken to be filled by them.
    for (Tablespace each : tablespaces) {
      shares.putIfAbsent(each.place().fileSystem(), each.place().free() - reserve);
    }
    shares.remove(data.fileSystem());
    return shortageAt(
        data,
        reserve + Math.max(0, bytes - shares.values().stream().mapToLong(Long::longValue).sum()));
  }

  /** Returns whether work that has begun must be given up. */
  static boolean isExhausted(long free) {
    return free < RESERVE / 2;
  }

  private static Optional<String> shortageAt(Place place, long needed) {
    return place.free() >= needed
        ? Optional.empty()
        : Optional.of(
            "%s of disk space is needed, but %s has only %s free"
                .formatted(Text.size(needed), place.directory(), Text.size(place.free())));
  }
}
