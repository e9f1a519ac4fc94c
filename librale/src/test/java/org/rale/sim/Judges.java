package org.rale.sim;

import java.util.List;
import org.rale.raft.Entry;
import org.rale.raft.Event;
import org.rale.raft.Message;
import org.rale.raft.RaftStatus;
import org.rale.replica.ReplicaInput;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.PeerMessage;

/** All invariants, checked after every turn of every node. */
final class Judges {
  private final World world;
  private final ElectionSafety elections;
  private final VoteSafety votes = new VoteSafety();
  private final DurableResponses promises = new DurableResponses();
  final IncarnationSafety disks = new IncarnationSafety();
  private final SnapshotMembers snapshots = new SnapshotMembers();
  private final ActiveQuorum voices;
  private final NoCampaignOnStuckDisk candidates = new NoCampaignOnStuckDisk();
  private final LogMatching logs = new LogMatching();
  private final IndexOrder indexes = new IndexOrder();
  private final LeaderAppendOnly appends = new LeaderAppendOnly();
  private final MembershipSteps memberships = new MembershipSteps();
  private final RecordedAddresses addresses;
  private final CommittedByMajority majorities;
  private final MatchIndexSafety matches;
  private final EqualState states = new EqualState();
  private final LeaderCompleteness completeness = new LeaderCompleteness();
  private final CommittedNeverLost committed = new CommittedNeverLost();
  private final LocalReads localReads;
  private final WatchCorrectness watches;
  private final FreshReads freshReads = new FreshReads();
  final LeaseSafety leases;
  final ReferenceModel reference;
  final AppliedLog applied;
  final ExactlyOnce once;

  Judges(World world) {
    this.world = world;
    this.leases = new LeaseSafety(world);
    this.reference = new ReferenceModel(world.coverage, leases);
    this.elections = new ElectionSafety(world.coverage);
    this.applied = new AppliedLog(world.coverage, reference);
    this.once = new ExactlyOnce(reference);
    this.watches = new WatchCorrectness(reference, world);
    this.localReads = new LocalReads(reference, world.coverage);
    this.addresses = new RecordedAddresses(world);
    this.majorities = new CommittedByMajority(world);
    this.matches = new MatchIndexSafety(world);
    this.voices = new ActiveQuorum(world);
  }

  void afterTurn(NodeProcess process, RaftStatus before) {
    RaftStatus status = process.status();
    boolean applying = process.replica().isApplying();
    long hash = applying ? 0 : process.replica().stateHash();
    world.trace.mix(process.id());
    world.trace.mix(status.term());
    world.trace.mix(status.commitIndex());
    world.trace.mix(status.appliedIndex());
    world.trace.mix(hash);
    List<Entry> fresh = process.expectedLog().fresh();
    elections.look(process, before, status);
    logs.look(process, fresh);
    memberships.look(process, status, fresh);
    addresses.look(process, status, fresh);
    appends.look(process, before, status);
    indexes.look(process, before, status);
    applied.look(process, status);
    if (applying) {
      world.saw(CoveragePoint.DELETING_LEFT);
    } else {
      states.look(process, status, hash, reference.revisionAt(status.appliedIndex()));
    }
    completeness.look(process, status, applied);
    majorities.look(process, before, status);
    matches.look(process, status);
    snapshots.look(process, applied);
    voices.look(process, status);
    candidates.look(process, before, status, world.schedule.now());
    disks.look(process, status);
    localReads.look(process, before, status);
    watches.look(process, before, status);
    committed.look(process, status);
    world.operator().staleCopy.look(process, status);
    world.operator().clone.look(process, status);
  }

  void sent(NodeProcess from, int to, PeerMessage message) {
    votes.sent(from, to, message);
    promises.sent(from, to, message);
    if (message instanceof PeerMessage.Forward) {
      world.saw(CoveragePoint.FORWARDED);
    } else if (message instanceof PeerMessage.Raft raft) {
      count(raft.message());
    }
  }

  void delivered(NodeProcess to, ReplicaInput input) {
    voices.delivered(to, input);
  }

  /** A process has noticed that it was paused. */
  void woke() {
    world.saw(CoveragePoint.GAP);
    voices.woke();
  }

  private void count(Message message) {
    if (message instanceof Message.PreVoteResponse vote && !vote.granted()) {
      world.saw(CoveragePoint.PRE_VOTE_REFUSED);
    } else if (message instanceof Message.VoteResponse vote && !vote.granted()) {
      world.saw(CoveragePoint.VOTE_REFUSED);
    } else if (message instanceof Message.TimeoutNow) {
      world.saw(CoveragePoint.TRANSFER);
    } else if (message instanceof Message.SnapshotPiece piece && piece.last()) {
      world.saw(CoveragePoint.SNAPSHOT_SENT);
    }
  }

  void answered(NodeProcess process, Request request, long appliedBefore, Response response) {
    freshReads.answered(process, request, appliedBefore, response);
    localReads.answered(request, response);
    watches.answered(request, appliedBefore, response);
  }

  /** A node wrote to its log. */
  void noted(NodeProcess process, Event event) {
    world.operator().staleCopy.noted(process, event.text());
    if (event.text().startsWith("the table of node")) {
      throw new SimFailure("node " + process.id() + " says: " + event.text());
    }
  }
}
