package org.rale.pg.config;

import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * Every name that rale-pg uses beside the data directory. They are stored, so none may change, and
 * docs/reference/FILES.md explains each. One that ends with a hyphen is completed by a time or an
 * OID.
 */
public enum Sibling {
  // Parts of the live database.
  WAL(".wal"),
  TABLESPACE(".tablespace-"),

  // Copies that are kept for the administrator.
  KEPT(".kept-"),
  KEPT_WAL(".wal-kept"),
  REJECTED(".rejected"),
  FORMER_HBA(".hba-"),

  // Work in progress.
  NEW(".new"),
  MAKING(".making"),
  REPLACED(".replaced"),
  ASIDE(".aside"),
  OWN(".own"),
  STAGING(".staging"),
  STAGING_LOG(".staging.log"),
  TRIAL(".trial"),

  // The agent's records.
  /** Marks data that a rewind or a clone has left unusable. */
  INCOMPLETE(".rewinding"),
  PROMOTED(".promoted"),
  /** The guard creates it too. */
  UNMANAGED(".unmanaged"),
  COPIED(".copied"),
  SERVERS(".servers"),
  BACKUP_SCHEDULE(".backup-schedule"),
  PROGRAMS(".programs"),
  /**
   * The agent's lock on the data directory, which also tells archive_command that the directory is
   * no copy.
   */
  LOCK(".lock"),
  INSTANCE(".instance"),
  REINIT(".reinit"),
  CONF_TESTED(".conf-tested"),
  CONF_STARTED(".conf-started"),
  PROBE(".probe"),
  BAD_PAGES(".bad-pages"),
  LOST_SLOTS(".lost-slots"),
  PATRONI_LEADER(".patroni-leader"),
  /** A directory with the state of the site, and the password for the other site. */
  SITE(".site"),

  // Without systemd, and after leaving rale-pg.
  STATE(".rale"),
  AGENT_LOG(".log"),
  SERVER_LOG(".postgresql.log");

  private final String suffix;

  Sibling(String suffix) {
    this.suffix = suffix;
  }

  public Path of(Path dataDirectory) {
    return of(dataDirectory, "");
  }

  public Path of(Path dataDirectory, String ending) {
    return Path.of(dataDirectory + suffix + ending);
  }

  /** Returns the file in {@link #SITE} that says whether the site writes or follows. */
  public static Path siteMark(Path dataDirectory) {
    return SITE.of(dataDirectory).resolve("mark");
  }

  /** Returns the file in {@link #SITE} from which libpq takes the password for the other site. */
  public static Path sitePassfile(Path dataDirectory) {
    return SITE.of(dataDirectory).resolve("passfile");
  }

  /** Returns the local time as YYYYMMDD-HHMMSS, for the name of a directory. */
  public static String timestamp() {
    return DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT)
        .format(LocalDateTime.now(LocalZone.get()));
  }
}
