package org.rale.pg.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;
import org.rale.client.os.Subprocess;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Processes;
import org.rale.pg.managers.DebianCluster;
import org.rale.pg.managers.Managers;
import org.rale.pg.managers.ServerConfiguration;

/**
 * A database that was on this machine before rale-pg.
 *
 * @param configuration the directory with its postgresql.conf
 * @param debian null unless it is, or was, one of Debian's clusters
 */
record Database(
    Account postgres,
    Installation programs,
    Path data,
    Path configuration,
    @Nullable DebianCluster debian,
    Superuser superuser) {
  /** PostgreSQL's FirstNormalObjectId. The objects of initdb have lower OIDs. */
  private static final long FIRST_USER_OID = 16384;

  private static final String USER_OBJECTS =
      """
      select count(*) from (select oid from pg_database union all select oid from pg_roles
        union all select oid from pg_namespace where nspname !~ '^pg_'
        union all select oid from pg_tablespace union all select objid from pg_depend
        union all select 16384 from pg_largeobject_metadata) objects where oid >= 16384;
      """;

  Database(
      Account postgres,
      Installation programs,
      Path data,
      Path configuration,
      @Nullable DebianCluster debian) {
    this(postgres, programs, data, configuration, debian, Superuser.peer(postgres));
  }

  Database withSuperuser(Superuser other) {
    return new Database(postgres, programs, data, configuration, debian, other);
  }

  /** Returns this database as it is after the adoption, with its configuration among its data. */
  Database adopted() {
    return new Database(postgres, programs, data, data, null, superuser);
  }

  /** Returns the databases that Debian's and Red Hat's packages make. */
  static List<Database> packaged(Account postgres) throws Failure {
    List<Installation> installations = Installation.all(postgres);
    List<Database> found = new ArrayList<>();
    for (DebianCluster cluster : DebianCluster.all()) {
      Path data = cluster.data();
      Installation programs =
          matching(installations, postgres.readIfPresent(data.resolve("PG_VERSION")).strip());
      if (programs != null && postgres.test("-O", data.resolve("PG_VERSION"))) {
        // The configuration is copied into the data directory before the cluster is disabled.
        boolean moved =
            cluster.start().equals("disabled") && Files.exists(data.resolve("postgresql.conf"));
        found.add(
            new Database(postgres, programs, data, moved ? data : cluster.directory(), cluster));
      }
    }
    List<Path> homes = new ArrayList<>(List.of(Path.of("/var/lib/pgsql")));
    homes.addAll(Installation.entries("/var/lib/pgsql", ""));
    for (Path home : homes) {
      Path data = Disk.real(home.resolve("data"));
      Installation programs =
          matching(installations, postgres.readIfPresent(data.resolve("PG_VERSION")).strip());
      if (programs != null && Files.exists(data.resolve("postgresql.conf"))) {
        found.add(new Database(postgres, programs, data, data, null));
      }
    }
    return found;
  }

  private static @Nullable Installation matching(List<Installation> installations, String version) {
    return installations.stream()
        .filter(each -> each.version() == Text.number(version))
        .findFirst()
        .orElse(null);
  }

  /** A mistake in the configuration of one of Debian's clusters must not hide its port. */
  String port() throws Failure {
    return debian != null && !configuration.equals(data) ? debian.port() : setting("port");
  }

  /** Returns PostgreSQL's system identifier. */
  String system() throws Failure {
    return control().getOrDefault("Database system identifier", "unknown");
  }

  /** Returns a setting as the configuration files have it, with these arguments of postgres. */
  String setting(String name, String... arguments) throws Failure {
    List<String> command =
        new ArrayList<>(
            List.of(programs.program("postgres"), "-C", name, "-D", configuration.toString()));
    command.addAll(List.of(arguments));
    return postgres.require(command.toArray(String[]::new)).strip();
  }

  ServerConfiguration files() {
    return ServerConfiguration.of(
        List.of(configuration.resolve("postgresql.conf"), data.resolve("postgresql.auto.conf")));
  }

  boolean isRunning() throws Failure {
    // pg_ctl takes any process or thread of this user for the server, and would signal it.
    long pid =
        Text.number(postgres.readIfPresent(data.resolve("postmaster.pid")).split("\n", 2)[0]);
    boolean stale = Processes.isInspectable(pid) && !Processes.isPostgres(pid, data);
    return !stale
        && postgres.run(programs.program("pg_ctl"), "status", "-D", data.toString()).succeeded();
  }

  /** Returns whether it runs, or will after the next boot. */
  boolean isActive() throws Failure {
    return (debian != null && debian.startsAtBoot()) || !units().isEmpty() || isRunning();
  }

  private List<String> units() {
    return new Managers(data, Path.of(Settings.DEFAULT_FILE))
        .atBoot().stream()
            .filter(Managers.Manager::isPackagedUnit)
            .map(Managers.Manager::source)
            .toList();
  }

  /** Runs SQL in the running server, as the agent would: over its socket, as its superuser. */
  Subprocess.Result query(String database, String sql) throws Failure {
    String socket = socket();
    return socket.isEmpty()
        ? new Subprocess.Result(1, "", List.of("it has no Unix-domain socket"))
        : programs.psql(
            postgres,
            "%s user=%s dbname=%s".formatted(socket, superuser.name(), database),
            superuser.password(),
            sql);
  }

  /** Runs a query that must succeed. */
  List<String> rows(String sql) throws Failure {
    Subprocess.Result result = query("postgres", sql);
    if (!result.succeeded()) {
      throw Failure.failed(
          "could not query " + this + ": " + result.error(),
          "Correct that, and run rale-pg setup again.");
    }
    return result.out().lines().toList();
  }

  /** Returns libpq's parameters for the running server's socket; empty if it has none. */
  String socket() throws Failure {
    List<String> lines = postgres.read(data.resolve("postmaster.pid")).lines().toList();
    if (lines.size() < 5 || lines.get(4).isEmpty()) {
      return "";
    }
    // PostgreSQL works in its data directory, and libpq would take a relative path for a host.
    String directory = lines.get(4).matches("[/@].*") ? lines.get(4) : data + "/" + lines.get(4);
    return "host='%s' port=%d"
        .formatted(directory.replace("\\", "\\\\").replace("'", "\\'"), Text.number(lines.get(3)));
  }

  /** Returns the fields that pg_controldata prints. */
  Map<String, String> control() throws Failure {
    Map<String, String> fields = new HashMap<>();
    for (String line :
        postgres
            .require(programs.program("pg_controldata"), "-D", data.toString())
            .lines()
            .toList()) {
      String[] parts = line.split(":", 2);
      fields.put(parts[0], parts[parts.length - 1].strip());
    }
    return fields;
  }

  /** Returns true only if it is known to have nothing but what initdb made. */
  boolean isEmpty() throws Failure {
    if (isRunning()) {
      return query("postgres", USER_OBJECTS).out().strip().equals("0")
          && query("template1", USER_OBJECTS).out().strip().equals("0");
    }
    Map<String, String> control = control();
    long nextOid = Text.number(control.getOrDefault("Latest checkpoint's NextOID", ""));
    return "shut down".equals(control.get("Database cluster state"))
        && nextOid > 0
        && nextOid <= FIRST_USER_OID;
  }

  /**
   * Returns whether it is stopped, and has no file of a user's table, database or tablespace.
   * {@link #isEmpty} can't tell after a crash, or once anything has used an OID.
   */
  boolean isStoppedWithoutTables() throws Failure {
    if (isRunning()) {
      return false;
    }
    Subprocess.Result names =
        postgres.run(
            "find",
            "-H",
            data.resolve("base").toString(),
            data.resolve("pg_tblspc").toString(),
            "-maxdepth",
            "2",
            "-printf",
            "%f\\n");
    return names.succeeded()
        && names.out().lines().allMatch(name -> Text.number(name) < FIRST_USER_OID);
  }

  /** One that an earlier set-up has retired need not look empty: autovacuum uses OIDs too. */
  boolean mayHaveData() throws Failure {
    return !isEmpty() && !isStoppedWithoutTables();
  }

  /** Keeps it from starting at boot, and then stops it. It deletes nothing. */
  void retire(SetupListener listener) throws Failure {
    if (debian != null && !debian.start().equals("disabled")) {
      Path file = debian.directory().resolve("start.conf");
      String comments =
          postgres.readIfPresent(file).replaceAll("(?m)^[ \\t]*[^#\\s].*\\n?", "").stripTrailing();
      postgres.write(file, (comments + "\ndisabled\n").stripLeading(), /* secret= */ false);
      listener.changed("disabled " + this + " in " + file);
    }
    List<String> units = new ArrayList<>(units());
    if (debian != null && debian.isUnitEnabled()) {
      units.add(debian.unit());
    }
    for (String unit : units) {
      Account.SYSTEMD.changeLinks("disable", unit);
      listener.changed("disabled " + unit);
    }
    if (isRunning()) {
      listener.waiting("stopping " + this);
      if (Account.isRoot()) {
        // Otherwise systemd would restart the unit, or show it as failed.
        for (String unit : debian == null ? units : List.of(debian.unit())) {
          var _ = Account.SYSTEMD.run("stop", unit);
        }
      }
      if (isRunning()) {
        postgres.require(
            programs.program("pg_ctl"), "stop", "-m", "fast", "-t", "3600", "-D", data.toString());
      }
      listener.changed("stopped " + this);
    }
  }

  @Override
  public String toString() {
    return debian == null ? "the PostgreSQL in " + data : debian.toString();
  }
}
