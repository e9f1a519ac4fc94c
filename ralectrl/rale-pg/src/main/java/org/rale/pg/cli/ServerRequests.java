package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ServerRequest;
import org.rale.client.output.Failure;
import org.rale.pg.admin.AgentRequests;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.PlannedSwitchover;

/** Asks the agents for reloads, restarts and switchovers, and prints their answers. */
record ServerRequests(ClusterAdmin admin, Consumer<String> print) {
  /** A server in these states has nothing to restart, and reads its files when it starts. */
  private static final Set<AgentReport.State> STOPPED =
      EnumSet.of(
          AgentReport.State.EMPTY,
          AgentReport.State.FOREIGN,
          AgentReport.State.DEAD,
          AgentReport.State.CLONE,
          AgentReport.State.REWIND);

  void ask(ServerRequest.Verb verb, List<String> servers) throws Failure, InterruptedException {
    if (verb == ServerRequest.Verb.RELOAD) {
      reload(servers);
    } else {
      restart(servers);
    }
  }

  /**
   * Unlike a restart, a reload goes on after a failure, so that all servers have the same files.
   */
  private void reload(List<String> servers) throws Failure, InterruptedException {
    Map<String, Answer> answers = new LinkedHashMap<>();
    try {
      reload(servers, answers);
      // The standbys have tried their logins before the primary had its new access rules.
      AgentReport primary = admin.state().leader();
      if (primary != null && !primary.accessRules().isEmpty()) {
        reload(servers.subList(0, Math.max(0, servers.indexOf(primary.name()))), answers);
      }
    } finally {
      // A standby's first answer may complain of the very rule that this reload has corrected.
      answers.forEach((node, answer) -> print.accept(node + ": " + answer.message()));
    }
    List<String> invalid = new ArrayList<>();
    for (Map.Entry<String, Answer> each : answers.entrySet()) {
      if (each.getValue().outcome() == Answer.Outcome.INVALID_CONFIGURATION) {
        invalid.add(each.getKey());
      } else {
        requireSuccess(ServerRequest.Verb.RELOAD, each.getKey(), each.getValue());
      }
    }
    if (!invalid.isEmpty()) {
      throw hasErrors(String.join(", ", invalid));
    }
  }

  private void reload(List<String> servers, Map<String, Answer> answers)
      throws Failure, InterruptedException {
    for (String node : servers) {
      answers.put(node, AgentRequests.ask(admin, ServerRequest.Verb.RELOAD, node));
    }
  }

  /**
   * Restarts the servers in turn, and stops at the first that fails, or when the primary changes.
   */
  private void restart(List<String> servers) throws Failure, InterruptedException {
    String primary = admin.state().holder();
    for (String node : servers) {
      Answer answer = AgentRequests.ask(admin, ServerRequest.Verb.RESTART, node);
      print.accept(node + ": " + answer.message());
      requireSuccess(ServerRequest.Verb.RESTART, node, answer);
      AgentRequests.requirePrimary(admin, primary);
    }
  }

  private static void requireSuccess(ServerRequest.Verb verb, String node, Answer answer)
      throws Failure {
    switch (answer.outcome()) {
      case DONE, AGENT_RESTART_NEEDED -> {}
      case INVALID_CONFIGURATION -> throw hasErrors(node);
      case REFUSED -> throw Failure.failed(node + " refused the " + verb.word(), null);
      case FAILED -> throw Failure.failed("the " + verb.word() + " failed on " + node, null);
    }
  }

  private static Failure hasErrors(String servers) {
    return Failure.failed(
        "the configuration of " + servers + " has errors",
        "Correct them before any restart, and reload again.");
  }

  /**
   * @param standby empty to let the primary choose
   * @return the new primary
   */
  String switchOver(String standby, boolean force) throws Failure, InterruptedException {
    return switch (PlannedSwitchover.run(admin, standby, force)) {
      case PlannedSwitchover.Result.Promoted(String primary) -> {
        print.accept("primary is " + primary);
        yield primary;
      }
      case PlannedSwitchover.Result.Refused(String primary, Problem reason) ->
          throw Failure.failed(
              primary + " canceled the switchover, and remains the primary: " + reason.text(),
              null);
    };
  }

  private static boolean isCutOff(ClusterState state, String server) {
    AgentReport member = state.member(server);
    return member != null && !member.follows() && !server.equals(state.holder());
  }

  /**
   * Restarts the standbys that follow, the primary, and the other servers that run. Then it waits
   * until the standbys follow again.
   *
   * @param servers as {@link AgentRequests#order} returns them
   * @param switchOver whether the primary returns as a standby; see {@link SwitchoverReview}
   * @param force whether that switchover is forced
   * @return the servers that were restarted
   */
  List<String> restartAll(List<String> servers, boolean switchOver, boolean force)
      throws Failure, InterruptedException {
    ClusterState state = admin.state();
    // A standby that does not stream may be waiting for a higher limit on the primary.
    List<String> last = servers.stream().filter(server -> isCutOff(state, server)).toList();
    List<String> first = servers.stream().filter(server -> !last.contains(server)).toList();
    if (switchOver) {
      String primary = state.holder();
      restart(first.stream().filter(server -> !server.equals(primary)).toList());
      switchOver("", force);
      AgentRequests.awaitFollowing(admin, primary);
      print.accept(primary + ": PostgreSQL was restarted, and streams");
      AgentReport successor = admin.state().leader();
      if (successor != null && !successor.pendingRestart().isEmpty()) {
        // The successor had to start with the former primary's higher max_connections, for example.
        restart(List.of(successor.name()));
      }
    } else {
      restart(first);
    }
    List<String> restarted = new ArrayList<>(first);
    for (String server : last) {
      AgentReport member = admin.state().member(server);
      if (member != null && STOPPED.contains(member.state())) {
        print.accept(server + " is skipped, because PostgreSQL is not running there");
      } else {
        restart(List.of(server));
        restarted.add(server);
      }
    }
    if (restarted.isEmpty() && !last.isEmpty()) {
      throw Failure.failed("nothing was restarted: no server is running", "See rale-pg list.");
    }
    // A standby keeps such a higher setting until the primary has lowered it.
    restart(AgentRequests.standbysToRestartAgain(admin));
    String primary = admin.state().holder();
    for (AgentReport member : state.members()) {
      if (member.follows() && !member.name().equals(primary)) {
        AgentRequests.awaitFollowing(admin, member.name());
      }
    }
    return restarted;
  }
}
