package org.rale.pg.server.data;

import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;

/**
 * Preserves the files in a data directory that PostgreSQL does not manage, such as logs, dumps and
 * scripts. pg_rewind and a clone would delete them, so they wait in DATA.aside meanwhile.
 */
public final class UnmanagedFiles {
  /** The names that belong to the database, including those of extensions that replicate files. */
  private static final Pattern OF_DATABASE =
      Pattern.compile(
          "PG_VERSION|base|global|pg_(commit_ts|dynshmem|logical|multixact|notify|replslot"
              + "|serial|snapshots|stat|stat_tmp|subtrans|tblspc|twophase|wal|xact)"
              + "|(backup_label|tablespace_map)(\\.old)?|backup_manifest|current_logfiles(\\.tmp)?"
              + "|postmaster\\.(pid|opts)|(standby|recovery)\\.signal|promote|logrotate"
              + "|rale-pg\\.(replaced|swapping|nonce|crashed|precaution|(site|wal)(\\.new)?)"
              + "|pg_tde|orioledb_(data|undo)");

  /** What WAL-G keeps beside the WAL, and can do without. */
  private static final Pattern DISPOSABLE = Pattern.compile("\\.wal-g|walg_data");

  private final Path data;
  private final DataLayout layout;
  private final Path aside;
  private final Path saved;

  /** Holds what is being copied or deleted, so that a part never replaces the whole. */
  private final Path partial;

  public UnmanagedFiles(Path dataDirectory) {
    this.data = Disk.real(dataDirectory);
    this.layout = new DataLayout(data);
    this.aside = Sibling.ASIDE.of(data);
    this.saved = aside.resolve("saved");
    this.partial = aside.resolve("partial");
  }

  /** Fails if {@link #setAside} could not move an entry. */
  public void requireMovable() throws IOException, OperationException {
    List<Path> mounts = layout.mounts();
    for (Path entry : entries()) {
      for (Path mount : mounts) {
        if (mount.startsWith(entry)) {
          throw Replacement.mountedInside(mount);
        }
      }
      if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS) && !Files.isWritable(entry)) {
        throw new OperationException(
            "could not preserve %s during a rewind or clone".formatted(entry),
            "move it away, or give %s write permission".formatted(Host.user()));
      }
    }
  }

  /** Returns the files that share a directory outside DATA with a tablespace or the WAL. */
  public List<Path> besideLinkedFiles() throws IOException {
    String version = Disk.read(data.resolve("PG_VERSION")).strip();
    List<Path> found = new ArrayList<>();
    for (DataLayout.Link link : layout.links()) {
      for (Path entry : Disk.list(link.target())) {
        if (!entry.startsWith(data)
            && !link.owns(entry, version)
            && !isSafeLostAndFound(entry)
            && !DISPOSABLE.matcher(Disk.name(entry)).matches()) {
          found.add(entry);
        }
      }
    }
    return found;
  }

  /**
   * Saves the files of a stopped server. Call {@link #putBack} afterwards, even if this fails.
   *
   * @param maxCopiedBytes the size below which an entry is copied instead of moved
   */
  public void setAside(long maxCopiedBytes) throws IOException {
    putBack();
    List<Path> entries = entries();
    if (!entries.isEmpty()) {
      create(aside);
      create(saved);
      create(partial);
      List<DataLayout.Link> links = layout.links();
      for (Path entry : entries) {
        save(entry, saved, links, maxCopiedBytes);
      }
    }
  }

  /**
   * pg_rewind fails halfway on a read-only file that the primary has too. The copies that are put
   * back afterwards have the original permissions.
   */
  public void makeOverwritable() throws IOException {
    List<DataLayout.Link> links = layout.links();
    for (Path entry : Disk.list(data)) {
      if (ConfigurationFiles.includes(entry)
          || (Disk.exists(saved.resolve(entry.getFileName())) && !holdsDatabase(entry, links))) {
        makeWritable(entry);
      }
    }
  }

  /** Returns the configuration files that {@link #makeOverwritable} could not change. */
  public List<Path> foreignConfiguration() throws IOException {
    List<Path> found = new ArrayList<>();
    for (Path entry : Disk.list(data)) {
      if (ConfigurationFiles.includes(entry)
          && !Files.isSymbolicLink(entry)
          && !Files.isWritable(entry)
          && !Files.getOwner(entry).equals(Files.getOwner(data))) {
        found.add(entry);
      }
    }
    return found;
  }

  private static void makeWritable(Path entry) throws IOException {
    if (Files.isRegularFile(entry, LinkOption.NOFOLLOW_LINKS)) {
      entry.toFile().setWritable(true);
    } else if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
      for (Path child : Disk.list(entry)) {
        makeWritable(child);
      }
    }
  }

  /** Whether pg_rewind could delete nothing there that fsck has recovered. */
  private static boolean isSafeLostAndFound(Path entry) {
    if (!Disk.name(entry).equals("lost+found")) {
      return false;
    }
    String[] recovered = entry.toFile().list();
    return recovered == null || recovered.length == 0;
  }

  private List<Path> entries() throws IOException {
    return Disk.list(data).stream()
        .filter(entry ->
            !OF_DATABASE.matcher(Disk.name(entry)).matches()
                && !isSafeLostAndFound(entry)
                && !ConfigurationFiles.includes(entry))
        .toList();
  }

  private void save(Path entry, Path into, List<DataLayout.Link> links, long maxCopiedBytes)
      throws IOException {
    if (links.stream().anyMatch(link -> link.owns(entry))) {
      return;
    }
    Path place = into.resolve(entry.getFileName());
    if (holdsDatabase(entry, links)) {
      create(place);
      for (Path child : Disk.list(entry)) {
        save(child, place, links, maxCopiedBytes);
      }
    } else if (roomAfterCopying(entry, maxCopiedBytes) > 0 || !tryRename(entry, place)) {
      Disk.copyInto(entry, partial);
      Disk.rename(partial.resolve(entry.getFileName()), place);
    }
  }

  /** Returns false if the paths are on different file systems, as when DATA is a mount point. */
  private static boolean tryRename(Path from, Path to) throws IOException {
    try {
      Disk.rename(from, to);
      return true;
    } catch (AtomicMoveNotSupportedException e) {
      return false;
    }
  }

  private static void create(Path directory) throws IOException {
    Disk.createPrivate(directory);
    Disk.sync(Disk.parent(directory));
  }

  /**
   * Returns what is left of a number of bytes; negative if the entry is larger, or can't be copied.
   */
  private long roomAfterCopying(Path entry, long room) throws IOException {
    if (Files.isSymbolicLink(entry)) {
      // pg_rewind fails on a link where the primary shows a directory.
      return Files.isDirectory(entry) ? -1 : room;
    } else if (!Files.isReadable(entry)
        || !Files.getOwner(entry).equals(Files.getOwner(data))
        || !(Files.isDirectory(entry) || Files.isRegularFile(entry))) {
      return -1;
    } else if (Files.isRegularFile(entry)) {
      return room - Math.max(4096, Files.size(entry));
    }
    // The original is deleted when the copy is put back.
    long left = Files.isWritable(entry) ? room : -1;
    for (Path child : Disk.list(entry)) {
      left = left < 0 ? left : roomAfterCopying(child, left);
    }
    return left;
  }

  /**
   * Puts any saved files back, in the place of the primary's files of the same names. It can be
   * repeated after a crash, and must have succeeded before PostgreSQL starts.
   */
  public void putBack() throws IOException {
    if (!Files.isDirectory(saved) || !Files.exists(data.resolve("PG_VERSION"))) {
      return;
    }
    restore(saved, data, layout.links());
    Disk.delete(partial);
    Disk.deleteEntry(saved);
    Disk.sync(aside);
    if (Disk.list(aside).isEmpty()) {
      Disk.unmark(aside);
    }
  }

  private void restore(Path from, Path into, List<DataLayout.Link> links) throws IOException {
    for (Path entry : Disk.list(from)) {
      Path place = into.resolve(entry.getFileName());
      if (links.stream().anyMatch(link -> link.owns(place))) {
        // An earlier copy brought this duplicate of a tablespace, which is in use now.
        Disk.delete(entry);
      } else if (holdsDatabase(place, links)
          && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
        restore(entry, place, links);
        Disk.deleteEntry(entry);
      } else if (holdsDatabase(place, links)) {
        Disk.rename(entry, Disk.withSuffix(place, ".kept-" + Sibling.timestamp()));
      } else {
        Disk.delete(place);
        if (!tryRename(entry, place)) {
          Disk.copyInto(entry, into);
          Disk.delete(partial);
          Disk.rename(entry, partial);
        }
      }
    }
  }

  private static boolean holdsDatabase(Path path, List<DataLayout.Link> links) {
    return links.stream().anyMatch(link -> link.target().startsWith(path));
  }
}
