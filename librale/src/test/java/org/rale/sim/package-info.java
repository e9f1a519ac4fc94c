/**
 * Whole clusters on one thread, from one seed: the real {@link org.rale.replica.Replica} over the
 * real {@link org.rale.clusterdb.ClusterDb}, with a virtual clock, network and disk.
 *
 * <p>{@link org.rale.sim.Simulation} puts a run together, as {@code Plan} has drawn it; {@code
 * Simulator} runs many. Its parts are {@code Machine} and {@code NodeProcess} (a node and one of
 * its processes), {@code SimulatedDiskThread}, {@code Network} and {@code Wire} (the environment),
 * {@code Client}, {@code Operator} and {@code Faults} (load and faults), {@code Judges} and the
 * classes it lists (the invariants), {@code Coverage} (what was reached). A run that fails prints
 * its seed.
 *
 * <h2>A run</h2>
 *
 * <p>The seed draws the size of the cluster, the speed of its network and disks, and a few kinds of
 * faults ({@code Fault}) and operator commands ({@code OperatorAction}). Clients read and write for
 * twelve virtual seconds. Then all faults end; within ten seconds every member must accept a write,
 * and all must reach the same state. Finally, the clients' history must be linearizable. In a
 * quarter of the runs from seed 1,000 on, machines also get other addresses ({@code Relocation}).
 *
 * <p>Some runs end with a trial of their own: slow disks or pauses on all machines, which must not
 * depose the leader ({@code SlowMachines}); a lease that must expire in time while leaders change
 * ({@code AbandonedLease}); members that restart with different heaps ({@code SmallHeaps}); a
 * rebuilt member that is told to found a cluster ({@code RebuiltNode}); or a new cluster that must
 * grant other lease IDs ({@code ReplacementCluster}). In a fifth of the runs, an operator then
 * tries to split a second, smaller cluster with old disks, clones and repeated founding ({@code
 * OneCluster}). Originals must outlive clones that have recorded new addresses apart from them
 * ({@code Rehearsal}). {@code CoveragePoint} says how often each rare path must occur in a long
 * run.
 *
 * <p>When you change the simulator, draw all randomness from {@code Dice}, and use no clock or
 * thread.
 *
 * <h2>Tracing a failing seed</h2>
 *
 * <p>To practise, apply a known bug and run a seed that finds it. {@code git apply -R} removes the
 * bug again.
 *
 * <pre>
 * git apply librale/src/test/resources/canary/asked-is-called-undone.patch      # its first lines name seeds
 * scripts/sim --seed 30 --shrink | tr -s x &gt;/tmp/run.txt
 * </pre>
 *
 * <p>The report begins with the judge's objection, followed by the plan of the run and its last
 * events. An objection looks like this:
 *
 * <pre>
 * seed 28: no order of the operations on k1 agrees with what clients saw; the best one leaves the key with
 *   client 1 PUT k1=c1-37-x from 9622.345 open before
 * client 0 GET k1=c2-26-x from 22400.0 to 22401.841 yes @636
 * </pre>
 *
 * <p>An operation shows its client, the times in ms at which it was sent and answered, whether it
 * was applied, and its revision. The lines after "before" fit no order. Here client 0 read a value
 * whose write was never acknowledged. Each value is written by only one request, so follow it
 * through the events with {@code grep -a c2-26- /tmp/run.txt}. For other objections:
 *
 * <ul>
 *   <li>{@code both lead term}, {@code votes for}: reading backwards, see what each node had stored
 *       at its last start ({@code starts, life}).
 *   <li>{@code different tables}, {@code others had}: find the first index at which they differ,
 *       and whether a snapshot came in between.
 *   <li>{@code long after the last fault there is still missing}: look for a request that repeats
 *       in the last events. {@code LinkRefused}, {@code refused its vote} and warnings say why.
 *   <li>{@code does not answer}: find the {@code Submit} of that request, then follow that node's
 *       steps.
 *   <li>Any other exception comes from the code's own checks; read its stack trace.
 * </ul>
 */
@NullMarked
package org.rale.sim;

import org.jspecify.annotations.NullMarked;
