package org.rale.pg.cli;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import org.rale.owner.Root;
import org.rale.pg.config.Settings;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Position;
import org.rale.postgres.Update;
import org.rale.ralectrl.output.Failure;

/** The command adopt: makes the local data the cluster's database, as pg_upgrade requires. */
public final class Adoption {
  /** These keys describe the WAL of the previous database. */
  private static final List<Key> OBSOLETE =
      List.of(
          Key.SYNC,
          Key.POSITION,
          Key.TIMELINE,
          Key.ARCHIVED,
          Key.RESUMED,
          Key.ABANDONED,
          Key.REASON);

  private Adoption() {}

  static void run(Session session, boolean confirmed) throws Failure {
    Settings settings = Settings.read(session.settings.file());
    String system = systemIdentifier(settings.dataDirectory());
    ClusterState state = session.store.read();
    if (state.has(Key.PRIMARY)) {
      throw Session.failure(
          state.holder() + " holds the lock: stop rale-pg on every server first, the primary last");
    }
    String previous = state.system();
    if (previous.equals(system)) {
      throw Session.failure(
          settings.dataDirectory() + " already has the cluster's database, so nothing was changed");
    }
    session
        .terminal
        .out()
        .printf(
            """
            %s has the database system %s, and cluster %s has %s.
            If it is adopted, no server with the previous database can be promoted, and rows that only
            those servers have are no longer part of the cluster.
            """,
            settings.dataDirectory(),
            system,
            settings.cluster(),
            previous.isEmpty() ? "none" : previous);
    if (!confirmed) {
      session.terminal.confirm("Adopt the data of " + settings.node() + "?");
    }
    session.write(update(state, system));
    session
        .terminal
        .out()
        .printf(
            """
            The data of %s are now the cluster's database. Start rale-pg here if it is not running%s.
            Then, on each standby, set the new bin_directory, start rale-pg, and run rale-pg reinit.
            """,
            settings.node(), state.has(Key.PAUSE) ? ", and run rale-pg resume" : "");
  }

  /** Returns the change that gives the cluster the database with this system identifier. */
  public static Update update(ClusterState state, String system) {
    Update update =
        Update.NONE.ifUnchanged(state, Key.PRIMARY, Key.LAST, Key.SYSTEM).put(Key.SYSTEM, system);
    for (Key key : OBSOLETE) {
      update = update.delete(key);
    }
    for (KnownServer server : state.servers()) {
      if (server.acknowledged().isAfter(Position.ZERO)) {
        KnownServer reset = new KnownServer(server.name(), server.address(), Position.ZERO);
        update = update.put(reset);
      }
    }
    return update;
  }

  /** In every release of PostgreSQL, the control file begins with this number. */
  private static String systemIdentifier(Path data) throws Failure {
    Path control = data.resolve("global/pg_control");
    try (InputStream in = Root.read(control)) {
      ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(Long.BYTES)).order(ByteOrder.nativeOrder());
      if (bytes.remaining() == Long.BYTES && bytes.getLong(0) != 0) {
        return Long.toUnsignedString(bytes.getLong());
      }
      throw Session.failure(control + " is damaged: check data_directory");
    } catch (IOException e) {
      throw Session.failure(
          "could not read " + control + ": check data_directory, and run this as its owner");
    }
  }
}
