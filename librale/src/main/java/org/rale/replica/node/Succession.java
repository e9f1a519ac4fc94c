package org.rale.replica.node;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.MovesFile;
import org.rale.clusterdb.Recovered;
import org.rale.raft.Entry;
import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.wire.CompletedMove;
import org.rale.wire.HandshakeCodec;
import org.rale.wire.Identity;
import org.rale.wire.PeerMessage;
import org.rale.wire.PeerMessage.Moves;

/**
 * Decides which of several disks with one identity is the member, and stops the others (S-24).
 *
 * <p>A node that has applied the change to its new address stores that move, and only then reports
 * it. So the disk that moved never lacks a move that another node knows, and a disk that does lack
 * one was left behind. Terms and log indexes can't decide this, since disks that were left behind
 * may have elected a leader of their own.
 */
public final class Succession {
  private final NodeContext context;

  /** The latest move of each member, by node id. This node's own is added once it is durable. */
  private final Map<Integer, CompletedMove> moves = new TreeMap<>();

  /** The latest report of each linked node. */
  private final Map<Integer, Moves> reports = new TreeMap<>();

  /** The tick from which each linked node may be asked for its report again. */
  private final Map<Integer, Long> askAt = new HashMap<>();

  /** This node's latest move, which may not be durable yet. */
  private @Nullable CompletedMove own;

  /** This node's address in the last applied membership that names its disk. */
  private @Nullable Location recorded;

  /** Whether that address has changed, as far as the log in memory goes back. */
  private boolean addressChanged;

  private long supersededAt = MovesFile.CURRENT;

  Succession(NodeContext context, Recovered recovered) {
    this.context = context;
    recovered.moves().moves().forEach(move -> moves.put(move.nodeId(), move));
    own = moves.get(context.nodeId());
    applied(recovered.base().membership());
    for (Entry entry : recovered.entries()) {
      if (entry.index() <= context.raft().appliedIndex()
          && entry.payload() instanceof Payload.Members members) {
        applied(members.membership());
      }
    }
    if (recovered.moves().supersedes(context.raft().lastIndex())) {
      stopServing();
    }
  }

  private void applied(Membership members) {
    Location now = ownLocation(members);
    if (now != null) {
      addressChanged |= recorded != null && !recorded.equals(now);
      recorded = now;
    }
  }

  private @Nullable Location ownLocation(Membership members) {
    Member self = members.member(context.nodeId()).orElse(null);
    return self != null && self.incarnation() == context.identity().incarnation()
        ? self.location()
        : null;
  }

  /** Completes this node's move once the applied membership has the address at which it runs. */
  public void advance(Location actual) {
    if (isSuperseded() && context.raft().lastIndex() > supersededAt) {
      // A snapshot was being installed.
      supersededAt = context.raft().lastIndex();
      store(() -> {});
    }
    long index = context.raft().appliedIndex();
    applied(context.raft().membershipAt(index));
    boolean isNew =
        own == null ? addressChanged : index > own.index() && !own.to().equals(recorded);
    if (isNew && actual.equals(recorded) && !isSuperseded()) {
      storeOwn(
          new CompletedMove(context.nodeId(), context.identity().incarnation(), index, actual));
    }
  }

  private void storeOwn(CompletedMove move) {
    own = move;
    store(
        () -> {
          moves.put(move.nodeId(), move);
          tellAll();
        });
  }

  private void store(Runnable whenDurable) {
    Map<Integer, CompletedMove> all = new TreeMap<>(moves);
    if (own != null) {
      all.put(own.nodeId(), own);
    }
    MovesFile file = new MovesFile(List.copyOf(all.values()), supersededAt);
    context.disk.order(sequence -> new DiskTask.StoreMoves(sequence, file), whenDurable);
  }

  /** Takes a report, which may come from a node that refuses this one a link. */
  public void hear(Identity sender, Moves report) {
    report.moves().stream()
        .filter(move -> move.concerns(context.identity()))
        .findFirst()
        .ifPresent(move -> hearOfOwn(sender, move));
    int from = sender.nodeId();
    if (context
        .links
        .peer(from)
        .filter(peer -> peer.incarnation() == sender.incarnation())
        .isPresent()) {
      // Reports on the two links to a node can overtake each other.
      reports.merge(
          from, report, (before, now) -> now.ownIndex() < before.ownIndex() ? before : now);
      context.viewChanged();
      if (report.wantsReply()) {
        context.send(from, report(false));
      }
    }
  }

  private void hearOfOwn(Identity sender, CompletedMove move) {
    if (own != null && own.index() >= move.index()) {
      return;
    }
    if (context.raft().lastIndex() >= move.index()
        && move.to().equals(ownLocation(context.raft().membershipAt(move.index())))) {
      // The member's cluster.db was copied without the file of moves.
      storeOwn(move);
    } else {
      supersede("node " + sender.nodeId() + " reports that this member has moved to " + move.to());
    }
  }

  /** The sender may have missed a move, and take the disk that was left behind for the original. */
  public void hear(Identity sender, PeerMessage.Duplicate duplicate) {
    if (duplicate.incarnation() == context.identity().incarnation()
        && duplicate.original().equals(ownLocation(context.membership()))) {
      supersede(
          "node "
              + sender.nodeId()
              + " reports that the original of this disk runs at "
              + duplicate.original());
    }
  }

  private void supersede(String evidence) {
    context.note(Event.Level.ERROR, evidence);
    stopServing();
    store(() -> {});
  }

  private void stopServing() {
    supersededAt = context.raft().lastIndex();
    context.ask(new Input.Resign());
    context.viewChanged();
    context.note(Event.Level.ERROR, refusal(ErrorCode.NOT_MEMBER).text());
  }

  /** Stores and passes on the moves of these members that the linked nodes have reported. */
  public void learn(Membership members) {
    boolean news = false;
    for (Moves report : reports.values()) {
      for (CompletedMove move : report.moves()) {
        if (move.nodeId() != context.nodeId() && isNews(move, members)) {
          moves.put(move.nodeId(), move);
          news = true;
        }
      }
    }
    if (news) {
      moves.keySet().removeIf(id -> id != context.nodeId() && !members.contains(id));
      store(() -> {});
      tellAll();
    }
  }

  private boolean isNews(CompletedMove move, Membership members) {
    CompletedMove known = moves.get(move.nodeId());
    return (known == null || move.index() > known.index())
        && members
            .member(move.nodeId())
            .filter(member -> member.incarnation() == move.incarnation())
            .isPresent();
  }

  /**
   * Whether the sender may take part in consensus. A member that has moved must first show, over
   * its link, that it has the disk that moved; if it has not, this asks it to. Releases before 0.6
   * can't show that.
   */
  public boolean admits(Identity sender) {
    int id = sender.nodeId();
    CompletedMove move = moves.get(id);
    if (move == null || !move.concerns(sender)) {
      return true;
    }
    Moves report = reports.get(id);
    int version = context.links.lastVersion(id);
    if ((report != null && report.ownIndex() >= move.index())
        || (version > 0 && version < HandshakeCodec.MOVES_SINCE)) {
      return true;
    }
    if (context.links.isUp(id) && context.now() >= askAt.getOrDefault(id, 0L)) {
      askAt.put(id, context.afterRest());
      context.send(id, report(true));
    }
    return false;
  }

  /** No link to the node is left. The next one may lead to another disk. */
  public void forget(int id) {
    reports.remove(id);
    askAt.remove(id);
  }

  /** Sends the known moves, if there are any, over a link that is new or may have lost them. */
  public void tell(int peer) {
    if (!moves.isEmpty()) {
      context.send(peer, report(false));
    }
  }

  private void tellAll() {
    context.links.all().forEach(peer -> tell(peer.nodeId()));
  }

  private Moves report(boolean wantsReply) {
    CompletedMove durable = moves.get(context.nodeId());
    return new Moves(durable == null ? 0 : durable.index(), wantsReply, moves());
  }

  List<CompletedMove> moves() {
    return List.copyOf(moves.values());
  }

  /** Whether another disk is the member, so that this node neither serves nor keeps links. */
  public boolean isSuperseded() {
    return supersededAt != MovesFile.CURRENT;
  }

  /** The reply of a node that {@link #isSuperseded}. */
  public Failed refusal(ErrorCode code) {
    return new Failed(
        code,
        "this copy of node " + context.nodeId() + " is superseded and has stopped serving",
        "another process runs as node "
            + context.nodeId()
            + " or has done so since this data directory was copied or moved",
        "stop raled here and keep it from starting; to use this machine instead stop the other one"
            + " and run raled --rejoin --server HOST:PORT here",
        0);
  }
}
