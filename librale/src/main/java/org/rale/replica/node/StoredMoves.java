package org.rale.replica.node;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.MovesFile;
import org.rale.clusterdb.MovesFile.Verdict;
import org.rale.clusterdb.Recovered;
import org.rale.raft.Entry;
import org.rale.raft.Event;
import org.rale.raft.Input;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.replica.node.OwnHistory.Fit;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.wire.CompletedMove;

/** Keeps the {@link MovesFile}: the accepted moves, and whether this disk is superseded (S-24). */
final class StoredMoves {
  private final NodeContext context;
  private final OwnHistory history;

  /** The latest move of each member, by node id. This node's own is added once it is durable. */
  private final Map<Integer, CompletedMove> moves = new TreeMap<>();

  /** This node's latest move, which may not be durable yet. */
  private @Nullable CompletedMove own;

  /** This node's address in the last applied membership that names its disk. */
  private @Nullable Location recorded;

  /** Whether that address has changed, as far as the log in memory goes back. */
  private boolean addressChanged;

  private @Nullable Verdict verdict;
  private boolean changed;

  StoredMoves(NodeContext context, Recovered recovered) {
    this.context = context;
    this.history = new OwnHistory(context);
    applied(recovered.base().membership());
    for (Entry entry : recovered.entries()) {
      if (entry.index() <= context.raft().appliedIndex()
          && entry.payload() instanceof Payload.Members members) {
        applied(members.membership());
      }
    }
    load(recovered);
  }

  /** Takes only what fits cluster.db, which may have been copied over another since. */
  private void load(Recovered recovered) {
    MovesFile file = recovered.moves();
    Verdict stored = file.verdict();
    if (stored != null && file.supersedes(context.raft().lastIndex(), recovered.hardState())) {
      stopServing(stored);
    }
    file.moves().forEach(move -> moves.put(move.nodeId(), move));
    own = moves.get(context.nodeId());
    boolean replaced = stored != null && verdict == null;
    if (own != null && !wasMadeByThisDisk(own, history.fit(own, recovered))) {
      moves.remove(context.nodeId());
      own = null;
      replaced = true;
    }
    changed = replaced;
    List<Fit> kept = replaced ? List.of(Fit.RECORDED) : List.of(Fit.RECORDED, Fit.AHEAD);
    removeOthersIf(move -> !kept.contains(history.fit(move, recovered)));
  }

  /**
   * A node may have stopped after it had applied its next move, and before it stored that. Or it
   * may have been removed.
   */
  private boolean wasMadeByThisDisk(CompletedMove move, Fit fit) {
    return fit == Fit.RECORDED
        || (fit == Fit.ELSEWHERE
            && !(history.hasOtherAddress(move)
                && move.to().equals(context.config.self().location())));
  }

  private void applied(Membership members) {
    Location now = ownLocation(members);
    if (now != null) {
      addressChanged |= recorded != null && !recorded.equals(now);
      recorded = now;
    }
  }

  @Nullable Location ownLocation(Membership members) {
    Member self = members.member(context.nodeId()).orElse(null);
    return self != null && self.incarnation() == context.identity().incarnation()
        ? self.location()
        : null;
  }

  /** Completes this node's move once the applied membership has the address at which it runs. */
  void advance(Location actual) {
    long index = context.raft().appliedIndex();
    applied(context.raft().membershipAt(index));
    boolean isNew =
        own == null ? addressChanged : index > own.index() && !own.to().equals(recorded);
    if (isNew && actual.equals(recorded) && !isSuperseded()) {
      add(new CompletedMove(context.nodeId(), context.identity().incarnation(), index, actual));
    }
  }

  /** Writes the file if it has changed. Raft's writes, which a verdict describes, come first. */
  void store() {
    if (verdict != null) {
      // The log still grows if a snapshot was being installed.
      Verdict now =
          new Verdict(context.raft().lastIndex(), context.raft().hardState(), verdict.rival());
      changed |= !now.equals(verdict);
      verdict = now;
    }
    if (!changed) {
      return;
    }
    changed = false;
    CompletedMove move = own;
    Map<Integer, CompletedMove> all = new TreeMap<>(moves);
    if (move != null) {
      all.put(move.nodeId(), move);
    }
    MovesFile file = new MovesFile(List.copyOf(all.values()), verdict);
    context.disk.order(
        sequence -> new DiskTask.StoreMoves(sequence, file),
        () -> {
          if (move != null && !move.equals(moves.put(move.nodeId(), move))) {
            context.viewChanged();
          }
        });
  }

  /** After a restart, the log may have a completed move without knowing that it is committed. */
  long committedIndex() {
    return moves.values().stream()
        .filter(move -> history.fit(move) == Fit.RECORDED)
        .mapToLong(CompletedMove::index)
        .reduce(context.raft().appliedIndex(), Math::max);
  }

  /** The moves that may be reported. */
  List<CompletedMove> all() {
    return List.copyOf(moves.values());
  }

  /** The one of {@link #all} that this node id has made. */
  @Nullable CompletedMove of(int id) {
    return moves.get(id);
  }

  /** Whether no move of that disk with this or a higher index is known. */
  boolean isNews(CompletedMove move) {
    CompletedMove known = move.nodeId() == context.nodeId() ? own : moves.get(move.nodeId());
    return known == null || move.index() > known.index();
  }

  void add(CompletedMove move) {
    if (move.nodeId() == context.nodeId()) {
      own = move;
    } else {
      moves.put(move.nodeId(), move);
    }
    changed = true;
  }

  void removeOthersIf(Predicate<CompletedMove> unwanted) {
    changed |=
        moves.values().removeIf(move -> move.nodeId() != context.nodeId() && unwanted.test(move));
  }

  /**
   * @param mayHaveWrites whether this disk may have acknowledged writes that the member lacks
   */
  void supersede(String evidence, boolean mayHaveWrites) {
    context.note(Event.Level.ERROR, evidence);
    stopServing(new Verdict(context.raft().lastIndex(), null, mayHaveWrites ? evidence : ""));
  }

  private void stopServing(Verdict passed) {
    verdict = passed;
    context.ask(new Input.Retire());
    context.viewChanged();
    context.note(Event.Level.ERROR, refusal(ErrorCode.NOT_MEMBER).text());
  }

  boolean isSuperseded() {
    return verdict != null;
  }

  /** See {@link Verdict#rival}. */
  String rival() {
    return verdict == null ? "" : verdict.rival();
  }

  Failed refusal(ErrorCode code) {
    String message =
        "this copy of node " + context.nodeId() + " is superseded and has stopped serving";
    String detail =
        "another process runs as node "
            + context.nodeId()
            + " or has done so since this data directory was copied or moved";
    if (!rival().isEmpty()) {
      String difference =
          "; there may be two histories of one cluster: this disk has %s and %s"
              .formatted(history.summary().describe(), rival());
      return new Failed(code, message, detail + difference, Disputes.HINT, 0);
    }
    String hint =
        "stop raled here and keep it from starting; to use this machine instead stop the other one"
            + " and run raled --rejoin --server HOST:PORT here";
    return new Failed(code, message, detail, hint + " unless clients have written to this copy", 0);
  }
}
