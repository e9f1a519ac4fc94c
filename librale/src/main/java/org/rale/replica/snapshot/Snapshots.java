package org.rale.replica.snapshot;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Lack;
import org.rale.clusterdb.Recovered;
import org.rale.clusterdb.Salvage;
import org.rale.dstore.DStore;
import org.rale.dstore.FrozenStore;
import org.rale.raft.Effect;
import org.rale.raft.Entry;
import org.rale.raft.Event;
import org.rale.raft.HardState;
import org.rale.raft.Input;
import org.rale.raft.Message;
import org.rale.raft.Message.SnapshotPiece;
import org.rale.raft.Payload;
import org.rale.raft.RaftStatus;
import org.rale.raft.SnapshotMeta;
import org.rale.replica.node.NodeContext;
import org.rale.wire.PeerMessage;

/**
 * Takes, sends, receives and installs snapshots. A snapshot for this node's own use is taken by
 * rewriting cluster.db, which is called compaction.
 */
public final class Snapshots {
  /** About how many bytes an entry takes in the file beside its content. */
  private static final long ENTRY_OVERHEAD = 56;

  /** About how many bytes a batch takes in the file beside its entries. */
  private static final long BATCH_OVERHEAD = 40;

  /** How long after its start a process without a leader puts a rewrite off, in milliseconds. */
  private static final long START_MS = 10_000;

  /** How long a node waits before it tries again to receive a snapshot that was too large. */
  private static final long TOO_LARGE_REST_MS = 30_000;

  private static final long FIRST_REST_MS = 10_000;
  private static final long LONGEST_REST_MS = 600_000;

  private final NodeContext context;
  private final Map<Integer, SnapshotSender> senders = new TreeMap<>();

  /** Peers that need a snapshot. It is begun when the table and Raft are at the same index. */
  private final Set<Integer> wanted = new TreeSet<>();

  private @Nullable SnapshotReceiver receiver;

  /** After a snapshot did not fit into memory, pieces are ignored until this tick. */
  private long ignoresPiecesUntil;

  private boolean compacting;

  /** The length of snapshot and log in the file when the present compaction began. */
  private long formerSnapshotBytes;

  private long formerLogBytes;

  /**
   * After an aborted compaction: the earliest tick for the next one, and the length of that delay.
   */
  private long restsUntil;

  private long restTicks;
  private long snapshotIndex;
  private long snapshotBytes;
  private long logBytes;

  /**
   * @param index the log index of the snapshot in the file
   */
  public Snapshots(NodeContext context, long index, Recovered.FileUse use) {
    this.context = context;
    this.snapshotIndex = index;
    this.snapshotBytes = use.snapshotBytes();
    this.logBytes = use.logBytes();
  }

  /** Returns what a new cluster.db must hold. The table must be at Raft's applied index. */
  public Salvage salvage() {
    RaftStatus raft = context.raft().status();
    return new Salvage(
        context.identity(),
        new HardState(raft.term(), raft.votedFor()),
        context.meta(),
        context.store().freeze(/* withHistory= */ true),
        context.raft().unappliedEntries());
  }

  /** Returns the memory of the snapshot that is being received or installed, in bytes. */
  public long receivedBytes() {
    return receiver == null ? 0 : receiver.heapBytes();
  }

  public long snapshotIndex() {
    return snapshotIndex;
  }

  /**
   * Counts what was written to the log, because a rewrite removes it from the file. Entries without
   * content count, too.
   */
  public void written(List<Entry> entries) {
    logBytes += BATCH_OVERHEAD;
    for (Entry entry : entries) {
      long content =
          entry.payload() instanceof Payload.Command command ? command.bytes().length() : 0;
      logBytes += ENTRY_OVERHEAD + content;
    }
  }

  /**
   * Rewrites the file when it has become too long for what it holds.
   *
   * <p>In its first seconds, a process without a leader puts that off. If several nodes start on
   * one machine, a rewrite would take the processors from those that still read their files, and it
   * would take longer to get a majority. Without a leader, a file grows only by terms and votes.
   */
  public void compactIfDue() {
    long live = context.store().liveBytes();
    boolean replaced = context.raft().isInstalling();
    boolean isDue = context.config.rewrite().isReached(live, snapshotBytes, logBytes);
    boolean starting =
        context.raft().leaderId() < 0 && context.now() < context.config.ticks(START_MS);
    if (compacting
        || replaced
        || !isDue
        || starting
        || context.now() < restsUntil
        || context.raft().appliedIndex() <= snapshotIndex) {
      return;
    }
    compacting = true;
    formerSnapshotBytes = snapshotBytes;
    formerLogBytes = logBytes;
    logBytes = 0;
    snapshotBytes = live;
    SnapshotMeta meta = context.meta();
    var frozen = context.store().freeze(/* withHistory= */ true);
    context.disk.order(
        sequence -> new DiskTask.Compact(sequence, meta, frozen), () -> compacted(meta));
    context.heap.frozeForRewrite(() -> compacting);
  }

  private void compacted(SnapshotMeta meta) {
    compacting = false;
    restTicks = 0;
    snapshotIndex = Math.max(snapshotIndex, meta.index());
  }

  /** The peer needs a snapshot; {@link #sendWanted} begins a new one. */
  public void send(int peer) {
    senders.remove(peer);
    wanted.add(peer);
  }

  /**
   * Begins the snapshots that peers need. Call this only when the table has everything that Raft
   * has handed out to be applied. Otherwise a snapshot would be labelled with an index that its
   * table has not reached, and nobody would take it.
   */
  public void sendWanted() {
    if (wanted.isEmpty()) {
      return;
    }
    // Without a link, a frozen table would be kept that can't be sent.
    List<Integer> linked = wanted.stream().filter(context.links::isUp).toList();
    linked.forEach(wanted::remove);
    linked.forEach(this::begin);
  }

  private void begin(int peer) {
    FrozenStore frozen = context.store().freeze(/* withHistory= */ true);
    SnapshotSender sender =
        new SnapshotSender(context.meta(), frozen, context.config.pieceBytes(), context.now());
    senders.put(peer, sender);
    context.heap.froze(
        "the snapshot for node " + peer, () -> sender.equals(senders.get(peer)), () -> send(peer));
    context.note(
        Event.Level.INFO, "sending node " + peer + " a snapshot at index " + sender.meta().index());
    sendNext(peer, sender);
  }

  /** Ends the sending of a snapshot to the peer. */
  public void stop(int peer) {
    wanted.remove(peer);
    senders.remove(peer);
  }

  /** Handles the peer's answer to a piece. */
  public void answered(int peer, Message.SnapshotResponse answer) {
    SnapshotSender sender = senders.get(peer);
    if (sender == null || sender.meta().index() != answer.index()) {
      return;
    }
    if (sender.confirm(answer.nextPiece(), context.now())) {
      sendNext(peer, sender);
    } else {
      send(peer);
    }
  }

  private void sendNext(int peer, SnapshotSender sender) {
    SnapshotPiece piece = sender.next(context.raft().term());
    while (piece != null) {
      post(peer, piece);
      piece = sender.next(context.raft().term());
    }
  }

  private void post(int peer, SnapshotPiece piece) {
    context.out.send(peer, new PeerMessage.Raft(piece));
  }

  /**
   * Whether a snapshot is being sent or received, or a rewrite awaits its retry. These check the
   * clock on every tick.
   */
  public boolean isUnderWay() {
    return receiver != null || !senders.isEmpty() || context.now() < restsUntil;
  }

  /** Resends unacknowledged pieces, and drops an incoming snapshot that has stalled. */
  public void tick() {
    if (receiver != null && !context.raft().isInstalling() && isObsolete(receiver)) {
      receiver = null;
    }
    senders.forEach((peer, sender) ->
        sender.stalled(context.now(), context.patience()).forEach(piece -> post(peer, piece)));
  }

  private boolean isObsolete(SnapshotReceiver half) {
    return half.meta().index() <= context.raft().appliedIndex()
        || context.now() - half.movedAt() > context.config.raft().snapshotTicks();
  }

  /** Handles a piece that came from the leader. */
  public void receive(Effect.Piece effect) {
    if (context.raft().isInstalling()) {
      // This piece came in the same turn as the last one of another snapshot, whose table is still
      // needed.
      return;
    }
    if (context.now() < ignoresPiecesUntil) {
      return;
    }
    SnapshotPiece piece = effect.piece();
    SnapshotReceiver current = receiver;
    if (current == null
        || current.isBegunAnewBy(piece)
        || !current.isPartOf(effect.from(), piece.meta())) {
      if (piece.piece() != 0) {
        answer(effect.from(), piece.meta(), 0);
        return;
      }
      current = new SnapshotReceiver(effect.from(), piece.meta(), context.now());
      receiver = current;
    }
    try {
      current.take(piece, context.now());
    } catch (MalformedException e) {
      context.note(
          Event.Level.WARNING,
          "the snapshot of node "
              + effect.from()
              + " arrived damaged and is sent again: "
              + e.getMessage());
      receiver = null;
      answer(effect.from(), piece.meta(), 0);
      return;
    }
    if (!context.heap.admits(current.heapBytes())) {
      receiver = null;
      ignoresPiecesUntil = context.now() + context.config.ticks(TOO_LARGE_REST_MS);
    } else if (current.table() == null) {
      answer(effect.from(), piece.meta(), current.next());
    } else {
      context.ask(new Input.SnapshotArrived(effect.from(), piece.meta()));
      if (!context.raft().isInstalling()) {
        // Meanwhile the log has reached this index without the snapshot.
        receiver = null;
      }
    }
  }

  /**
   * Tells the leader which piece is wanted next, but only after this node's disk has finished all
   * earlier writes. This answer keeps the leader in power, and a node whose disk hangs must not do
   * that (S-11).
   */
  private void answer(int to, SnapshotMeta meta, int next) {
    long term = context.raft().term();
    context.disk.whenDurable(() ->
        context.out.send(
            to,
            new PeerMessage.Raft(new Message.SnapshotResponse(term, meta.index(), next, false))));
  }

  /** Installs the snapshot that has just come, because Raft asks for it. */
  public void install(Effect.Install effect) {
    SnapshotReceiver done = receiver;
    DStore store = done == null ? null : done.table();
    if (done == null || store == null || !done.meta().equals(effect.meta())) {
      throw new IllegalStateException(
          "cannot install a snapshot that was not received: " + effect.meta());
    }
    FrozenStore frozen = store.freeze(/* withHistory= */ true);
    context.disk.order(
        sequence -> new DiskTask.Install(sequence, effect.meta(), frozen, effect.hardState()),
        () -> installed(effect.meta(), store));
  }

  /**
   * A compaction was aborted for lack of disk space. The file is unchanged, and the next attempt
   * follows after a delay.
   */
  public void givenUp(Lack lack, String why) {
    compacting = false;
    snapshotBytes = formerSnapshotBytes;
    logBytes += formerLogBytes;
    restTicks =
        Math.min(
            context.config.ticks(LONGEST_REST_MS),
            Math.max(context.config.ticks(FIRST_REST_MS), 2 * restTicks));
    restsUntil = context.now() + restTicks;
    context.note(
        Event.Level.WARNING,
        lack.fault()
            + ": cluster.db can't be rewritten, and keeps growing ("
            + why
            + "). Retrying in "
            + restTicks * context.config.tickMs() / 1_000
            + " s; "
            + lack.remedy());
  }

  private void installed(SnapshotMeta meta, DStore store) {
    receiver = null;
    snapshotIndex = meta.index();
    snapshotBytes = store.liveBytes();
    logBytes = 0;
    context.replaceStore(store);
    context.ask(new Input.Installed(meta));
  }
}
