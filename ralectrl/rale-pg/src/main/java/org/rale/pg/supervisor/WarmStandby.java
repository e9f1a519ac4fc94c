package org.rale.pg.supervisor;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Text;
import org.rale.pg.host.AutoConf;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Uptime;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.fencing.Postmaster;

/**
 * Observes a standby that replays but admits no session, through its processes and files. One
 * object serves one such period. Only the poll thread uses it.
 */
final class WarmStandby {
  /** Nearly every standby admits sessions within this time once it has replayed its local WAL. */
  private static final long PATIENCE_MS = 2000;

  /** A receiver whose request is refused exits within this time. */
  private static final long CONNECTED_MS = 1000;

  private static final long BYTES_PER_POLL = 32 << 20;

  private final Host host;
  private final Postmaster postmaster;
  private final WalDirectory wal;
  private final LongSupplier clock;

  private long activity = -1;
  private long busyAt;
  private long receiverPort;
  private long connectedAt;
  private boolean delayed;
  private boolean consistent;
  private @Nullable WalReader reader;

  WarmStandby(Host host, Postmaster postmaster, WalDirectory wal) {
    this(host, postmaster, wal, Uptime::now);
  }

  /**
   * @param clock in milliseconds
   */
  WarmStandby(Host host, Postmaster postmaster, WalDirectory wal, LongSupplier clock) {
    this.host = host;
    this.postmaster = postmaster;
    this.wal = wal;
    this.clock = clock;
    busyAt = clock.getAsLong();
  }

  /**
   * Returns empty while the server is merely starting, or could not be promoted with the WAL that
   * it has.
   */
  Optional<ServerSample> poll(Server.Vitals signs) {
    List<Long> receivers = postmaster.titled("walreceiver");
    boolean restoring = !Processes.children(postmaster.startup()).isEmpty();
    // PostgreSQL starts a receiver only at the end of its local WAL.
    if (receivers.isEmpty() && signs.activity() != activity) {
      busyAt = clock.getAsLong();
    }
    activity = signs.activity();
    boolean waits = !restoring && Processes.status(postmaster.startup()).state() == 'S';
    if (reader == null
        && (clock.getAsLong() - busyAt < PATIENCE_MS || (receivers.isEmpty() && !waits))) {
      return Optional.empty();
    }
    try {
      ControlFile control = host.data().control();
      if (control.state() != ControlFile.State.IN_ARCHIVE_RECOVERY
          || control.inBackup()
          || host.data().isFreshCopy(control)) {
        return Optional.empty();
      }
      WalReader records = readerFor(control);
      boolean complete = records.advance(BYTES_PER_POLL);
      long reached = Math.max(control.checkpoint() + 1, control.minRecoveryPoint());
      // Under a heavy load, replay can get ahead of the reader.
      consistent =
          complete
              ? records.end().lsn() >= reached && records.isInLastSegment()
              : consistent || records.end().lsn() >= reached;
      if (!consistent) {
        return Optional.empty();
      }
      long end = Math.max(records.end().lsn(), control.minRecoveryPoint());
      Server.Vitals vitals =
          postmaster.vitals(
              signs.guardSilentMs(),
              signs.source(),
              receivers.isEmpty() ? 0 : receivers.getFirst());
      Server.Replay replay =
          restoring ? Server.Replay.RESTORING : complete ? Server.Replay.IDLE : Server.Replay.BUSY;
      return Optional.of(
          new ServerSample(
              standby(vitals, end, replay, !receivers.isEmpty()), new Position(0, end)));
    } catch (IOException | OperationException e) {
      // The server stays unavailable, which promises nothing.
      return Optional.empty();
    }
  }

  private WalReader readerFor(ControlFile control) throws IOException, OperationException {
    long timeline = wal.timelineWhileRunning(control);
    if (reader == null
        || reader.end().timeline() != timeline
        || reader.end().lsn() < control.checkpoint()) {
      delayed = !host.configured("recovery_min_apply_delay", "0").equals("0");
      reader = new WalReader(wal, control, timeline);
    }
    return reader;
  }

  private Server.Standby standby(
      Server.Vitals vitals, long end, Server.Replay replay, boolean hasReceiver)
      throws IOException {
    AutoConf conf = host.data().autoConf();
    long grant = Math.max(0, Text.number(conf.require(ServerCommands.GRANT)));
    boolean hasSource = !conf.require("primary_conninfo").isEmpty();
    boolean disconnected = !hasSource && !hasReceiver;
    return new Server.Standby(
        vitals,
        /* hot= */ false,
        end,
        isStreaming(vitals.receiverPort()),
        0,
        replay,
        delayed,
        conf.require("synchronous_standby_names").isEmpty(),
        new Server.UpstreamLink(
            grant,
            grant,
            -1,
            disconnected && replay == Server.Replay.IDLE,
            disconnected,
            hasSource));
  }

  /** The receiver's title says so only after new WAL has arrived. */
  private boolean isStreaming(long port) {
    if (port != receiverPort) {
      receiverPort = port;
      connectedAt = clock.getAsLong();
    }
    return postmaster.receivesWal()
        || (port != 0
            && clock.getAsLong() - connectedAt >= CONNECTED_MS
            && postmaster.titled("walreceiver idle").isEmpty());
  }
}
