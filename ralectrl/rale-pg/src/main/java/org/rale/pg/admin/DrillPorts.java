package org.rale.pg.admin;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Pairing;
import org.rale.client.connection.Deadline;
import org.rale.client.output.Failure;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.DrillTrial;
import org.rale.pg.rules.sites.SiteReplies;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.pg.site.SiteLink;

/**
 * Carries out a {@link DrillTrial}. The servers stay on the drill's ports until this is closed, so
 * that a drill which begins before then needs no second restart.
 */
public final class DrillPorts implements AutoCloseable {

  /** For the servers to restart. It begins again whenever one replays WAL. */
  private static final Duration FOR_RESTART = Duration.ofMinutes(1);

  /** For the sessions to arrive, which takes the agents a few questions. */
  private static final Duration FOR_SESSIONS = Duration.ofSeconds(20);

  /** Longer than the lease of a command that was killed. */
  private static final Duration FOR_PREDECESSOR = Duration.ofSeconds(35);

  private static final String SESSIONS =
      "select application_name || chr(10) || query from pg_stat_activity"
          + " where usename = current_user";

  private final ClusterAdmin admin;
  private final int portShift;
  private final SiteSurvey survey;
  private final RequestLease lease;

  /**
   * @param password the one for the salt of this pairing
   */
  public DrillPorts(ClusterAdmin admin, int portShift, Pairing pairing, String password)
      throws Failure {
    this.admin = admin;
    this.portShift = portShift;
    survey = new SiteSurvey(password, pairing);
    lease = new RequestLease(admin);
  }

  /**
   * Moves the servers, and fails unless they can be reached there.
   *
   * @param remote the replies of production's servers
   */
  public void prove(SiteReplies remote) throws Failure, InterruptedException {
    ClusterState state = begin();
    Map<String, Address> servers = new TreeMap<>();
    for (AgentReport member : state.members()) {
      Address address = member.usualAddress();
      if (address != null) {
        servers.put(member.name(), Confinement.ofDrill(portShift).addressOf(address));
      }
    }
    await(new DrillTrial(servers, DrillTrial.agentsIn(remote)));
  }

  private ClusterState begin() throws Failure, InterruptedException {
    Deadline deadline = Deadline.in(FOR_PREDECESSOR);
    for (ClusterState state = admin.state(); ; state = next()) {
      if (!state.has(Key.DRILL_TRIAL)
          && admin.tryWrite(DrillTrial.beginning(state, portShift, lease.id()))) {
        return state;
      } else if (deadline.isOver()) {
        throw Failure.failed(
            "another command is trying the ports of a drill",
            "Wait for that command, or interrupt it.");
      }
      admin.progress("waiting for another command to end");
    }
  }

  private void await(DrillTrial trial) throws Failure, InterruptedException {
    admin.progress("restarting the servers on the drill's port, and trying the connections");
    Deadline deadline = Deadline.in(FOR_RESTART);
    boolean moved = false;
    long replayed = 0;
    for (ClusterState state = admin.state(); ; state = next()) {
      if (!state.site().state().follows() || DrillTrial.portShift(state) != portShift) {
        throw Failure.failed(
            "the site has changed meanwhile, so no drill was begun", "See rale-pg list.");
      }
      long sum = replayedWhileStarting(state);
      if (!moved && trial.unmoved(state).isEmpty()) {
        moved = true;
        deadline = Deadline.in(FOR_SESSIONS);
      } else if (!moved && sum > replayed) {
        replayed = sum;
        deadline = Deadline.in(FOR_RESTART);
      }
      Optional<SiteSwitch.Refusal> obstacle = trial.unmoved(state);
      if (obstacle.isEmpty()) {
        obstacle = trial.unreached(state, callers(trial));
      }
      if (obstacle.isEmpty()) {
        return;
      } else if (deadline.isOver()) {
        throw Failure.failed(
            "no drill was begun: " + obstacle.get().message(),
            obstacle.get().hint() + " The servers now return to their usual port.");
      }
    }
  }

  private static long replayedWhileStarting(ClusterState state) {
    return state.members().stream()
        .filter(member -> member.state() != AgentReport.State.REPLICA)
        .mapToLong(AgentReport::replayed)
        .sum();
  }

  private Map<String, DrillTrial.Callers> callers(DrillTrial trial) throws InterruptedException {
    Map<String, DrillTrial.Callers> found = new HashMap<>();
    for (SiteReply.Answer answer :
        SiteSurvey.answers(survey.begin(trial.servers().values(), false).await())) {
      survey
          .list(List.of(answer), SESSIONS)
          .ifPresent(sessions -> found.put(answer.node(), callersOf(sessions)));
    }
    return found;
  }

  static DrillTrial.Callers callersOf(List<String> sessions) {
    Set<String> production = new HashSet<>();
    Set<String> peers = new HashSet<>();
    for (String session : sessions) {
      String[] parts = session.split("\n", 2);
      String caller = SiteLink.callerText(parts[0], parts[1]);
      if (caller.startsWith(DrillTrial.PEER)) {
        peers.add(caller.substring(DrillTrial.PEER.length()));
      } else {
        production.addAll(SiteLink.callerOf(parts[0], parts[1]).keySet());
      }
    }
    return new DrillTrial.Callers(production, peers);
  }

  private ClusterState next() throws Failure, InterruptedException {
    lease.keepAlive();
    return admin.next();
  }

  @Override
  public void close() {
    survey.close();
    lease.close();
  }
}
