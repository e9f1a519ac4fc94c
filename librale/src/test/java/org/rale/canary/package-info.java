/**
 * Known bugs that are put back, to check that the tests would find them. The program has no
 * switches for this: a canary is a patch in src/test/resources/canary, and {@link
 * org.rale.canary.CanaryTest} compiles the patched sources into memory and runs seeds until one
 * fails.
 *
 * <p>The following bugs are not canaries, because random runs find them seldom or never. Each was
 * put back, and the unit tests named here failed. Don't weaken these tests: nothing stands behind
 * them.
 *
 * <ul>
 *   <li>S-04, {@code CompactionTest}: entries that are replaced while the file is rewritten stay in
 *       the new file. The cut must come within the few disk calls of a rewrite.
 *   <li>S-05, {@code CutShortTest}: a file that ends inside its last batch is opened, however short
 *       it is. Nobody copies files in the simulation.
 *   <li>S-05, {@code RecoveryTest}, {@code PowerLossTest}: a torn tail is not cut. The next batch
 *       is written over it, and its checksum covers the whole batch.
 *   <li>S-06, {@code ReplicationTest}: an answer to a former life of this node, or from a former
 *       disk of the peer, counts. It must be under way while its sender is removed and added.
 *   <li>S-06, {@code ForeignMessagesTest}, {@code IncarnationTest}, {@code MembershipTest}: answers
 *       of another disk count; any disk may ask for votes; a node in no cluster votes. Each takes a
 *       replaced node, a member that was away, and an election between them.
 *   <li>S-06, {@code IncarnationTest}: a vote for one disk elects another, or a disk asks for votes
 *       after its place was given away. Both disks must ask in the same term.
 *   <li>S-07, {@code AppendTest}: a follower acknowledges its whole log, or commits more than the
 *       request proved, or believes what an older leader proved. The hint in a refusal leads to the
 *       entry where the logs part, and the next request cuts the rest.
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
 *   <li>S-12, {@code ReadIndexTest}: a read shares a question that is already under way, or the ids
 *       of a follower's reads start again with its process. An answer would have to be late by an
 *       election, or survive the link it came on.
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
 *   <li>S-16, {@code SnapshotAgainTest}: a node goes on in the middle of a snapshot whose sender
 *       has begun again. Nothing may be committed in between.
 * </ul>
 *
 * <h2>Adding a canary</h2>
 *
 * <p>A patch begins with five lines: Rule, Bug, Trial, Seeds and Judges. The trial is {@code
 * simulation}, {@code rules} (the consensus rules alone), {@code garbage} (one node that receives
 * impossible messages) or {@code agent}. One of the named judges must object to one of the seeds.
 *
 * <p>Save the change that causes the bug as NAME.patch, below those lines and an empty one. If your
 * last commit fixed the bug, that change is {@code git diff HEAD HEAD~1 -- librale/src/main}. Run
 * the first command below, copy the seeds and judges from librale/target/canaries.md into the
 * patch, and check it with the second:
 *
 * <pre>
 * mvn -q -pl librale test -Dtest=CanarySurveyTest -Drale.canary=NAME -Drale.canary.seeds=300
 * mvn -q -pl librale test -Dtest=CanaryTest -Drale.canary=NAME
 * </pre>
 *
 * <p>After a change to the simulator, update the seeds of all canaries in the same way, without
 * {@code -Drale.canary}. If no seed finds a bug, the simulator lacks a fault or a judge, or the bug
 * belongs in the list above.
 *
 * <p>For the agent's canaries, use {@code -pl ralectrl -am
 * -Dsurefire.failIfNoSpecifiedTests=false}, {@code AgentCanarySurveyTest} and {@code
 * AgentCanaryTest}. Their seeds are the block of the theme that finds them, so they survive changes
 * to the agent.
 */
package org.rale.canary;
