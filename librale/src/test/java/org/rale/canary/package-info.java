/**
 * Known bugs that are put back, to check that the judges and the job tests would find them. The
 * program has no switches for this: a canary is a patch in src/test/resources/canary, and {@link
 * org.rale.canary.CanaryTest} compiles the patched source into memory and runs the simulator,
 * scenario or job test that the patch names.
 *
 * <p>The following bugs have no patch, and random runs find them seldom or never. Each was put
 * back, and the unit tests named here failed. Don't weaken these tests: no other test catches these
 * bugs.
 *
 * <ul>
 *   <li>S-04, {@code CompactionTest}: entries that are replaced while the file is rewritten stay in
 *       the new file. The cut must come within the few disk calls of a rewrite.
 *   <li>S-05, {@code TruncatedFileTest}: a file that ends inside its last batch is opened, however
 *       short it is. Nobody copies files in the simulation.
 *   <li>S-05, {@code RecoveryTest}, {@code PowerLossTest}: a torn tail is not cut. The next batch
 *       is written over it, and its checksum covers the whole batch.
 *   <li>S-06, {@code ReplicationTest}: an answer to an earlier process of this node, or from a
 *       former disk of the peer, counts. It must be under way while its sender is removed and
 *       added.
 *   <li>S-06, {@code ForeignMessagesTest}, {@code IncarnationTest}, {@code MembershipTest}: answers
 *       of another disk count; any disk may ask for votes; a node in no cluster votes. Each takes a
 *       replaced node, a member that was away, and an election between them.
 *   <li>S-06, {@code IncarnationTest}: a vote for one disk elects another, or a disk asks for votes
 *       after its place was given away. Both disks must ask in the same term.
 *   <li>S-07, {@code AppendTest}: a follower acknowledges its whole log, or commits more than the
 *       request proved, or believes what an older leader proved. The hint in a refusal leads to the
 *       entry where the logs diverge, and the next request cuts the rest.
 *   <li>S-07, {@code AppendTest}, {@code ScriptTest}: a refusal hints at the end of the log. That
 *       only costs time, and no judge measures it.
 *   <li>S-09, {@code MembershipTest}: a membership stays in force when its entry is cut. The log
 *       that conflicts must hold one, and the node must be alone with it.
 *   <li>S-09, {@code BallotTest}: a learner is asked for its vote, and the vote counts. It must be
 *       the vote that decides.
 *   <li>S-09, {@code RemoveVoterTest}: a REMOVE counts voters that were heard only before it came.
 *       Another member must die within three election timeouts before it.
 *   <li>S-10, {@code ElectionTest}, {@code PreVoteTest}: a higher term is accepted while a leader
 *       is heard. Pre-votes keep such terms from arising.
 *   <li>S-11, {@code SnapshotConsistencyTest}: a node whose disk hangs answers for pieces of a
 *       snapshot. It must get the same snapshot twice while another member is away.
 *   <li>S-12, {@code ReadIndexTest}: a read shares a heartbeat round that is already under way, or
 *       the ids of a follower's reads start again with its process. An answer would have to be late
 *       by an election, or survive the link it came on.
 *   <li>S-12, {@code ConnectionOrderTest}: a read takes another leader's entry for the change
 *       before it, at the same index. That change must be the last of its connection and never be
 *       committed.
 *   <li>S-12, {@code ConnectionOrderTest}: a change begins while one before it on its connection
 *       waits to be tried again, or is tried again behind a later one. It must come in the very
 *       turn in which a new leader is heard, or meet a full link and a leader that dies.
 *   <li>S-14, {@code SnapshotTest}: a snapshot also replaces the entries behind it, which may have
 *       been acknowledged. It must arrive when the log has already come as far.
 *   <li>S-14, {@code SnapshotConsistencyTest}: a snapshot is begun at an index that its table has
 *       not reached, or the first piece of another snapshot replaces the one that is being
 *       installed. The receiver notices the first; the second takes two leaders within one sync.
 *   <li>S-15, no test: the outcome of another entry at the same index is taken for that of a
 *       request. It is a second line of defence: a node that stops leading has already let go of
 *       all indexes.
 *   <li>S-16, {@code SnapshotResumeTest}: a node goes on in the middle of a snapshot whose sender
 *       has begun again. Nothing may be committed in between.
 * </ul>
 *
 * <p>librale/src/test/README.md describes the header of a patch, and how to add one.
 */
package org.rale.canary;
