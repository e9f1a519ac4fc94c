package org.rale.raft;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** The leader's side of the rules, for one term: proposals, membership changes and reads. */
final class Leading {
  /** With a shorter interval between heartbeats, a part of a tick would matter. */
  private static final int MIN_SHARED_TICKS = 5;

  private final Core core;
  private final Reads reads;
  private final Replication replication;
  private final LeadershipTransfer transfers;
  private final DiskLag diskLag;

  /** The index of the empty entry that opens this term (S-08). */
  private final long firstIndex;

  /**
   * The size in bytes of this term's entries after {@link #settled}. Proposals are refused when it
   * reaches {@link RaftSettings#maxUncommittedBytes}.
   */
  private long unsettledBytes;

  /** The last index that was both committed and durable here when {@link #settle} last ran. */
  private long settled;

  private long heartbeatAt;

  /**
   * Starts the term: appends its first, empty entry and sends heartbeats.
   *
   * @param transferredFrom the leader that handed over to this node, or {@link Core#NOBODY}
   * @param electors a text for the log that names the voters that elected this node
   */
  Leading(Core core, Reads reads, int transferredFrom, String electors) {
    this.core = core;
    this.reads = reads;
    this.replication = new Replication(core);
    this.transfers = new LeadershipTransfer(core, replication, transferredFrom);
    this.diskLag = new DiskLag(core);
    this.firstIndex = core.log.lastIndex() + 1;
    this.settled = core.commit();
    this.heartbeatAt = core.now;
    reads.startTerm();
    core.append(new Entry(firstIndex, core.term(), new Payload.Empty()));
    core.out.note(
        Event.Level.INFO,
        "node "
            + core.self()
            + " leads term "
            + core.term()
            + " from index "
            + firstIndex
            + ", elected by "
            + electors);
    replication.heartbeat(reads.closeRound());
  }

  Replication replication() {
    return replication;
  }

  LeadershipTransfer transfers() {
    return transfers;
  }

  /**
   * Whether the first entry of this term is committed. Before that, nothing is read and no
   * membership changes (S-08).
   */
  boolean isReady() {
    return core.commit() >= firstIndex;
  }

  void tick() {
    if (core.now - heartbeatAt >= core.settings.heartbeatTicks()) {
      heartbeatAt = core.now;
      transfers.askAgain();
      replication.heartbeat(reads.closeRound());
    } else {
      replication.extraHeartbeats(reads.lastSentRound());
    }
    transfers.tick();
    replication.dropDeparted();
  }

  /**
   * Whether a majority has recently proved that it can make entries durable, and this node's disk
   * keeps up with it (S-11).
   */
  boolean quorumActive() {
    return quorumActive(core.now);
  }

  /** Whether {@link #quorumActive} would be true at the given tick if nothing came before it. */
  private boolean quorumActive(long tick) {
    return replication.activeVoters(tick) >= core.membership().quorum() && !isDiskTooSlow(tick);
  }

  /**
   * Whether, at that tick, too few of the other voters answered to elect a successor by themselves.
   */
  boolean wasIndispensable(long tick) {
    long answering =
        replication.peers().stream()
            .filter(peer -> core.membership().isVoter(peer.peer))
            .filter(peer -> peer.heardAt() >= tick - core.leaseTicks(tick))
            .count();
    return answering == core.membership().quorum() - 1;
  }

  boolean isDiskTooSlow(long tick) {
    return diskLag.isTooSlow(tick);
  }

  /** Returns how many of the next ticks only move the clock, if no other input comes first. */
  long idleTicks() {
    long beat = heartbeatAt + core.settings.heartbeatTicks();
    return replication.needsEachTick() || !quorumActive(beat)
        ? 0
        : Math.min(beat - core.now - 1, transfers.idleTicks());
  }

  void propose(long token, Bytes command) {
    Refusal refusal = refusal();
    if (refusal == null) {
      accept(token, new Payload.Command(command));
    } else {
      refuse(token, refusal);
    }
  }

  /** Returns why a proposal would be refused now, or null if it would be accepted. */
  @Nullable Refusal refusal() {
    if (transfers.isUnderWay()) {
      return Refusal.TRANSFERRING;
    }
    return unsettledBytes >= core.settings.maxUncommittedBytes() ? Refusal.OVERLOADED : null;
  }

  void changeMembership(long token, Membership next) {
    Membership now = core.membership();
    if (transfers.isUnderWay()) {
      refuse(token, Refusal.TRANSFERRING);
    } else if (!isReady()) {
      refuse(token, Refusal.NOT_READY);
    } else if (core.memberships.currentIndex() > core.commit()) {
      refuse(token, Refusal.CHANGE_PENDING);
    } else if (changedVoters(now, next) > 1 || next.voters().isEmpty()) {
      refuse(token, Refusal.NOT_ONE_STEP);
    } else {
      accept(token, new Payload.Members(next));
      replication.membershipChanged();
    }
  }

  private static long changedVoters(Membership one, Membership other) {
    return votersMissing(one, other) + votersMissing(other, one);
  }

  /**
   * Counts the voters of one membership that the other one lacks. A voter that has another disk
   * under the same id counts as another voter (S-06).
   */
  private static long votersMissing(Membership of, Membership in) {
    return of.members().stream()
        .filter(Member::voter)
        .filter(voter ->
            in.member(voter.id())
                .filter(Member::voter)
                .filter(same -> same.incarnation() == voter.incarnation())
                .isEmpty())
        .count();
  }

  private void accept(long token, Payload payload) {
    Entry entry = new Entry(core.log.lastIndex() + 1, core.term(), payload);
    core.append(entry);
    unsettledBytes += entry.memoryBytes();
    core.out.add(new Effect.Accepted(token, entry.index(), entry.term()));
  }

  private void refuse(long token, Refusal refusal) {
    core.out.add(new Effect.Refused(token, refusal));
  }

  /**
   * Registers a read of this node or of a follower.
   *
   * <p>Its read index is at least that of this term's first entry. Until that entry is committed,
   * this leader's commit index may be too low; but whatever former terms committed comes before
   * that entry.
   *
   * @param from the node that reads
   * @param tokenOrId the token of a local read, or the id of a follower's request
   */
  void read(int from, long tokenOrId) {
    reads.add(from, tokenOrId, Math.max(core.commit(), firstIndex), core.log.lastIndex());
  }

  void onAppendResponse(int from, Message.AppendResponse answer) {
    replication.onAppendResponse(replication.peer(from), answer);
  }

  void onSnapshotResponse(int from, Message.SnapshotResponse answer) {
    replication.onSnapshotResponse(replication.peer(from), answer);
  }

  void onHeartbeatResponse(int from, Message.HeartbeatResponse answer) {
    Progress peer = replication.peer(from);
    peer.heard(core.now);
    peer.recordLoss(answer.loss());
    if (answer.round() <= reads.round()) {
      peer.confirmed(answer.round());
    }
  }

  /** Does what the last step made possible: commits, sends entries, and releases reads. */
  void settle() {
    replication.countCommit();
    diskLag.update();
    // Entries that the other voters commit while this disk hangs also take memory, so they count
    // until they are durable here.
    long done = Math.min(core.commit(), core.log.durable());
    while (settled < done) {
      settled++;
      if (core.log.termAt(settled) == core.term() && settled > firstIndex) {
        unsettledBytes -= core.log.at(settled).memoryBytes();
      }
    }
    replication.appendAll();
    if (isReady() && (reads.hasUnsentRound() || reads.isWaiting())) {
      if (reads.hasUnsentRound()) {
        sendRound();
      }
      reads.confirmed(replication.confirmedRound(reads.round()), core.commit());
    }
    transfers.advance();
  }

  /**
   * The round of a read stands in for the next heartbeat, which spares an idle cluster a wake-up on
   * every node. It falls between two ticks, and counts from the later one.
   */
  private void sendRound() {
    if (core.now > heartbeatAt
        && core.settings.heartbeatTicks() >= MIN_SHARED_TICKS
        && !transfers.isUnderWay()) {
      heartbeatAt = core.now + 1;
      replication.earlyHeartbeat(reads.closeRound());
    } else {
      replication.sendRound(reads.closeRound());
    }
  }

  /** Returns what this leader knows about each peer, for STATUS. */
  List<PeerStatus> peerStatus() {
    List<PeerStatus> peers = new ArrayList<>(replication.peers().size());
    for (Progress peer : replication.peers()) {
      peers.add(
          new PeerStatus(
              peer.peer,
              peer.match(),
              core.now - peer.acknowledgedAt(),
              core.now - peer.heardAt(),
              peer.mode().word));
    }
    return Collections.unmodifiableList(peers);
  }
}
