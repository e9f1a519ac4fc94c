package org.rale.agentkeys.diagnosis;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Age;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.BackupWarnings;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.Text;

/**
 * What is wrong with a cluster. {@code rale-pg status} and {@code check}, DOCTOR, the status page
 * and the metrics all show this one verdict.
 *
 * @param problems the critical ones first
 * @param accepted the warnings that the administrator has declared as intended. They are not among
 *     the problems
 * @param lastBackup when it ended, in epoch seconds; 0 unless rale-pg takes the backups, which it
 *     does not at a following site
 * @param unarchivedSeconds the primary's {@code AgentStatus.unarchivedSeconds}
 */
public record Diagnosis(
    List<Problem> problems,
    List<Problem> accepted,
    long lastBackup,
    long unarchivedSeconds,
    SiteSummary site) {
  /** Reports are about a second old, so a lag in bytes proves nothing under load. */
  private static final long LAGGING_SECONDS = 10;

  public Diagnosis {
    List<Problem> ordered = new ArrayList<>();
    int critical = 0;
    for (Problem problem : problems) {
      ordered.add(problem.severity() == Severity.CRITICAL ? critical++ : ordered.size(), problem);
    }
    problems = List.copyOf(ordered);
    accepted = List.copyOf(accepted);
  }

  public Diagnosis(List<Problem> problems, List<Problem> accepted, long lastBackup) {
    this(problems, accepted, lastBackup, Text.UNKNOWN, SiteSummary.NONE);
  }

  public Diagnosis(List<Problem> problems) {
    this(problems, List.of(), 0);
  }

  /** Combines what the agents report with what follows from the keys. */
  public static Diagnosis of(ClusterState state) {
    List<Problem> problems = new ArrayList<>();
    SiteSummary site = SiteSummary.of(state);
    SiteProblems sites = new SiteProblems(state, site);
    sites.find().ifPresent(problems::add);
    if (!site.own().follows() && !sites.staysOut() && !sites.isUnconfirmed()) {
      ofPrimary(state).ifPresent(problems::add);
    }
    boolean hasSource = SiteSummary.source(state).isPresent();
    for (AgentReport member : state.members()) {
      for (Problem problem : problemsOf(member, state, sites, hasSource)) {
        // Only the primary's problems can keep applications from writing.
        Severity severity = isLeader(member, state) ? problem.severity() : Severity.WARNING;
        problems.add(problem.about(member.name()).withSeverity(severity));
      }
    }
    problems.addAll(BackupWarnings.unreported(state));
    for (String server : state.missing()) {
      problems.add(
          Problem.of(
                  ProblemCode.SERVER_MISSING,
                  "missing",
                  "start its agent or, if the server was removed, run rale-pg forget --node "
                      + server)
              .about(server));
    }
    Optional.ofNullable(Cutover.of(state)).flatMap(Cutover::problem).ifPresent(problems::add);
    if (state.has(Key.POOLERS)) {
      problems.add(
          Problem.of(
              ProblemCode.POOLERS_PAUSED,
              "PgBouncer may be paused, so that its clients wait",
              "if that lasts, see the log of the agent on " + state.poolersPausedBy()));
    }
    if (state.hasPrimary() && Zones.areUsed(state) && !Zones.commitsAreInTwo(state)) {
      problems.add(
          Problem.of(
              ProblemCode.COMMITS_IN_ONE_ZONE,
              "acknowledged commits may be in only one zone",
              "set zone on every server, turn synchronous_mode on, and run a standby in another"
                  + " zone than the primary"));
    }
    if (state.has(Key.PAUSE)) {
      problems.add(
          Problem.of(
              ProblemCode.MAINTENANCE,
              "maintenance: there is no failover",
              "run rale-pg resume to end it"));
    }
    Map<Problem, String> risks = new LinkedHashMap<>(SlotRisks.ofStalledClients(state));
    risks.putAll(FailoverRisks.of(state));
    problems.addAll(risks.keySet());
    List<Problem> byName = new ArrayList<>();
    FailoverChanges.of(state).forEach(changes -> changes.addTo(problems, byName));
    List<Problem> accepted =
        problems.stream()
            .filter(problem ->
                isAccepted(problem, problem.code().word(), state)
                    || (risks.containsKey(problem)
                        && isAccepted(problem, risks.get(problem), state)))
            .toList();
    problems.removeAll(accepted);
    AgentReport leader = state.leader();
    return new Diagnosis(
        problems,
        Stream.concat(accepted.stream(), byName.stream()).toList(),
        site.own().shown().follows() ? 0 : state.get(Key.LAST_BACKUP).number(),
        leader == null ? Text.UNKNOWN : leader.agent().unarchivedSeconds(),
        site);
  }

  private static Optional<Problem> ofPrimary(ClusterState state) {
    if (!state.has(Key.PRIMARY)) {
      return Optional.of(
          Problem.of(ProblemCode.NO_PRIMARY, "no primary: no server holds the lock"));
    } else if (!state.hasPrimary()) {
      return Optional.of(
          Problem.of(ProblemCode.PRIMARY_NOT_WRITABLE, "holds the lock, but does not accept writes")
              .about(state.holder()));
    }
    if (!Successors.ready(state).isEmpty()) {
      return Optional.empty();
    }
    String reasons =
        state.members().stream()
            .filter(member -> member.mayLead() && member.barred())
            .map(member -> "; " + member.name() + " sorts text differently from the primary")
            .collect(Collectors.joining());
    return Optional.of(
        Problem.of(ProblemCode.NO_FAILOVER_CANDIDATE, "no standby could take over" + reasons));
  }

  /** The primary can accept a warning about any server, and a standby those about itself. */
  private static boolean isAccepted(Problem problem, String entry, ClusterState state) {
    return problem.code().canBeIntended()
        && Stream.of(state.leader(), state.member(problem.subject()))
            .anyMatch(member -> member != null && member.agent().inventory().accepts(entry));
  }

  /** Returns the end of a hint, which names an entry of accepted_warnings. */
  static String howToAccept(String entry) {
    return "; if this is intended, add "
        + entry
        + " to "
        + Inventory.ACCEPTED_WARNINGS
        + " in rale-pg.conf";
  }

  private static boolean isLeader(AgentReport member, ClusterState state) {
    return state.leader() != null && member.name().equals(state.holder());
  }

  private static List<Problem> problemsOf(
      AgentReport member, ClusterState state, SiteProblems sites, boolean hasSource) {
    List<Problem> problems = new ArrayList<>();
    switch (member.disk()) {
      case SLOW ->
          problems.add(
              Problem.of(
                  ProblemCode.DISK_SLOW,
                  "its disk is very slow",
                  "check the storage of its data and WAL"));
      case HUNG ->
          problems.add(
              Problem.of(
                  ProblemCode.DISK_HUNG,
                  "its disk does not respond",
                  "check the storage of its data and WAL"));
      case FAILING ->
          problems.add(
              Problem.of(
                  ProblemCode.DISK_FAILING,
                  "its disk is full or failing",
                  "free some space, or see the error in its agent's log"));
      case UNKNOWN, OK, STRAINED -> {}
    }
    if (member.agent().problem() != null) {
      sites.restate(member.agent().problem(), member).ifPresent(problems::add);
    }
    if (state.isDeposed(member)) {
      problems.add(
          Problem.of(
              ProblemCode.PRIMARY_DEPOSED,
              "lost the lock to " + state.holder() + ", and has not reported since"));
    } else if (!isLeader(member, state)) {
      problems.addAll(standbyProblems(member, hasSource));
    }
    member.agent().warnings().forEach(each -> sites.restate(each, member).ifPresent(problems::add));
    return problems;
  }

  private static List<Problem> standbyProblems(AgentReport member, boolean hasPrimary) {
    if (member.state() != AgentReport.State.REPLICA) {
      return List.of(
          Problem.of(
              ProblemCode.STANDBY_NOT_RUNNING,
              "not a running standby; its state is " + member.state().word()));
    }
    List<Problem> problems = new ArrayList<>();
    // An agent that finds its standby cut off gives the reason itself.
    if (hasPrimary && !member.follows() && !member.isCutOff()) {
      problems.add(Problem.of(ProblemCode.STANDBY_NOT_STREAMING, "does not stream", "see its log"));
    }
    // With recovery_min_apply_delay, the lag is what the administrator has asked for.
    if (hasPrimary && !member.delayed() && member.lagSeconds() >= LAGGING_SECONDS) {
      problems.add(
          Problem.of(ProblemCode.STANDBY_LAGGING, "lags by " + member.lagSeconds() + " s"));
    }
    if (member.pause() == AgentReport.Pause.SETTING) {
      problems.add(
          Problem.of(
              ProblemCode.REPLAY_NEEDS_RESTART,
              "replay is paused because a setting is lower than on the primary"));
    } else if (member.pause() == AgentReport.Pause.REQUESTED) {
      problems.add(
          Problem.of(
              ProblemCode.REPLAY_PAUSED,
              "replay is paused on request",
              "run select pg_wal_replay_resume()"));
    }
    return problems;
  }

  /** Adds what a command has just found on a server, unless its agent reports the same. */
  public Diagnosis withLocal(String server, Collection<Problem> found) {
    List<Problem> all = new ArrayList<>(problems);
    for (Problem local : found) {
      if (!problems.contains(local.about(server))) {
        all.add(local);
      }
    }
    return new Diagnosis(all, accepted, lastBackup, unarchivedSeconds, site);
  }

  /** Returns a phrase such as "the last backup ended 5 h 12 min ago"; empty if there is none. */
  public String backupAge(Instant now) {
    Age age = Age.ofEpochSecond(lastBackup, now);
    if (age.isInFuture()) {
      return "the last backup is dated " + age.phrase();
    }
    long minutes = age.duration().toMinutes();
    return lastBackup == 0
        ? ""
        : "the last backup ended "
            + (minutes < 60 ? "" : minutes / 60 + " h ")
            + minutes % 60
            + " min ago";
  }

  /** Returns whether applications cannot write, or can write at both sites. */
  public boolean isCritical() {
    return !problems.isEmpty() && problems.getFirst().severity() == Severity.CRITICAL;
  }

  /** Returns the problems of one server. */
  public List<Problem> about(String server) {
    return problems.stream().filter(problem -> problem.subject().equals(server)).toList();
  }

  public boolean has(String server, ProblemCode code) {
    return about(server).stream().anyMatch(problem -> problem.code() == code);
  }
}
