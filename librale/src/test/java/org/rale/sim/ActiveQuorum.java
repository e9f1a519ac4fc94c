package org.rale.sim;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.rale.raft.Message;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;
import org.rale.replica.ReplicaInput;
import org.rale.wire.PeerMessage;

/**
 * Checks that a leader steps down when no majority acknowledges its log. Nodes that are dead,
 * paused or disconnected don't count, even if their datagrams arrive. It must also step down when
 * its own disk hangs while the others commit promptly (S-10, S-11).
 *
 * <p>A hung disk on another node is treated as slow for longer than any simulated fault lasts.
 */
final class ActiveQuorum {
  /** The leader's lease on the slowest clock, plus time for messages already in flight. */
  private static final long PATIENCE_MICROS =
      2 * Plan.ELECTION_TICKS_MAX * Plan.TICK_MS * 1000 + 400_000;

  /** For how long pauses raise the timeouts, by the slowest clock. */
  private static final long PAUSE_MEMORY_MICROS = 31_000_000;

  private static final long LONGEST_PAUSE_MICROS = 1_030_000;

  /** The longest commit that still counts as prompt. */
  private static final long PROMPT_MICROS = 100_000;

  /** Entries up to this index were appended at that time, and the others committed them at once. */
  private record Appended(long index, long time, boolean prompt) {}

  private final World world;

  /** Each leader's entries that are not yet durable on its own disk, oldest first. */
  private final Map<NodeProcess, List<Appended>> unsynced = new WeakHashMap<>();

  private final Map<NodeProcess, Long> syncedAt = new WeakHashMap<>();

  private long pausedAt = Long.MIN_VALUE / 2;

  /**
   * @param voters the voters concerned; a different set is timed separately
   * @param times when each voter was last able to acknowledge the leader
   */
  private record Proved(List<Integer> voters, Map<Integer, Long> times) {}

  private final Map<NodeProcess, Proved> proved = new WeakHashMap<>();

  ActiveQuorum(World world) {
    this.world = world;
  }

  void look(NodeProcess leader, RaftStatus status) {
    if (status.role() != Role.LEADER) {
      proved.remove(leader);
      unsynced.remove(leader);
      return;
    }
    long now = world.schedule.now();
    long patience =
        PATIENCE_MICROS + (now - pausedAt < PAUSE_MEMORY_MICROS ? LONGEST_PAUSE_MICROS : 0);
    List<Integer> voters = status.membership().voters();
    Proved before = proved.get(leader);
    if (before == null || !before.voters().equals(voters)) {
      before = new Proved(voters, new HashMap<>());
      proved.put(leader, before);
    }
    Map<Integer, Long> times = before.times();
    int voices = 0;
    for (int voter : voters) {
      if (mayProve(leader, voter)) {
        times.put(voter, now);
      }
      if (now - times.computeIfAbsent(voter, first -> now) <= patience) {
        voices++;
      }
    }
    if (isOvertakenFor(leader, status, patience)) {
      throw new SimFailure(
          "node "
              + leader.id()
              + " still leads term "
              + status.term()
              + ", and its own disk has hung for too long to answer anybody");
    }
    if (voices < status.membership().quorum()) {
      throw new SimFailure(
          "node "
              + leader.id()
              + " still leads term "
              + status.term()
              + ", and only "
              + voices
              + " of "
              + voters
              + " could prove in time that they store entries");
    }
  }

  /**
   * Whether an entry that the others committed promptly has been unsynced on the leader this long.
   */
  private boolean isOvertakenFor(NodeProcess leader, RaftStatus status, long micros) {
    long now = world.schedule.now();
    List<Appended> all = unsynced.computeIfAbsent(leader, first -> new ArrayList<>());
    if (all.isEmpty() || all.getLast().index() < status.lastIndex()) {
      all.add(new Appended(status.lastIndex(), now, false));
    }
    if (all.removeIf(each -> each.index() <= status.durableIndex())) {
      syncedAt.put(leader, now);
    }
    all.replaceAll(each ->
        each.index() <= status.commitIndex() && now - each.time() <= PROMPT_MICROS
            ? new Appended(each.index(), each.time(), true)
            : each);
    // An entry may be overdue as soon as it is the oldest, and the leader sees that at its next
    // tick.
    return now - syncedAt.getOrDefault(leader, 0L) > PROMPT_MICROS
        && !all.isEmpty()
        && all.get(0).prompt()
        && now - all.get(0).time() > micros;
  }

  /** A process has noticed that it was paused. */
  void woke() {
    pausedAt = world.schedule.now();
  }

  /** Records a delivery, because a flapping path may have been open between two checks. */
  void delivered(NodeProcess leader, ReplicaInput input) {
    Proved known = proved.get(leader);
    if (known == null) {
      return;
    }
    if (input instanceof ReplicaInput.FromPeer from && isAnswer(from.message())) {
      known.times().put(from.sender().nodeId(), world.schedule.now());
    }
  }

  private static boolean isAnswer(PeerMessage message) {
    return message instanceof PeerMessage.Raft(Message raft)
        && switch (raft) {
          case Message.AppendResponse _, Message.SnapshotResponse _, Message.Syncing _ -> true;
          case Message.PreVoteRequest _,
              Message.PreVoteResponse _,
              Message.VoteRequest _,
              Message.VoteResponse _,
              Message.AppendRequest _,
              Message.Heartbeat _,
              Message.HeartbeatResponse _,
              Message.SnapshotPiece _,
              Message.ReadIndexRequest _,
              Message.ReadIndexResponse _,
              Message.Paused _,
              Message.TimeoutNow _ ->
              false;
        };
  }

  private boolean mayProve(NodeProcess leader, int voter) {
    Machine machine = world.machine(voter);
    NodeProcess process = machine.process();
    return process == leader
        || (process != null && !machine.isPaused() && world.network.carries(leader.id(), voter));
  }
}
