package org.rale.raft;

import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The state that {@link Election}, {@link Following}, {@link Leading} and {@link Reads} share.
 *
 * <p>It holds the variables of the paper's figure 2 and collects the effects for the next drain.
 * State that only one of these classes needs is in that class.
 */
final class Core {
  /**
   * While a peer gets a snapshot, at most this many times {@link RaftSettings#trailingBytes} of
   * applied entries are kept for it.
   */
  private static final int HELD_FACTOR = 4;

  /** The leader id while no leader is known. */
  static final int NOBODY = -1;

  final RaftSettings settings;
  private final long incarnation;
  final RaftLog log;
  final MembershipLog memberships;
  final Timer timer;
  final Delays delays;
  final RaftOutput out;
  final LeaderChanges leaderChanges;

  /** The current time, in ticks since the start. */
  long now;

  /** See {@link Input.Resign}. */
  boolean resigned;

  /**
   * A committed index that this node had acknowledged and has lost, or 0. A log that ends before it
   * must not win an election with this node's help (S-25).
   */
  long lostIndex;

  /**
   * The sequence number of the last append request. It rises over all peers and terms, so that late
   * answers can be told from new ones (S-07).
   */
  long sequence;

  private long term;

  /** The candidate that got this node's vote in this term, or 0. */
  private int votedFor;

  private Role role = Role.FOLLOWER;

  /** The leader of this term, or {@link #NOBODY}. */
  private int leaderId = NOBODY;

  /** The last term whose election is over for this node: it knew a leader, or has lost. */
  private long decidedTerm;

  /** The commit index. It never falls, and is never after the end of the log. */
  private long commit;

  /**
   * The last index that was given out to be applied. It is never after the commit index, nor after
   * the entries that are durable here.
   */
  private long applied;

  /** The size of all entries after {@code applied}, committed or not. */
  private long unappliedBytes;

  Core(RaftSettings settings, long incarnation, Restored restored, RandomGenerator random) {
    this.settings = settings;
    this.incarnation = incarnation;
    this.log = new RaftLog(restored.base(), restored.entries());
    this.memberships = new MembershipLog(restored.base(), restored.entries());
    this.timer = new Timer(settings, random);
    this.delays = new Delays(settings);
    this.out = new RaftOutput(log, restored.hardState());
    this.leaderChanges = new LeaderChanges(settings);
    this.term = restored.hardState().term();
    this.votedFor = restored.hardState().votedFor();
    this.commit = restored.applied();
    this.applied = restored.applied();
    for (long index = applied + 1; index <= log.lastIndex(); index++) {
      unappliedBytes += log.at(index).memoryBytes();
    }
    checkInvariants();
    Invariant.check(
        term >= log.lastTerm(), "term %s restored with a log of term %s", term, log.lastTerm());
  }

  int self() {
    return settings.nodeId();
  }

  long term() {
    return term;
  }

  int votedFor() {
    return votedFor;
  }

  Role role() {
    return role;
  }

  int leaderId() {
    return leaderId;
  }

  long commit() {
    return commit;
  }

  long applied() {
    return applied;
  }

  HardState hardState() {
    return new HardState(term, votedFor);
  }

  Membership membership() {
    return memberships.current();
  }

  /** Whether no leader has been heard for this node's election timeout. */
  boolean electionTimedOut() {
    return timer.elapsed() >= electionTimeout();
  }

  /**
   * Returns the election timeout in ticks. After a vote it includes time for the other voters'
   * disks, because a new term would only give them more to write.
   */
  int electionTimeout() {
    return timer.timeout(membership(), leaderId, term, now, awaitsPeer() ? delays.pause(now) : 0)
        + (awaitsElection() ? delays.disk(now) : 0);
  }

  /**
   * Whether a leader or an election may only be held up by a pause. Otherwise there is nothing to
   * disturb, and more patience would prolong the time without a leader.
   */
  boolean awaitsPeer() {
    return leaderId != NOBODY || awaitsElection();
  }

  /** Whether this node has voted in this term, and has not yet learned who won. */
  boolean awaitsElection() {
    return votedFor != 0 && decidedTerm != term && role != Role.PRE_CANDIDATE;
  }

  /** Notes that this candidate can't win any more. */
  void lostElection() {
    decidedTerm = term;
  }

  /** Returns for how long after its last answer a peer counts as active at the tick. */
  int leaseTicks(long tick) {
    return settings.leaseTicks() + delays.pause(tick);
  }

  /** Whether this node's disk has been busy with one batch for a heartbeat interval or more. */
  boolean isDiskSlow() {
    return now - out.waitingSince(now) >= settings.heartbeatTicks();
  }

  /**
   * Whether this node may stand for election. A node that is being removed still may, until it
   * knows that its removal is committed: its log may be the only one that can win (dissertation
   * 4.2.2).
   */
  boolean mayLead() {
    return !resigned && lostIndex == 0 && memberships.mayBeVoter(commit, self(), incarnation);
  }

  /** Returns the incarnation of this node's disk, or {@link Raft#ANY_INCARNATION}. */
  long incarnation() {
    return incarnation;
  }

  /**
   * Becomes a follower.
   *
   * @param newTerm not below the current term
   * @param leader its node id, or {@link #NOBODY}
   */
  void follow(long newTerm, int leader) {
    Invariant.check(newTerm >= term, "term %s after term %s", newTerm, term);
    if (newTerm > term) {
      term = newTerm;
      votedFor = 0;
    }
    role = Role.FOLLOWER;
    setLeader(leader);
    timer.reset();
  }

  void becomePreCandidate() {
    role = Role.PRE_CANDIDATE;
    leaderId = NOBODY;
    timer.reset();
  }

  /** Starts a new term and votes for this node. Both count only once they are durable (S-01). */
  void becomeCandidate() {
    term++;
    votedFor = self();
    role = Role.CANDIDATE;
    leaderId = NOBODY;
    timer.reset();
  }

  void becomeLeader() {
    Invariant.check(role == Role.CANDIDATE, "a %s becomes leader", role);
    role = Role.LEADER;
    setLeader(self());
  }

  private void setLeader(int leader) {
    leaderId = leader;
    if (leader != NOBODY) {
      decidedTerm = term;
      leaderChanges.leads(leader, now);
    }
  }

  void vote(int candidate) {
    Invariant.check(votedFor == 0 || votedFor == candidate, "a second vote in term %s", term);
    votedFor = candidate;
  }

  void retire() {
    if (!membership().contains(HardState.RETIRED)) {
      votedFor = HardState.RETIRED;
    }
  }

  void append(Entry entry) {
    log.append(entry);
    unappliedBytes += entry.memoryBytes();
    memberships.appended(entry);
    if (entry.payload() instanceof Payload.Members members) {
      out.add(new Effect.MembershipChanged(members.membership()));
    }
  }

  void truncateFrom(long index) {
    Invariant.check(index > commit, "committed entry %s cut, commit index %s", index, commit);
    long before = memberships.currentIndex();
    unappliedBytes -= log.truncateFrom(index);
    out.cutFrom(index);
    memberships.truncatedFrom(index);
    if (memberships.currentIndex() != before) {
      out.add(new Effect.MembershipChanged(membership()));
    }
  }

  /** Raises the commit index to the given one, but not beyond the end of the log. */
  void commitTo(long index) {
    long target = Math.min(index, log.lastIndex());
    if (target > commit) {
      commit = target;
    }
  }

  /** Returns the size in bytes of all entries that are not applied, committed or not. */
  long unappliedBytes() {
    return unappliedBytes;
  }

  /** Whether there are entries to apply: committed, durable here, and not applied yet. */
  boolean hasReady() {
    return applied < readyIndex();
  }

  private long readyIndex() {
    return Math.min(commit, log.durable());
  }

  /**
   * Adds an effect that applies the next entries that are ready.
   *
   * @param bytes about how many bytes of entries; the rest stays ready
   */
  void applyReady(long bytes) {
    if (bytes > 0 && hasReady()) {
      List<Entry> ready = log.slice(applied + 1, readyIndex(), bytes);
      applied += ready.size();
      ready.forEach(entry -> unappliedBytes -= entry.memoryBytes());
      memberships.forgetBefore(applied);
      out.add(new Effect.Apply(ready));
    }
  }

  /**
   * Drops applied entries from a leader's memory. A peer that needs them later gets a snapshot
   * instead. Under a flood of writes, the entries that stay are most of the garbage collector's
   * work.
   *
   * @param replicated every peer has the entries up to this index
   * @param held entries after this index are kept, up to a limit, for a peer that gets a snapshot
   *     or catches up after one: without them it would need another snapshot
   */
  void forgetAsLeader(long replicated, long held) {
    log.forget(Math.min(applied, replicated), settings.spareBytes());
    log.forget(Math.min(applied, held), settings.trailingBytes());
    log.forget(applied, HELD_FACTOR * settings.trailingBytes());
  }

  /**
   * Drops applied entries from the memory of a node that does not lead. It can't tell what its
   * peers will lack if it is elected, so it keeps as many as are cheaper to send than a snapshot.
   */
  void forgetAsFollower(long snapshotBytes) {
    long worthKeeping = Math.max(settings.spareBytes(), snapshotBytes);
    long room = settings.trailingBytes() - unappliedBytes;
    log.forget(applied, unappliedBytes + Math.min(worthKeeping, room));
  }

  /** Replaces the log and the membership with an installed snapshot. */
  void reset(SnapshotMeta meta) {
    Invariant.check(meta.index() > commit, "snapshot %s at commit %s", meta.index(), commit);
    log.reset(meta);
    memberships.reset(meta);
    commit = meta.index();
    applied = meta.index();
    unappliedBytes = 0;
    out.add(new Effect.MembershipChanged(membership()));
  }

  void checkInvariants() {
    if (applied > Math.min(commit, log.durable())
        || commit > log.lastIndex()
        || log.baseIndex() > applied) {
      throw Invariant.broken(
          "base %s, applied %s, commit %s, durable %s, last %s",
          log.baseIndex(), applied, commit, log.durable(), log.lastIndex());
    }
  }
}
