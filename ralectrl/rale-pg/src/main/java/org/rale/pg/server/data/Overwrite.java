package org.rale.pg.server.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;

/**
 * Takes the room for a new database from the stopped one in the data directory (P-15).
 *
 * <p>The new database is still built in another directory, and renamed when it is complete. DATA
 * only gives up its control file, tables and WAL. It keeps the configuration and the user's files,
 * which a restore with pgBackRest's --delta would delete. Each method can be repeated after a
 * crash.
 */
public record Overwrite(Host host) {

  /** Returns the locations of the tablespaces that can stay where they are, by OID. */
  public Map<String, Path> locations() throws IOException {
    DataLayout layout = host.data().layout();
    LinkedFiles linked = new LinkedFiles(host, layout.directory());
    Map<String, Path> locations = new TreeMap<>();
    for (DataLayout.Link link : layout.links()) {
      if (!link.isWal() && !layout.contains(link.target()) && !linked.isLinked(link.target())) {
        locations.put(Disk.name(link.path()), link.target());
      }
    }
    return locations;
  }

  /**
   * Fails if the new database could not have a directory for its WAL, or for one of these
   * tablespaces, given by OID.
   */
  public void requireLocations(Map<String, Path> tablespaces)
      throws IOException, OperationException {
    Locations others = new Locations(host);
    for (DataLayout.Link link : host.data().layout().links()) {
      // Other files stay, so the copy may need a directory beside this one.
      if (!Disk.list(link.target()).stream()
          .allMatch(entry -> link.owns(entry, host.data().version()))) {
        var _ = others.choose(Disk.name(link.path()), link.target());
      }
    }
    Map<String, Path> own = locations();
    for (Map.Entry<String, Path> each : tablespaces.entrySet()) {
      Path location = own.getOrDefault(each.getKey(), each.getValue());
      if (!own.containsValue(location)) {
        var _ = others.choose(each.getKey(), location);
      }
    }
  }

  /** Deletes the database. */
  public void delete() throws IOException {
    deleteLinkedExcept(Set.of());
    Disk.delete(host.data().file("base"));
  }

  /**
   * Moves the tables to a new directory, where a restore can keep the files that equal its
   * backup's.
   *
   * @param tablespaces the OIDs in that backup
   * @return those of them that stay where they are, with their locations
   */
  public Map<String, Path> moveTo(Path directory, Set<String> tablespaces) throws IOException {
    if (host.data().hasOtherVersion()) {
      delete();
    }
    Map<String, Path> staying = locations();
    staying.keySet().retainAll(tablespaces);
    deleteLinkedExcept(staying.keySet());
    Disk.createPrivate(directory);
    Disk.sync(Disk.parent(directory));
    // Without this file, pgBackRest ignores --delta.
    Disk.replace(directory.resolve("PG_VERSION"), host.version() + "\n");
    moveTables(host.data().path(), directory);
    return staying;
  }

  /**
   * Takes the tables back from an unfinished directory, so that the next attempt need not fetch
   * them again.
   */
  public void takeBack(Path directory) throws IOException {
    if (host.data().isOverwritten() && host.data().hasDatabase()) {
      moveTables(directory, host.data().path());
    }
  }

  private static void moveTables(Path from, Path to) throws IOException {
    if (Disk.exists(from.resolve("base")) && !Disk.exists(to.resolve("base"))) {
      Disk.rename(from.resolve("base"), to.resolve("base"));
    }
  }

  private void deleteLinkedExcept(Set<String> tablespaces) throws IOException {
    DataDirectory data = host.data();
    if (!data.isOverwritten()) {
      host.log().warn("overwriting " + data.path());
    }
    // The mark stops the agent, and the lack of a control file stops a start by hand.
    data.markOverwritten();
    Disk.unmark(data.file("global/pg_control"));
    LinkedFiles linked = new LinkedFiles(host, data.path());
    for (DataLayout.Link link : data.layout().links()) {
      if (!tablespaces.contains(Disk.name(link.path()))) {
        linked.clear(link.target(), entry -> link.owns(entry, data.version()));
      }
    }
    if (Files.isDirectory(data.file("pg_wal"), LinkOption.NOFOLLOW_LINKS)) {
      linked.clear(data.file("pg_wal"), DataLayout::isWalEntry);
    }
  }
}
