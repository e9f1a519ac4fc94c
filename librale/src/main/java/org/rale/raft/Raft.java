package org.rale.raft;

import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * The Raft state machine of one node.
 *
 * <p>{@link #step} takes an input and changes the state. {@link #drain} returns the effects that
 * the caller must carry out.
 *
 * <pre>
 *              silence             majority would            majority did
 *   FOLLOWER ----------> PRE_CANDIDATE -----> CANDIDATE ---------------> LEADER
 *      ^                     |   ^               |  |                      |
 *      |                     |   +---- silence --+  |                      |
 *      +--- higher term, or a leader of this term --+--- no quorum --------+
 * </pre>
 *
 * <p>A leadership transfer is the exception: the leader asks a follower to take over, and that
 * follower becomes CANDIDATE at once.
 *
 * <p>Not thread-safe.
 */
public final class Raft {
  /** The incarnation of a node without a disk, for tests. It matches every member. */
  public static final long ANY_INCARNATION = 0;

  private final Core core;
  private final Election election;
  private final Following following;
  private final Reads reads;
  private final RoleChanges roles;
  private final MessageHandler messages;

  public Raft(RaftSettings settings, Restored restored, RandomGenerator random) {
    this(settings, ANY_INCARNATION, restored, random);
  }

  /**
   * Creates a node from what its disk holds.
   *
   * @param incarnation of this node's disk, or {@link #ANY_INCARNATION}. This node is a voter only
   *     if the membership names this incarnation. If its disk was emptied, its log starts again
   *     from the first entries, and those name the voter that it was with the former disk (S-06)
   * @param random the source of all chance, such as the election timeouts
   */
  public Raft(RaftSettings settings, long incarnation, Restored restored, RandomGenerator random) {
    core = new Core(settings, incarnation, restored, random);
    election = new Election(core);
    following = new Following(core);
    reads = new Reads(core, random.nextLong() >>> 2);
    roles = new RoleChanges(core, election, reads);
    messages = new MessageHandler(core, roles, election, following, reads);
  }

  /** Takes one input. Its effects are collected until the next {@link #drain}. */
  public void step(Input input) {
    Leading leading = roles.leading();
    switch (input) {
      case Input.Received(int from, Message message) -> messages.receive(from, message);
      case Input.Tick _ -> tick();
      case Input.Persisted(long batch) -> {
        core.delays.synced(core.out.waitingSince(core.now), core.now);
        core.out.persisted(batch);
        if (election.ownVoteDurable()) {
          roles.lead();
        }
      }
      case Input.Propose(long token, Bytes command) -> {
        if (leading == null) {
          refuse(token);
        } else {
          leading.propose(token, command);
        }
      }
      case Input.Read(long token) -> read(token);
      case Input.ChangeMembership(long token, Membership next) -> {
        if (leading == null) {
          refuse(token);
        } else {
          leading.changeMembership(token, next);
        }
      }
      case Input.Transfer(long token, int target) -> {
        if (leading == null) {
          refuse(token);
        } else {
          leading.transfers().transfer(token, target);
        }
      }
      case Input.SnapshotArrived(int from, SnapshotMeta meta) ->
          following.snapshotArrived(from, meta);
      case Input.Installed(SnapshotMeta meta) -> following.installed(meta);
      case Input.Woke(int missedTicks) -> woke(missedTicks);
      case Input.Resign _ -> roles.resign();
      case Input.Retire _ -> {
        roles.resign();
        core.retire();
      }
      case Input.LinkBroken(int peer) -> {
        if (leading != null) {
          leading.replication().linkBroken(peer);
        }
      }
      case Input.PathChanged(int peer) -> pathChanged(peer);
      case Input.Unlinked(int peer) -> {
        core.timer.unlinked(peer);
        if (leading != null) {
          leading.replication().linkBroken(peer);
          leading.transfers().unlinked(peer);
        }
      }
      case Input.PeerPriority(int peer, int priority) -> core.timer.linked(peer, priority);
    }
  }

  /** Forgets measured silences and losses: they belong to the former network path. */
  private void pathChanged(int peer) {
    Leading leading = roles.leading();
    if (leading != null) {
      leading.replication().pathChanged(peer);
    } else if (peer == core.leaderId()) {
      core.timer.forget();
      following.forgetLosses();
    }
  }

  /**
   * Returns the effects of all steps since the last call, in the order in which they must be
   * carried out.
   */
  public List<Effect> drain() {
    return drain(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  /**
   * Returns the same effects as {@link #drain()}, but limits how much is applied at once, because
   * applying a long log in one go would delay heartbeats.
   *
   * @param applyBytes about how many bytes of entries to apply; {@link #hasReady} says whether more
   *     are ready
   * @param snapshotBytes about how large a snapshot of the state machine would be
   */
  public List<Effect> drain(long applyBytes, long snapshotBytes) {
    roles.settle();
    core.applyReady(applyBytes);
    List<Effect> effects = core.out.drain(core.hardState(), core.commit(), core.now);
    Leading leading = roles.leading();
    if (leading == null) {
      core.forgetAsFollower(snapshotBytes);
    } else {
      Replication replication = leading.replication();
      core.forgetAsLeader(replication.lowestMatch(), replication.neededAfter());
    }
    core.checkInvariants();
    return effects;
  }

  /**
   * Whether there are entries to apply: committed, durable here, and not yet returned by {@link
   * #drain}.
   */
  public boolean hasReady() {
    return core.hasReady();
  }

  /** Returns why an {@link Input.Propose} would be refused now, or null if it would be accepted. */
  public @Nullable Refusal refusal() {
    Leading leading = roles.leading();
    return leading == null ? Refusal.NOT_LEADER : leading.refusal();
  }

  /**
   * Returns how many of the next ticks only move the clock, if no other input comes before them; 0
   * or less if the next one may do more.
   */
  public long idleTicks() {
    Leading leading = roles.leading();
    if (leading != null) {
      return Math.min(leading.idleTicks(), reads.idleTicks());
    }
    if (core.leaderId() == Core.NOBODY || following.isInstalling()) {
      return 0;
    }
    return Math.min(core.timer.idleTicks(), reads.idleTicks());
  }

  /**
   * Returns the size in bytes of all entries that {@link #drain} has not yet returned to be
   * applied, committed or not.
   */
  public long unappliedBytes() {
    return core.unappliedBytes();
  }

  /** Returns the entries that {@link #unappliedBytes} counts. */
  public List<Entry> unappliedEntries() {
    return core.log.slice(core.applied() + 1, Long.MAX_VALUE);
  }

  public RaftStatus status() {
    Leading leading = roles.leading();
    return new RaftStatus(
        core.role(),
        core.term(),
        core.votedFor(),
        core.leaderId(),
        leading != null && leading.isReady(),
        isRemoved(),
        core.log.lastIndex(),
        core.log.lastTerm(),
        core.log.durable(),
        core.commit(),
        core.applied(),
        core.timer.elapsed(),
        core.electionTimeout(),
        core.membership(),
        core.memberships.at(core.commit()),
        departing(),
        leading == null ? List.of() : leading.peerStatus());
  }

  /** Returns the membership in force: the last one in the log, committed or not (S-09). */
  public Membership membership() {
    return core.membership();
  }

  /** Returns the index of the entry or snapshot that holds {@link #membership}. */
  public long membershipIndex() {
    return core.memberships.currentIndex();
  }

  /** Returns the membership that was in force at an applied index. */
  public Membership membershipAt(long index) {
    return core.memberships.at(index);
  }

  /**
   * Returns the last index at which the membership is known to be committed. That entry may not be
   * applied yet.
   */
  public long settledIndex() {
    return core.memberships.settled(core.applied());
  }

  /** Returns the term of the entry at the index, or -1 if the log in memory has no such entry. */
  public long termAt(long index) {
    return core.log.termAt(index);
  }

  public long lastIndex() {
    return core.log.lastIndex();
  }

  public long appliedIndex() {
    return core.applied();
  }

  public long term() {
    return core.term();
  }

  public HardState hardState() {
    return core.hardState();
  }

  /** Returns the highest term that this node is known to have on disk. */
  public long durableTerm() {
    return core.out.durable().term();
  }

  /** Returns by how many ticks recent pauses of the members have raised the timeouts. */
  public int pauseAllowance() {
    return core.delays.pause(core.now);
  }

  /** Returns how many ticks to allow for another node's disk, if it is as slow as this node's. */
  public int diskAllowance() {
    return core.delays.disk(core.now);
  }

  public Role role() {
    return core.role();
  }

  /** Returns what a leader has shown to be wrong with this node's log, or null. */
  public @Nullable LogFault logFault() {
    return roles.leading() == null ? following.fault() : null;
  }

  /** Whether the disk is replacing the whole state with a snapshot. */
  public boolean isInstalling() {
    return following.isInstalling();
  }

  /** Returns the node id of the leader, or -1 if none is known. */
  public int leaderId() {
    return core.leaderId();
  }

  /**
   * Returns the removed members to which this leader still sends the entry that removes them. Empty
   * on other nodes.
   */
  public List<Integer> departing() {
    Leading leading = roles.leading();
    return leading == null ? List.of() : List.copyOf(leading.replication().departing());
  }

  /** Whether this node knows that it was removed from the cluster. */
  public boolean isRemoved() {
    Membership committed = core.memberships.at(core.commit());
    return election.saidToBeRemoved()
        || (!committed.isEmpty()
            && !committed.contains(core.self())
            && !core.membership().contains(core.self()));
  }

  private void read(long token) {
    Leading leading = roles.leading();
    if (leading != null) {
      leading.read(core.self(), token);
    } else if (core.leaderId() == Core.NOBODY) {
      refuse(token);
    } else {
      reads.askLeader(token);
    }
  }

  private void refuse(long token) {
    core.out.add(new Effect.Refused(token, Refusal.NOT_LEADER));
  }

  private void tick() {
    Leading leading = roles.leading();
    core.now++;
    reads.tick();
    if (leading != null) {
      leading.tick();
      if (!leading.quorumActive()) {
        String reason =
            leading.isDiskTooSlow(core.now)
                ? "the disk has not finished a write for "
                    + (core.now - core.out.waitingSince(core.now)) * core.settings.tickMs()
                    + " ms"
                : "a majority no longer acknowledges entries";
        core.out.note(
            Event.Level.WARNING,
            reason + ": node " + core.self() + " is stepping down in term " + core.term());
        roles.follow(core.term(), Core.NOBODY);
      }
      return;
    }
    core.timer.tick();
    if (following.isInstalling()) {
      return;
    }
    if (core.electionTimedOut() && !election.waitsForDisk()) {
      reads.refuseAll();
      election.timedOut();
    } else {
      election.tick();
    }
  }

  /**
   * Handles a pause of this process. A leader that was paused for the longest election timeout, as
   * recent pauses have raised it, has most likely been replaced, so it steps down (S-13). A shorter
   * pause is harmless: reads don't rely on a lease, and acknowledgements still decide who is
   * active. The only voter of a cluster has no successor, and would just refuse its clients.
   */
  private void woke(int missedTicks) {
    Leading leading = roles.leading();
    int tolerated = core.settings.electionTicksMax() + core.delays.pause(core.now);
    core.now += missedTicks;
    announcePause(missedTicks);
    if (leadsAlone()) {
      core.out.slept(missedTicks);
    } else if (leading != null && missedTicks >= tolerated) {
      core.out.note(
          Event.Level.WARNING,
          "this process was paused for "
              + (long) missedTicks * core.settings.tickMs()
              + " ms and is stepping down");
      roles.follow(core.term(), Core.NOBODY);
      if (leading.wasIndispensable(core.now - missedTicks)) {
        election.timedOut();
      }
    } else if (leading == null && core.awaitsPeer()) {
      core.timer.slept(core.now);
    }
  }

  /** Lets a test choose which node times out first. */
  void restartElectionTimer() {
    core.timer.slept(core.now);
  }

  /** Whether this node leads, and no other has a vote. */
  public boolean leadsAlone() {
    return roles.leading() != null && core.membership().voters().equals(List.of(core.self()));
  }

  private void announcePause(int missedTicks) {
    int before = core.delays.pause(core.now);
    int ms = core.delays.woke(missedTicks, core.now);
    if (ms == 0) {
      return;
    }
    if (before == 0) {
      core.out.note(
          Event.Level.INFO,
          "this process was paused for up to "
              + ms
              + " ms: all nodes wait that much longer for a leader until the pauses end");
    }
    for (Member member : core.membership().members()) {
      if (member.id() != core.self()) {
        core.out.send(member.id(), new Message.Paused(core.term(), ms));
      }
    }
  }
}
