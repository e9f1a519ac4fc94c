package org.rale.pg.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Age;

/**
 * Where the database in a data directory keeps its tablespaces and its WAL.
 *
 * @param directory the data directory, or a copy of it; it need not exist
 */
public record DataLayout(Path directory) {
  private static final Pattern TABLESPACE = Pattern.compile("PG_\\d+_\\d+");
  private static final Pattern WAL =
      Pattern.compile(
          "[0-9A-F]{24}(\\.partial|\\.[0-9A-F]{8}\\.backup)?|[0-9A-F]{8}\\.history"
              + "|archive_status|summaries|xlogtemp\\.\\d+|RECOVERYXLOG|RECOVERYHISTORY");
  private static final Pattern MOUNT_ESCAPE = Pattern.compile("\\\\([0-7]{3})");

  /** A symbolic link for pg_wal or a tablespace, and the real path that it leads to. */
  public record Link(Path path, Path target) {
    public boolean isWal() {
      return Disk.name(path).equals("pg_wal");
    }

    /**
     * Returns whether PostgreSQL created this entry of the target, which may have other files too.
     */
    public boolean owns(Path entry) {
      return Disk.parent(entry).equals(target)
          && (isWal() ? isWalEntry(entry) : isTablespace(entry));
    }

    /** Like {@link #owns(Path)}, but false for the tablespace of another major version. */
    public boolean owns(Path entry, String version) {
      return owns(entry) && (isWal() || isTablespace(entry, version));
    }
  }

  /** Returns whether this is the name of a tablespace's directory for some major version. */
  public static boolean isTablespace(Path entry) {
    return TABLESPACE.matcher(Disk.name(entry)).matches();
  }

  public static boolean isTablespace(Path entry, String version) {
    return isTablespace(entry) && Disk.name(entry).startsWith("PG_" + version + "_");
  }

  /** Returns whether PostgreSQL uses this name in pg_wal. */
  public static boolean isWalEntry(Path entry) {
    return WAL.matcher(Disk.name(entry)).matches();
  }

  /**
   * Returns the links whose targets exist. A target inside the directory begins with its real path.
   */
  public List<Link> links() throws IOException {
    List<Path> paths = new ArrayList<>(Disk.list(directory.resolve("pg_tblspc")));
    paths.removeAll(paths.stream().map(Disk::temporary).toList());
    paths.add(directory.resolve("pg_wal"));
    List<Link> links = new ArrayList<>();
    for (Path path : paths) {
      if (Files.isSymbolicLink(path) && Files.exists(path)) {
        Path target = path.toRealPath();
        Path alias = aliasAbove(target);
        links.add(
            new Link(
                path,
                alias == null ? target : Disk.real(directory).resolve(alias.relativize(target))));
      }
    }
    return links;
  }

  /** Returns the links that lead into or through a directory, and so break when it is renamed. */
  public List<Link> linksInto(DataLayout other) throws IOException {
    List<Link> found = new ArrayList<>();
    for (Link link : links()) {
      Path written = link.path().resolveSibling(Files.readSymbolicLink(link.path())).normalize();
      if (other.contains(link.target()) || other.contains(written)) {
        found.add(link);
      }
    }
    return found;
  }

  /** Makes the links independent of the directory's name. */
  void makeLinksMovable() throws IOException {
    for (Link link : linksInto(this)) {
      Path target = link.target();
      Disk.relink(
          link.path(),
          contains(target) ? Disk.real(Disk.parent(link.path())).relativize(target) : target);
    }
  }

  /**
   * Completes {@link DataDirectory#moveTo}. A tablespace with a relative location could not be
   * cloned.
   */
  public void makeLinksAbsolute() throws IOException {
    for (Link link : linksInto(this)) {
      Disk.relink(link.path(), link.target());
    }
  }

  /**
   * Returns whether a path lies in the directory, even if it gets there by a link or a bind mount.
   */
  public boolean contains(Path path) throws IOException {
    return aliasAbove(path) != null;
  }

  private @Nullable Path aliasAbove(Path path) throws IOException {
    for (Path above = path; above != null; above = above.getParent()) {
      if (Disk.isSame(above, directory)
          || (Disk.name(above).equals(Disk.name(directory))
              && Disk.isSame(Disk.parent(above), Disk.parent(directory)))) {
        return above;
      }
    }
    return null;
  }

  /** Returns the mount points below the directory. */
  public List<Path> mounts() {
    Path real = Disk.real(directory);
    List<Path> mounts = new ArrayList<>();
    for (String line : Disk.read(Path.of("/proc/self/mountinfo")).lines().toList()) {
      String[] fields = line.split(" ");
      String name =
          MOUNT_ESCAPE
              .matcher(fields.length > 4 ? fields[4] : "")
              .replaceAll(octal ->
                  Matcher.quoteReplacement(
                      Character.toString(Integer.parseInt(octal.group(1), 8))));
      if (name.startsWith(real + "/")) {
        mounts.add(Path.of(name));
      }
    }
    return mounts;
  }

  /** Returns whether the tablespace with this OID has a directory for the database's version. */
  public boolean hasTablespace(String oid) throws IOException {
    String version = Disk.read(directory.resolve("PG_VERSION")).strip();
    Path location = directory.resolve("pg_tblspc").resolve(oid);
    return Files.isDirectory(location)
        && Disk.list(location).stream().anyMatch(entry -> isTablespace(entry, version));
  }

  /**
   * Returns when a tablespace was last created or dropped; empty if none was since this directory
   * was initialized, cloned, rewound or restored.
   */
  public Optional<Instant> tablespacesChanged() {
    // initdb writes the first file after pg_tblspc, and the first start of a copy renames the
    // second.
    return Optional.of(time("pg_tblspc", "lastModifiedTime"))
        .filter(changed -> follows(changed, time("PG_VERSION", "lastModifiedTime")))
        .filter(changed -> follows(changed, time("backup_label.old", "unix:ctime")));
  }

  /**
   * A file that was made while the clock was ahead must not hide the changes since its correction.
   */
  private static boolean follows(Instant changed, Instant made) {
    Instant now = Instant.now();
    return changed.isAfter(made)
        || (Age.of(made, now).isInFuture() && !Age.of(changed, now).isInFuture());
  }

  private Instant time(String file, String attribute) {
    try {
      return ((FileTime) Files.getAttribute(directory.resolve(file), attribute)).toInstant();
    } catch (IOException e) {
      return Instant.MIN;
    }
  }

  /** Returns the first part of the database that is missing, such as "pg_wal"; empty if none is. */
  public String missingPart() throws IOException {
    for (String part : List.of("PG_VERSION", "global/pg_control", "base", "pg_wal")) {
      if (!Files.exists(directory.resolve(part))) {
        return part;
      }
    }
    for (Path link : Disk.list(directory.resolve("pg_tblspc"))) {
      if (Files.isSymbolicLink(link) && !hasTablespace(Disk.name(link))) {
        return "tablespace " + Disk.name(link) + " in " + Files.readSymbolicLink(link);
      }
    }
    return "";
  }
}
