package org.rale.pg.server.jobs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.pg.cluster.Text;
import org.rale.pg.server.host.DataDirectory;
import org.rale.pg.server.host.Disk;
import org.rale.pg.server.host.Host;
import org.rale.pg.server.host.Problem;
import org.rale.pg.server.host.Runner;

/**
 * Replaces the data directory in a way that survives a crash.
 *
 * <p>The new database is built in DATA.new. The file DATA.making shows that rale-pg created it, and
 * lists the directories outside it that were claimed for pg_wal and tablespaces. The old directory
 * becomes DATA.replaced, which is removed once the new data have proved good, or DATA.kept-TIME,
 * which rale-pg never removes.
 */
public final class Replacement {
  /** Marks a kept directory until the new one has taken its name. */
  private static final String SWAPPING_MARK = "rale-pg.swapping";

  private static final Pattern WAL_ENTRY =
      Pattern.compile("[0-9A-F]{8}.*|archive_status|summaries|xlogtemp\\..*");

  private final Host host;
  private final DataDirectory data;
  private final Path fresh;
  private final Path making;
  private final Path replaced;

  public Replacement(Host host) {
    this.host = host;
    this.data = host.data();
    this.fresh = data.beside(".new");
    this.making = data.beside(".making");
    this.replaced = data.beside(".replaced");
  }

  /** Puts the old directory back if a crash came between the two renames. */
  public void recover() throws IOException {
    Path old = isRemovable() && Files.exists(replaced.resolve("PG_VERSION")) ? replaced : null;
    List<Path> swapping = new ArrayList<>(data.kept());
    swapping.removeIf(kept -> !Files.exists(kept.resolve(SWAPPING_MARK)));
    if (!swapping.isEmpty()) {
      old = swapping.get(swapping.size() - 1);
    }
    if (!Disk.exists(fresh)) {
      // A DATA.new that appears later is not ours.
      Files.deleteIfExists(making);
    } else if (old != null && !Disk.exists(data.path()) && Files.exists(making)) {
      host.log("a clone was interrupted: " + old + " is " + data.path() + " again");
      Disk.rename(old, data.path());
    }
    swapping.add(data.path());
    for (Path directory : swapping) {
      if (Files.exists(directory.resolve(SWAPPING_MARK))) {
        Disk.unmark(directory.resolve(SWAPPING_MARK));
      }
    }
  }

  /** Returns whether there is a DATA.replaced that rale-pg has created. */
  public boolean isRemovable() {
    return Files.exists(replaced.resolve(DataDirectory.REPLACED_MARK));
  }

  /** Removes DATA.replaced, and what only it links to. This may take long. */
  public synchronized void removeReplaced() throws IOException {
    if (!isRemovable()) {
      return;
    }
    Path mark = replaced.resolve(DataDirectory.REPLACED_MARK);
    String recorded = Disk.read(mark).strip();
    String version = Text.number(recorded) > 0 ? recorded : Integer.toString(host.version());
    // Without this file, recover() does not take the remainder for a database.
    Disk.unmark(replaced.resolve("PG_VERSION"));
    Set<Path> unused = linkedFrom(replaced);
    unused.removeAll(linkedFrom(data.path()));
    unused.removeAll(linkedFrom(fresh));
    for (Path directory : unused) {
      clear(directory, version);
    }
    for (Path entry : Disk.list(replaced)) {
      if (!entry.equals(mark)) {
        Disk.delete(entry);
      }
    }
    Disk.delete(replaced);
  }

  /** Checks that the swap will be possible, clears an earlier attempt, and returns DATA.new. */
  synchronized Path begin(boolean keep) throws IOException, Problem {
    requireSwappable(keep);
    if (Disk.exists(fresh) && !Files.exists(making)) {
      throw inTheWay(fresh);
    }
    Disk.delete(fresh);
    // Since that attempt, replay may have created a tablespace in a directory that it had claimed.
    Set<Path> inUse = linkedFrom(data.path());
    for (Path kept : data.kept()) {
      inUse.addAll(linkedFrom(kept));
    }
    for (String claimed : Disk.read(making).lines().filter(l -> l.startsWith("/")).toList()) {
      if (!inUse.contains(Disk.real(Path.of(claimed)))) {
        clear(Path.of(claimed), "\\d+");
      }
    }
    Disk.replace(making, "");
    return fresh;
  }

  /**
   * Claims an empty directory for pg_wal or a tablespace: this one, or one beside it. For a mount
   * point it is one below, which is on the same disk.
   */
  Path claimNear(Path wanted) throws IOException, Problem {
    Path other =
        isMountPoint(wanted)
            ? wanted.resolve("rale-pg")
            : Path.of(wanted.toString().replaceFirst("\\.clone$", ""));
    List<Path> candidates =
        Stream.of(wanted, other, Disk.withSuffix(other, ".clone")).distinct().toList();
    for (Path candidate : candidates) {
      String[] names = Disk.exists(candidate) ? candidate.toFile().list() : new String[0];
      if (names != null && Set.of("lost+found").containsAll(List.of(names))) {
        if (!candidate.toFile().mkdirs() && !Files.isWritable(candidate)) {
          throw new Problem(
              "the clone needs the directory %s: create it, and let %s write there"
                  .formatted(candidate, Host.user()));
        }
        Disk.replace(making, Disk.read(making) + candidate + "\n");
        return candidate;
      }
    }
    throw new Problem(
        "the clone needs one of these directories empty; move away what no database uses: "
            + candidates.stream().map(Path::toString).collect(Collectors.joining(", ")));
  }

  /** Makes DATA.new the data directory. */
  synchronized void finish(boolean keep) throws IOException, Problem {
    requireSwappable(keep);
    Path kept = keep && data.hasDatabase() ? data.beside(".kept-" + Divergence.timestamp()) : null;
    data.leaveStandbySignal();
    if (kept != null) {
      Disk.mark(data.file(SWAPPING_MARK));
      Disk.rename(data.path(), kept);
    } else if (data.hasDatabase()) {
      removeReplaced();
      Disk.replace(data.file(DataDirectory.REPLACED_MARK), data.version());
      Disk.rename(data.path(), replaced);
    } else if (Disk.exists(data.path())) {
      Files.deleteIfExists(data.file(DataDirectory.REPLACED_MARK));
      Files.delete(data.path());
    }
    try {
      // The claimed directories belong to the database from now on.
      Disk.replace(making, "");
      Disk.rename(fresh, data.path());
    } finally {
      recover();
    }
    if (kept != null) {
      host.log("the previous data are kept in " + kept);
    }
  }

  private void requireSwappable(boolean keep) throws IOException, Problem {
    Path path = data.path();
    Path file = host.settings().file();
    if (Files.isSymbolicLink(path)) {
      throw new Problem(
          "%s is a link, which a clone would replace: set data_directory to %s in %s"
              .formatted(path, Disk.real(path), file));
    }
    if (isMountPoint(path)) {
      throw new Problem(
          "%s is a mount point, which can't be renamed: set data_directory to %s/data in %s"
              .formatted(path, path, file));
    }
    data.requireDatabaseOrEmpty();
    if (!keep && Disk.exists(replaced) && !isRemovable()) {
      throw inTheWay(replaced);
    }
    if (!Files.isWritable(Disk.parent(path))) {
      throw new Problem(
          "nothing can be renamed in %s: let %s write there"
              .formatted(Disk.parent(path), Host.user()));
    }
  }

  private boolean isMountPoint(Path path) throws IOException {
    return Files.isDirectory(path)
        && new Runner(host).run(30, "mountpoint", "-q", path.toString()).succeeded();
  }

  private static Problem inTheWay(Path path) {
    return new Problem(path + " is in the way, and rale-pg did not create it: move it away");
  }

  private static Set<Path> linkedFrom(Path directory) throws IOException {
    List<Path> links = new ArrayList<>(Disk.list(directory.resolve("pg_tblspc")));
    links.add(directory.resolve("pg_wal"));
    Set<Path> targets = new HashSet<>();
    for (Path link : links) {
      if (Files.isSymbolicLink(link) && Files.exists(link)) {
        targets.add(link.toRealPath());
      }
    }
    return targets;
  }

  /** Removes WAL, and tablespaces whose version matches a pattern. Everything else stays. */
  private static void clear(Path directory, String version) throws IOException {
    for (Path entry : Disk.list(directory)) {
      String name = Disk.name(entry);
      if (WAL_ENTRY.matcher(name).matches() || name.matches("PG_" + version + "_\\d+")) {
        Disk.delete(entry);
      }
    }
    if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
      // This fails if it has other files or is a mount point.
      var unused = directory.toFile().delete();
    }
  }
}
