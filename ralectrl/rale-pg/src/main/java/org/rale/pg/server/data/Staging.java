package org.rale.pg.server.data;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Server;

/**
 * DATA.staging, where a restore or an upgrade builds its database while the server runs. A {@link
 * Plan} there shows that an administrator has ordered a cutover, and that this server is ready for
 * it. It is thread-safe.
 */
public final class Staging {

  /** Keeps a conversion from beginning while the directory is being discarded. */
  private static final Object LOCK = new Object();

  private final Host host;
  private final Path root;

  /**
   * Shows that rale-pg has created the directory, and has the major version of {@link #database}.
   */
  private final Path owner;

  /**
   * @param formerTimeline the timeline that a restore abandons. On a standby that is to be
   *     overwritten, it is the value that the cutover gives {@link Key#ABANDONED}
   * @param ownSettings false if the configuration files are those of a backup
   */
  public record Plan(
      String id,
      Cutover.Kind kind,
      Path programs,
      long formerTimeline,
      boolean ownSettings,
      boolean inPlace) {

    /**
     * Returns whether a standby with this plan may be overwritten now. A forced failover may have
     * brought the former database back.
     */
    public boolean allowsOverwriting(ClusterState cluster) {
      return inPlace
          && new Consent.ToCutover(id).allows(cluster) != Job.Clone.Method.BESIDE
          && (kind == Cutover.Kind.UPGRADE
              || cluster.get(Key.ABANDONED).number() == formerTimeline);
    }
  }

  public Staging(Host host) {
    this.host = host;
    root = host.data().beside(Sibling.STAGING);
    owner = file("rale-pg.staging");
  }

  public Path file(String name) {
    return root.resolve(name);
  }

  /** Returns the place of the new data directory. */
  public Path database() {
    return file("data");
  }

  /** Returns the place of the data directory that pg_upgrade has made useless. */
  public Path superseded() {
    return file("superseded");
  }

  public boolean exists() {
    return Files.exists(owner);
  }

  /** Starts over with an empty directory, for a database of this major version. */
  public void begin(int version) throws IOException, OperationException {
    discard();
    // A crash may have left nothing but this.
    Disk.deleteEntry(Disk.temporary(owner));
    if (!Disk.list(root).isEmpty()) {
      throw exists()
          ? new OperationException(
              "the agent has not concluded the last restore or upgrade", "see rale-pg list")
          : new OperationException(
              root + " is in the way, and rale-pg did not create it", "move it away");
    }
    Disk.createPrivate(root);
    Disk.sync(Disk.parent(root));
    Disk.replace(owner, Integer.toString(version));
  }

  /** Fails unless the data directory could be exchanged. */
  public void requireExchangeable() throws IOException, OperationException {
    DataDirectory data = host.data();
    if (Files.isSymbolicLink(data.path())) {
      throw new OperationException(
          "%s is a link, which the new database would replace".formatted(data.path()),
          "set data_directory to %s in %s".formatted(data.place(), host.settings().file()));
    }
    Replacement.requireRenamable(host);
    new UnmanagedFiles(host.data().path()).requireMovable();
  }

  /**
   * Fails unless a second database of this size and with these tablespaces finds its directories,
   * and room in each.
   */
  public void requireRoomForCopy(long bytes, Map<String, Path> tablespaces)
      throws IOException, OperationException {
    var _ = walLocation();
    FreeSpace.besideServer(host.data(), "free up space, or add --in-place")
        .require(bytes, locate(tablespaces));
  }

  private Optional<Path> walLocation() throws IOException, OperationException {
    Path own = host.data().file("pg_wal");
    return Files.isSymbolicLink(own) && Files.exists(own)
        ? Optional.of(new Locations(host).choose("pg_wal", Disk.real(own)))
        : Optional.empty();
  }

  /** Returns whether the work here is about to fill a disk of the running server. */
  public boolean isShortOfRoom() {
    try {
      return exists()
          && Stream.concat(
                  Stream.of(root),
                  new DataLayout(database()).links().stream().map(DataLayout.Link::target))
              .map(Path::toFile)
              .anyMatch(place -> DiskRoom.isExhausted(place.getUsableSpace()) && place.exists());
    } catch (IOException e) {
      return false; // The files are changing.
    }
  }

  /**
   * Returns an empty directory for each tablespace, by OID, on the disk of its present or former
   * location.
   */
  public Map<String, Path> locate(Map<String, Path> tablespaces)
      throws IOException, OperationException {
    Locations locations = new Locations(host);
    Map<String, Path> chosen = new TreeMap<>();
    for (Map.Entry<String, Path> each : tablespaces.entrySet()) {
      Path link = host.data().file("pg_tblspc").resolve(each.getKey());
      chosen.put(
          each.getKey(),
          locations.choose(each.getKey(), Files.exists(link) ? Disk.real(link) : each.getValue()));
    }
    return chosen;
  }

  /** Puts the pg_wal of the stopped database on the same disk as the server's. */
  public void placeWal() throws IOException, OperationException {
    Path location = walLocation().orElse(null);
    if (location != null) {
      Path link = database().resolve("pg_wal");
      Disk.rename(link, file("wal"));
      Disk.relink(link, location);
      for (Path entry : Disk.list(file("wal"))) {
        Disk.copyInto(entry, location);
      }
    }
  }

  /** Gives a data directory what ALTER SYSTEM has set on the server. */
  public void copyAlterations(Path directory) throws IOException {
    Disk.replace(
        new AutoConf(directory).file(),
        host.data().autoConf().usersLines().getBytes(StandardCharsets.ISO_8859_1));
  }

  public void complete(Plan plan) throws IOException {
    Disk.replace(
        file("plan"),
        "version=1 id=%s kind=%s programs=%s timeline=%s own=%s"
                .formatted(
                    plan.id(),
                    plan.kind().word(),
                    plan.programs(),
                    plan.formerTimeline(),
                    plan.ownSettings())
            + (plan.inPlace() ? " in-place=true" : ""));
  }

  /** Returns null unless the preparation is complete. */
  public @Nullable Plan plan() {
    Map<String, String> fields = Text.fields(Disk.read(file("plan")));
    String programs = fields.getOrDefault("programs", "");
    if (!"1".equals(fields.get("version")) || programs.contains("\0")) {
      return null;
    }
    return new Plan(
        fields.getOrDefault("id", ""),
        "upgrade".equals(fields.get("kind")) ? Cutover.Kind.UPGRADE : Cutover.Kind.RESTORE,
        Path.of(programs),
        Text.number(fields.getOrDefault("timeline", "")),
        "true".equals(fields.get("own")),
        "true".equals(fields.get("in-place")));
  }

  /**
   * Returns the plan if its cutover has given the cluster another database system than the local
   * one, or is to overwrite this standby.
   */
  public @Nullable Plan awaitingClone(ClusterState cluster) {
    Plan plan = cluster.has(Key.CUTOVER) && exists() ? plan() : null;
    try {
      return plan != null
              && Cutover.isCommitted(cluster, plan.id())
              && (!DataDirectory.system(host.data().path()).equals(cluster.system())
                  || (plan.kind() == Cutover.Kind.RESTORE
                      && plan.allowsOverwriting(cluster)
                      && !cluster.lastHolder().equals(host.settings().node())))
          ? plan
          : null;
    } catch (IOException e) {
      return null;
    }
  }

  /** Ends {@link #awaitingClone}. */
  public void cloned(ClusterState cluster) throws IOException {
    if (awaitingClone(cluster) != null) {
      Disk.unmark(file("plan"));
    }
  }

  /** Removes an unfinished {@link #database}, and what only it links to. */
  public void discardDatabase() throws IOException {
    Processes.killPostgres(database());
    new Overwrite(host).takeBack(database());
    clearLinked(database(), Disk.read(owner));
    Disk.delete(database());
    Disk.delete(file("wal"));
    Disk.sync(root);
  }

  /** Makes the server {@link Server.Undecided}, and returns the plan of this cutover. */
  public Plan beginConversion(String id) throws IOException, OperationException {
    synchronized (LOCK) {
      Plan plan = plan();
      if (plan == null || !plan.id().equals(id) || !Files.isDirectory(database())) {
        throw new OperationException(host.settings().node() + " has not prepared the new database");
      }
      Disk.replace(file("converting"), id);
      return plan;
    }
  }

  /**
   * Returns the ID of the cutover for which the server is {@link Server.Undecided}; otherwise
   * empty.
   */
  public String undecided() {
    return Disk.read(file("converting"));
  }

  public void endConversion() throws IOException {
    Disk.unmark(file("converting"));
  }

  /**
   * Removes the directory, and what only it links to, unless the server is undecided. This may take
   * long.
   */
  public void discard() throws IOException {
    synchronized (LOCK) {
      if (!exists() || Disk.exists(file("converting"))) {
        return;
      }
      Disk.unmark(file("plan"));
    }
    Disk.list(root).stream().filter(Files::isDirectory).forEach(Processes::killPostgres);
    clearLinked(database(), Disk.read(owner));
    clearLinked(superseded(), host.directory(superseded()).version());
    for (Path entry : Disk.list(root)) {
      if (!entry.equals(owner)) {
        Disk.delete(entry);
      }
    }
    Disk.delete(root);
  }

  private void clearLinked(Path directory, String version) throws IOException {
    if (Files.isDirectory(directory.resolve("pg_tblspc"))) {
      Disk.createPrivate(directory.resolve("pg_tblspc"));
    }
    new LinkedFiles(host, directory).clearLinks(version);
  }
}
