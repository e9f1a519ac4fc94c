package org.rale.wire;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Location;
import org.rale.raft.Membership;
import org.rale.raft.Message;
import org.rale.request.Request;
import org.rale.request.Response;

/** A message on a link, after the handshake. */
public sealed interface PeerMessage {

  /** A message of the consensus protocol. */
  record Raft(Message message) implements PeerMessage {}

  /** A message about renewals of leases. */
  record Leases(LeaseMessage message) implements PeerMessage {}

  /**
   * A client's request that the sender forwards to the leader.
   *
   * @param id a number for the request, which the sender's process never uses again
   * @param connection a number that the sender gave the client's connection, so that the leader can
   *     tell which requests belong together; at least 1. A request without a connection has its own
   *     {@code id} here
   * @param after for a change: the id of the previous change on the same connection, if that had no
   *     reply yet when this one began. A leader that took neither that change nor a later one
   *     rejects this one, so that changes stay in order. 0 if there is no such change
   * @param timeoutMs how long the sender will still wait, in milliseconds
   * @param request the client's request
   */
  record Forward(long id, long connection, long after, int timeoutMs, Request request)
      implements PeerMessage {}

  /**
   * The reply to a {@link Forward}.
   *
   * @param id the number of the request
   */
  record ForwardReply(long id, Response response) implements PeerMessage {}

  /**
   * Sent instead of a {@link ForwardReply} if the node has lost track of the request, which may
   * have been carried out or may still be. The receiver may send a change again to the next leader,
   * with the same client id and sequence number (S-15).
   *
   * @param id the number of the request
   */
  record ForwardLost(long id) implements PeerMessage {}

  /**
   * The committed membership that the sender knows.
   *
   * <p>A member that was offline may not know it yet, and would refuse nodes that have joined
   * since, or have a new disk (S-06). So a transport passes this message on even if it comes from a
   * node of this cluster whose disk it does not accept, and with which it has no link. It judges
   * that node again at the next {@code publish}.
   *
   * @param index a committed index at which this membership is in force
   * @param term the term of the entry at that index
   */
  record Members(long index, long term, Membership membership) implements PeerMessage {}

  /**
   * The hash of the sender's table, so that the receiver can compare it with its own (S-19).
   *
   * @param index the index up to which the table was applied
   */
  record StateDigest(long index, long hash) implements PeerMessage {}

  /**
   * The memory limits of the sender, and of the members that it knows them for.
   *
   * @param nodes at most {@link #MAX_NODES}
   */
  record Capacities(List<Capacity> nodes) implements PeerMessage {
    /** All members, and a sender that is not one of them yet. */
    public static final int MAX_NODES = Membership.MAX_MEMBERS + 1;

    public Capacities {
      nodes = List.copyOf(nodes);
    }
  }

  /**
   * Where the sender is, and where it looks for the members. A node begins to send it when it
   * learns that a member is not at its recorded address.
   *
   * @param configured the address in the sender's configuration
   * @param asked by node id, the addresses that a MOVE has named to the sender
   * @param reached by node id, where the sender has dialled the members that it is linked to
   */
  record Locations(
      Location configured, Map<Integer, Location> asked, Map<Integer, Location> reached)
      implements PeerMessage {
    public Locations {
      asked = Collections.unmodifiableMap(new TreeMap<>(asked));
      reached = Collections.unmodifiableMap(new TreeMap<>(reached));
    }
  }

  /**
   * The latest move of each member, as far as the sender knows (S-24).
   *
   * @param ownIndex the index of the last move that the sender's disk has made; 0 if there is none
   * @param wantsReply whether the sender ignores the receiver until that has sent its own report
   * @param moves can stop the receiver, so a transport removes them unless the sender is
   *     authenticated
   */
  record Moves(long ownIndex, boolean wantsReply, List<CompletedMove> moves)
      implements PeerMessage {
    public Moves {
      moves = List.copyOf(moves);
    }
  }

  /**
   * The {@link Moves}, and what shows whether two nodes share one history. A transport passes it on
   * only if the sender is authenticated (S-24).
   *
   * @param runsAt the sender's address; null only in a report that was made from {@link Moves}
   * @param denied moves that the sender's history contradicts
   * @param hasLeader whether the sender denies moves, and follows a leader that lacks them
   * @param stopped whether such a denial has stopped the sender until its restart
   */
  record History(
      Path path,
      Moves report,
      @Nullable Location runsAt,
      LogSummary log,
      List<CompletedMove> denied,
      boolean hasLeader,
      boolean stopped)
      implements PeerMessage {
    /** How the message travels. Outside a link, its sender may be the twin of a linked node. */
    public enum Path {
      LINK,
      /** Ahead of the answer to a Hello. */
      ANSWER,
      /** In reply to a refusal. */
      CALL
    }

    public History {
      denied = List.copyOf(denied);
    }

    public History by(Path other) {
      return new History(other, report, runsAt, log, denied, hasLeader, stopped);
    }

    public List<CompletedMove> moves() {
      return report.moves();
    }

    public Optional<CompletedMove> moveOf(int nodeId) {
      return moves().stream().filter(move -> move.nodeId() == nodeId).findFirst();
    }

    /** Whether one of the {@link #moves} is in the sender's log, and not only passed on. */
    public boolean hasApplied(CompletedMove move) {
      return move.index() <= log.index();
    }

    /** Whether the sender is known to have made this report before the other one. */
    public boolean precedes(History other) {
      return report.ownIndex() < other.report.ownIndex();
    }
  }

  /**
   * Tells a process that another one with the same disk has just answered at the member's recorded
   * address. It can stop the receiver, so a transport drops it unless the sender is authenticated
   * (S-24).
   */
  record Duplicate(long incarnation, Location original) implements PeerMessage {}

  /**
   * Why the sender has dialled a node of another cluster. It precedes the {@link Parting} that
   * replies to the refusal (S-22).
   */
  record Call(Purpose purpose) implements PeerMessage {

    public enum Purpose {
      /** An ADD names the receiver. */
      ADD,
      /** The receiver is a member of the sender's cluster, which has a leader. */
      MEMBER_OF_WORKING_CLUSTER
    }
  }

  /**
   * The first message of the dialing node if it rejects the node that welcomed it. It then closes
   * the link, and the other side knows why.
   *
   * @param reason a complete sentence that says what to do
   */
  record Parting(Handshake.Refusal refusal, String reason) implements PeerMessage {}

  /**
   * Keeps an idle link alive.
   *
   * @param answer false for a question, true for the answer to one
   */
  record KeepAlive(boolean answer) implements PeerMessage {}
}
