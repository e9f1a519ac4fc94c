package org.rale.pg.server.jobs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.rale.pg.server.host.Disk;
import org.rale.pg.server.host.Layout;
import org.rale.pg.server.host.Problem;

/**
 * Preserves the files in a data directory that PostgreSQL does not manage, such as logs, dumps and
 * scripts. pg_rewind and a clone would delete them, so they wait in DATA.aside meanwhile.
 */
public final class UserFiles {
  /** The names that belong to the database, including those of extensions that replicate files. */
  private static final Pattern OF_DATABASE =
      Pattern.compile(
          "PG_VERSION|base|global|pg_(commit_ts|dynshmem|logical|multixact|notify|replslot"
              + "|serial|snapshots|stat|stat_tmp|subtrans|tblspc|twophase|wal|xact)"
              + "|(backup_label|tablespace_map)(\\.old)?|backup_manifest|current_logfiles(\\.tmp)?"
              + "|postmaster\\.(pid|opts)|(standby|recovery)\\.signal|promote|logrotate"
              + "|rale-pg\\.(replaced|swapping)|pg_tde|orioledb_(data|undo)");

  /**
   * Up to this size an entry is copied, because pg_rewind may need it: a key, or an included file.
   */
  private static final long MAX_COPIED_BYTES = 1 << 20;

  private final Path data;
  private final Layout layout;
  private final Path aside;
  private final Path saved;

  public UserFiles(Path dataDirectory) {
    this.data = Disk.real(dataDirectory);
    this.layout = new Layout(data);
    this.aside = Disk.withSuffix(dataDirectory, ".aside");
    this.saved = aside.resolve("saved");
  }

  /** Saves the files of a stopped server. Call {@link #putBack} afterwards, even if this fails. */
  void setAside() throws IOException, Problem {
    putBack();
    if (!Files.exists(data.resolve("PG_VERSION"))) {
      return;
    }
    create(aside);
    create(saved);
    List<Layout.Link> links = layout.links();
    List<Path> mounts = layout.mounts();
    for (Path entry : Disk.list(data)) {
      if (!OF_DATABASE.matcher(Disk.name(entry)).matches() && !OwnFiles.includes(entry)) {
        for (Path mount : mounts) {
          if (mount.startsWith(entry)) {
            throw Replacement.mountedInside(mount);
          }
        }
        save(entry, saved, links);
      }
    }
  }

  private void save(Path entry, Path into, List<Layout.Link> links) throws IOException {
    if (links.stream().anyMatch(link -> link.owns(entry))) {
      return;
    }
    Path place = into.resolve(entry.getFileName());
    if (holdsDatabase(entry, links)) {
      create(place);
      for (Path child : Disk.list(entry)) {
        save(child, place, links);
      }
    } else if (roomAfterCopying(entry, MAX_COPIED_BYTES) >= 0) {
      // A partial copy must never replace the original.
      Path partial = aside.resolve("partial");
      Disk.createPrivate(partial);
      Disk.copyInto(entry, partial);
      Disk.rename(partial.resolve(entry.getFileName()), place);
    } else {
      Disk.rename(entry, place);
    }
  }

  private static void create(Path directory) throws IOException {
    Disk.createPrivate(directory);
    Disk.sync(Disk.parent(directory));
  }

  /**
   * Returns what is left of a number of bytes; negative if the entry is larger, or can't be copied.
   */
  private static long roomAfterCopying(Path entry, long room) throws IOException {
    if (Files.isSymbolicLink(entry)) {
      return room;
    } else if (!Files.isReadable(entry)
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
    Disk.delete(aside.resolve("partial"));
    Files.delete(saved);
    Disk.sync(aside);
    if (Disk.list(aside).isEmpty()) {
      Disk.unmark(aside);
    }
  }

  private static void restore(Path from, Path into, List<Layout.Link> links) throws IOException {
    for (Path entry : Disk.list(from)) {
      Path place = into.resolve(entry.getFileName());
      if (links.stream().anyMatch(link -> link.owns(place))) {
        // An earlier copy brought this duplicate of a tablespace, which is in use now.
        Disk.delete(entry);
      } else if (holdsDatabase(place, links)
          && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
        restore(entry, place, links);
        Files.delete(entry);
      } else if (holdsDatabase(place, links)) {
        Disk.rename(entry, Disk.withSuffix(place, ".kept-" + Divergence.timestamp()));
      } else {
        Disk.delete(place);
        Disk.rename(entry, place);
      }
    }
  }

  private static boolean holdsDatabase(Path path, List<Layout.Link> links) {
    return links.stream().anyMatch(link -> link.target().startsWith(path));
  }
}
