package org.rale.pg.host;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.pg.config.Sibling;
import org.rale.pg.rules.model.Data;

/**
 * The data directory, and the marks that record what its database has been. The marks lie beside
 * it, where pg_rewind and pg_basebackup don't copy or remove them. It is thread-safe.
 */
public final class DataDirectory {
  /** The file that PostgreSQL serves to the other site. It exists only while the server runs. */
  public static final String SITE_REPORT = "rale-pg.site";

  /** The deepest files are pg_tblspc/OID/VERSION/DATABASE/RELATION. */
  private static final int MAX_DEPTH = 5;

  /** The file that marks a directory as replaced by a clone, and so as rale-pg's to remove. */
  public static final String REPLACED_MARK = "rale-pg.replaced";

  /** Marks a kept directory in which no commit was found that the primary lacks. */
  public static final String PRECAUTION_MARK = "rale-pg.precaution";

  /**
   * Names the timeline on which a primary has crashed. It describes the files, so it lies among
   * them, and it lapses when they leave that timeline.
   */
  private static final String CRASHED_MARK = "rale-pg.crashed";

  private static final String OVERWRITTEN = "version=1 in-place=true\n";

  private static final int MAX_LINKS = 40;

  /** A clone renames directories, so these must be on the file system of the data. */
  private static final Set<Sibling> OF_CLONE =
      EnumSet.of(Sibling.NEW, Sibling.MAKING, Sibling.REPLACED);

  private final Host host;
  private final Path path;
  private final AutoConf autoConf;
  private byte[] controlBytes = new byte[0];
  private @Nullable ControlFile control;

  DataDirectory(Host host, Path path) {
    this.host = host;
    this.path = path;
    this.autoConf = new AutoConf(path);
  }

  public Path path() {
    return path;
  }

  public Path file(String name) {
    return path.resolve(name);
  }

  /** Returns the directory itself if {@link #path} is a link to it, even while it is renamed. */
  public Path place() {
    Path place = path;
    try {
      for (int links = 0; links < MAX_LINKS && Files.isSymbolicLink(place); links++) {
        Path target = place.resolveSibling(Files.readSymbolicLink(place));
        place = Disk.real(Disk.parent(target)).resolve(Disk.name(target));
      }
    } catch (IOException e) {
      // The link has just been removed.
    }
    return place;
  }

  public Path beside(Sibling sibling) {
    return sibling.of(OF_CLONE.contains(sibling) ? place() : path);
  }

  public boolean has(Sibling sibling) {
    return beside(sibling).toFile().exists();
  }

  public DataLayout layout() {
    return new DataLayout(path);
  }

  public AutoConf autoConf() {
    return autoConf;
  }

  public ResetTrace resetTrace() {
    return new ResetTrace(this);
  }

  public boolean hasDatabase() {
    return Files.isRegularFile(file("PG_VERSION"));
  }

  /** Returns the major version of the database, such as "15". */
  public String version() {
    return Disk.read(file("PG_VERSION")).strip();
  }

  /** Returns whether the programs in bin_directory can't read the database. */
  public boolean hasOtherVersion() {
    return !version().equals(Integer.toString(host.version()));
  }

  /** Fails if the directory has no database, but is not empty or can't be read. */
  public void requireDatabaseOrEmpty() throws OperationException {
    if (hasDatabase() || Files.notExists(path, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    String[] names = path.toFile().list();
    if (names == null) {
      throw new OperationException(
          "could not read the directory %s".formatted(path),
          "check the disk, the permissions, and data_directory in %s"
              .formatted(host.settings().file()));
    }
    if (!Set.of(REPLACED_MARK).containsAll(List.of(names))) {
      throw new OperationException(
          "%s is not empty, but contains no database".formatted(path),
          "correct data_directory in %s, or empty the directory".formatted(host.settings().file()));
    }
  }

  /** Returns the control file. pg_controldata runs only if the file has changed. */
  public synchronized ControlFile control() throws IOException, OperationException {
    byte[] bytes = readControl(path);
    if (!Arrays.equals(bytes, controlBytes)) {
      if (hasOtherVersion()) {
        control = ControlFile.parseHeader(bytes);
      } else {
        Runner.Output output =
            new Runner(host).run(30, host.program("pg_controldata"), "-D", path.toString());
        if (!output.succeeded()) {
          throw new OperationException(
              "pg_controldata could not read %s (%s)".formatted(path, output.error()),
              "check the disk and bin_directory");
        }
        control = ControlFile.parse(output.lines());
      }
      // A read during PostgreSQL's write may be torn, and must not be remembered.
      controlBytes = Arrays.equals(bytes, readControl(path)) ? bytes : new byte[1];
    }
    if (control == null) {
      throw new OperationException(
          file("global/pg_control") + " is missing or damaged",
          "restore it, or, if another server has the data, move " + path + " away to get a clone");
    }
    return control;
  }

  /** Returns the system identifier of the database in any directory; empty if there is none. */
  public static String system(Path directory) throws IOException {
    ControlFile header = ControlFile.parseHeader(readControl(directory));
    return header == null ? "" : header.system();
  }

  /**
   * Returns whether the directory is a copy of a primary's that recovery has not yet taken over.
   */
  public boolean isFreshCopy(ControlFile control) {
    return Files.exists(file("backup_label"))
        || Disk.read(beside(Sibling.COPIED)).equals(identify(control));
  }

  /** Returns the role of stopped data. */
  public Data.Role role(ControlFile control) {
    return role(
        wasWritten(control) && !Disk.read(beside(Sibling.PROMOTED)).equals(identify(control)));
  }

  /**
   * Returns the role of the data. {@link Data.Role#UNMANAGED} is recorded, because a start as a
   * standby removes the evidence from the control file.
   *
   * @param written whether they are known to have accepted writes since they were last a standby
   */
  public Data.Role role(boolean written) {
    if (has(Sibling.INCOMPLETE)) {
      return Data.Role.HALF_REWOUND;
    }
    if (resetTrace().isRecorded()) {
      return Data.Role.RESET;
    }
    if (has(Sibling.UNMANAGED)) {
      return Data.Role.UNMANAGED;
    }
    File promoted = beside(Sibling.PROMOTED).toFile();
    if (promoted.exists() && (!written || promoted.length() == 0)) {
      return Data.Role.PRIMARY;
    }
    if (!written) {
      return Data.Role.STANDBY;
    }
    try {
      Disk.mark(beside(Sibling.UNMANAGED));
    } catch (IOException e) {
      // The evidence remains until the next start, which fails without this mark.
    }
    return Data.Role.UNMANAGED;
  }

  /**
   * Prepares a start as a standby. A former primary's last checkpoint is noted in DATA.promoted, so
   * that later writes are known to have been made without an agent.
   */
  public void markStarting(ControlFile control) throws IOException {
    Data.Role role = role(control);
    markIfCrashed(control);
    if (role == Data.Role.UNMANAGED) {
      Disk.mark(beside(Sibling.UNMANAGED));
    } else if (role == Data.Role.PRIMARY) {
      markManaged(control);
    }
    leaveStandbySignal();
  }

  /** Records that a former primary has written nothing so far for which no agent answers. */
  public void markManaged(ControlFile control) throws IOException {
    Disk.replace(beside(Sibling.PROMOTED), wasWritten(control) ? identify(control) : "standby\n");
    Disk.unmark(beside(Sibling.UNMANAGED));
  }

  /** Must precede a recovery, which removes the evidence from the control file. */
  public void markIfCrashed(ControlFile control) throws IOException {
    if (showsCrash(control)) {
      Disk.replace(file(CRASHED_MARK), crashOn(control.timeline()));
    }
  }

  /** Returns whether the control file of a stopped server is that of a crashed primary. */
  public boolean showsCrash(ControlFile control) {
    return wasWritten(control) && control.state() != ControlFile.State.SHUT_DOWN;
  }

  /** Returns whether {@link #markIfCrashed} has recorded a crash on this timeline. */
  public boolean hasCrashedOn(long timeline) {
    return Disk.read(file(CRASHED_MARK)).equals(crashOn(timeline));
  }

  /** Returns whether a crash on any timeline is recorded. */
  public boolean hasCrashMark() {
    return Files.exists(file(CRASHED_MARK));
  }

  /** Must precede any further writes on the timeline of the crash. */
  public void forgetCrash() throws IOException {
    Disk.unmark(file(CRASHED_MARK));
  }

  private static String crashOn(long timeline) {
    return "version=1 timeline=" + timeline + "\n";
  }

  /** Returns whether the control file was last written by a primary in this directory. */
  public boolean wasWritten(ControlFile control) {
    return !control.state().isStandby() && !isFreshCopy(control);
  }

  /** Records that the server is about to accept writes. */
  public void markPrimary() throws IOException {
    Disk.overwrite(beside(Sibling.PROMOTED), "");
    Disk.sync(beside(Sibling.PROMOTED));
    Disk.sync(Disk.parent(path));
    Disk.unmark(beside(Sibling.UNMANAGED));
    Disk.unmark(beside(Sibling.COPIED));
    resetTrace().accept();
  }

  /** Records that the directory has nothing that the primary lacks. */
  public void markStandby() throws IOException {
    Disk.unmark(beside(Sibling.UNMANAGED));
    Disk.unmark(beside(Sibling.PROMOTED));
    forgetCrash();
  }

  /**
   * Records that the directory was cloned or rewound. The control file may still be a primary's:
   * after a snapshot was restored, or if pg_rewind had nothing to do. The mark lapses with the next
   * checkpoint.
   */
  public void markCopied() throws IOException, OperationException {
    leaveStandbySignal();
    // pg_rewind copies this file if the primary has it.
    Disk.unmark(file("recovery.signal"));
    ControlFile current = control();
    if (wasWritten(current)) {
      Disk.replace(beside(Sibling.COPIED), identify(current));
    }
    resetTrace().markCopied();
    markStandby();
    markComplete();
  }

  /** Records that the data must not be started, until {@link #markComplete}. */
  public void markIncomplete() throws IOException {
    Disk.mark(beside(Sibling.INCOMPLETE));
  }

  /** Like {@link #markIncomplete}, and allows any later clone to overwrite them. */
  public void markOverwritten() throws IOException {
    Disk.replace(beside(Sibling.INCOMPLETE), OVERWRITTEN);
  }

  public boolean isOverwritten() {
    return has(Sibling.INCOMPLETE) && Disk.read(beside(Sibling.INCOMPLETE)).startsWith(OVERWRITTEN);
  }

  /** Records why an overwritten database has not returned, until the next attempt to replace it. */
  public void markNotRecovered(String reason) throws IOException {
    Disk.replace(beside(Sibling.INCOMPLETE), OVERWRITTEN + reason);
  }

  /** Returns the reason given to {@link #markNotRecovered}; otherwise empty. */
  public String whyNotRecovered() {
    String mark = Disk.read(beside(Sibling.INCOMPLETE));
    return mark.startsWith(OVERWRITTEN) ? mark.substring(OVERWRITTEN.length()) : "";
  }

  /** Returns whether there is a database that no clone, rewind or restore has begun to change. */
  public boolean isIntact() {
    return !has(Sibling.INCOMPLETE) && Files.exists(file("global/pg_control"));
  }

  public void markComplete() throws IOException {
    Disk.unmark(beside(Sibling.INCOMPLETE));
  }

  /**
   * Renames a stopped database, whose links work at every moment. Call {@link
   * DataLayout#makeLinksAbsolute} next.
   */
  public void moveTo(Path target) throws IOException {
    leaveStandbySignal();
    layout().makeLinksMovable();
    Disk.rename(place(), target);
  }

  /** Makes the next start yield a standby, no matter who starts PostgreSQL. */
  public void leaveStandbySignal() throws IOException {
    if (hasDatabase()) {
      Disk.mark(file("standby.signal"));
    }
  }

  /**
   * Removes the lock files that a crash has left. PostgreSQL would not start if one is torn, or if
   * another process now has the ID in it. No process of this directory may be left; PostgreSQL
   * checks that again by its shared memory.
   */
  public void removeLockFiles() throws IOException {
    Disk.deleteEntry(file("postmaster.pid"));
    Path socketLock = Disk.withSuffix(host.socket(), ".lock");
    String[] lines = Disk.read(socketLock).split("\n", 3);
    // The second line is the data directory, which may be that of another server.
    if (Files.isReadable(socketLock) && (lines.length < 3 || lines[1].equals(path.toString()))) {
      Disk.deleteEntry(socketLock);
    }
  }

  /** Takes away the permissions with which PostgreSQL would refuse to start. */
  public void restrictPermissions() throws IOException {
    Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(path);
    if (permissions.retainAll(PosixFilePermissions.fromString("rwxr-x---"))) {
      Files.setPosixFilePermissions(path, permissions);
      host.log().info("restricted the permissions of " + path + ", as PostgreSQL requires");
    }
  }

  /** Returns whether any relation has an initialization fork. It reads every directory. */
  public boolean hasUnloggedRelations() throws IOException {
    return hasInitFork(file("base"), 2) || hasInitFork(file("pg_tblspc"), 4);
  }

  /** Like {@link #hasUnloggedRelations()}, for the database with this OID. */
  public boolean hasUnloggedRelations(String database) throws IOException {
    List<Path> parents = new ArrayList<>(List.of(file("base")));
    for (Path tablespace : Disk.list(file("pg_tblspc"))) {
      parents.addAll(Disk.list(tablespace));
    }
    for (Path parent : parents) {
      if (Files.isDirectory(parent.resolve(database)) && hasInitFork(parent.resolve(database), 1)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the directories that clones have replaced, and that only an administrator removes. */
  public List<Path> kept() throws IOException {
    List<Path> kept = new ArrayList<>();
    for (Path name : Stream.of(path, place()).distinct().toList()) {
      String prefix = Disk.name(Sibling.KEPT.of(name));
      if (name.equals(path) || Files.isReadable(Disk.parent(name))) {
        Disk.list(Disk.parent(name)).stream()
            .filter(entry -> Disk.name(entry).startsWith(prefix))
            .forEach(kept::add);
      }
    }
    return kept;
  }

  private static boolean hasInitFork(Path directory, int depth) throws IOException {
    if (depth == 1) {
      // A database can have more files than the agent has memory for their names.
      try (DirectoryStream<Path> forks = Files.newDirectoryStream(directory, "*_init")) {
        return forks.iterator().hasNext();
      } catch (DirectoryIteratorException e) {
        throw e.getCause();
      }
    }
    for (Path entry : Disk.list(directory)) {
      if (Files.isReadable(entry) && Files.isDirectory(entry) && hasInitFork(entry, depth - 1)) {
        return true;
      }
    }
    return false;
  }

  private static String identify(ControlFile control) {
    return control.system() + " " + control.timeline() + " " + control.checkpoint() + "\n";
  }

  private static byte[] readControl(Path directory) throws IOException {
    try (InputStream in = Files.newInputStream(directory.resolve("global/pg_control"))) {
      return in.readNBytes(ControlFile.SIZE);
    } catch (NoSuchFileException e) {
      return new byte[0];
    }
  }

  /** Returns the size of a data directory with its tablespaces and WAL, in bytes. */
  public static long sizeOf(File directory) {
    return sizeOf(directory, MAX_DEPTH);
  }

  /** Follows links, and ignores the files that vanish meanwhile. */
  private static long sizeOf(File file, int depth) {
    File[] entries = depth == 0 ? null : file.listFiles();
    return entries == null
        ? file.length()
        : Stream.of(entries).mapToLong(entry -> sizeOf(entry, depth - 1)).sum();
  }
}
