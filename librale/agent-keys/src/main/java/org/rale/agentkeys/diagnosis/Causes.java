package org.rale.agentkeys.diagnosis;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Phrases;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.StoreNodes.Node;

/** Groups problems by their {@link Cause}, for {@code rale-pg list}, DOCTOR and the status page. */
public final class Causes {
  private final ClusterState state;
  private final StoreNodes store;
  private final Causality causality;
  private final Remedies remedies;

  private Causes(ClusterState state, List<Problem> problems, StoreNodes store) {
    this.state = state;
    this.store = store;
    causality = new Causality(state, problems, store);
    remedies = new Remedies(state, store);
  }

  /** Returns the worst first. Each problem and each offline node belongs to a cause. */
  public static List<Cause> of(ClusterState state, List<Problem> problems, StoreNodes store) {
    return new Causes(state, problems, store).group(problems);
  }

  /** Returns the commands that restart these servers and no other, the primary last. */
  public static List<String> restartCommands(ClusterState state, List<String> servers) {
    if (servers.size() > 1
        && state.members().stream().map(AgentReport::name).allMatch(servers::contains)) {
      return List.of("rale-pg restart --all");
    }
    return servers.stream()
        .sorted(Comparator.comparing(state.holder()::equals))
        .map(server -> "rale-pg restart --node " + server)
        .toList();
  }

  private List<Cause> group(List<Problem> problems) {
    List<Node> offline = new ArrayList<>(store.offline());
    problems.forEach(each -> causality.nodeLostWith(each).ifPresent(offline::remove));
    List<Cause> causes = new ArrayList<>();
    List<Problem> rest = new ArrayList<>(problems);
    for (Node node : offline) {
      List<Problem> reports = rest.stream().filter(each -> Causality.isAbout(each, node)).toList();
      rest.removeAll(reports);
      causes.add(ofNode(node, reports));
    }
    Map<Problem, List<Problem>> groups = new LinkedHashMap<>();
    for (Problem problem : rest) {
      groups
          .computeIfAbsent(identity(causality.root(problem)), key -> new ArrayList<>())
          .add(problem);
    }
    groups.forEach((identity, group) -> causes.add(ofGroup(identity, group)));
    causes.sort(Comparator.comparingInt(Causes::rank));
    return causes;
  }

  /** Servers that report the same have one cause, but each is down or rebuilt by itself. */
  private static Problem identity(Problem problem) {
    if (problem.code() == ProblemCode.PROGRAMS_REPLACED) {
      return Problem.of(problem.code(), problem.message()); // Each hint names its own server.
    }
    return Causality.isAbsence(problem) || problem.code() == ProblemCode.STANDBY_NOT_RUNNING
        ? problem
        : problem.about("").withSeverity(Severity.WARNING);
  }

  private static int rank(Cause cause) {
    if (cause.isCritical()) {
      return 0;
    } else if (cause.has(ProblemCode.NO_FAILOVER_CANDIDATE) || cause.has(ProblemCode.MAINTENANCE)) {
      return 1;
    }
    return cause.kind() == Cause.Kind.PROBLEM ? 3 : 2;
  }

  private Cause ofNode(Node node, List<Problem> reports) {
    return new Cause(
        Cause.Kind.STORE_NODE,
        "raled on " + node.name() + " (" + node.address().host() + ") " + silence(node),
        storeConsequence(node).stream().toList(),
        remedies.forNode(),
        reports,
        node.name());
  }

  private Cause ofGroup(Problem identity, List<Problem> group) {
    List<Problem> ordered = new ArrayList<>(group);
    ordered.sort(Comparator.comparing(each -> !identity(each).equals(identity)));
    Problem first = ordered.getFirst();
    List<Problem> roots =
        ordered.stream().filter(each -> identity(each).equals(identity(first))).toList();
    Problem root =
        first.about(
            roots.stream().map(Problem::subject).distinct().collect(Collectors.joining(", ")));
    Optional<Node> lost = causality.nodeLostWith(root);
    List<String> consequences =
        Stream.concat(
                notable(ordered.subList(roots.size(), ordered.size())).stream()
                    .map(each -> Phrases.sentence(consequence(each), List.of(each.subject()))),
                lost.flatMap(this::storeConsequence).stream())
            .distinct()
            .toList();
    return new Cause(
        lost.isPresent() ? Cause.Kind.MACHINE : Cause.Kind.PROBLEM,
        lost.map(node ->
                root.subject()
                    + " "
                    + silence(node)
                    + ": its machine is down or cut off, or neither raled nor its agent runs")
            .orElse(describe(root)),
        consequences,
        Causality.isAbsence(root)
            ? remedies.forAbsence(root.subject(), lost, ordered)
            : remedies.forProblem(root),
        ordered,
        lost.map(Node::name).orElse(""));
  }

  /** A sentence on the store stands for its endpoints, and one failed task for all the others. */
  private static List<Problem> notable(List<Problem> consequences) {
    List<Problem> notable = new ArrayList<>(consequences);
    notable.removeIf(each -> each.code() == ProblemCode.STORE_ENDPOINT_UNUSABLE);
    consequences.stream()
        .filter(each ->
            each.code() == ProblemCode.TASK_FAILED || each.code() == ProblemCode.COMMAND_FAILED)
        .skip(1)
        .forEach(notable::remove);
    return notable;
  }

  private static String silence(Node node) {
    return node.silentMs() < 0
        ? "does not answer"
        : "has not answered for " + Phrases.duration(node.silentMs());
  }

  private Optional<String> storeConsequence(Node node) {
    if (!node.voter() || store.spareVoters() > 0) {
      return Optional.empty();
    }
    return Optional.of(
        store.spareVoters() == 0
            ? "The store cannot lose another voter."
            : "The store has no majority, so no server can be promoted.");
  }

  private String consequence(Problem problem) {
    return problem.code() == ProblemCode.NO_FAILOVER_CANDIDATE
            && state.members().stream().noneMatch(AgentReport::streaming)
            && !new Diagnosis(causality.problems()).isCritical()
        ? "no standby could take over, and new commits are only on " + state.holder()
        : describe(problem);
  }

  /** Rewords the messages of the diagnosis that speak of the lock or of an internal state. */
  private String describe(Problem problem) {
    String server = problem.subject();
    AgentReport member = state.member(server);
    return switch (problem.code()) {
      case NO_PRIMARY ->
          state.site().isChoosing()
              ? "this site was promoted, and has yet to choose its primary"
              : "there is no primary, so applications cannot write";
      case STORE_TOO_FEW_VOTERS -> problem.message();
      case MAINTENANCE -> "failover is paused for maintenance";
      case SERVER_MISSING ->
          causality.nodeBeside(server).isPresent()
              ? "the agent of " + server + " does not report, although its machine is up"
              : "the agent of " + server + " does not report";
      case PRIMARY_DEPOSED ->
          server + " has not reported since " + state.holder() + " took over from it";
      case PRIMARY_NOT_WRITABLE -> server + " is chosen as the primary, but does not accept writes";
      case STANDBY_NOT_RUNNING ->
          member == null
              ? problem.summary()
              : server + " is out of service (" + ServerSummary.of(member, state).state() + ")";
      case STANDBY_NOT_STREAMING ->
          member != null && member.isCutOff()
              ? problem.summary()
              : server + ": no WAL arrives from the primary";
      default -> problem.summary();
    };
  }
}
