package org.rale.pg.admin;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.client.output.Failure;
import org.rale.owner.Root;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.lock.LockUpdates;

/**
 * Makes the local data the cluster's database, as pg_upgrade requires.
 *
 * @param state the state on which the administrator's decision is based
 * @param system the system identifier of the data directory
 */
public record SystemAdoption(ClusterState state, Path dataDirectory, String system) {

  /** Checks that the local data could be adopted. Nothing is changed yet. */
  public static SystemAdoption plan(ClusterAdmin admin) throws Failure {
    Settings settings = Settings.read(admin.settings.serverFile());
    String system = systemIdentifier(settings.dataDirectory());
    ClusterState state = admin.store.read();
    // A restored store may name a database that this site has replaced since.
    if (!state.isRestored()) {
      SiteRefusal.requireRealPrimary(state);
    }
    if (state.has(Key.PRIMARY)) {
      throw Failure.failed(
          state.holder() + " holds the lock",
          "Stop rale-pg on every server first, the primary last.");
    }
    if (state.system().equals(system)) {
      throw Failure.failed(
          settings.dataDirectory() + " already has the cluster's database, so nothing was changed",
          null);
    }
    return new SystemAdoption(state, settings.dataDirectory(), system);
  }

  public void run(ClusterAdmin admin) throws Failure {
    admin.write(LockUpdates.replaceDatabase(state, system));
  }

  /** In every release of PostgreSQL, the control file begins with this number. */
  private static String systemIdentifier(Path data) throws Failure {
    Path control = data.resolve("global/pg_control");
    try (InputStream in = Root.read(control)) {
      ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(Long.BYTES)).order(ByteOrder.nativeOrder());
      if (bytes.remaining() == Long.BYTES && bytes.getLong(0) != 0) {
        return Long.toUnsignedString(bytes.getLong());
      }
      throw Failure.failed(control + " is damaged", "Check data_directory.");
    } catch (IOException e) {
      throw Failure.failed(
          "could not read " + control, "Check data_directory, and run this as its owner.");
    }
  }
}
