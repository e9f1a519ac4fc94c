/**
 * Runs the real {@link org.rale.pg.rules.Agent} on two to five simulated machines, against the real
 * store and a model of PostgreSQL. Everything follows from one seed, and times are in milliseconds.
 *
 * <p>{@code Simulation} is one run. A {@code Machine} has an {@code AgentProcess}, a {@code Guard},
 * a {@code Postgres} and a {@code Disk}. {@code Faults} and {@code Operator} disturb them. The
 * judges are {@code OneWriter}, {@code Commits}, {@code KeptData}, {@code Timelines}, {@code
 * Contracts} and {@code Trials}. {@code PostgresModelIT} checks the model against PostgreSQL.
 *
 * <h2>The model</h2>
 *
 * <p>It has WAL with known content, timelines, delayed changes of {@code
 * synchronous_standby_names}, ignored reloads ({@code AutoConf}), streaming, replay, the archive,
 * shutdown, pg_rewind, clones, and receivers that use a standby's name ({@code Impostor}). Each
 * machine's clock is off by up to 2 %. The model replaces {@code org.rale.pg.supervisor}, so only
 * tests with real servers cover that package.
 *
 * <p>A seed draws the mode, {@code ttl} and a few kinds of faults and commands ({@code Fault});
 * some blocks of seeds have a fixed combination ({@code Theme}). Faults strike for 30 to 60
 * simulated seconds, at random and just after events such as a promotion. Then they end, the
 * cluster must recover, and it loses its primary.
 *
 * <p>Half of the seeds in the modes {@code on} and {@code strict} use fast failover. Their model
 * adds {@code ANY k}, the guard's questions and its freeze ({@code Caller}, {@code Freezer}),
 * grants, and receivers that acknowledge until they have ended. Their faults last about 10 seconds,
 * and include suspended machines, one-way and partial partitions, short pauses, wildly wrong
 * clocks, and reloads that toggle fast failover ({@code FastFaults}).
 *
 * <h2>The judges</h2>
 *
 * <ul>
 *   <li>{@code OneWriter}: no two servers accept writes, except one promoted by hand, until it is
 *       killed, and one whose guard and agent are both stopped. On a short lease, the old primary
 *       must be frozen unless its guard is stopped or killed. A wildly wrong clock disables this
 *       judge, but not {@code Commits}.
 *   <li>{@code Commits}: with {@code on} and {@code strict}, a new primary and the required number
 *       of standbys in the key {@code sync} have every acknowledged commit, unless the failover was
 *       forced or a disk was replaced before the store could know. The key never promises more than
 *       {@code synchronous_standby_names} enforces. With {@code off}, a new primary lacks at most
 *       {@code maximum_lag}. A switchover loses no commit and leaves no WAL unarchived that its
 *       target does not keep. The handover of an agent that stops loses no commit either.
 *   <li>{@code FastTrials}: a pause or restart of one agent, a pause or outage of the store, or a
 *       slow disk causes neither a freeze nor a failover. Commits continue through a store outage
 *       longer than {@code ttl}, and through the loss of one of several standbys. They resume
 *       within 2 s of losing the primary's machine, or 4.7 s if the standbys may remember a pause.
 *   <li>{@code SingleFaults}: after one lasting fault of a standby, a disk or a port, commits
 *       resume in time. A healthy primary, or one that is no worse off than the others, keeps
 *       running.
 *   <li>{@code DoubleFaults}: in mode {@code on}, commits resume in time although all standbys have
 *       failed and the primary refuses, ends or delays its agent's sessions.
 *   <li>{@code KeptData}: a rewind or clone keeps acknowledged commits that the primary lacks. A
 *       server that can stream is not cloned.
 *   <li>{@code Answers}: no agent takes the lock unasked for a standby that sorts differently from
 *       the last primary. A standby that is cut off for longer than {@code ttl} claims neither to
 *       be synchronous nor to know its lag.
 *   <li>{@code Resets}: a server whose WAL was reset is started only after a forced failover to it.
 *   <li>{@code Addresses}: a server that has started without an address is restarted once when that
 *       has come, unless it is a primary that clients reach, or the mode is {@code strict}.
 *   <li>{@code Timelines}: agents never give one number to two histories.
 *   <li>{@code Contracts}: an agent has one exchange, poll and job at a time, does not spin, and
 *       aborts no promotion that is making progress.
 *   <li>{@code Trials}: all standbys stream again within 120 s. A restart keeps unlogged tables.
 *       Another server acknowledges within {@code ttl} + 3 s of the primary's loss, or somewhat
 *       later if an obstacle was added. With {@code strict}, that needs a second standby that can
 *       follow without a rewind; otherwise only the promotion is timed.
 * </ul>
 *
 * <h2>Two sites</h2>
 *
 * <p>{@code SiteSimulation} is a run with {@code TwoSites}. Each is a {@code World} with its own
 * store, archive and judges, and their servers have the same names. {@code SiteNetwork} carries the
 * questions, {@code SiteChannel} writes the mark and the report, and {@code SiteCommand} runs the
 * real {@link org.rale.pg.rules.sites.SiteSwitch}. {@code SiteFaults} cuts and slows the link,
 * takes a site away, restores a database, and runs commands whose writes may arrive late. The model
 * has no slots, passwords or upgrades at two sites, and no pairing is ended.
 *
 * <ul>
 *   <li>{@code SiteWriters}: after a planned promotion, the other site does not write until it is
 *       promoted itself. The exception is a forced promotion there that overlaps the command. A
 *       site that boots asks, and elects nobody if it hears of a later promotion. A site never
 *       stays out for a promotion that it knew of at its own.
 *   <li>{@code SiteData}: with the same exception, every primary after a planned promotion has the
 *       other site's acknowledged commits. No repair from the other site erases the last copy of
 *       one, or takes a restored database unasked.
 *   <li>{@code SyncCommit} lets no remote server acknowledge, and {@code Timelines} judges both
 *       sites together.
 *   <li>{@code SiteTrials}: if the operator follows the hints, one site writes and all servers
 *       follow it within 240 s. A planned switch stops the writes for at most 5 s, and needs no
 *       rewind or clone. A demotion that is taken back loses nothing. A drill and the other site's
 *       absence delay no commit and no failover.
 * </ul>
 */
@NullMarked
package org.rale.pg.sim;

import org.jspecify.annotations.NullMarked;
