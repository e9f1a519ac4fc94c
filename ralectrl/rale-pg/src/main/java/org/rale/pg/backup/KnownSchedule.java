package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.managers.ServerConfiguration;

/**
 * This server's record that backups are enabled, by which it notices that a rebuilt or restored
 * store has lost their schedule. Only an administrator may write that again.
 */
public record KnownSchedule(Host host) {
  /** Any form of {@link BackupPolicy#archiveCommand}. Release 0.5 left no other trace. */
  private static final Pattern OWN_COMMAND =
      Pattern.compile("pgbackrest .*--stanza=\\S+ --pg1-path=\"\\$\\(.*pwd -P.*\\)\" archive-push");

  /** Follows the store. */
  public void update(@Nullable BackupPolicy policy, ClusterState cluster) throws IOException {
    // "backup disable" resets the command first. It leaves a mark for servers that are down.
    if (policy == null ? isDisabled(cluster) : !archives()) {
      Disk.unmark(file());
    } else if (policy != null && !policy.equals(recorded())) {
      Disk.replace(file(), policy.encode() + "\n");
    }
  }

  /** Returns whether this server expects a schedule. */
  public boolean exists() {
    return recorded() != null || archives();
  }

  private boolean archives() {
    ServerConfiguration files = ServerConfiguration.ofData(host.data().path());
    return files.value("archive_mode").matches("on|always")
        && OWN_COMMAND.matcher(files.unescaped("archive_command")).find();
  }

  /** Returns what to report if the store has no schedule. */
  public List<Problem> whenLost() {
    BackupPolicy policy = recorded();
    return problems(
        "the store has no schedule for them",
        "run rale-pg backup enable "
            + (policy == null
                ? "with the former options, or remove archive_mode from postgresql.conf"
                : options(policy) + ", or rale-pg backup disable"));
  }

  /** Returns what to report if this server does not read the schedule. */
  public List<Problem> whenIgnored() {
    return problems("shared_configuration is off", "turn it on, and run rale-pg reload");
  }

  private List<Problem> problems(String cause, String hint) {
    return exists()
        ? List.of(
            Problem.of(
                ProblemCode.BACKUP_NOT_SCHEDULED,
                "this server takes no backups any more, because " + cause,
                hint))
        : List.of();
  }

  private static String options(BackupPolicy policy) {
    return "%s %s --stanza %s --at %s%s"
        .formatted(
            policy.location() == BackupPolicy.Location.DIRECTORY
                ? "--repository"
                : "--pgbackrest-config",
            policy.path(),
            policy.stanza(),
            policy.dailyAt() == null ? "never" : policy.dailyAt(),
            policy.keep() == 0 ? "" : " --keep " + policy.keep());
  }

  private static boolean isDisabled(ClusterState cluster) {
    return cluster.has(Key.LAST_BACKUP) && cluster.get(Key.LAST_BACKUP).number() == 0;
  }

  /** Returns null unless backups were enabled when the agent last read the store. */
  public @Nullable BackupPolicy recorded() {
    return BackupPolicy.parse(Disk.read(file()).strip());
  }

  private Path file() {
    return host.data().beside(Sibling.BACKUP_SCHEDULE);
  }
}
