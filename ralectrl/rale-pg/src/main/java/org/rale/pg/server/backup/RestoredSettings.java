package org.rale.pg.server.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.configuration.AccessRule;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.pg.server.data.Staging;

/** Chooses the configuration files of a restored database. */
final class RestoredSettings {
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
      throw new OperationException("the backup has no configuration files: use --keep-settings");
    }
    // The cluster that the backup came from may still be writing to the archive.
    String obsolete =
        "(?im)^[ \\t]*(data_directory|hba_file|ident_file|recovery_target\\w*"
            + (ownDatabase ? "" : "|archive_(mode|command|library)|restore_command")
            + ")\\b.*\\n?";
    AutoConf auto = new AutoConf(directory);
    write(
        auto.file(),
        auto.usersLines().replaceAll(obsolete, "").replaceAll("(?m)^restore_command\\b.*\\n?", ""));
    String text = Files.readString(settings, StandardCharsets.ISO_8859_1).replaceAll(obsolete, "");
    if (ownDatabase) {
      write(settings, text);
    } else {
      write(settings, SharedBlock.withoutMarkers(text) + "\narchive_mode = off\n");
      String restored =
          SharedBlock.withoutMarkers(Files.readString(rules, StandardCharsets.ISO_8859_1));
      String forStandbys =
          AccessRule.in(Disk.read(host.data().file("pg_hba.conf"))).stream()
              .filter(
                  rule ->
                      rule.isForReplication(host.settings().replicationUser())
                          && !SharedBlock.rules(restored).contains(rule.text()))
              .map(rule -> rule.text() + "\n")
              .collect(Collectors.joining());
      write(rules, forStandbys + restored);
    }
    return directory;
  }

  private static void write(Path file, String latin1) throws IOException {
    Disk.replace(file, latin1.getBytes(StandardCharsets.ISO_8859_1));
  }
}
