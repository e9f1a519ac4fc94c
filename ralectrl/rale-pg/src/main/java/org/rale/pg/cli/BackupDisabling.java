package org.rale.pg.cli;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ProblemCode;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.admin.ClusterAdmin;

/** The command backup disable. It succeeds only when no running server has archive_mode. */
record BackupDisabling(BackupActions actions, Dialog dialog, ClusterAdmin admin) {
  /** The agents' reports follow a restart or a change of the store within this time. */
  private static final Duration NEXT_REPORT = Duration.ofSeconds(10);

  /** Returns whether servers archive for backups of which the store knows nothing. */
  boolean hasLostPolicy() throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(NEXT_REPORT);
    for (ClusterState state = admin.state(); ; state = admin.next()) {
      boolean archives = !archiving(admin.serverSettings(state)).isEmpty();
      // The warning tells these backups from those by hand, but a following site gives none.
      if (state.members().stream()
              .flatMap(each -> each.agent().warnings().stream())
              .anyMatch(each -> each.code() == ProblemCode.BACKUP_NOT_SCHEDULED)
          || (archives && state.site().state().follows())) {
        return true;
      } else if (!archives || deadline.isOver()) {
        return false;
      }
    }
  }

  /**
   * @param path of the stored policy; empty if there is none
   */
  void run(String path) throws Failure, InterruptedException {
    if (!dialog.agree(
        "Disable backups?",
        List.of(
            "Stop archiving WAL and taking backups. The repository%s stays as it is."
                .formatted(path.isEmpty() ? "" : " of " + path),
            "Restart each server, the primary last."))) {
      return;
    }
    if (!path.isEmpty()) {
      actions.configure(
          List.of("reset", "archive_mode", "archive_command", "restore_command"),
          /* restart= */ true);
    }
    // A reset uncovers the servers' own lines. After a rebuilt store, those are the former shared
    // ones.
    if (path.isEmpty() || !stillArchiving().isEmpty()) {
      actions.configure(
          List.of("set", "archive_mode=off", "archive_command=", "restore_command="),
          /* restart= */ true);
      List<String> servers = stillArchiving();
      if (!servers.isEmpty()) {
        throw Failure.failed(
            "WAL is still archived on " + String.join(", ", servers),
            "Remove archive_mode from the server's own configuration, run rale-pg restart --all,"
                + " and repeat this command. Until then, WAL may accumulate in pg_wal.");
      }
    }
    admin.disableBackups();
    dialog.say("Backups are disabled.");
  }

  private List<String> stillArchiving() throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(NEXT_REPORT);
    for (ClusterState state = admin.state(); ; state = admin.next()) {
      Map<String, Map<String, String>> settings = admin.serverSettings(state);
      List<String> servers = archiving(settings);
      String primary = state.holder();
      // The report of a server that has just been restarted may still be empty.
      boolean complete =
          state.members().stream()
              .filter(each -> each.follows() || each.name().equals(primary))
              .map(AgentReport::name)
              .noneMatch(name -> settings.getOrDefault(name, Map.of()).isEmpty());
      if ((servers.isEmpty() && complete) || deadline.isOver()) {
        return servers;
      }
    }
  }

  /** A report omits the settings that have their default. */
  private static List<String> archiving(Map<String, Map<String, String>> settings) {
    return settings.entrySet().stream()
        .filter(each -> each.getValue().containsKey("archive_mode"))
        .map(Map.Entry::getKey)
        .toList();
  }
}
