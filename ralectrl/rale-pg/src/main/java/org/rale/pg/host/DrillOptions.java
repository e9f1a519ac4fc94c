package org.rale.pg.host;

import java.util.List;

/**
 * The settings of a server that runs for a drill (P-24). They go on its command line, because the
 * configuration files outlast the drill, and because no edit of those can override them.
 */
public final class DrillOptions {
  /** By this argument, the guard and later agents recognize such a server. */
  public static final String MARK = "rale.drill=on";

  public static final List<String> ALL =
      List.of(
          // A subscription would take rows from production's slot at the publisher.
          "max_logical_replication_workers=0",
          "archive_mode=off",
          // These could delete WAL that production needs, and announce the promotion.
          "archive_cleanup_command=",
          "recovery_end_command=",
          // Clients with target_session_attrs=read-write pass such a server by.
          "default_transaction_read_only=on",
          MARK);

  /**
   * A condition on pg_settings or pg_file_settings: a drill overrides this setting, so that its
   * value in the files neither is a mistake nor waits for a restart.
   */
  public static final String OVERRIDES =
      "(concat(current_setting('rale.drill', true)) = 'on' and lower(concat(name)) in"
          + " ('max_logical_replication_workers', 'archive_mode'))";

  private DrillOptions() {}
}
