package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;

/**
 * The state of a working cluster, against which a test can later check that nothing has happened.
 */
public final class Baseline {
  private static final String SENDERS =
      "select application_name, pid from pg_stat_replication where application_name ~ '^m[0-9]$'"
          + " and state = 'streaming' order by 1";

  final long time;
  private final PgCluster cluster;
  private final Server primary;
  private final String started;
  private final String senders;
  private final ClusterState state;
  private final List<String> errors;

  Baseline(PgCluster cluster) {
    this.cluster = cluster;
    primary = cluster.primary();
    started = primary.startTime();
    senders = primary.sql(SENDERS);
    state = cluster.store().state();
    errors = cluster.load().errors();
    time = System.nanoTime();
  }

  /** Returns the longest time since then in which no server acknowledged a commit. */
  public Duration longestGap() {
    return History.longestGap(cluster.load().history.commits(), time, System.nanoTime());
  }

  /** The primary was neither replaced nor restarted. */
  public void assertSamePrimary() {
    assertThat(cluster.awaitWrites()).as("change of role: the primary").isSameAs(primary);
    assertThat(primary.startTime())
        .as("change of role: the start of " + primary)
        .isEqualTo(started);
  }

  /** The same, and writes paused no longer than in a failover, unless mode strict made them. */
  public void assertPrimaryKeptWriting() {
    assertSamePrimary();
    if (cluster.spec().writesWithoutOneServer()) {
      assertThat(longestGap()).as("time without writes").isLessThan(PgCluster.FAILOVER);
    }
  }

  /** No role has changed, no standby was dropped even briefly, and no judge has lost a session. */
  public void assertUndisturbed() {
    assertSamePrimary();
    ClusterState now = cluster.store().state();
    assertThat(now.get(Key.PRIMARY))
        .as("change of role: the lock")
        .isEqualTo(state.get(Key.PRIMARY));
    assertThat(now.get(Key.SYNC))
        .as("dropped standby: the key sync")
        .isEqualTo(state.get(Key.SYNC));
    assertThat(primary.sql(SENDERS)).as("dropped standby: the WAL senders").isEqualTo(senders);
    assertThat(cluster.load().errors())
        .as("killed sessions")
        .containsExactlyInAnyOrderElementsOf(errors);
  }
}
