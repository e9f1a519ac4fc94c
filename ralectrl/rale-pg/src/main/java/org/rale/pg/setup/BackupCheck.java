package org.rale.pg.setup;

import java.nio.file.Path;
import org.rale.pg.store.ConfigurationStore;
import org.rale.postgres.BackupPolicy;
import org.rale.ralectrl.output.Failure;

/**
 * A new server gets the settings for backups with its clone, but not the program or the repository.
 */
final class BackupCheck {
  private BackupCheck() {}

  /**
   * A repository that is down must not keep a lost standby from being replaced, so that is only a
   * warning.
   */
  static void run(ConfigurationStore store, Account postgres, SetupListener listener)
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
    boolean usable =
        policy.location() == BackupPolicy.Location.DIRECTORY
            ? postgres.test("-w", Path.of(policy.path(), "archive", policy.stanza()))
            : postgres.test("-r", Path.of(policy.path()));
    if (!usable) {
      listener.warn(
          "this server could not archive WAL: provide %s as on the other servers, for the user %s"
              .formatted(policy.path(), postgres.name()));
    }
  }
}
