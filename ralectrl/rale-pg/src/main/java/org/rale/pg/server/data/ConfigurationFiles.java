package org.rale.pg.server.data;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.server.configuration.AccessRule;

/**
 * Preserves the files that belong to this server and not to the database: its configuration and its
 * certificates. pg_rewind and a clone would replace them by the primary's.
 */
public final class ConfigurationFiles {
  private static final Pattern NAME = Pattern.compile(".*\\.(conf|crt|key|pem)|conf\\.d");
  private static final String OF_ACCESS = "pg_(hba|hba\\.rale-pg|ident)\\.conf|.*\\.(crt|key|pem)";
  private static final int PARSE_SECONDS = 30;

  private final Host host;
  private final Path saved;

  public ConfigurationFiles(Host host) {
    this.host = host;
    this.saved = host.data().beside(Sibling.OWN);
  }

  /**
   * Copies them to DATA.own, if they belong to the database with this system identifier, or a
   * cutover has tested them for it.
   */
  public void save(String system) throws IOException {
    save(system, /* ofSite= */ false);
  }

  /**
   * Like {@link #save(String)}, for a clone of the other site. A server that has followed that site
   * keeps its files even if the database there was upgraded, because they are its own site's.
   */
  public void saveForOtherSite(String system) throws IOException {
    save(
        system,
        AccessRule.in(Disk.read(host.data().file("pg_hba.conf"))).stream()
            .anyMatch(AccessRule::isForOtherSite));
  }

  private void save(String system, boolean ofSite) throws IOException {
    DataDirectory data = host.data();
    String local = DataDirectory.system(data.path());
    Staging.Plan plan = new Staging(host).plan();
    boolean same = !data.hasOtherVersion() && (local.isEmpty() || local.equals(system));
    if (!data.hasDatabase() || !(same || ofSite || (plan != null && plan.ownSettings()))) {
      // Another database's rules would admit its clients, and its archive_command would write to
      // its archive. Like any new standby, the server starts with the primary's files.
      discard();
    } else if (Files.exists(data.file("postgresql.conf"))
        // After an interrupted rewind, the earlier copy is the right one.
        && !data.has(Sibling.INCOMPLETE)) {
      discard();
      Disk.createPrivate(saved);
      for (Path file : in(data.path())) {
        Disk.copyInto(file, saved);
      }
      Disk.sync(Disk.parent(saved));
    }
  }

  /** A relative link may lead nowhere while it is saved, and works again when it is put back. */
  public boolean areSaved() {
    return Disk.exists(saved.resolve("postgresql.conf"));
  }

  /**
   * Puts them into a directory.
   *
   * @param byCommand whether clone_command may have set a restore_command there, which is kept
   */
  public void restore(Path directory, boolean byCommand) throws IOException {
    if (!areSaved()) {
      return;
    }
    AutoConf autoConf = new AutoConf(directory);
    String restoreCommand = autoConf.get("restore_command");
    copy(saved, directory);
    if (restoreCommand != null
        && byCommand
        && autoConf.get("restore_command") == null
        && Disk.read(directory.resolve("postgresql.conf"))
            .lines()
            .noneMatch(line -> line.strip().startsWith("restore_command"))) {
      autoConf.set("restore_command", restoreCommand);
    }
  }

  /**
   * Like {@link #restore}, for a database of another major version. If its PostgreSQL rejects the
   * saved settings, only the access rules and certificates are put there.
   */
  public void restoreAfterUpgrade(Path directory, boolean byCommand, Runner runner)
      throws IOException {
    if (!areSaved()) {
      return;
    }
    // PostgreSQL prints this setting without a look at the data, so the files are enough.
    Runner.Output parsed =
        runner.run(PARSE_SECONDS, host.program("postgres"), "-D", saved.toString(), "-C", "port");
    if (parsed.succeeded()) {
      restore(directory, byCommand);
      return;
    }
    String reason = "the new PostgreSQL rejects its own: " + String.join(" ", parsed.lines());
    host.log().warn("this server gets the primary's settings, because " + reason);
    for (Path file : in(saved)) {
      if (Disk.name(file).matches(OF_ACCESS)) {
        Disk.delete(directory.resolve(Disk.name(file)));
        Disk.copyInto(file, directory);
      }
    }
  }

  /** Replaces the files of one directory by those of another. */
  public static void copy(Path source, Path directory) throws IOException {
    for (Path file : in(directory)) {
      Disk.delete(file);
    }
    for (Path file : in(source)) {
      Disk.copyInto(file, directory);
    }
  }

  public void discard() throws IOException {
    Disk.delete(saved);
  }

  static boolean includes(Path entry) {
    return NAME.matcher(Disk.name(entry)).matches();
  }

  private static List<Path> in(Path directory) throws IOException {
    return Disk.list(directory).stream().filter(ConfigurationFiles::includes).toList();
  }
}
