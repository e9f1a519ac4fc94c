package org.rale.pg.setup;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.rale.agentkeys.SettingLine;
import org.rale.agentkeys.Text;
import org.rale.client.os.Subprocess;
import org.rale.client.output.Failure;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.DebianCluster;
import org.rale.pg.managers.Program;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.HiddenRules;

/** Checks an existing database, and prepares it for the agent. It stays where it is. */
record DatabaseAdoption(Database database) {
  private static final int MIN_WAL_SENDERS = 5;

  /** Replaces a wal_keep_size of 0. */
  static final String WAL_KEEP_SIZE = "256MB";

  /** apt-mark replaces this file without a sync. */
  private static final Path APT_MARKS = Path.of("/var/lib/apt/extended_states");

  /** Settings that name places outside the data directory, which the other servers lack. */
  private static final String PLACES =
      "data_directory|stats_temp_directory|(hba|ident|external_pid)_file";

  /**
   * The agent overrides these. PostgreSQL would forever show a restart as pending for some.
   * synchronous_standby_names stays, in case the adoption is interrupted.
   */
  private static final String OVERRIDDEN =
      "cluster_name|listen_addresses|unix_socket_directories|hot_standby|primary_conninfo";

  private static final String INCLUDES = "include\\w*";

  /** Files that are written one by one, or that only Debian's tools read. */
  private static final Set<String> NOT_COPIED =
      Set.of(
          "postgresql.conf",
          "postgresql.auto.conf",
          "pg_hba.conf",
          "pg_ident.conf",
          "start.conf",
          "pg_ctl.conf",
          "environment");

  /**
   * Fails if rale-pg could not run the database. It changes nothing.
   *
   * @param mayBeStandby whether it is known to be, or to have been, part of the cluster
   */
  void check(boolean mayBeStandby) throws Failure {
    Account postgres = database.postgres();
    Path data = database.data();
    if (!mayBeStandby && Files.exists(data.resolve("standby.signal"))) {
      throw refusal("it is a standby", "Run rale-pg setup on its primary first.");
    }
    if (database.setting("wal_level").equals("minimal")
        || "minimal".equals(database.control().get("wal_level setting"))
        || Text.number(database.setting("max_wal_senders")) < MIN_WAL_SENDERS) {
      throw refusal(
          "standbys need wal_level = replica or logical, and max_wal_senders = 5 or more",
          "Set them in %s/postgresql.conf, and restart PostgreSQL."
              .formatted(database.configuration()));
    }
    Path parent = Disk.parent(data);
    String devices = postgres.require("stat", "-c", "%d", data.toString(), parent.toString());
    if (devices.lines().distinct().count() > 1 || !postgres.test("-w", parent)) {
      throw refusal(
          "a clone is made beside the data directory and then renamed, so that can't be a mount point, and %s must be able to write in %s"
              .formatted(postgres.name(), parent),
          "Move the data into a subdirectory, or change the owner of " + parent + ".");
    }
    checkPlaces();
    if (database.isRunning()) {
      checkLogin();
    }
  }

  /** Finds the places outside the data directory that are named in files which stay as they are. */
  private void checkPlaces() throws Failure {
    Path data = database.data();
    Path source = database.configuration();
    for (Path file : database.files().files()) {
      boolean rewritten =
          source.equals(data)
              ? file.equals(source.resolve("postgresql.conf"))
              : file.startsWith(source) && !file.startsWith(data);
      for (SettingLine line :
          SettingLine.in(rewritten ? "" : database.postgres().readIfPresent(file))) {
        if (line.name().matches("(hba|ident)_file") && line.value().startsWith("/")) {
          Path place = Path.of(line.value());
          boolean replaced =
              Disk.name(place).matches("pg_(hba|ident)\\.conf")
                  && Disk.real(Disk.parent(place)).equals(data);
          if (!replaced && !Disk.real(place).startsWith(data)) {
            throw refusal(
                "%s is %s, which the other servers lack".formatted(line.name(), place),
                "Move that setting from %s to %s/postgresql.conf.".formatted(file, source));
          }
        }
      }
    }
  }

  private void checkLogin() throws Failure {
    if (database.socket().isEmpty()) {
      throw refusal(
          "it has no Unix-domain socket", "Set unix_socket_directories, and restart PostgreSQL.");
    }
    Superuser role = database.superuser();
    Subprocess.Result session = database.query("postgres", "show is_superuser");
    if (session.out().strip().equals("on")) {
      return;
    }
    String otherName = "If the superuser has another name, give it with " + Superuser.OPTION + ".";
    throw refusal(
        "the agent needs a superuser's session as %s over the Unix socket (%s)"
            .formatted(
                role.name(), session.succeeded() ? "that role is no superuser" : session.error()),
        session.succeeded() ? otherName : otherName + " Otherwise " + howToAdmit(role));
  }

  /** Without a map, peer authentication admits only a role that is named like the system's user. */
  private String howToAdmit(Superuser role) {
    String user = database.postgres().name();
    return role.name().equals(user)
        ? "put \"local all %s peer\" first in pg_hba.conf, and reload PostgreSQL.".formatted(user)
        : ("add \"rale %s %2$s\" to pg_ident.conf, put \"local all %2$s peer map=rale\" first in"
                + " pg_hba.conf, and reload PostgreSQL.")
            .formatted(user, role.name());
  }

  private Failure refusal(String reason, String hint) {
    return Failure.failed(database + " can't be adopted: " + reason, hint);
  }

  /** Returns whether clients may rely on a certificate or an authority of its own. */
  boolean hasOwnTls() throws Failure {
    return database.setting("ssl").equals("on")
        && !(database.setting("ssl_cert_file").contains("snakeoil")
            && database.setting("ssl_ca_file").isEmpty());
  }

  /** Says what the administrator has to provide on the other servers. */
  void warn(SetupListener listener) throws Failure {
    List<String> needed = new ArrayList<>();
    String libraries = database.setting("shared_preload_libraries");
    if (!libraries.isEmpty()) {
      needed.add("the libraries " + libraries);
    }
    Path main = database.configuration().resolve("postgresql.conf");
    String text = relocated(database.postgres().read(main), main);
    for (SettingLine line : SettingLine.in(text)) {
      if (line.name().matches(INCLUDES) && line.value().startsWith("/")) {
        needed.add(line.value());
      }
    }
    if (hasOwnTls()) {
      needed.add("a certificate in " + database.setting("ssl_cert_file") + ", with its key");
    }
    if (!needed.isEmpty()) {
      listener.warn(
          "every server needs what the configuration names: " + String.join("; ", needed));
    }
    listener.warn(
        "the rules for clients in pg_hba.conf are kept: check that they admit your applications,"
            + " and require TLS");
  }

  /** Completes the configuration in the data directory, and then stops the server. */
  void carryOut(String replicationRules, String replicationUser, SetupListener listener)
      throws Failure {
    Account postgres = database.postgres();
    Path data = database.data();
    Path source = database.configuration();
    if (!source.equals(data)) {
      // include_dir fails without its directory, even if that is empty.
      for (String directory : below(source, "d")) {
        Path copy = data.resolve(directory);
        postgres.change(
            copy, "mkdir", "-p", "-m", isForGroup(data) ? "750" : "700", copy.toString());
      }
      for (String file : below(source, "f")) {
        if (!NOT_COPIED.contains(file)) {
          String text = postgres.read(source.resolve(file));
          put(
              data.resolve(file),
              source.resolve(file),
              file.endsWith(".conf") ? relocated(text, source.resolve(file)) : text,
              listener);
        }
      }
    }
    Path hba = Path.of(database.setting("hba_file"));
    String rules = postgres.read(hba);
    put(
        data.resolve("pg_hba.conf"),
        hba,
        rules.contains(replicationRules) ? rules : replicationRules + "\n" + rules,
        listener);
    List<String> hidden =
        new ArrayList<>(
            HiddenRules.among(
                AccessRule.in(postgres.read(data.resolve("pg_hba.conf"))), replicationUser));
    hidden.removeAll(HiddenRules.among(AccessRule.in(rules), replicationUser));
    hidden.forEach(listener::warn);
    Path ident = Path.of(database.setting("ident_file"));
    put(data.resolve("pg_ident.conf"), ident, postgres.readIfPresent(ident), listener);
    Path main = source.resolve("postgresql.conf");
    String settings = relocated(postgres.read(main), main);
    if (Program.PATRONI.hasUsed(data)) {
      settings = SettingLine.disable(settings, "primary_slot_name");
    }
    String keep = "\nwal_keep_size = '" + WAL_KEEP_SIZE + "'\n";
    boolean lacksIt = database.setting("wal_keep_size").equals("0") && !settings.contains(keep);
    put(data.resolve("postgresql.conf"), main, lacksIt ? settings + keep : settings, listener);

    Database moved = database.adopted();
    for (String name : List.of("data_directory", "hba_file", "ident_file")) {
      Path place = Path.of(moved.setting(name));
      if (!Disk.real(place).startsWith(data)) {
        throw refusal(
            "%s is still %s".formatted(name, place),
            "Remove that setting from postgresql.auto.conf, or from the included file that has"
                + " it.");
      }
    }
    if (database.isRunning()) {
      // Clients can't write during the shutdown, so it should have little left to do.
      var _ = database.query("postgres", "checkpoint");
    }
    database.retire(listener);
  }

  /** Takes a cluster away from Debian's tools, which would show it as down, and could delete it. */
  static void withdraw(DebianCluster cluster, Path agentSettings, SetupListener listener)
      throws Failure {
    List<DebianCluster.Step> steps = cluster.withdrawal(agentSettings);
    for (DebianCluster.Step step : steps) {
      Account.owning(step.directory()).require(step.command().toArray(String[]::new));
    }
    if (!steps.isEmpty()) {
      listener.changed(
          "withdrew %s from Debian's tools; its configuration is now in %s"
              .formatted(cluster, cluster.data()));
    }
    cluster.warning(agentSettings).ifPresent(listener::warn);
    for (String unit : cluster.backupUnits()) {
      listener.warn(
          unit + " no longer works: disable it, and back up as operate/BACKUP.md describes");
    }
  }

  /** Debian protects a version from "apt autoremove" only while it has a cluster. */
  static void keepInstalled(DebianCluster cluster, SetupListener listener) throws Failure {
    String server = "postgresql-" + cluster.version();
    if (Account.isRoot()
        && Account.SELF.run("apt-mark", "showauto", server).out().strip().equals(server)
        && Account.SELF.run("apt-mark", "manual", server).succeeded()
        && Account.SELF
            .run("sync", APT_MARKS.toString(), Disk.parent(APT_MARKS).toString())
            .succeeded()) {
      listener.changed("marked " + server + " as manually installed");
    }
  }

  /** Returns the relative paths of the entries that have a type of find(1), parents first. */
  private List<String> below(Path directory, String type) throws Failure {
    return database
        .postgres()
        .require(
            "find", "-L", directory.toString(), "-mindepth", "1", "-type", type, "-printf", "%P\\n")
        .lines()
        .toList();
  }

  /** Adapts the text of a file to the data directory, where it is to include the copies. */
  private String relocated(String text, Path file) {
    Path source = database.configuration();
    String upwards = "../".repeat(source.relativize(file).getNameCount() - 1);
    return SettingLine.edit(
        SettingLine.disable(withoutPlaces(text), OVERRIDDEN),
        INCLUDES,
        line -> line.replaceFirst("^([^']*')" + Pattern.quote(source + "/"), "$1" + upwards));
  }

  static String withoutPlaces(String configuration) {
    return SettingLine.disable(configuration, PLACES);
  }

  /** Returns whether the group may read a file or directory, or what it links to. */
  private boolean isForGroup(Path path) throws Failure {
    return database
        .postgres()
        .run("stat", "-L", "-c", "%A", path.toString())
        .out()
        .matches("(?s).{4}r.*");
  }

  /**
   * A file that is there already is kept as NAME.~1~, NAME.~2~ and so on. A link is replaced, since
   * the agent edits these files, and the other servers lack its target.
   */
  private void put(Path file, Path original, String text, SetupListener listener) throws Failure {
    Account postgres = database.postgres();
    boolean exists = Disk.exists(file);
    boolean linked = Files.isSymbolicLink(file);
    if (exists && !linked && postgres.read(file).equals(text)) {
      return;
    }
    // PostgreSQL refuses a key of its own user that the group can read.
    boolean forGroup =
        isForGroup(database.data())
            && (isForGroup(original) || !Files.exists(original))
            && !text.contains("PRIVATE KEY");
    Path target = Disk.real(file);
    if (exists && !linked) {
      postgres.require(
          "cp",
          "--force",
          "--preserve=mode",
          "--backup=numbered",
          file.toString(),
          file.toString());
      postgres.require("sh", "-c", "sync \"$1\".~*~ \"${1%/*}/\"", "sh", file.toString());
    }
    postgres.write(file, text, forGroup ? "027" : "077");
    if (linked) {
      listener.warn(
          "%s was a link, and is now a file of its own: PostgreSQL no longer reads %s"
              .formatted(file, target));
    }
    listener.changed(
        exists && !linked ? "changed " + file + ", and kept a numbered copy" : "wrote " + file);
  }
}
