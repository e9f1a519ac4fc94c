package org.rale.replica.node;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Denial;
import org.rale.raft.Member;
import org.rale.raft.Message;
import org.rale.request.Response.Failed;

/**
 * Notices when a leader serves other nodes but not this one, and sends clients there.
 *
 * <p>There are two such cases. This node hears no leader, while nodes that refuse it their pre-vote
 * say that they hear one. Or it hears the leader through datagrams, but has no link to it.
 *
 * <p>As long as the network stays like that, requests could only wait here until their time is up.
 * So they are refused early, and their clients are told which nodes can serve them. Requests are
 * not forwarded through other nodes. So a refused request has changed nothing anywhere, and whoever
 * answers a request is the node that was asked.
 */
public final class CutOff {
  private static final long NEVER = -1;

  private final NodeContext context;

  /**
   * Nodes that hear a leader, with the tick in which they last said so. The latest answer comes
   * last.
   */
  private final Map<Integer, Long> hearLeader = new LinkedHashMap<>();

  /** The tick since which other nodes can serve clients and this one can't, or {@link #NEVER}. */
  private long since = NEVER;

  public CutOff(NodeContext context) {
    this.context = context;
  }

  /** Takes note of what a message says about its sender's contact with a leader. */
  public void heard(int from, Message message) {
    if (message instanceof Message.PreVoteResponse answer) {
      hearLeader.remove(from);
      if (answer.denial() == Denial.LEADER_HEARD) {
        hearLeader.put(from, context.now());
      }
    } else if (isCampaign(message)) {
      // This node asks no more while it waits for that election, so the old answer would stay.
      hearLeader.remove(from);
    }
  }

  private static boolean isCampaign(Message message) {
    return message instanceof Message.PreVoteRequest || message instanceof Message.VoteRequest;
  }

  public void tick() {
    if (context.reachesLeader()) {
      hearLeader.clear();
    }
    hearLeader.values().removeIf(tick -> context.now() - tick > 2 * context.patience());
    if (betterNodes().isEmpty()) {
      since = NEVER;
    } else if (since == NEVER) {
      since = context.now();
    }
  }

  /** Whether other nodes may be able to serve clients while this one is not. */
  public boolean isSuspected() {
    return since != NEVER || !hearLeader.isEmpty() || !context.reachesLeader();
  }

  /**
   * The failure that clients get; null if their requests can be served, or may be in a moment. An
   * election, a start or a broken link is waited out. A contested or superseded node sends all
   * clients away.
   */
  public @Nullable Failed refusal() {
    Failed outOfService = context.outOfService();
    if (outOfService != null) {
      return outOfService;
    }
    return since != NEVER && context.now() - since >= ticksToWait()
        ? directions().orElse(null)
        : null;
  }

  /** A node without a leader has waited out the leader's pauses in its election timer already. */
  private long ticksToWait() {
    boolean leaderless = context.raft().leaderId() < 0;
    return context.patience() - (leaderless ? context.raft().pauseAllowance() : 0);
  }

  /**
   * Tells a client where to go, as far as this node knows now; empty if there is nowhere better.
   */
  public Optional<Failed> directions() {
    List<Member> others = betterNodes();
    if (others.isEmpty()) {
      return Optional.empty();
    }
    int leader = context.raft().leaderId();
    return Optional.of(
        leader < 0
            ? Failures.hearsNoLeader(context.nodeId(), others)
            : Failures.cutOff(context.nodeId(), leader, context.links.obstacle(leader), others));
  }

  /**
   * The nodes that can probably serve clients, the most likely first; empty if this node can reach
   * the leader.
   */
  private List<Member> betterNodes() {
    int leader = context.raft().leaderId();
    if (context.reachesLeader()) {
      return List.of();
    }
    List<Member> others = new ArrayList<>();
    if (leader < 0) {
      hearLeader.keySet().forEach(id -> context.membership().member(id).ifPresent(others::add));
      Collections.reverse(others);
      return others;
    }
    for (int voter : context.membership().voters()) {
      if (voter != leader && context.links.isUp(voter)) {
        context.membership().member(voter).ifPresent(others::add);
      }
    }
    if (!others.isEmpty()) {
      // A client may reach the leader even if this node does not.
      context.membership().member(leader).ifPresent(others::add);
    }
    return others;
  }
}
