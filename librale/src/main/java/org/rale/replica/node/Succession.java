package org.rale.replica.node;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.Recovered;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.replica.ClusterView;
import org.rale.replica.node.OwnHistory.Fit;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.wire.CompletedMove;
import org.rale.wire.Identity;
import org.rale.wire.LogSummary;
import org.rale.wire.PeerMessage;
import org.rale.wire.PeerMessage.History;
import org.rale.wire.PeerMessage.History.Path;
import org.rale.wire.PeerMessage.Moves;

/**
 * Decides which of several disks with one identity is the member, and stops the others (S-24).
 *
 * <p>A node that has applied the change to its new address stores that move, and only then reports
 * it. So the disk that moved never lacks a move that another node knows, and a disk that does lack
 * one was left behind, unless clones have recorded the move among themselves. Terms and log indexes
 * can't tell these cases apart, since either side may have elected a leader of its own. A member
 * that both sides have at the same address decides: if it has applied the move, the move stands.
 * Otherwise a node denies a move that its history contradicts; see {@link Disputes}.
 */
public final class Succession {
  private final NodeContext context;
  private final OwnHistory history;
  private final StoredMoves moves;
  private final Disputes disputes;
  private final long lastIndexAtStart;

  /** The latest report of each linked node. */
  private final Map<Integer, History> reports = new TreeMap<>();

  /** The tick from which each linked node may be asked for its report again. */
  private final Map<Integer, Long> askAt = new HashMap<>();

  /** The linked nodes that have another history, or whose moves are being tested. */
  private final Set<Integer> ignored = new TreeSet<>();

  /** The moves that linked members {@linkplain #confirms confirm}, accepted here or not. */
  private List<CompletedMove> confirmed = List.of();

  private Location actual;
  private Membership members;

  /** The applied index at the last {@link #review}, and the one that calls for the next. */
  private long reviewedAt;

  private long reviewAt = Long.MAX_VALUE;

  /** The parts of a report whose change the linked nodes must learn. */
  private record News(
      List<CompletedMove> moves,
      long applied,
      List<CompletedMove> denied,
      boolean hasLeader,
      boolean stopped) {}

  private static final News NO_NEWS = new News(List.of(), 0, List.of(), false, false);
  private News told = NO_NEWS;

  Succession(NodeContext context, Recovered recovered, Disputes disputes) {
    this.context = context;
    this.disputes = disputes;
    history = new OwnHistory(context);
    moves = new StoredMoves(context, recovered);
    lastIndexAtStart = context.raft().lastIndex();
    reviewedAt = context.raft().appliedIndex();
    actual = context.config.self().location();
    members = context.membership();
  }

  /**
   * Stores what has changed. Raft must have no effects pending.
   *
   * @param runsAt this node's address
   */
  public void advance(Location runsAt) {
    actual = runsAt;
    moves.advance(runsAt);
    moves.store();
  }

  /** Takes moves that come with a refusal, or from a node that is not authenticated. */
  public void hear(Identity sender, Moves report) {
    Path path = isLinked(sender) ? Path.LINK : Path.ANSWER;
    hear(sender, new History(path, report, null, LogSummary.UNKNOWN, List.of(), false, false));
  }

  public void hear(Identity sender, History report) {
    int from = sender.nodeId();
    CompletedMove own = moves.of(context.nodeId());
    long denied = deniedVoters(report);
    boolean inPlace = isInPlace(from, report);
    // If all have moved, no member is left in place to decide.
    if (own != null && (inPlace || denied == context.membership().voters().size())) {
      if (report.denied().contains(own)) {
        disputes.deniedBy(sender, inPlace, report.hasLeader());
        if (report.hasLeader() && denied >= context.membership().quorum()) {
          disputes.stop();
        }
      } else if (report.moves().contains(own)) {
        disputes.acceptedBy(sender);
      }
    }
    context.viewChanged();
    if (report.path() != Path.LINK || !isLinked(sender)) {
      weigh(from, report);
      return;
    }
    // Reports on the two links to a node can overtake each other.
    reports.merge(from, report, (before, now) -> now.precedes(before) ? before : now);
    if (weigh(from, report)) {
      ignored.add(from);
    }
    if (report.report().wantsReply()) {
      send(from, false);
    }
  }

  /** The sender may have missed a move, and take the disk that was left behind for the original. */
  public void hear(Identity sender, PeerMessage.Duplicate duplicate) {
    if (duplicate.incarnation() == context.identity().incarnation()
        && duplicate.original().equals(moves.ownLocation(context.membership()))) {
      moves.supersede(
          "node "
              + sender.nodeId()
              + " reports that the original of this disk runs at "
              + duplicate.original(),
          hasLogGrown());
    }
  }

  private long deniedVoters(History report) {
    return context.membership().voters().stream()
        .map(moves::of)
        .filter(move -> move != null && report.denied().contains(move))
        .count();
  }

  private boolean hasLogGrown() {
    return context.raft().lastIndex() > lastIndexAtStart;
  }

  private boolean isLinked(Identity node) {
    return context
        .links
        .peer(node.nodeId())
        .filter(peer -> peer.incarnation() == node.incarnation())
        .isPresent();
  }

  /** Whether the sender is where this node's log has it, and so is neither clone nor old disk. */
  private boolean isInPlace(int from, History report) {
    Location recorded = context.membership().member(from).map(Member::location).orElse(null);
    if (recorded == null || report.path() == Path.CALL) {
      return false;
    }
    return recorded.equals(report.runsAt())
        || report
            .moveOf(from)
            .map(move -> move.to().equals(recorded))
            .orElseGet(() -> moves.of(from) == null || report.runsAt() == null);
  }

  private boolean confirms(int from, History report, CompletedMove move) {
    return report.hasApplied(move) && isInPlace(from, report);
  }

  /** Accepts, tests or denies each move of a report. Returns whether to ignore its sender. */
  private boolean weigh(int from, History report) {
    boolean differs =
        history.differsFrom(report.log())
            || runsElsewhere(from, report)
            || report.moves().stream()
                .anyMatch(move -> report.hasApplied(move) && history.fit(move) == Fit.CONTRADICTED);
    List<CompletedMove> doubtful = new ArrayList<>();
    CompletedMove disputed = null;
    for (CompletedMove move : report.moves()) {
      Fit fit = history.fit(move);
      boolean stands = confirms(from, report, move) || confirmed.contains(move);
      if (fit == Fit.CONTRADICTED
          || (fit != Fit.RECORDED && differs && report.hasApplied(move) && moves.isNews(move))) {
        disputes.deny(move);
      } else if (fit == Fit.RECORDED || stands) {
        disputes.concede(move);
      }
      boolean denied = disputes.denies(move);
      if (denied && report.hasApplied(move)) {
        disputed = move;
      }
      if (!moves.isNews(move) || (denied && !stands)) {
        continue;
      }
      if (fit == Fit.AHEAD && !stands && hasOtherLeader(from, report)) {
        doubtful.add(move);
        reviewAt = Math.min(reviewAt, move.index());
      } else if (report.path() != Path.CALL && (fit != Fit.ELSEWHERE || stands)) {
        accept(from, report, move, fit);
      }
    }
    for (CompletedMove move : report.denied()) {
      if (!move.equals(moves.of(move.nodeId()))) {
        continue;
      }
      if (history.fit(move) != Fit.AHEAD || confirmed.contains(move)) {
        disputed = move;
      } else {
        // This node had only been told of it.
        disputes.deny(move);
      }
    }
    if (disputed != null) {
      disputes.met(from, report.log(), disputed);
    }
    disputes.test(doubtful);
    return disputed != null || doubtful.stream().anyMatch(report::hasApplied);
  }

  /** Whether the sender still runs at an address that this node's later entries don't have. */
  private boolean runsElsewhere(int from, History report) {
    return report
        .moveOf(from)
        .filter(move -> moves.isNews(move) && history.fit(move) == Fit.ELSEWHERE)
        .filter(history::hasOtherAddress)
        .filter(move -> report.runsAt() == null || move.to().equals(report.runsAt()))
        .isPresent();
  }

  private boolean hasOtherLeader(int from, History report) {
    return context.reachesLeader()
        && (report.path() != Path.LINK || from != context.raft().leaderId());
  }

  private void accept(int from, History report, CompletedMove move, Fit fit) {
    if (!move.concerns(context.identity())) {
      if (move.nodeId() != context.nodeId()
          && move.memberIn(members).isPresent()
          && fit != Fit.ELSEWHERE
          && !disputes.denies(move)) {
        moves.add(move);
        moves.removeOthersIf(other -> !members.contains(other.nodeId()));
      }
    } else if (fit == Fit.RECORDED || (fit == Fit.ELSEWHERE && move.to().equals(actual))) {
      // The member's cluster.db was copied without the file of moves.
      moves.add(move);
    } else if (!isSuperseded()) {
      moves.supersede(
          "node %s (%s) reports that this member has moved to %s"
              .formatted(from, report.log().describe(), move.to()),
          fit != Fit.AHEAD || disputes.denies(move) || hasLogGrown());
    }
  }

  /** Whether something may have changed that {@link #review} depends on. */
  public boolean needsReview() {
    return context.isViewOld() || context.raft().appliedIndex() >= reviewAt;
  }

  /**
   * Weighs the linked nodes' reports again, and passes on any news.
   *
   * @param newest the newest known membership
   */
  public void review(Membership newest) {
    members = newest;
    reviewAt = Long.MAX_VALUE;
    context.viewChanged();
    confirmed =
        reports.entrySet().stream()
            .flatMap(each ->
                each.getValue().moves().stream()
                    .filter(move -> confirms(each.getKey(), each.getValue(), move)))
            .distinct()
            .toList();
    disputes.concedeRecorded();
    CompletedMove own = moves.of(context.nodeId());
    disputes.peerStopped(
        own != null
            && reports.entrySet().stream()
                .anyMatch(each ->
                    each.getValue().stopped()
                        && each.getValue().moves().contains(own)
                        && isInPlace(each.getKey(), each.getValue())));
    reports.forEach((from, report) -> {
      if (weigh(from, report)) {
        ignored.add(from);
      } else if (ignored.remove(from)) {
        send(from, true);
      }
    });
    long applied = context.raft().appliedIndex();
    moves.removeOthersIf(move ->
        disputes.denies(move)
            || (move.index() > reviewedAt
                && move.index() <= applied
                && history.fit(move) != Fit.RECORDED));
    reviewedAt = applied;
    for (CompletedMove move : moves.all()) {
      if (move.index() > applied) {
        reviewAt = Math.min(reviewAt, move.index());
      }
    }
    if (!news().equals(told)) {
      told = news();
      context.links.all().forEach(peer -> send(peer.nodeId(), false));
    }
  }

  private News news() {
    long applied = moves.committedIndex();
    return new News(
        moves.all(),
        moves.all().stream().filter(move -> move.index() <= applied).count(),
        disputes.denied(),
        prevails(),
        disputes.hasStopped());
  }

  /** Whether the nodes whose moves this one denies should stop serving. */
  private boolean prevails() {
    return !disputes.denied().isEmpty()
        && context.reachesLeader()
        && !ignored.contains(context.raft().leaderId())
        && confirmed.stream().noneMatch(disputes::denies);
  }

  /** Whether this node exchanges only reports with the other, because their histories differ. */
  public boolean ignores(int id) {
    return ignored.contains(id) || disputes.avoids(id) || disputes.isContested();
  }

  boolean ignoresLinkedNode() {
    return !ignored.isEmpty();
  }

  /**
   * Whether the sender may take part in consensus. A member that has moved must first show, over
   * its link, that it has the disk that moved; if it has not, this asks it to.
   */
  public boolean admits(Identity sender) {
    int id = sender.nodeId();
    boolean admitted = !ignores(id) && hasShown(sender, moves.of(id));
    for (CompletedMove move : confirmed) {
      admitted &= hasShown(sender, move);
    }
    if (!admitted && context.links.isUp(id) && context.now() >= askAt.getOrDefault(id, 0L)) {
      askAt.put(id, context.afterRest());
      send(id, true);
    }
    return admitted;
  }

  private boolean hasShown(Identity sender, @Nullable CompletedMove move) {
    if (move == null || !move.concerns(sender)) {
      return true;
    }
    History report = reports.get(sender.nodeId());
    return report != null && report.report().ownIndex() >= move.index();
  }

  /** No link to the node is left. The next one may lead to another disk. */
  public void forget(int id) {
    if (reports.remove(id) != null) {
      context.viewChanged();
    }
    askAt.remove(id);
    ignored.remove(id);
  }

  /** Sends the report, unless it is empty, over a link that is new or may have lost it. */
  public void tell(int peer) {
    if (!news().equals(NO_NEWS)) {
      send(peer, false);
    }
  }

  private void send(int peer, boolean wantsReply) {
    context.out.send(peer, report(wantsReply));
  }

  private History report(boolean wantsReply) {
    CompletedMove own = moves.of(context.nodeId());
    return new History(
        Path.LINK,
        new Moves(own == null ? 0 : own.index(), wantsReply, moves.all()),
        actual,
        history.summary(moves.committedIndex()),
        disputes.denied(),
        prevails(),
        disputes.hasStopped());
  }

  List<CompletedMove> moves() {
    return moves.all();
  }

  ClusterView.Standing standing() {
    return new ClusterView.Standing(
        news().equals(NO_NEWS) ? null : report(false),
        disputes.avoided(),
        !moves.rival().isEmpty());
  }

  /** Whether another disk is the member, so that this node neither serves nor keeps links. */
  public boolean isSuperseded() {
    return moves.isSuperseded();
  }

  /** The reply of a node that {@link #isSuperseded}. */
  public Failed refusal(ErrorCode code) {
    return moves.refusal(code);
  }
}
