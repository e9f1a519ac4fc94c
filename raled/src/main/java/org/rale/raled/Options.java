package org.rale.raled;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command-line options. */
@Command(
    name = "raled",
    sortOptions = false,
    abbreviateSynopsis = true,
    description = "The RALE daemon: one node of a replicated key-value store.",
    footer = {
      "",
      "Without --config, the first of these files that exists is read:",
      "  ~/.config/rale/raled.conf  /etc/rale/raled.conf  ./raled.conf",
      "",
      "Run as root, --rejoin, --restore and --force-new-cluster switch to the user",
      "that owns the data directory. The old file is kept as cluster.db.old-TIME.",
      "Left in a start command, they do not replace the data again. To repeat one on",
      "purpose, add --exit-when-done.",
      "",
      "Signals: TERM and INT stop it gracefully, QUIT or a second signal at once;",
      "HUP reloads the configuration; USR1 logs the status, USR2 the health.",
      "",
      "Exit codes: 0 stopped on request, 1 failed, 2 invalid usage or configuration,",
      "3 cluster.db can't be used; the log says why."
    })
final class Options {
  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = "The configuration file.")
  @Nullable Path config;

  @Option(
      names = {"-C", "--check"},
      description = "Check configuration, ports, socket and directories, change nothing, and exit.")
  boolean check;

  @Option(
      names = {"--validate", "--check-config"},
      description = "Check only the configuration, and exit.")
  boolean validate;

  @Option(
      names = {"-v", "--verbose"},
      description = "Log at level debug, overriding the configuration.")
  boolean verbose;

  @Option(
      names = {"-d", "--daemon"},
      description = "Run in the background; return when the node is ready or has failed to start.")
  boolean daemon;

  @Option(
      names = {"-f", "--foreground"},
      description = "Run in the foreground (the default).")
  boolean foreground;

  @Option(
      names = {"-p", "--pid-file"},
      paramLabel = "FILE",
      description = "Where the process id is written (default: /tmp/raled_<rale_port>.pid).")
  @Nullable Path pidFile;

  @Option(
      names = "--rejoin",
      description =
          "Rejoin the cluster if cluster.db is damaged, lost, or refused by the other members. The"
              + " node is removed, sets its data aside, and is added again. Does nothing if"
              + " cluster.db is valid.")
  boolean rejoin;

  @Option(
      names = "--server",
      paramLabel = "HOST:PORT[,...]",
      description =
          "With --rejoin: the members to ask, if cluster_members and cluster.db do not name"
              + " them.")
  @Nullable String server;

  @Option(
      names = "--restore",
      paramLabel = "BACKUP",
      description = {
        "Create a single-node cluster from a file written by ralectrl BACKUP, then start. The data"
            + " directory must have no cluster.db, unless --replace is given. - is standard input."
      })
  @Nullable Path restore;

  @Option(
      names = "--force-new-cluster",
      description = {
        "After the permanent loss of a majority: create a single-node cluster from this node's"
            + " cluster.db, then start. Shows what may be lost, and asks for confirmation."
      })
  boolean forceNewCluster;

  @Option(
      names = "--confirm",
      paramLabel = "CLUSTER_ID",
      description = "With --force-new-cluster: do not ask, if this is the id of the old cluster.")
  @Nullable String confirm;

  @Option(
      names = "--replace",
      description =
          "With --restore: set an existing cluster.db aside, once the backup has been checked. With"
              + " --rejoin --server: do so even if it belongs to another cluster, as after a"
              + " restore.")
  boolean replace;

  @Option(
      names = "--exit-when-done",
      description =
          "With --rejoin, --restore or --force-new-cluster: exit instead of serving, so that the"
              + " service can be started.")
  boolean exitWhenDone;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help and exit.")
  boolean help;

  @Option(names = "--version", versionHelp = true, description = "Show the version and exit.")
  boolean version;
}
