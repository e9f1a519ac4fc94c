/**
 * The decisions of rale-pg. {@link org.rale.pg.rules.Agent} takes an {@link
 * org.rale.pg.rules.model.AgentInput} and returns {@link org.rale.pg.rules.model.Action}s. It has
 * no clock, thread, file or socket, so the simulator runs the same code as the daemon.
 *
 * <p>Each decision starts from an immutable {@code Observation} of the cluster and the server, and
 * puts its actions into the {@code Outbox}. {@code Roles} chooses a {@code AgentRole} from the
 * lock. Each role and each procedure with several steps keeps a sealed state in a {@code
 * StateMachine}. The states of {@code leader}, {@code sync} and {@code switchover} end with the
 * role of leader, and those of {@code follower} with that role. A clone, rewind or checkpoint that
 * keeps being refused is logged only the first time.
 *
 * <p>The agent's timeouts count from the last progress, because killing a long replay only starts
 * it over.
 *
 * <p>A primary that can't renew its lease stops even during maintenance, because it would not hear
 * of {@code rale-pg resume}.
 *
 * <h2>The classes</h2>
 *
 * <p>This package has the roles, and what drives them. Its subpackages have the procedures that the
 * roles use. docs/dev/ARCHITECTURE.md lists them. The entry classes of a subpackage are public only
 * for the other rules; {@code ArchitectureTest} names the few that the rest of the agent may use.
 *
 * <ul>
 *   <li><b>The cycle:</b> {@code Agent}, {@code Caretaker}, {@code Components}, {@code
 *       StoreExchanges}
 *   <li><b>The roles:</b> {@code Roles}, {@code AgentRole}, {@code Joining}, {@code Candidate},
 *       {@code Follower}, {@code Leader} with {@code PrimaryDuties}, {@code Restoring} with {@code
 *       RosterKeeper}, {@code CuttingOver}, {@code FollowingSite} with {@code SiteElection}, {@code
 *       Leaving}
 *   <li><b>What the agent reports:</b> {@code Publisher}, {@code RoleStatus}, {@code Freshness},
 *       {@code Workload}, {@code ReplayMeter}
 * </ul>
 *
 * <h2>Safety rules</h2>
 *
 * <p>These classes enforce the rules of docs/dev/SAFETY.md.
 *
 * <ul>
 *   <li>P-01: {@code PrimaryLock}, {@code Caretaker}
 *   <li>P-02: {@code PrimaryLock}
 *   <li>P-03: {@code Leader}, {@code LockUpdates}
 *   <li>P-04: {@code Leader}, {@code Eligibility}
 *   <li>P-05: {@code SyncStandby}, {@code Receivers}
 *   <li>P-06: {@code Eligibility}, {@code AcknowledgedWal}, {@code Switchover}
 *   <li>P-07: {@code RejoinDecision}, {@code WalComparison}
 *   <li>P-08: {@code Joining}, {@code PrimaryLock}
 *   <li>P-09: {@code ShortLease}, {@code Grantors}, {@code FastFailover}
 *   <li>P-10: {@code FastFailover}, {@code Quorum}
 *   <li>P-11: {@code Restoring}, {@code PrimaryLock}
 *   <li>P-12: {@code StandbyProgress}, {@code Witnesses}, {@code DiskHealth}, {@code Resignation}
 *   <li>P-13: {@code Poolers}
 *   <li>P-14: {@code CuttingOver}, {@code LockUpdates}
 *   <li>P-15: {@code Consent}, {@code CloneRequest}, {@code Repair}, {@code CuttingOver}
 *   <li>P-16: {@code Follower}, {@code RejoinDecision}
 *   <li>P-17: {@code Sites}, {@code SiteFiles}, {@code FollowingSite}, {@code Restoring}
 *   <li>P-18: {@code SiteSwitch}, {@code SiteElection}, {@code RemoteServers}
 *   <li>P-19: {@code Pairing}, {@code FollowingSite}, {@code StandbyRecovery}
 *   <li>P-20: {@code Sites}, {@code LockContest}
 *   <li>P-21: {@code FollowingSite}, {@code LockUpdates}
 *   <li>P-22: {@code CollationBar}, {@code LockContest}
 *   <li>P-23: {@code Freshness}
 *   <li>P-24: {@code Drill}, {@code DrillSwitch}, {@code DrillTrial}, {@code SiteFiles}, {@code
 *       SiteFollowers}
 * </ul>
 */
@NullMarked
package org.rale.pg.rules;

import org.jspecify.annotations.NullMarked;
