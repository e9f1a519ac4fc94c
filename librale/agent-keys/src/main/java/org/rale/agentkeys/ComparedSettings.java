package org.rale.agentkeys;

import java.util.regex.Pattern;

/** Tells which of PostgreSQL's settings should be equal on all servers. Names are in lower case. */
public final class ComparedSettings {
  /** Names, addresses and paths, and what follows from a server's role or from a session. */
  private static final Pattern OF_ONE_SERVER =
      Pattern.compile(
          "listen_addresses|port|cluster_name|bonjour_name|syslog_ident|event_source|log_filename"
              + "|unix_socket_directories|krb_server_keyfile|ssl_passphrase_command.*"
              + "|.*[_.](file|filename|directory|dir)|(dynamic_library|extension_control)_path"
              + "|hot_standby|primary_.*|recovery_.*|restore_command|synchronous_standby_names"
              + "|synchronized_standby_slots|transaction_(isolation|read_only|deferrable)"
              + "|wal_(sender|receiver)_timeout|update_process_title|rale\\..*"
              + "|timescaledb\\.last_tuned.*");

  /** What is chosen to suit a machine's memory and processors, whatever its unit. */
  private static final Pattern CAPACITY =
      Pattern.compile(
          ".*_(mem|buffers)|.*(workers|worker_processes|worker_slots|_concurrency)"
              + "|.*_workers_per_.*|huge_page.*|max_stack_depth|effective_cache_size");

  private static final Pattern SIZE = Pattern.compile("\\d+ ?(B|kB|MB|GB|TB)");

  /** Sizes that decide what fails or is logged. */
  private static final Pattern LIMIT =
      Pattern.compile("temp_file_limit|max_slot_wal_keep_size|(.*\\.)?log_.*");

  /** A primary ignores these, except the last, which has a warning of its own. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "hot_standby_feedback|max_standby_.*|wal_receiver_.*|wal_retrieve_retry_interval"
              + "|sync_replication_slots|archive_cleanup_command|log_recovery_conflict_waits"
              + "|default_transaction_read_only");

  private ComparedSettings() {}

  /** Returns false for a setting that rightly differs. */
  public static boolean includes(String name) {
    return !OF_ONE_SERVER.matcher(name).matches();
  }

  /** Returns whether a difference between this value and another deserves no warning. */
  public static boolean isMinor(String name, String value) {
    return CAPACITY.matcher(name).matches()
        || HARMLESS.matcher(name).matches()
        || (SIZE.matcher(value).matches() && !LIMIT.matcher(name).matches());
  }
}
