package org.rale.pg.supervisor;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.host.WalReader;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.Wal;
import org.rale.pg.server.session.Logins;
import org.rale.pg.server.session.Source;

/**
 * Finds out whether a delayed standby without a stream could get one. PostgreSQL itself tries only
 * when it has replayed its own WAL, and that takes as long as the delay.
 */
final class SourceProbe {
  /** A primary that restarts or fails over refuses a single attempt. */
  private static final int FAILURES_TO_REPORT = 2;

  private final Host host;
  private final Interval interval = new Interval(5000);
  private @Nullable Address source;
  private int failures;
  private @Nullable Problem finding;

  SourceProbe(Host host) {
    this.host = host;
  }

  synchronized Optional<Problem> warning() {
    return Optional.ofNullable(finding);
  }

  /** Returns the primary for {@link #run}, if an attempt is due. */
  synchronized Optional<Address> due(Server server, ClusterState cluster) {
    Address wanted =
        server instanceof Server.Standby standby && standby.delayed() && !standby.streaming()
            ? standby.vitals().source()
            : null;
    if (wanted != null && !Logins.peers(host, cluster).containsValue(wanted)) {
      wanted = null;
    }
    if (wanted == null || !wanted.equals(source)) {
      failures = 0;
      finding = null;
    }
    source = wanted;
    return Optional.ofNullable(wanted).filter(each -> interval.due());
  }

  /** Tests whether the standby could stream from the primary, which may take many seconds. */
  void run(Address primary) {
    record(primary, obstacle(primary));
  }

  private synchronized void record(Address primary, @Nullable Problem obstacle) {
    if (primary.equals(source)) {
      failures = obstacle == null ? 0 : Math.min(failures + 1, FAILURES_TO_REPORT);
      finding = failures == FAILURES_TO_REPORT ? obstacle : null;
    }
  }

  private @Nullable Problem obstacle(Address primary) {
    try {
      // A WAL receiver does not count towards max_connections either.
      Source server = new Source(host, new Runner(host), primary);
      server.tryReplicationLogin();
      return obstacleInWal(server);
    } catch (IOException e) {
      return cutOff(OperationException.of(e).text(), "");
    } catch (OperationException e) {
      return cutOff(e.text(), "");
    }
  }

  private @Nullable Problem obstacleInWal(Source server) {
    try {
      Source.Facts facts = server.inspect();
      return obstacleInWal(facts.wal(), facts.oldest());
    } catch (IOException | OperationException e) {
      // What can't be told is no reason for a warning.
      return null;
    }
  }

  /**
   * @param oldest the LSN at which the primary's pg_wal begins
   */
  @Nullable Problem obstacleInWal(Wal primary, long oldest) throws IOException, OperationException {
    WalDirectory directory = new WalDirectory(host.data().file("pg_wal"));
    ControlFile control = host.data().control();
    Wal own = directory.scanWhileRunning(control);
    Position fork = own.forkFrom(primary);
    if (!fork.equals(Position.ZERO)
        && fork.lsn() != Long.MAX_VALUE
        && hasRecordFrom(fork.lsn(), new WalReader(directory, control, own, fork.lsn()), control)) {
      return cutOff(
          "it has WAL beyond " + fork + " that the primary lacks",
          "once it has replayed that WAL, it will be rewound, and lose its earlier state; save what"
              + " you need from it, and then run rale-pg reinit there");
    }
    // The scan finds the beginning of the last page. The archive may have what the primary lacks.
    if (own.end().lsn() + control.pageSize() < oldest
        && host.configured("restore_command", "").isEmpty()) {
      return cutOff(
          "the primary has removed WAL that it will need",
          "run rale-pg reinit there; to prevent this, see slot_size");
    }
    return null;
  }

  /** Only a complete record counts, because a standby never replays a part of one. */
  private static boolean hasRecordFrom(long lsn, WalReader reader, ControlFile control)
      throws IOException {
    // The WAL before the last restartpoint may be gone.
    if (control.checkpoint() >= lsn) {
      return true;
    }
    var _ = reader.advance(1);
    return reader.end().lsn() > lsn;
  }

  private static Problem cutOff(String reason, String hint) {
    return Problem.of(
        ProblemCode.STANDBY_NOT_STREAMING, "will not stream after its delay: " + reason, hint);
  }
}
