package org.rale.pg.setup;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.agentkeys.BackupPolicy;
import org.rale.client.output.Failure;
import org.rale.pg.backup.Catalog;
import org.rale.pg.host.OperationException;
import org.rale.pg.store.ConfigurationStore;

/**
 * A new server gets the settings for backups with its clone, but not the program or the repository.
 */
final class BackupCheck {
  private BackupCheck() {}

  /**
   * A repository that is down must not keep a lost standby from being replaced, so that is only a
   * warning.
   *
   * @param follows whether the site follows another, so that its stanza may not exist yet
   */
  static void run(
      ConfigurationStore store, boolean follows, Account postgres, SetupListener listener)
      throws Failure {
    BackupPolicy policy = store.instructions().policy();
    if (policy == null) {
      return;
    }
    if (!postgres.run("pgbackrest", "version").succeeded()) {
      throw Failure.failed(
          "the cluster is backed up with pgBackRest, which is not installed here",
          "Install the package pgbackrest, provide %s as on the other servers, and run rale-pg setup again."
              .formatted(policy.path()));
    }
    boolean directory = policy.location() == BackupPolicy.Location.DIRECTORY;
    boolean usable =
        follows
            ? postgres.test(directory ? "-w" : "-r", Path.of(policy.path()))
            : directory
                ? postgres.test("-w", Path.of(policy.path(), "archive", policy.stanza()))
                : findsStanza(postgres, policy);
    if (!usable) {
      listener.warn(
          "this server could not archive WAL: provide %s as on the other servers, for the user %s"
              .formatted(policy.path(), postgres.name()));
    }
  }

  /** That the file exists proves nothing, because Debian's package installs one. */
  static boolean findsStanza(Account postgres, BackupPolicy policy) throws Failure {
    List<String> command = new ArrayList<>(List.of("timeout", "-k", "2", "30", "pgbackrest"));
    command.addAll(policy.options());
    command.addAll(List.of("info", "--repo=1", "--output=json", "--log-level-console=off"));
    try {
      return Catalog.parse(postgres.run(command.toArray(String[]::new)).out().strip())
          .current()
          .isPresent();
    } catch (OperationException e) {
      return false;
    }
  }
}
