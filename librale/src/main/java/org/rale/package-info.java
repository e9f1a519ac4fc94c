/**
 * The API of the library. {@link org.rale.Rale} is a node that runs inside this process; start with
 * its methods {@code init}, {@code processCommand}, {@code getStatus}, {@code quorumProcess} and
 * {@code finit}.
 *
 * <h2>Where to start reading the implementation</h2>
 *
 * <ul>
 *   <li>Reads, and their order on a connection: {@code Reads}, {@code PendingReads}, {@code
 *       RequestQueue}, {@code ConnectionQueue}
 *   <li>Fairness and memory: {@code FloodLimiter}, {@code FairShare}, {@code HeapBudget}
 *   <li>Elections: {@code Timer}, {@code Election}, {@code Leading}, {@code Delays}, {@code
 *       UdpPath}
 *   <li>Snapshots: {@code Snapshots}, {@code Compaction}, {@code SnapshotSender}
 *   <li>Membership: {@code MembershipCoordinator}, {@code Admission}
 *   <li>Deletions that take several turns: {@code Applier}, {@code PendingChanges}
 *   <li>Leases and watches: {@code Lessor}, {@code KeyWatches}, {@code History}, {@code
 *       SparseHistory}
 *   <li>Security: {@code Layers} and {@code Authenticator} in raled, {@code Need} in rale-common
 * </ul>
 *
 * <h2>Safety rules</h2>
 *
 * <p>These classes enforce the rules of docs/dev/SAFETY.md, and these judges of the simulator check
 * them. Others cite a rule by its number.
 *
 * <ul>
 *   <li>S-02: {@code DiskThread}; judges {@code IndexOrder}, {@code LeaderCompleteness}
 *   <li>S-03: {@code Lack}, {@code Engine}
 *   <li>S-04: {@code FileStorage}
 *   <li>S-05: {@code Recovery}
 *   <li>S-06: {@code AddVoter}, {@code Election}; judge {@code Clone}
 *   <li>S-07: {@code Election}, {@code Ballot}; judge {@code LogMatching}
 *   <li>S-08: judge {@code LeaderCompleteness}
 *   <li>S-09: {@code Leading}, {@code AddVoter}, {@code RemoveVoter}
 *   <li>S-10: {@code Leading}, {@code CutOff}
 *   <li>S-11: {@code Progress}, {@code DiskLag}; judges {@code ActiveQuorum}, {@code SlowMachines}
 *   <li>S-12: {@code Lessor}, {@code ConnectionQueue}, {@code Proposals}, {@code OldChanges};
 *       judges {@code Linearizability}, {@code Connection}, {@code LeaseSafety}, {@code
 *       AbandonedLease}, {@code WatchCorrectness}
 *   <li>S-13: {@code Ticker}, {@code LoopScheduler}, {@code LeaseSchedule}; judge {@code IdleTicks}
 *   <li>S-14: {@code Transactions}, {@code Snapshots}; judges {@code EqualState}, {@code
 *       ExactlyOnce}
 *   <li>S-15: {@code RequestForwarder}, {@code ForwardOrder}; judge {@code Linearizability}
 *   <li>S-16: {@code HeapBudget}, {@code SizeLimit}, {@code HeapGuard}, {@code ClientBudget},
 *       {@code ConnectionGate}, {@code FairShare}, {@code MemoryPool}; judge {@code SmallHeaps}
 *   <li>S-19: {@code Core}
 *   <li>S-20: {@code OutcomeCodec}, {@code FormatLimits}, {@code Revisions}; judge {@code
 *       EqualState}
 *   <li>S-21: {@code GuardedFile}, {@code Salvage}, {@code LostFile}
 *   <li>S-22: {@code FoundingWait}, {@code RivalCluster}, {@code Founding}; judge {@code
 *       RebuiltNode}
 *   <li>S-28: {@code RevisionGap}; judge {@code ReplacementCluster}
 * </ul>
 */
@NullMarked
package org.rale;

import org.jspecify.annotations.NullMarked;
