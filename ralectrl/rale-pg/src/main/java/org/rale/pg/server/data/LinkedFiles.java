package org.rale.pg.server.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;

/**
 * Deletes the tablespaces and the WAL of a discarded data directory, except for what another one
 * uses.
 */
final class LinkedFiles {
  /**
   * @param version that of the database; empty if it is not known
   */
  private record Use(DataLayout.Link link, String version) {
    boolean includes(Path entry) throws IOException {
      Path same = link.target().resolve(Disk.name(entry));
      return Disk.isSame(entry, same)
          && (version.isEmpty() ? link.owns(same) : link.owns(same, version));
    }
  }

  private final DataDirectory data;
  private final Path discarded;
  private final String ownVersion;
  private final List<Use> uses = new ArrayList<>();

  LinkedFiles(Host host, Path discarded) throws IOException {
    this.data = host.data();
    this.discarded = discarded;
    this.ownVersion = Integer.toString(host.version());
    List<Path> others = new ArrayList<>(data.kept());
    others.addAll(List.of(data.path(), data.beside(Sibling.NEW)));
    others.remove(discarded);
    for (Path other : others) {
      String version = host.directory(other).version();
      new DataLayout(other).links().forEach(link -> uses.add(new Use(link, version)));
    }
  }

  /**
   * Deletes what the directory links to, and returns those locations.
   *
   * @param version that of its database. After pg_upgrade, two versions of a tablespace share one
   *     location
   */
  List<Path> clearLinks(String version) throws IOException {
    List<Path> locations = new ArrayList<>();
    for (DataLayout.Link link : new DataLayout(discarded).links()) {
      // A link to a place inside a former data directory now leads into the present one.
      if (!data.layout().contains(link.target())) {
        clear(link.target(), entry -> link.owns(entry, version));
        locations.add(link.target());
      }
    }
    return locations;
  }

  /**
   * Removes a location that was claimed for the directory, unless replay has since put a tablespace
   * there.
   */
  void release(Path location) throws IOException {
    if (data.isOverwritten() && isLinked(location)) {
      // The location was not empty when it was claimed, and may have a tablespace of another
      // version.
      clear(location, entry -> DataLayout.isTablespace(entry, ownVersion));
    } else if (Files.isDirectory(location) && !isLinked(location)) {
      clear(location, entry -> DataLayout.isWalEntry(entry) || DataLayout.isTablespace(entry));
      removeIfEmpty(location);
    }
  }

  void removeIfEmpty(Path location) throws IOException {
    if (Files.isDirectory(location, LinkOption.NOFOLLOW_LINKS) && !isLinked(location)) {
      try {
        Disk.deleteEntry(location);
      } catch (IOException e) {
        // The location has other files, or is a mount point.
      }
    }
  }

  void clear(Path location, Predicate<Path> owned) throws IOException {
    for (Path entry : Disk.list(location)) {
      if (owned.test(entry) && !isInUse(entry)) {
        Disk.delete(entry);
      }
    }
    // The only record of these files is deleted next, and may be on another disk.
    Disk.sync(location);
  }

  private boolean isInUse(Path entry) throws IOException {
    for (Use use : uses) {
      if (use.includes(entry)) {
        return true;
      }
    }
    return false;
  }

  boolean isLinked(Path location) throws IOException {
    for (Use use : uses) {
      if (Disk.isSame(location, use.link().target())) {
        return true;
      }
    }
    return false;
  }
}
