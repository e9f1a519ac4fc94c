package org.rale.agentkeys.diagnosis;

import static org.rale.agentkeys.ProblemCode.ARCHIVE_FAILING;
import static org.rale.agentkeys.ProblemCode.ARCHIVE_LAGGING;
import static org.rale.agentkeys.ProblemCode.ARCHIVE_UNUSABLE;
import static org.rale.agentkeys.ProblemCode.BACKUP_FAILED;
import static org.rale.agentkeys.ProblemCode.BACKUP_MISDATED;
import static org.rale.agentkeys.ProblemCode.CUTOVER_IN_PROGRESS;
import static org.rale.agentkeys.ProblemCode.DISK_FAILING;
import static org.rale.agentkeys.ProblemCode.DISK_HUNG;
import static org.rale.agentkeys.ProblemCode.DISK_SLOW;
import static org.rale.agentkeys.ProblemCode.LOGIN_FAILED;
import static org.rale.agentkeys.ProblemCode.MAINTENANCE;
import static org.rale.agentkeys.ProblemCode.PORT_UNREACHABLE;
import static org.rale.agentkeys.ProblemCode.PRIMARY_DEPOSED;
import static org.rale.agentkeys.ProblemCode.REINIT_PENDING;
import static org.rale.agentkeys.ProblemCode.REPLAY_NEEDS_RESTART;
import static org.rale.agentkeys.ProblemCode.REPLAY_PAUSED;
import static org.rale.agentkeys.ProblemCode.SERVER_MISSING;
import static org.rale.agentkeys.ProblemCode.STANDBY_LAGGING;
import static org.rale.agentkeys.ProblemCode.STANDBY_NOT_RUNNING;
import static org.rale.agentkeys.ProblemCode.STANDBY_NOT_STREAMING;
import static org.rale.agentkeys.ProblemCode.STANDBY_STALLED;
import static org.rale.agentkeys.ProblemCode.STORE_ENDPOINT_UNUSABLE;
import static org.rale.agentkeys.ProblemCode.STORE_RESTORED;
import static org.rale.agentkeys.ProblemCode.STORE_RESTORE_BLOCKED;
import static org.rale.agentkeys.ProblemCode.SYNC_STANDBY_FAILED;
import static org.rale.agentkeys.ProblemCode.WAITING_FOR_REPLAY;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.StoreNodes;

/**
 * Decides which problem follows from which. A code that is not named here stands for itself, unless
 * its message has the address of a machine that is down. If it is what an agent waits for, it also
 * explains why that server is out of service.
 */
record Causality(ClusterState state, List<Problem> problems, StoreNodes store) {
  /** Returns the problem at the beginning of the chain, which may be the argument. */
  Problem root(Problem problem) {
    // An agent can report any code, so the chain could be a circle.
    Set<Problem> passed = new HashSet<>();
    Problem current = problem;
    while (passed.add(current)) {
      Problem effect = current;
      current = machineNamedBy(effect).or(() -> causeOf(effect)).orElse(effect);
    }
    return current;
  }

  private Optional<Problem> causeOf(Problem effect) {
    String server = effect.subject();
    return switch (effect.code()) {
      case NO_PRIMARY ->
          any(
                  CUTOVER_IN_PROGRESS,
                  MAINTENANCE,
                  STORE_RESTORE_BLOCKED,
                  STORE_RESTORED,
                  WAITING_FOR_REPLAY)
              .or(this::outageOfLastPrimary)
              .or(() -> first(this::blocksAgent));
      case NOT_SYNCHRONOUS, MISSING_WAL, NO_CLONE_SOURCE ->
          server.equals(state.lastHolder()) ? Optional.empty() : outageOfLastPrimary();
      // A replacement has removed the member on that server's machine, and has added none.
      case STORE_TOO_FEW_VOTERS ->
          nodeBeside(state.holder())
              .flatMap(node ->
                  first(each ->
                      each.code() == SERVER_MISSING && nodeBeside(each.subject()).isEmpty()));
      case SHARED_CONFIGURATION_NOT_APPLIED -> on(server, ProblemCode.NO_CLONE_SOURCE);
      case ACCESS_RULES_DIFFER ->
          on(server, ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED)
              .or(() -> on(state.holder(), ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED));
      case BLOCKED_BY_MAINTENANCE -> any(MAINTENANCE);
      case POOLERS_PAUSED -> any(CUTOVER_IN_PROGRESS);
      case NO_FAILOVER_CANDIDATE ->
          standbyOutage(name -> true)
              .or(() -> any(STANDBY_STALLED, SYNC_STANDBY_FAILED))
              .or(() -> first(this::barsStandby));
      case WAITING_FOR_SYNC_STANDBY ->
          standbyOutage(name -> state.quorum().isEmpty() || state.quorum().contains(name));
      case COMMITS_IN_ONE_ZONE -> standbyOutage(this::isInOtherZone);
      case PRIMARY_NOT_WRITABLE, STANDBY_NOT_RUNNING ->
          any(CUTOVER_IN_PROGRESS).or(() -> obstacle(server));
      case STANDBY_NOT_STREAMING ->
          obstacle(server)
              .or(() -> any(PORT_UNREACHABLE))
              .or(() ->
                  first(each ->
                      each.code() == LOGIN_FAILED
                          && each.subject().equals(server)
                          && names(each, state.holder())));
      case STANDBY_LAGGING ->
          on(
              server,
              REPLAY_PAUSED,
              REPLAY_NEEDS_RESTART,
              STANDBY_NOT_STREAMING,
              DISK_HUNG,
              DISK_SLOW);
      case START_FAILED, CONFIGURATION_INVALID -> startFailure(server);
      case TASK_FAILED,
          COMMAND_FAILED,
          CLONE_FAILED,
          REWIND_FAILED,
          RELEASING_LOCK,
          NO_ROOM_FOR_CLONE ->
          on(server, DISK_FAILING, DISK_HUNG);
      case LOGIN_FAILED, FAST_FAILOVER_UNREACHABLE ->
          first(each ->
              (isAbsence(each) || each.code() == STANDBY_NOT_RUNNING)
                  && names(effect, each.subject()));
      case SWITCHOVER_TARGET_LAGGING ->
          byPrecedence(
              each -> names(effect, each.subject()), STANDBY_LAGGING, REPLAY_NEEDS_RESTART);
      case SWITCHOVER_TARGET_NOT_READY ->
          first(each ->
              (each.code().impairsPrimary() || each.code() == ProblemCode.LISTEN_ADDRESS_MISSING)
                  && names(effect, each.subject()));
      case STANDBY_STALLED -> standbyOutage(name -> names(effect, name));
      case ARCHIVE_FAILING, ARCHIVE_LAGGING, RESTORE_COMMAND_HANGS -> on(server, ARCHIVE_UNUSABLE);
      case BACKUP_FAILED, SWITCHOVER_ARCHIVE_PENDING ->
          on(server, ARCHIVE_UNUSABLE, ARCHIVE_FAILING, ARCHIVE_LAGGING);
      case BACKUP_OVERDUE -> on(server, BACKUP_FAILED, ARCHIVE_UNUSABLE, BACKUP_MISDATED);
      // Each server rehearses at its own time, so a standby may be the first to find the reason.
      case ARCHIVE_UNUSABLE ->
          on(state.holder(), ARCHIVE_UNUSABLE).isPresent()
              ? Optional.empty()
              : on(state.holder(), ARCHIVE_FAILING, ARCHIVE_LAGGING, BACKUP_FAILED);
      default -> Optional.empty();
    };
  }

  private boolean barsStandby(Problem problem) {
    return problem.code() == ProblemCode.COLLATION_CHANGED
        && member(problem.subject()).filter(AgentReport::barred).isPresent();
  }

  static boolean isAbsence(Problem problem) {
    return problem.code() == SERVER_MISSING || problem.code() == PRIMARY_DEPOSED;
  }

  /** Returns the member of the store on a server's machine. */
  Optional<StoreNodes.Node> nodeBeside(String server) {
    return store.beside(server, addressOf(server));
  }

  /** Returns the member of the store that has fallen silent together with an absent server. */
  Optional<StoreNodes.Node> nodeLostWith(Problem problem) {
    return isAbsence(problem)
        ? nodeBeside(problem.subject()).filter(node -> !node.online())
        : Optional.empty();
  }

  static boolean isAbout(Problem problem, StoreNodes.Node node) {
    return problem.code() == STORE_ENDPOINT_UNUSABLE && mentions(problem, node.address().display());
  }

  private Optional<Problem> machineNamedBy(Problem effect) {
    // The last report of a deposed primary is out of date.
    return on(effect.subject(), PRIMARY_DEPOSED)
        .or(() ->
            first(each ->
                nodeLostWith(each)
                    .filter(node -> isAbout(effect, node) || namesHost(effect, node))
                    .isPresent()));
  }

  private boolean namesHost(Problem problem, StoreNodes.Node node) {
    String host = node.address().host();
    // A host name alone may be the server's name, which many a message has for other reasons.
    return store.at(host).size() == 1 && matches(problem, Pattern.quote(host) + "]?:\\d+");
  }

  /** A site that has followed does not depend on the server that led before that. */
  private Optional<Problem> outageOfLastPrimary() {
    return state.site().hasNoLeader() ? Optional.empty() : outage(state.lastHolder());
  }

  /** Returns the problem which says that a server is out of service. */
  private Optional<Problem> outage(String server) {
    return on(
        server,
        SERVER_MISSING,
        PRIMARY_DEPOSED,
        DISK_FAILING,
        DISK_HUNG,
        STANDBY_NOT_RUNNING,
        STANDBY_NOT_STREAMING,
        DISK_SLOW);
  }

  private Optional<Problem> standbyOutage(Predicate<String> matters) {
    return problems.stream()
        .map(Problem::subject)
        .filter(name ->
            !name.equals(state.holder()) && member(name).map(AgentReport::mayLead).orElse(true))
        .filter(matters)
        .flatMap(name -> outage(name).stream())
        .findFirst();
  }

  /** Returns what keeps a server from starting or streaming. */
  private Optional<Problem> obstacle(String server) {
    return on(server, DISK_FAILING, DISK_HUNG)
        .or(() -> startFailure(server))
        .or(() -> first(each -> each.subject().equals(server) && blocksAgent(each)))
        .or(() -> on(server, REINIT_PENDING));
  }

  private Optional<Problem> startFailure(String server) {
    return member(server)
        .flatMap(AgentReport::startFailure)
        .map(each -> each.about(server))
        .filter(problems::contains);
  }

  private boolean blocksAgent(Problem problem) {
    return member(problem.subject())
        .filter(member -> member.agent().problemText().equals(problem.about("").text()))
        .isPresent();
  }

  private boolean isInOtherZone(String server) {
    KnownServer known = state.server(server);
    AgentReport leader = state.leader();
    return known != null
        && leader != null
        && !known.zone().isEmpty()
        && !known.zone().equals(leader.traits().zone());
  }

  /**
   * A problem has no field for the peer that it concerns, but any wording has its name or address.
   */
  private boolean names(Problem problem, String server) {
    Address address = addressOf(server);
    return mentions(problem, server)
        || (address != null
            && (mentions(problem, address.toString()) || mentions(problem, address.display())));
  }

  private static boolean mentions(Problem problem, String name) {
    return matches(problem, Pattern.quote(name));
  }

  private static boolean matches(Problem problem, String regex) {
    return Pattern.compile("(?<![\\w.-])" + regex + "(?![\\w-])").matcher(problem.message()).find();
  }

  private @Nullable Address addressOf(String server) {
    KnownServer known = state.server(server);
    return known == null ? null : known.address();
  }

  private Optional<AgentReport> member(String server) {
    return Optional.ofNullable(state.member(server));
  }

  private Optional<Problem> on(String server, ProblemCode... codes) {
    return byPrecedence(each -> each.subject().equals(server), codes);
  }

  private Optional<Problem> any(ProblemCode... codes) {
    return byPrecedence(each -> true, codes);
  }

  private Optional<Problem> byPrecedence(Predicate<Problem> condition, ProblemCode... codes) {
    return Stream.of(codes)
        .flatMap(code -> first(each -> each.code() == code && condition.test(each)).stream())
        .findFirst();
  }

  private Optional<Problem> first(Predicate<Problem> condition) {
    return problems.stream().filter(condition).findFirst();
  }
}
