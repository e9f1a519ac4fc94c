package org.rale.pg.supervisor;

import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.host.ControlFile;
import org.rale.pg.host.Host;
import org.rale.pg.host.Interval;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.rules.model.Server;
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

  /** It may take many seconds. */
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
      return lacksWal(server)
          ? cutOff(
              "the primary has removed WAL that it will need",
              "run rale-pg reinit there; to prevent this, see slot_size")
          : null;
    } catch (IOException e) {
      return cutOff(OperationException.of(e).text(), "");
    } catch (OperationException e) {
      return cutOff(e.text(), "");
    }
  }

  /** Returns false if that can't be told, or if the archive may have the WAL. */
  private boolean lacksWal(Source server) {
    try {
      long oldest = server.inspect().oldest();
      WalDirectory wal = new WalDirectory(host.data().file("pg_wal"));
      // The scan finds the beginning of the last page.
      ControlFile control = host.data().control();
      return wal.scanWhileRunning(control).end().lsn() + control.pageSize() < oldest
          && host.configured("restore_command", "").isEmpty();
    } catch (IOException | OperationException e) {
      return false;
    }
  }

  private static Problem cutOff(String reason, String hint) {
    return Problem.of(
        ProblemCode.STANDBY_NOT_STREAMING, "will not stream after its delay: " + reason, hint);
  }
}
