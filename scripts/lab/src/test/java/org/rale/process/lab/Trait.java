package org.rale.process.lab;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** How a {@link Database} differs from the one that setup creates. */
public enum Trait {
  // The layout. A volume has root's lost+found.
  TABLESPACE_VOLUME,
  WAL_VOLUME,
  DATA_VOLUME,
  LINKED_DATA,
  GROUP_ACCESS,
  OWN_FILES,

  // The origin. Each implies that the agents adopt a database that they did not create.
  ADOPTED,
  NO_CHECKSUMS,
  SMALL_SEGMENTS,
  LARGE_SEGMENTS("min_wal_size = 128MB"),
  /** It needs PostgreSQL 15, built with ICU. The others have a locale of libc. */
  ICU,
  /** A high timeline, position, and epoch of transaction IDs. */
  OLD_AGE,

  // The settings.
  STRICT,
  THREE_SERVERS,
  ARCHIVE_COMMAND(
      "archive_mode = on", "archive_command = 'cp --sparse=always %p " + Machine.SHARED + "'"),
  BACKUPS,
  ARCHIVE_TIMEOUT("archive_timeout = 10s"),
  LOGICAL("wal_level = logical"),
  /** Commits then wait for the queries that block replay, as in plain PostgreSQL. */
  REMOTE_APPLY(
      "synchronous_commit = remote_apply",
      "max_standby_streaming_delay = 2s",
      "max_standby_archive_delay = 2s"),
  FEEDBACK("hot_standby_feedback = on"),
  /** {@link Users} adds settings for the replication role that no application could live with. */
  UNUSUAL_SESSIONS(
      "timezone = '<+1245>-12:45'",
      "datestyle = 'German, DMY'",
      "intervalstyle = iso_8601",
      "bytea_output = escape",
      "array_nulls = off",
      "transform_null_equals = on",
      "work_mem = 64kB",
      "statement_timeout = 1h"),

  /** See {@link LateAddress}. Every fifth seed has it, besides the traits that it draws. */
  LATE_ADDRESS,

  // One server differs from the others; see UnequalServers. Every even seed has one or two of
  // these.
  OWN_ALTER_SYSTEM,
  OWN_SETTINGS_FILE,
  OWN_ACCESS_RULE,
  OWN_USER_MAP,
  OWN_AUTHORITY,
  OWN_REVOCATION_LIST,
  OWN_AGENT_SETTING;

  static final Set<Trait> DRAWN = EnumSet.range(TABLESPACE_VOLUME, UNUSUAL_SESSIONS);
  static final Set<Trait> OF_ORIGIN = EnumSet.range(ADOPTED, OLD_AGE);
  static final Set<Trait> DIFFERENCES = EnumSet.range(OWN_ALTER_SYSTEM, OWN_AGENT_SETTING);

  final List<String> settings;

  Trait(String... settings) {
    this.settings = List.of(settings);
  }
}
