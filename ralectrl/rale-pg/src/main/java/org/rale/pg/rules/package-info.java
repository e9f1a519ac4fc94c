/**
 * The decisions of rale-pg. {@link org.rale.pg.rules.Agent} takes an {@link
 * org.rale.pg.rules.AgentInput} and returns {@link org.rale.pg.rules.Action}s. It has no clock,
 * thread, file or socket, so the simulator runs the same code as the daemon.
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
 * <p>Begin each group with its first class. docs/dev/ARCHITECTURE.md follows a failover, a
 * switchover, a rejoin, a restore and a switch of sites through them.
 *
 * <ul>
 *   <li><b>The cycle:</b> {@code Agent}, {@code Caretaker}, {@code Components}, {@code Outbox},
 *       {@code PollSchedule}, {@code StoreExchanges}, {@code JobSlot}, {@code StateMachine}, {@code
 *       Transitions}, {@code AgentInvariant}
 *   <li><b>What an agent is told:</b> {@code AgentInput}, {@code Observation}, {@code Policy},
 *       {@code Report}, {@code Server}, {@code SessionState}, {@code Data}, {@code Wal}, {@code
 *       Consent}
 *   <li><b>What an agent asks for:</b> {@code Action}, {@code Command}, {@code Job}
 *   <li><b>The roles:</b> {@code Roles}, {@code AgentRole}, {@code Joining}, {@code Candidate},
 *       {@code Follower}, {@code Leader}, {@code Restoring}, {@code CuttingOver}, {@code
 *       FollowingSite}, {@code Leaving}
 *   <li><b>The lock, and who may take it:</b> {@code PrimaryLock}, {@code LockUpdates}, {@code
 *       LockContest}, {@code Eligibility}, {@code CollationBar}, {@code Criterion}, {@code
 *       AcknowledgedWal}, {@code RosterKeeper}
 *   <li><b>Fast failover, on a standby:</b> {@code FastFailover}, {@code FailureDetector}, {@code
 *       Grant}, {@code ReplayLag}
 *   <li><b>Fast failover, on the primary:</b> {@code ShortLease}, {@code LeaseExtension}, {@code
 *       Grantors}
 *   <li><b>The primary and its synchronous standbys:</b> {@code PrimaryDuties}, {@code
 *       SyncStandby}, {@code QuorumChange}, {@code StandbyChoice}, {@code SyncSetting}, {@code
 *       Receivers}, {@code StandIn}
 *   <li><b>Faults of a server that still runs:</b> {@code ServerHealth}, {@code SessionHealth},
 *       {@code DiskHealth}, {@code StandbyProgress}, {@code CommitDeadline}, {@code Witnesses},
 *       {@code Resignation}
 *   <li><b>Switchovers, restarts and stops:</b> {@code Switchover}, {@code SwitchoverChecks},
 *       {@code SwitchoverRehearsal}, {@code Requests}, {@code ShutdownPreparation}, {@code
 *       Shutdown}, {@code Poolers}
 *   <li><b>Following and rejoining:</b> {@code Upstream}, {@code StandbyRecovery}, {@code Repair},
 *       {@code RejoinDecision}, {@code StallDecision}, {@code WalComparison}, {@code CloneRequest}
 *   <li><b>Two sites, in the agent:</b> {@code Sites}, {@code SiteMark}, {@code SiteFiles}, {@code
 *       RemoteServers}, {@code ServerReport}, {@code SiteReply}, {@code SiteElection}, {@code
 *       SiteLag}, {@code Drill}
 *   <li><b>Two sites, in the commands:</b> {@code SiteSwitch}, {@code DrillSwitch}, {@code
 *       SitePairing}
 *   <li><b>Status and history:</b> {@code Publisher}, {@code RoleStatus}, {@code Freshness}, {@code
 *       Workload}, {@code ReplayMeter}, {@code PromotionHistory}, {@code OutageWatch}, {@code
 *       Incidents}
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
 *   <li>P-24: {@code Drill}, {@code DrillSwitch}, {@code SiteFiles}
 * </ul>
 */
@NullMarked
package org.rale.pg.rules;

import org.jspecify.annotations.NullMarked;
