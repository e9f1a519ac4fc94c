package org.rale.pg.server.data;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.OperationException;
import org.rale.pg.managers.ServerConfiguration;

/**
 * A point-in-time recovery that an administrator has prepared in the data directory. The agent
 * can't carry it out, since it ends in a promotion without the lock. A start as a standby, a rewind
 * or a clone would bring back what the administrator wants to undo.
 */
public final class RecoveryTarget {
  /** The settings that end a recovery before the end of its timeline. */
  public static final List<String> SETTINGS =
      List.of(
          "recovery_target",
          "recovery_target_lsn",
          "recovery_target_name",
          "recovery_target_time",
          "recovery_target_xid");

  private static final String TIMELINE = "recovery_target_timeline";

  private RecoveryTarget() {}

  /** Fails if there is one. Without recovery.signal, a setting is left from an earlier recovery. */
  public static void requireNone(DataDirectory data) throws OperationException {
    if (!Files.exists(data.file("recovery.signal"))) {
      return;
    }
    ServerConfiguration files = ServerConfiguration.ofData(data.path());
    List<String> names = new ArrayList<>(SETTINGS);
    if (!files.value(TIMELINE).equals("latest")) {
      names.add(TIMELINE);
    }
    for (String name : names) {
      if (!files.value(name).isEmpty()) {
        throw new OperationException(
            "%s has recovery.signal and %s = '%s', but rale-pg follows no recovery target, so it leaves the data untouched"
                .formatted(data.path(), name, files.value(name)),
            "to take the cluster back to that point, see \"Restore by hand\" in repair/RESTORE.md;"
                + " to replay all later commits instead, remove recovery.signal, after which you"
                + " can use rale-pg restore");
      }
    }
  }
}
