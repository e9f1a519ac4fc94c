package org.rale.agentkeys.diagnosis;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ArchiveBacklog;
import org.rale.agentkeys.Cause.Step;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.LostData;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.StoreNodes.Node;

/** Says what to do about a {@code Cause}, with the commands and paths of the package. */
record Remedies(ClusterState state, StoreNodes store) {
  private static final int USUAL_PORT = 5432;
  private static final String AGENT_LOG = "journalctl -u rale-pg -n 50";
  private static final String SERVER_LOG = "tail -n 50 /var/log/rale-pg/postgresql.log";

  List<Step> forNode() {
    return List.of(
        Step.of(
            "Start that machine or repair its network. If it is up, run there:",
            "systemctl start raled"));
  }

  /**
   * @param lost the member of the store that is silent too
   * @param problems all that follow from the server's absence
   */
  List<Step> forAbsence(String server, Optional<Node> lost, List<Problem> problems) {
    List<Step> steps = new ArrayList<>();
    boolean hasSource = SiteSummary.source(state).isPresent();
    if (hasSource
        && problems.stream().anyMatch(each -> each.code() == ProblemCode.STORE_TOO_FEW_VOTERS)) {
      steps.addAll(forAddition(" --name " + server + " --replace " + server));
      steps.add(
          Step.of(
              "To make it the server " + server + " again, go on there with:", "rale-pg setup"));
      steps.add(
          Step.of(
              "If it is set up, and only its agent is stopped, run on " + server + ":",
              "systemctl start rale-pg"));
      steps.add(Step.of("If the server was removed for good:", "rale-pg forget --node " + server));
      return steps;
    }
    steps.add(
        lost.isPresent()
            ? Step.of("Start " + server + " or repair its network; it rejoins by itself.")
            : Step.of(
                "Start the agent on " + server + ", and read its log if that does not help:",
                "systemctl start rale-pg",
                AGENT_LOG));
    if (!hasSource) {
      // Its disk may have the only copy of some commits, so nothing must suggest replacing it.
      problems.stream()
          .filter(each ->
              each.code() == ProblemCode.NOT_SYNCHRONOUS || each.code() == ProblemCode.MISSING_WAL)
          .flatMap(each -> Stream.ofNullable(state.member(each.subject())))
          .filter(member -> member.mayLead() && !state.site().hasNoLeader())
          .max(Comparator.comparing(AgentReport::position))
          .ifPresent(best ->
              steps.add(
                  Step.of(
                      "Only if its data is lost, give up the commits that "
                          + best.name()
                          + " lacks:",
                      "rale-pg failover --to " + best.name())));
      if (steps.size() > 1) {
        steps.addAll(ArchiveBacklog.adviceBeforeLoss(state));
      } else if (problems.stream().anyMatch(each -> each.code() == ProblemCode.NO_CLONE_SOURCE)) {
        LostData.withoutMissing(state)
            .map(rest ->
                "No running server has the data. Only if it is lost for good, " + rest + ".")
            .ifPresent(text -> steps.add(Step.of(text)));
      }
    } else if (lost.isPresent()) {
      steps.addAll(store.replacement().apply(lost.get().name()));
    } else if (state.member(server) == null) {
      steps.add(Step.of("If the server was removed for good:", "rale-pg forget --node " + server));
    }
    return steps;
  }

  /**
   * @param options for JOIN. With --replace, it revokes the lost machine's keys even if that is no
   *     member
   */
  private List<Step> forAddition(String options) {
    return store.replacement().apply("").stream()
        .map(step ->
            new Step(
                step.text(),
                step.commands().stream()
                    .map(command ->
                        command.equals(StoreNodes.JOIN)
                            ? StoreNodes.joinCommand("TOKEN", options)
                            : command)
                    .toList()))
        .toList();
  }

  List<Step> forProblem(Problem problem) {
    if (problem.code() == ProblemCode.STORE_TOO_FEW_VOTERS) {
      return forAddition("");
    }
    String there = problem.subject().isEmpty() ? "" : " on " + problem.subject();
    String hint =
        problem.hint().isEmpty()
            ? ""
            : Phrases.sentence(
                there.isEmpty() ? problem.hint() : there.strip() + ": " + problem.hint());
    return List.of(
        switch (problem.code()) {
          case MAINTENANCE -> Step.of("When the work is done, run:", "rale-pg resume");
          case NO_PRIMARY ->
              Step.of("If no server takes over within seconds, read each agent's log:", AGENT_LOG);
          case NO_FAILOVER_CANDIDATE -> withoutCandidate();
          case PROGRAMS_REPLACED ->
              new Step(
                  "To use the new programs, run:",
                  Causes.restartCommands(state, List.of(problem.subject().split(", "))));
          case REPLAY_PAUSED ->
              Step.of(
                  "To resume it, run" + there + ":",
                  psql(problem, "select pg_wal_replay_resume()"));
          case DISK_FAILING ->
              Step.of(
                  "Free some space"
                      + there
                      + ", but never in pg_wal. To see the space and the error:",
                  "df -h",
                  AGENT_LOG);
          case DISK_SLOW, DISK_HUNG ->
              Step.of(hint + " The kernel may have logged an error:", "journalctl -k -n 50");
          case STANDBY_LAGGING ->
              Step.of(
                  "Check the disk and the network"
                      + there
                      + ", and whether a long query holds up replay:",
                  psql(problem, "table pg_stat_activity"));
          case STANDBY_NOT_STREAMING ->
              // PostgreSQL has not tried to connect while it waits for its delay.
              isCutOff(problem.subject())
                  ? Step.of(hint.isEmpty() ? "Correct that before its delay has passed." : hint)
                  : Step.of("PostgreSQL's log" + there + " has the reason:", SERVER_LOG);
          case STANDBY_NOT_RUNNING,
              PRIMARY_NOT_WRITABLE,
              WAITING_FOR_REPLAY,
              WAITING_FOR_OTHER_SERVER ->
              Step.of(
                  "Wait while it makes progress. Otherwise read the agent's log" + there + ":",
                  AGENT_LOG);
          case START_FAILED,
              ARCHIVE_FAILING,
              RECOVERY_STALLED,
              NEW_SESSIONS_FAIL,
              CLONE_NOT_STREAMING ->
              Step.of((hint + " To read PostgreSQL's log:").strip(), SERVER_LOG);
          // The cause may be on the primary, so only the agent can say where to correct it.
          case CLONE_FAILED, REWIND_FAILED ->
              Step.of(
                  (hint.isEmpty() ? "Correct that." : Phrases.sentence(problem.hint()))
                      + " The agent"
                      + there
                      + " keeps trying, as its log shows:",
                  AGENT_LOG);
          case TASK_FAILED, COMMAND_FAILED ->
              hint.isEmpty()
                  ? Step.of(
                      "Correct that" + there + ". The agent keeps trying, as its log shows:",
                      AGENT_LOG)
                  : Step.of(hint);
          default ->
              hint.isEmpty()
                  ? Step.of("The agent's log" + there + " has more:", AGENT_LOG)
                  : Step.of(hint);
        });
  }

  private boolean isCutOff(String server) {
    AgentReport member = state.member(server);
    return member != null && member.isCutOff();
  }

  private String psql(Problem problem, String statement) {
    AgentReport member = state.member(problem.subject().split(",", 2)[0]);
    Address address = member == null ? null : member.address();
    String port = address == null || address.port() == USUAL_PORT ? "" : " -p " + address.port();
    return "runuser -u postgres -- psql" + port + " -c '" + statement + "'";
  }

  private Step withoutCandidate() {
    List<AgentReport> standbys =
        state.members().stream().filter(each -> !each.name().equals(state.holder())).toList();
    if (standbys.isEmpty()) {
      return Step.of("To add a standby, run on another machine:", "rale-pg setup");
    }
    return standbys.stream().anyMatch(AgentReport::mayLead)
        ? Step.of(
            "A standby becomes synchronous once it has caught up. If that takes long, read the log"
                + " on "
                + state.holder()
                + ":",
            AGENT_LOG)
        : Step.of(
            "Set may_lead = on in a standby's rale-pg.conf, and run there:", "rale-pg reload");
  }
}
