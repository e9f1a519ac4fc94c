package org.rale.pg.server.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;

/**
 * Chooses the directories for the tablespaces and the WAL of one copy. None lies inside a data
 * directory, where a clone or pg_rewind would delete it.
 */
public final class Locations {
  private final Host host;
  private final Set<Path> chosen = new HashSet<>();

  public Locations(Host host) {
    this.host = host;
  }

  /**
   * Creates or finds an empty directory: the wanted one, or one beside it. For a mount point it is
   * one below, which is on the same disk.
   *
   * @param link pg_wal, or the OID of a tablespace
   */
  public Path choose(String link, Path location) throws IOException, OperationException {
    Path wanted = location;
    if (isInDataDirectory(Disk.real(location))) {
      wanted =
          link.equals("pg_wal")
              ? Sibling.WAL.of(host.data().place())
              : Sibling.TABLESPACE.of(host.data().place(), link);
    } else if (isInDataDirectory(location)) {
      wanted = Disk.real(location);
    }
    Path other =
        isMountPoint(host, wanted)
            ? wanted.resolve("rale-pg")
            : Path.of(wanted.toString().replaceFirst("\\.clone$", ""));
    List<Path> candidates =
        Stream.of(wanted, other, Disk.withSuffix(other, ".clone")).distinct().toList();
    for (Path candidate : candidates) {
      String[] names = Disk.exists(candidate) ? candidate.toFile().list() : new String[0];
      if (names != null
          && Set.of("lost+found").containsAll(List.of(names))
          && chosen.add(candidate)) {
        if (!Disk.provide(candidate)) {
          throw new OperationException(
              "the clone needs the directory %s".formatted(candidate),
              "create it, and give %s write permission".formatted(Host.user()));
        }
        Disk.sync(Disk.parent(candidate));
        return candidate;
      }
    }
    throw new OperationException(
        "the clone needs one of these directories empty",
        "move away what no database uses: "
            + candidates.stream().map(Path::toString).collect(Collectors.joining(", ")));
  }

  /**
   * Chooses a new target for each link of a database that leads into or through its own directory.
   */
  public Map<DataLayout.Link, Path> outsideOf(DataLayout layout)
      throws IOException, OperationException {
    Map<DataLayout.Link, Path> targets = new LinkedHashMap<>();
    for (DataLayout.Link link : layout.linksInto(layout)) {
      Path target = link.target();
      targets.put(link, layout.contains(target) ? choose(Disk.name(link.path()), target) : target);
    }
    return targets;
  }

  /** Moves the files behind links of a stopped database. A crash meanwhile leaves it unusable. */
  public void move(Map<DataLayout.Link, Path> targets) throws IOException {
    for (Map.Entry<DataLayout.Link, Path> each : targets.entrySet()) {
      DataLayout.Link link = each.getKey();
      Path location = each.getValue();
      if (!location.equals(link.target())) {
        Disk.createPrivate(location);
        for (Path entry : Disk.list(link.target())) {
          if (link.owns(entry)) {
            Disk.rename(entry, location.resolve(entry.getFileName()));
          }
        }
        host.log()
            .info(link.target() + " lies inside the data directory, and is moved to " + location);
      }
      Disk.relink(link.path(), location);
    }
  }

  private boolean isInDataDirectory(Path path) throws IOException {
    for (Path above = path; above != null; above = above.getParent()) {
      if (Files.exists(above.resolve("global/pg_control"))) {
        return true;
      }
    }
    return host.data().layout().contains(path);
  }

  static boolean isMountPoint(Host host, Path path) throws IOException {
    return Files.isDirectory(path)
        && new Runner(host).run(30, "mountpoint", "-q", path.toString()).succeeded();
  }
}
