package org.rale.pg.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.rale.agentkeys.SettingLine;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.Isolation;
import org.rale.pg.server.configuration.RulesRecord;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.pg.server.data.Staging;
import org.rale.text.Assignments;

/** Chooses the configuration files of a restored database. */
final class RestoredSettings {
  /** How values are shown, what a start and pg_dump need, and the settings of extensions. */
  private static final Pattern NEEDED_BY_COPY =
      Pattern.compile(
          "datestyle|timezone|log_timezone|default_text_search_config|max_locks_per_transaction|dynamic_library_path|"
              + "(min|max)_wal_size|max_replication_slots|max_active_replication_origins|(?!rale\\.)\\w+\\..+");

  private RestoredSettings() {}

  /** Returns the directory with the postgresql.conf of the restored database. */
  static Path configure(Host host, boolean ownSettings, boolean ownDatabase)
      throws IOException, OperationException {
    Staging staging = new Staging(host);
    Path directory = staging.database();
    if (ownSettings) {
      staging.copyAlterations(directory);
      return host.data().path();
    }
    Path settings = directory.resolve("postgresql.conf");
    Path rules = directory.resolve("pg_hba.conf");
    if (!Files.exists(settings) || !Files.exists(rules)) {
      throw new OperationException("the backup has no configuration files", "use --keep-settings");
    }
    // The cluster that the backup came from may still be writing to the archive.
    String obsolete =
        "data_directory|hba_file|ident_file|recovery_target\\w*"
            + (ownDatabase ? "" : "|archive_(mode|command|library)|restore_command");
    AutoConf auto = new AutoConf(directory);
    write(auto.file(), SettingLine.remove(auto.usersLines(), obsolete + "|restore_command"));
    String text =
        SettingLine.remove(Files.readString(settings, StandardCharsets.ISO_8859_1), obsolete);
    if (ownDatabase) {
      write(settings, text);
    } else {
      write(settings, SharedBlock.withoutMarkers(text) + "\narchive_mode = off\n");
      String restored =
          SharedBlock.withoutMarkers(Files.readString(rules, StandardCharsets.ISO_8859_1));
      String forStandbys =
          AccessRule.in(Disk.read(host.data().file("pg_hba.conf"))).stream()
              .filter(rule ->
                  rule.isForReplication(host.settings().replicationUser())
                      && !SharedBlock.rules(restored).contains(rule.text()))
              .map(rule -> rule.text() + "\n")
              .collect(Collectors.joining());
      write(rules, forStandbys + restored);
      Disk.deleteEntry(RulesRecord.path(rules));
    }
    return directory;
  }

  /** Removes what pgBackRest has added to postgresql.auto.conf. */
  static void removeRecoverySettings(Path directory) throws IOException {
    AutoConf auto = new AutoConf(directory);
    auto.replaceUsersLines(
        auto.usersLines(),
        SettingLine.remove(auto.usersLines(), "restore_command|recovery_target\\w*"));
  }

  /**
   * Gives a {@link SideCopy} files that isolate it, whoever starts it, and returns its directory.
   * Few of the backup's settings are kept, since the others may take memory, run programs, or name
   * the server's files.
   */
  static Path isolate(OrderContext run) throws IOException, OperationException {
    Host host = run.host();
    Path directory = run.staging().database();
    ServerConfiguration original = ServerConfiguration.ofData(directory);
    Map<String, String> settings = new TreeMap<>(original.settings());
    settings.keySet().removeIf(name -> !NEEDED_BY_COPY.matcher(name).matches());
    settings.put(
        "shared_preload_libraries", installed(run, original.value("shared_preload_libraries")));
    ControlFile control = host.directory(directory).control();
    // The backup may lack the files with these, and their defaults are too low for large segments.
    long segmentMegabytes = control.segmentSize() >> 20;
    settings.putIfAbsent("min_wal_size", 2 * segmentMegabytes + "MB");
    settings.putIfAbsent("max_wal_size", Math.max(1024, 2 * segmentMegabytes) + "MB");
    // Replay needs the highest value since the backup, which is not known yet.
    settings.put(
        "max_prepared_transactions",
        Long.toString(100 + control.required().getOrDefault("max_prepared_transactions", 0L)));
    settings.put("unix_socket_directories", host.settings().socketDirectory().toString());
    Assignments.forEach(Isolation.ofCopy(host.version()), settings::put);
    StringBuilder text =
        new StringBuilder(
            "# This is a copy. It must not archive, stream, run workers or listen on the"
                + " network.\n");
    settings.forEach((name, value) -> text.append(name).append(" = '").append(value).append("'\n"));
    Map<String, String> files =
        Map.of(
            "postgresql.conf",
            text.toString(),
            "postgresql.auto.conf",
            "",
            "pg_hba.conf",
            "local all all trust\n",
            "pg_ident.conf",
            "");
    for (Map.Entry<String, String> file : files.entrySet()) {
      // The original may be read-only.
      Disk.deleteEntry(directory.resolve(file.getKey()));
      Disk.replace(directory.resolve(file.getKey()), file.getValue());
    }
    return directory;
  }

  /** A spare machine may lack a library that the wanted table does not need. */
  private static String installed(OrderContext run, String libraries) throws IOException {
    if (libraries.isBlank()) {
      return "";
    }
    Runner.Output place =
        run.tools().runner().run(30, run.host().program("pg_config"), "--pkglibdir");
    List<String> found = new ArrayList<>();
    for (String library : libraries.split(",")) {
      String name = library.replace("\"", "").strip().replace("$libdir/", "");
      Path file = Path.of(place.last()).resolve(name);
      if (!place.succeeded() || Files.exists(file) || Files.exists(Disk.withSuffix(file, ".so"))) {
        found.add(library.strip());
      } else {
        run.warn("the copy runs without the library " + name + ", which is not installed here");
      }
    }
    return String.join(",", found);
  }

  private static void write(Path file, String latin1) throws IOException {
    Disk.replace(file, latin1.getBytes(StandardCharsets.ISO_8859_1));
  }
}
