package org.rale.pg.upgrade;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.TypedOrder;
import org.rale.agentkeys.TypedReply;
import org.rale.agentkeys.TypedReply.Rehearsal;
import org.rale.pg.backup.ArchiveCheck;
import org.rale.pg.backup.BackupOrders;
import org.rale.pg.backup.BackupTimer;
import org.rale.pg.backup.OrderContext;
import org.rale.pg.backup.PgBackRestCommand;
import org.rale.pg.backup.Repository;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.GroupAccess;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.data.FreeSpace;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.session.Passfile;
import org.rale.pg.server.session.ResultRow;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.server.session.Tools;

/** Checks, rehearses and prepares a major upgrade in {@link Staging}, while the server runs. */
public final class Upgrade {
  /** For the empty databases and their WAL. */
  private static final long ROOM_FOR_REHEARSAL = 256 << 20;

  private static final String DUPLICATE_OBJECT = "42710";

  /** The columns differ from version to version. */
  private static final String PROPERTIES =
      """
      select pg_encoding_to_char(encoding) as encoding, datcollate, datctype,
          j->>'datlocprovider' as provider, coalesce(j->>'datlocale', j->>'daticulocale') as locale,
          j->>'daticurules' as icu_rules, current_setting('data_checksums')::bool as checksums,
          pg_size_bytes(current_setting('wal_segment_size')) >> 20 as segment_megabytes
      from pg_database d, to_jsonb(d) j where datname = 'template0'
      """;

  private record Template(
      String encoding,
      String datcollate,
      String datctype,
      String provider,
      String locale,
      String icuRules,
      boolean checksums,
      long segmentMegabytes) {}

  private static final String NEEDS =
      """
      select 'extension' as kind, extname::text as value from pg_extension
      union select 'library', probin from pg_proc where probin is not null and oid >= 16384
      union select 'catalogs', sum(pg_total_relation_size(oid))::text from pg_class
        where oid < 16384 and relkind = 'r' and relname <> 'pg_largeobject'
      """;

  private final OrderContext run;
  private final Host host;
  private final Staging staging;
  private final Tools after;
  private final int version;
  private final boolean leads;
  private final Optional<BackupPolicy> policy;
  private final boolean inPlace;

  public Upgrade(OrderContext run, TypedOrder.CheckUpgrade order)
      throws IOException, OperationException {
    this.run = run;
    leads = run.isLocal(order.leader());
    policy = order.policy();
    inPlace = order.inPlace();
    host = run.host();
    staging = run.staging();
    after = run.tools().withPrograms(findPrograms(order.to()));
    version = after.host().version();
  }

  private static Path findPrograms(String to) throws OperationException {
    List<String> places =
        BackupPolicy.isValidPath(to)
            ? List.of(to)
            : List.of(
                "/usr/lib/postgresql/" + Text.number(to) + "/bin",
                "/usr/pgsql-" + Text.number(to) + "/bin");
    Path found =
        places.stream()
            .map(Path::of)
            .filter(place -> Files.isExecutable(place.resolve("postgres")))
            .findFirst()
            .orElseThrow(() ->
                new OperationException(
                    "there is no PostgreSQL in " + String.join(" or ", places),
                    "install the new version on every server"));
    for (String program :
        List.of(
            "initdb",
            "pg_basebackup",
            "pg_controldata",
            "pg_dumpall",
            "pg_rewind",
            "pg_upgrade",
            "pg_waldump",
            "psql",
            "vacuumdb")) {
      if (!Files.isExecutable(found.resolve(program))) {
        throw new OperationException(found + " lacks " + program, "install it");
      }
    }
    return found;
  }

  /**
   * Checks and rehearses the upgrade, unless the server has the new version already, and leaves
   * nothing behind.
   */
  public Rehearsal rehearse() throws IOException, OperationException, SQLException {
    int from = host.version();
    if (version == from) {
      return new Rehearsal(from, version, /* overwritesArchive= */ false, OptionalLong.empty());
    }
    try {
      check();
      boolean overwritesArchive = Surroundings.check(run);
      OptionalLong seconds = OptionalLong.empty();
      if (leads) {
        warnOfLosses();
        Path copy = copySchema();
        run.progress("rehearsing pg_upgrade on a copy of the schema");
        long began = System.nanoTime();
        new PgUpgrade(run.tools(), after).link(copy, staging.database());
        seconds = OptionalLong.of(Duration.ofNanos(System.nanoTime() - began).toSeconds() + 1);
      }
      return new Rehearsal(from, version, overwritesArchive, seconds);
    } finally {
      staging.discard();
    }
  }

  /** The checks are repeated, because the administrator may have taken long to answer. */
  public void prepare() throws IOException, OperationException, SQLException {
    check();
    if (leads) {
      staging.placeWal();
      if (inPlace && policy.isPresent()) {
        // No standby will keep the old version's data.
        Repository.of(run.tools(), policy.get())
            .takeWayBack(/* full= */ false, run::progress, run::warn);
      }
      run.progress("running a checkpoint");
      run.query(SqlSession.DATABASE, "checkpoint");
    } else {
      Disk.delete(staging.database());
    }
    staging.complete(
        new Staging.Plan(
            run.id(),
            Cutover.Kind.UPGRADE,
            after.host().programs(),
            0,
            /* ownSettings= */ true,
            inPlace));
  }

  /** On the upgraded primary, refreshes the statistics, and takes a backup if those are enabled. */
  public static TypedReply finish(OrderContext run, Optional<BackupPolicy> policy)
      throws IOException, OperationException {
    if (policy.isPresent()) {
      // No WAL is archived before the stanza knows the new database.
      BackupTimer.ownCatalog(Repository.of(run.tools(), policy.get()), run.cluster());
    }
    run.progress("refreshing the statistics");
    List<String> command =
        run.tools()
            .client(
                "vacuumdb",
                "--all",
                "--quiet",
                run.host().version() >= 18 ? "--analyze-only" : "--analyze-in-stages");
    Runner.Output output = run.tools().run(run.tools().process(command));
    if (!output.succeeded()) {
      throw new OperationException("vacuumdb failed: " + output.error());
    }
    return policy.isPresent()
        ? new BackupOrders(run).takeBackup(policy.get(), /* full= */ false)
        : new TypedReply.Nothing();
  }

  /**
   * Leaves an empty database of the new version, which has started with this server's
   * configuration.
   */
  private void check() throws IOException, OperationException, SQLException {
    if (version <= host.version()) {
      throw new OperationException(
          "PostgreSQL %s is not later than %s".formatted(version, host.version()), "correct --to");
    }
    run.progress("checking the programs, extensions, settings and space");
    staging.requireExchangeable();
    staging.begin(version);
    checkLayout();
    Map<String, Set<String>> needs = new TreeMap<>();
    // In place, the empty databases may use half of what is reserved for the server.
    long room = inPlace ? 0 : ROOM_FOR_REHEARSAL;
    for (ResultRow database :
        run.query(
            SqlSession.DATABASE,
            "select datname, pg_database_size(oid) as bytes from pg_database where datallowconn and"
                + " datconnlimit <> -2")) {
      for (ResultRow need : run.query(database.text("datname"), NEEDS)) {
        if (need.text("kind").equals("catalogs")) {
          room += leads ? 3 * need.number("value") : inPlace ? 0 : database.number("bytes");
        } else {
          needs.computeIfAbsent(need.text("kind"), kind -> new TreeSet<>()).add(need.text("value"));
        }
      }
    }
    if (inPlace) {
      FreeSpace.besideServer(host.data(), FreeSpace.ENLARGE).require(room, Map.of());
    } else {
      // The primary's tablespaces are upgraded in place.
      staging.requireRoomForCopy(
          room,
          host.data().layout().links().stream()
              .filter(link -> !link.isWal() && !leads)
              .collect(Collectors.toMap(link -> Disk.name(link.path()), DataLayout.Link::target)));
    }
    Path directory = staging.database();
    initdb(after, directory);
    try {
      PrivateServer.tryStart(after, directory, host.data().path());
    } catch (OperationException e) {
      throw new OperationException(
          "the new version does not work with this server's settings or access rules; remove or"
              + " replace what it lacks. "
              + e.text().replace(directory.toString(), host.data().path().toString()));
    }
    requireInstalled(
        needs.getOrDefault("extension", Set.of()), needs.getOrDefault("library", Set.of()));
    checkArchiver();
    if (leads) {
      new PgUpgrade(run.tools(), after).check(directory);
    }
  }

  private void checkLayout() throws IOException, OperationException {
    DataLayout layout = host.data().layout();
    for (DataLayout.Link link : layout.links()) {
      if (leads && layout.linksInto(layout).contains(link)) {
        throw new OperationException(
            link.target() + " lies inside the data directory",
            "move it out, or switch over to a server that was cloned");
      }
      for (Path entry : Disk.list(link.target())) {
        if (!link.isWal() && link.owns(entry, Integer.toString(version))) {
          throw new OperationException(
              entry + " is in the way", "remove it if it is left from an earlier attempt");
        }
      }
    }
  }

  private void initdb(Tools tools, Path directory)
      throws IOException, OperationException, SQLException {
    Template old = run.query(SqlSession.DATABASE, PROPERTIES).getFirst().as(Template.class);
    List<String> command =
        new ArrayList<>(
            List.of(
                tools.host().program("initdb"),
                "--pgdata=" + directory,
                "--username=" + host.settings().superuser(),
                "--auth=trust",
                "--no-sync",
                "--encoding=" + old.encoding(),
                "--lc-collate=" + old.datcollate(),
                "--lc-ctype=" + old.datctype(),
                "--wal-segsize=" + old.segmentMegabytes()));
    String provider = Map.of("i", "icu", "b", "builtin").get(old.provider());
    if (provider != null) {
      command.addAll(
          List.of("--locale-provider=" + provider, "--" + provider + "-locale=" + old.locale()));
    }
    if (!old.icuRules().isEmpty()) {
      command.add("--icu-rules=" + old.icuRules());
    }
    if (GroupAccess.isAllowedIn(host.data().path())) {
      command.add("--allow-group-access");
    }
    if (old.checksums()) {
      command.add("--data-checksums");
    } else if (tools.host().version() >= 18) {
      command.add("--no-data-checksums");
    }
    String password = Passfile.password(host.settings());
    if (!password.isEmpty()) {
      Disk.replace(staging.file("password"), password + "\n");
      command.add("--pwfile=" + staging.file("password"));
    }
    tools.require(command);
    staging.copyAlterations(directory);
  }

  private void requireInstalled(Set<String> extensions, Set<String> libraries)
      throws IOException, OperationException {
    try (PrivateServer server = start(after, staging.database())) {
      server.awaitReady(segment -> {});
      Set<String> missing = new TreeSet<>(extensions);
      server.query("select name from pg_available_extensions").forEach(missing::remove);
      if (!missing.isEmpty()) {
        throw new OperationException(
            "PostgreSQL %s lacks the extension %s".formatted(version, String.join(", ", missing)),
            "install its package for that version, or drop it");
      }
      for (String library : libraries) {
        Runner.Output load =
            after.run(after.process(server.psql("--command=load " + SqlSession.literal(library))));
        if (!load.succeeded()) {
          throw new OperationException(
              "PostgreSQL %s could not load %s (%s)".formatted(version, library, load.error()),
              "install it for that version");
        }
      }
      server.stop();
    }
  }

  private PrivateServer start(Tools tools, Path directory) throws IOException {
    return PrivateServer.start(
        tools, directory, host.data().path(), List.of("archive_mode=off", "fsync=off"));
  }

  /** Each release of pgBackRest knows only the versions of PostgreSQL that came before it. */
  private void checkArchiver() throws IOException, OperationException {
    if (!ServerConfiguration.ofData(host.data().path())
        .value("archive_command")
        .contains("pgbackrest ")) {
      return;
    }
    Optional<Problem> unusable = new ArchiveCheck(host).run();
    if (unusable.isPresent()) {
      throw new OperationException(unusable.get().message());
    }
    try {
      Repository.of(
              run.tools(),
              new BackupPolicy(
                  BackupPolicy.Location.DIRECTORY,
                  staging.file("repository").toString(),
                  "trial",
                  null,
                  0))
          .createOffline(staging.database());
    } catch (OperationException e) {
      throw new OperationException(
          "this pgBackRest could not archive the WAL of PostgreSQL %s (%s)"
              .formatted(version, e.text()),
          "install a later release");
    }
  }

  private void warnOfLosses() throws OperationException, SQLException {
    List<String> own = host.data().autoConf().ownSlots();
    for (ResultRow slot :
        run.query(
            SqlSession.DATABASE,
            "select slot_name, slot_type = 'logical' as logical, active from pg_replication_slots"
                + " where not temporary")) {
      if (slot.isTrue("logical") && host.version() >= 17) {
        // pg_upgrade checks this only once the server has stopped.
        String rule =
            "pg_upgrade fails unless the logical slot "
                + slot.text("slot_name")
                + " has consumed all changes";
        if (!slot.isTrue("active")) {
          throw new OperationException(rule, "start its client, or drop it");
        }
        run.warn(rule + " at the shutdown");
      } else if (!own.contains(slot.text("slot_name"))) {
        run.warn("pg_upgrade does not keep the replication slot " + slot.text("slot_name"));
      }
    }
    if (host.version() < 17) {
      run.query(SqlSession.DATABASE, "select subname from pg_subscription")
          .forEach(row ->
              run.warn(
                  "the subscription " + row.text() + " will be disabled, and lose its position"));
    }
    if (policy.isEmpty() && run.cluster().has(Key.ARCHIVE_BACKLOG)) {
      run.warn(
          PgBackRestCommand.ofArchiver(host)
              .map(each ->
                  "afterwards, run %s as root on the primary, and take a new backup"
                      .formatted(each.upgradeStanza(host)))
              .orElse(
                  "afterwards, tell your backup tool of the new database, and take a new backup"));
    }
  }

  /**
   * The check of pg_upgrade misses some objects that the new version rejects, such as a view on a
   * removed column.
   */
  private Path copySchema() throws IOException, OperationException, SQLException {
    run.progress("copying the schema");
    Path dump = staging.file("schema.sql");
    run.tools()
        .require(
            run.tools()
                .client(
                    "pg_dumpall",
                    "--schema-only",
                    "--no-tablespaces",
                    "--no-role-passwords",
                    "--no-subscriptions",
                    "--no-sync",
                    "--file=" + dump));
    Path copy = staging.file("schema");
    initdb(run.tools(), copy);
    try (PrivateServer server = start(run.tools(), copy)) {
      server.awaitReady(segment -> {});
      // The dump also creates the superuser, which exists.
      run.tools().require(server.psql("--set=VERBOSITY=verbose", "--file=" + dump)).stream()
          .filter(
              line -> line.contains(" ERROR:  ") && !line.contains(" ERROR:  " + DUPLICATE_OBJECT))
          .limit(3)
          .forEach(line ->
              run.warn(
                  "the rehearsal leaves out an object that could not be copied: "
                      + line.split(" ERROR:  ", 2)[1]));
      server.stop();
    }
    // The real pg_upgrade meets the agent's settings too.
    Disk.replace(new AutoConf(copy).file(), Files.readAllBytes(host.data().autoConf().file()));
    return copy;
  }
}
