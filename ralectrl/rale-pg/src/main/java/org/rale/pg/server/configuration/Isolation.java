package org.rale.pg.server.configuration;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.agentkeys.SettingLine;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.managers.ServerConfiguration;

/**
 * Settings for a postmaster that reads a server's configuration, but must not act in that server's
 * name.
 */
public final class Isolation {
  private Isolation() {}

  /**
   * Returns, as {@code name=value}, what keeps it from listening, archiving, streaming, logging and
   * running workers.
   */
  public static List<String> options(int version) {
    return List.of(
        "listen_addresses=",
        "external_pid_file=trial.pid",
        "archive_command=",
        version >= 15 ? "archive_library=" : "stats_temp_directory=pg_stat_tmp",
        "archive_cleanup_command=",
        "recovery_end_command=",
        "primary_conninfo=",
        "synchronous_standby_names=",
        "max_worker_processes=0",
        "logging_collector=off",
        "log_destination=stderr",
        "log_line_prefix=",
        "lc_messages=C");
  }

  /** Like {@link #options}, for the files of a copy that stays open. It needs little memory. */
  public static List<String> ofCopy(int version) {
    List<String> options = new ArrayList<>(options(version));
    options.removeIf(
        option -> option.startsWith("external_pid_file=") || option.startsWith("log_line_prefix="));
    options.addAll(
        List.of(
            "port=5432",
            "unix_socket_permissions=0700",
            "archive_mode=off",
            "max_wal_senders=0",
            "max_logical_replication_workers=0",
            "autovacuum=off",
            "shared_buffers=128MB",
            "huge_pages=off"));
    if (version >= 17) {
      options.add("event_triggers=off");
    }
    return options;
  }

  /**
   * Returns the server's settings for TLS, with paths that are valid outside its data directory.
   */
  public static List<String> tls(Host host, ServerConfiguration configuration, Path data) {
    List<String> options = new ArrayList<>();
    options.add("ssl_cert_file=" + configuration.path("ssl_cert_file", data, "server.crt"));
    options.add("ssl_key_file=" + configuration.path("ssl_key_file", data, "server.key"));
    for (String name :
        List.of("ssl_ca_file", "ssl_crl_file", "ssl_crl_dir", "ssl_dh_params_file")) {
      if (!configuration.value(name).isEmpty()) {
        options.add(name + "=" + configuration.path(name, data, ""));
      }
    }
    options.addAll(host.settings().sslOptions());
    return options;
  }

  /**
   * Removes the secrets of these files from a message, so that it can be published in the store.
   */
  public static String redact(String message, ServerConfiguration configuration, Path rulesFile) {
    Map<String, String> settings = new TreeMap<>(configuration.settings());
    settings.replaceAll((name, value) -> SettingLine.unescape(value));
    return Secrets.redact(
        message, SharedConfiguration.NONE.with(settings, SharedBlock.rules(Disk.read(rulesFile))));
  }
}
