package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.BackupPolicy.Reading;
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
 * store has lost their latest policy. Only an administrator may write that again.
 */
public record KnownSchedule(Host host) {
  /** Any form of {@link BackupPolicy#archiveCommand}. Release 0.5 left no other trace. */
  private static final Pattern OWN_COMMAND =
      Pattern.compile("pgbackrest .*--stanza=\\S+ --pg1-path=\"\\$\\(.*pwd -P.*\\)\" archive-push");

  /**
   * Returns what this server's record makes of the hold on a restored policy. One objection
   * outweighs any confirmation, and a server without a record has no say.
   */
  public BackupHold review(@Nullable BackupPolicy policy, ClusterState cluster) {
    BackupHold hold = BackupHold.of(cluster);
    if (hold == BackupHold.NONE || hold == BackupHold.UNCHOSEN || hold == BackupHold.MOVED) {
      return hold;
    }
    BackupPolicy known = recorded();
    if (known == null || hasEnded(policy, cluster)) {
      return hold;
    } else if (known.equals(policy)) {
      return hold == BackupHold.UNCONFIRMED ? BackupHold.CONFIRMED : hold;
    }
    return policy == null || policy.options().equals(known.options())
        ? BackupHold.DIFFERS
        : BackupHold.MOVED;
  }

  /** Follows the store, but keeps the evidence against a restored policy for the next restore. */
  public void update(@Nullable BackupPolicy policy, ClusterState cluster) throws IOException {
    BackupHold hold = review(policy, cluster);
    BackupPolicy known = recorded();
    if (hold == BackupHold.UNCHOSEN && policy != null && known != null) {
      record(policy.withKeep(known.keep()));
    } else if (hold.holds()) {
      return;
    } else if (policy == null ? hasEnded(null, cluster) : !archives()) {
      // "backup disable" resets the command first. It leaves a mark for servers that are down.
      Disk.unmark(file());
    } else if (policy != null) {
      record(policy);
    }
  }

  private void record(BackupPolicy policy) throws IOException {
    if (!policy.equals(recorded())) {
      Disk.replace(file(), policy.encode() + "\n");
    }
  }

  /** Returns the policy by which backups are taken: the recorded one, if the store's is older. */
  public @Nullable BackupPolicy inForce(@Nullable BackupPolicy policy, ClusterState cluster) {
    BackupHold hold = review(policy, cluster);
    BackupPolicy known =
        hold == BackupHold.DIFFERS || hold == BackupHold.MOVED ? known(policy, hold) : null;
    return known != null && Branches.archivesTo(known, host) ? known : policy;
  }

  /** A server that was cloned after the restore has no record, but knows where its WAL goes. */
  private @Nullable BackupPolicy known(@Nullable BackupPolicy policy, BackupHold hold) {
    BackupPolicy recorded = recorded();
    if (recorded != null || policy == null || hold != BackupHold.MOVED || !archives()) {
      return recorded;
    }
    String command = ServerConfiguration.ofData(host.data().path()).unescaped("archive_command");
    return policy.withKeep(0).withRepositoryOf(command).orElse(null);
  }

  /** Returns what to report while no backup may expire, if this server has a reason to. */
  public List<Problem> whenHeld(@Nullable BackupPolicy policy, ClusterState cluster) {
    if (!review(policy, cluster).holds()) {
      return List.of();
    }
    BackupPolicy known = known(policy, review(policy, cluster));
    boolean objects = known != null && !known.equals(policy);
    if ((!objects || recorded() == null) && !cluster.holder().equals(host.settings().node())) {
      return List.of();
    }
    return List.of(
        Problem.of(
            ProblemCode.BACKUP_NOT_SCHEDULED,
            BackupHold.CONSEQUENCE,
            known != null && objects
                ? "to go on as before the restore, run rale-pg backup enable "
                    + options(known)
                    + (known.reading() == Reading.AUTO
                            && policy != null
                            && policy.reading() != Reading.AUTO
                        ? " --read auto"
                        : "")
                    + (known.keep() == 0 ? " --keep NUMBER" : "")
                : "run rale-pg backup enable --keep NUMBER, or rale-pg backup disable"));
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
            + (policy == null ? "with the former options" : options(policy))
            + ", or rale-pg backup disable");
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
    return "%s %s --stanza %s --at %s%s%s"
        .formatted(
            policy.location() == BackupPolicy.Location.DIRECTORY
                ? "--repository"
                : "--pgbackrest-config",
            policy.path(),
            policy.stanza(),
            policy.dailyAt() == null ? "never" : policy.dailyAt(),
            policy.reading() == Reading.AUTO
                ? ""
                : " --read " + policy.reading().name().toLowerCase(Locale.ROOT),
            policy.keep() == 0 ? "" : " --keep " + policy.keep());
  }

  /** The mark may come from a store that was restored to a time between disable and enable. */
  private boolean hasEnded(@Nullable BackupPolicy policy, ClusterState cluster) {
    return policy == null
        && cluster.has(Key.LAST_BACKUP)
        && cluster.get(Key.LAST_BACKUP).number() == 0
        && !archives();
  }

  /** Returns null unless backups were enabled when the agent last read the store. */
  public @Nullable BackupPolicy recorded() {
    return BackupPolicy.parse(Disk.read(file()).strip());
  }

  private Path file() {
    return host.data().beside(Sibling.BACKUP_SCHEDULE);
  }
}
