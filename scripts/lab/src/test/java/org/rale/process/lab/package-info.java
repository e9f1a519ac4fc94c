/**
 * The laboratory: real clusters of raled, rale-pg and PostgreSQL, as INIT, JOIN and {@code rale-pg
 * setup} make them, with fast failover, TLS and logins.
 *
 * <h2>Running tests</h2>
 *
 * <pre>
 * scripts/lab/test KillIT#postgresExitsWhenItsGuardProcessIsKilled
 * scripts/lab/test --servers 3 --mode strict KillIT
 * scripts/lab/test --parallel 2
 * </pre>
 *
 * <p>Each option is a system property {@code rale.lab.NAME}. The first run of a build makes a
 * template, which each test copies into memory; {@code --cache DIR} keeps using it after a rebuild.
 * A failure names the directory with its logs. Start with {@code test.log}, which lists the faults
 * and commands.
 *
 * <h2>Writing a test</h2>
 *
 * <pre>
 * &#64;ClusterTest
 * &#64;WithCluster(servers = 3, settings = "wal_keep_size = 32MB") // optional
 * void formerPrimaryRejoinsWithoutClone(PgCluster cluster) {
 *   Server former = cluster.primary();
 *   Fault crash = former.killAgentAndPostgres();
 *   cluster.awaitNewPrimary(former).writeWalSegments(8);
 *   crash.heal();
 *   former.awaitStreaming();
 *   assertThat(former.cloneCount()).isZero();
 * }
 * </pre>
 *
 * <p>A {@code ParameterizedTest} takes {@link WithCluster} instead of {@link ClusterTest}, and the
 * cluster as its last parameter. {@link Versions} chooses among the versions of PostgreSQL, and
 * {@link Alone} keeps other clusters away.
 *
 * <ul>
 *   <li>{@link PgCluster} finds servers and waits for them. {@link Store} has keys and problem
 *       codes.
 *   <li>{@link Machine} has power, commands, files and logs; {@link Server} adds the agent and SQL.
 *   <li>{@link Processes}, {@link Disk} and {@link Link} have faults and shapes. Each returns a
 *       {@link Fault} to heal. {@link StandardFault} names those that benchmarks and random
 *       sequences share.
 *   <li>A test that takes {@link TwoSites} instead of the cluster gets a second site too.
 *   <li>{@link Baseline} measures the pause in writes, and checks that nothing else has changed.
 * </ul>
 *
 * <p>Processor time limits how many tests can run. Poll the store, SQL or a log, never a command
 * that starts a JVM, and give settings in the annotation rather than restart a server.
 *
 * <h2>The verdict</h2>
 *
 * <p>After the test, faults are healed and stopped daemons are started, and the cluster must become
 * healthy. A test must undo only what would prevent that. Then it fails if
 *
 * <ul>
 *   <li>two servers, or two starts of one, were ever writable at once;
 *   <li>an acknowledged commit of the {@link Load} is missing (in mode off, unless it was within
 *       ttl of a failover), or the servers' rows differ;
 *   <li>the judges did not get 25 answers from each server and 10 commits, both before and after
 *       it;
 *   <li>it injected no fault, but a role changed, a standby was dropped or a session was killed.
 * </ul>
 *
 * <p>Shapes and reloads are not faults. Signals, pauses and commands such as switchover are;
 * declare any other with {@link PgCluster#expectDisruption}.
 *
 * <h2>Limits</h2>
 *
 * <p>There is no systemd: nothing restarts a daemon or raises its priority, raled runs as postgres,
 * and the guard freezes with signals instead of a control group. The machines share one clock, and
 * a loss of power discards unsynced writes only with {@link WithCluster#loopDevices}. To save time,
 * Java uses only its quick compiler, and raled skips its warm-up.
 */
package org.rale.process.lab;
