package org.rale.pg.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ServerRequest;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;

/** Restarts and reloads, which ask one agent at a time through {@link Key#REQUEST}. */
public final class AgentRequests {
  private static final Duration CATCH_UP = Duration.ofSeconds(30);

  private static final Duration RETURN = Duration.ofMinutes(2);

  private static final Duration NEXT_REPORT = Duration.ofSeconds(5);

  /** How long an answer is left for its command, which may have been killed. */
  private static final Duration COLLECTION = Duration.ofSeconds(10);

  private AgentRequests() {}

  /** Returns the running servers in the order in which to ask them: the primary last. */
  public static List<String> order(ClusterState state) {
    List<String> servers = new ArrayList<>();
    for (AgentReport member : state.members()) {
      if (!member.name().equals(state.holder())) {
        servers.add(member.name());
      }
    }
    if (!state.holder().isEmpty()) {
      servers.add(state.holder());
    }
    return servers;
  }

  /**
   * Returns the standbys that still await a restart after the primary's, once they have replayed
   * the record of its new settings. Those that are delayed or take too long are left out.
   */
  public static List<String> standbysToRestartAgain(ClusterAdmin admin)
      throws Failure, InterruptedException {
    ClusterState state = admin.store.read();
    AgentReport primary = state.leader();
    if (primary == null) {
      return List.of();
    }
    Predicate<AgentReport> pending =
        member ->
            !member.name().equals(primary.name())
                && !member.delayed()
                && !member.pendingRestart().isEmpty();
    Predicate<AgentReport> caughtUp =
        member -> member.streaming() && member.replayed() >= primary.lsn();
    Deadline deadline = Deadline.in(CATCH_UP);
    while (!state.members().stream().filter(pending).allMatch(caughtUp) && !deadline.isOver()) {
      state = admin.next();
    }
    return state.members().stream().filter(pending.and(caughtUp)).map(AgentReport::name).toList();
  }

  /**
   * Waits for {@link AgentReport#follows}. It gives up when that has made no progress for a while.
   */
  public static void awaitFollowing(ClusterAdmin admin, String node)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(RETURN);
    long replayed = 0;
    for (ClusterState state = admin.store.read(); ; state = admin.next()) {
      AgentReport member = state.member(node);
      if (member != null && member.follows()) {
        return;
      } else if (member != null && member.replayed() > replayed) {
        replayed = member.replayed();
        deadline = Deadline.in(RETURN);
      } else if (deadline.isOver()) {
        throw Failure.failed(
            node + " has not returned as a standby", "See rale-pg list and its log.");
      }
      admin.progress(member, "stream from the primary");
    }
  }

  /** Fails unless this server still has the lock, or no server had it. */
  public static void requirePrimary(ClusterAdmin admin, String expected) throws Failure {
    if (!expected.isEmpty() && !admin.store.read().holder().equals(expected)) {
      throw Failure.failed(
          expected + " is no longer the primary, so the restart was not completed",
          "See rale-pg history and rale-pg list.");
    }
  }

  /**
   * Returns the settings that wait for a restart, by server. It allows a moment for the reports of
   * servers that have just been restarted.
   */
  public static Map<String, List<String>> stillPending(ClusterAdmin admin)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(NEXT_REPORT);
    for (ClusterState state = admin.store.read(); ; state = admin.next()) {
      Map<String, List<String>> pending = new TreeMap<>();
      state.members().forEach(member -> pending.put(member.name(), member.pendingRestart()));
      pending.values().removeIf(List::isEmpty);
      if (pending.isEmpty() || deadline.isOver()) {
        return pending;
      }
    }
  }

  /** Asks the agent of a server when no other request is under way, and waits for its answer. */
  public static Answer ask(ClusterAdmin admin, ServerRequest.Verb verb, String node)
      throws Failure, InterruptedException {
    return ask(admin, verb, node, Turn.PATIENCE);
  }

  /**
   * @param patience how long to wait for other requests
   */
  public static Answer ask(
      ClusterAdmin admin, ServerRequest.Verb verb, String node, Duration patience)
      throws Failure, InterruptedException {
    ClusterState state;
    ServerRequest request;
    try (RequestLease lease = new RequestLease(admin)) {
      request = new ServerRequest(verb, node, lease.id());
      submit(admin, request, lease, patience);
      do {
        lease.keepAlive();
        state = admin.next();
        admin.progress(state.member(node), verb.word() + " PostgreSQL");
      } while (request.isPendingIn(state) && state.member(node) != null);
    }
    Answer answer = request.answerIn(state);
    if (answer == null) {
      throw Failure.failed(
          "%s has not reported that the %s is done; see rale-pg list and its log"
              .formatted(node, verb.word()),
          null);
    }
    admin.lastAnswer = state.get(Key.REQUEST).revision();
    return answer;
  }

  private static void submit(
      ClusterAdmin admin, ServerRequest request, RequestLease lease, Duration patience)
      throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(patience);
    ClusterState state = admin.store.read();
    String primary = state.holder();
    Deadline collected = Deadline.in(COLLECTION);
    while (true) {
      if (state.member(request.node()) == null) {
        throw Failure.failed(
            "the agent of " + request.node() + " is not running", "See rale-pg list.");
      }
      ServerRequest other = state.request();
      long revision = state.get(Key.REQUEST).revision();
      boolean free =
          other == null && (revision == 0 || revision == admin.lastAnswer || collected.isOver());
      if (free && admin.tryWrite(request.submit(state))) {
        return;
      }
      String obstacle =
          "another request is under way"
              + (other == null ? "" : " (%s %s)".formatted(other.verb().word(), other.node()));
      if (deadline.isOver()) {
        throw Failure.failed(obstacle, "Try again when it has ended.");
      } else if (other != null) {
        admin.progress(obstacle + ": waiting for it");
      }
      lease.keepAlive();
      state = admin.next();
      if (state.get(Key.REQUEST).revision() != revision) {
        collected = Deadline.in(COLLECTION);
      }
      if (request.verb() == ServerRequest.Verb.RESTART) {
        // What was meant as the restart of a standby must not hit a new primary.
        requirePrimary(admin, primary);
      }
    }
  }
}
