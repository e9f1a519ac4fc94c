package org.rale.pg.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.postgres.ClusterState;
import org.rale.postgres.Key;
import org.rale.postgres.KnownServer;
import org.rale.postgres.Member;
import org.rale.postgres.Problem;
import org.rale.postgres.Severity;
import org.rale.ralectrl.output.Output;

/**
 * What is wrong with a cluster, for status, check and ralectrl DOCTOR.
 *
 * @param critical why applications can't write
 * @param warnings what else needs attention
 */
public record Health(List<String> critical, List<String> warnings) {
  /** The warning that a failover is impossible. */
  public static final String NO_SUCCESSOR = "no standby could take over";

  /** Reports are about a second old, so a lag in bytes proves nothing under load. */
  private static final long LAGGING_SECONDS = 10;

  /** The verdict, with the exit codes that monitoring systems expect. */
  enum Level {
    OK(0),
    WARNING(1),
    CRITICAL(2);

    final int exitCode;

    Level(int exitCode) {
      this.exitCode = exitCode;
    }
  }

  static Health unreachable(String problem) {
    return new Health(List.of(problem), List.of());
  }

  // Scripts search the output of status for "NODE .* primary " and read lines that begin with the
  // word NODE as rows of its table, so a line about a server begins with "NODE:".
  public static Health of(ClusterState state) {
    List<String> critical = new ArrayList<>();
    List<String> warnings = new ArrayList<>();
    Member leader = state.leader();
    if (!hasPrimary(state)) {
      critical.add(
          state.has(Key.PRIMARY)
              ? state.holder() + ": holds the lock, but does not accept writes"
              : "no primary: no server holds the lock");
    } else if (!hasSuccessor(state)) {
      warnings.add(NO_SUCCESSOR);
    }
    for (Member member : state.members()) {
      String subject = member.name() + ": ";
      boolean isLeader = leader != null && member.name().equals(leader.name());
      if (!member.agent().problemText().isEmpty()) {
        (isLeader && blocksWrites(member) ? critical : warnings)
            .add(subject + member.agent().problemText());
      }
      if (isDeposed(member, state)) {
        warnings.add(
            subject + "lost the lock to " + state.holder() + ", and has not reported since");
      } else if (!isLeader) {
        for (String problem : standbyProblems(member, hasPrimary(state))) {
          warnings.add(subject + problem);
        }
      }
      for (String warning : member.agent().warnings().stream().map(Problem::text).toList()) {
        warnings.add(subject + warning);
      }
    }
    for (KnownServer server : missing(state)) {
      warnings.add(
          server.name()
              + ": missing; start its agent or, if the server was removed, run rale-pg forget"
              + " --node "
              + server.name());
    }
    if (state.has(Key.PAUSE)) {
      warnings.add("maintenance: there is no failover until rale-pg resume");
    }
    return new Health(critical, warnings);
  }

  /** A holder of the lock that is silent, or not promoted yet, is of no use to an application. */
  static boolean hasPrimary(ClusterState state) {
    Member leader = state.leader();
    return leader != null && leader.acceptsWrites();
  }

  /** After a fast failover, the last report of the lost primary remains until its lease ends. */
  static boolean isDeposed(Member member, ClusterState state) {
    return member.acceptsWrites()
        && !state.holder().isEmpty()
        && !member.name().equals(state.holder());
  }

  /** Returns the servers of the cluster whose agents don't run. */
  static List<KnownServer> missing(ClusterState state) {
    List<KnownServer> missing = new ArrayList<>();
    for (KnownServer server : state.servers()) {
      if (state.member(server.name()) == null) {
        missing.add(server);
      }
    }
    return missing;
  }

  /** A standby that may not lead still counts towards the standbys that a failover needs. */
  private static boolean hasSuccessor(ClusterState state) {
    int streaming = 0;
    boolean mayLead = false;
    for (Member member : state.members()) {
      if (member.state() == Member.State.REPLICA
          && member.streaming()
          && state.syncAllows(member.name())) {
        streaming++;
        mayLead |= member.mayLead();
      }
    }
    return mayLead && streaming >= state.quorum().neededForFailover();
  }

  private static boolean blocksWrites(Member primary) {
    return primary.agent().problem() != null
        && primary.agent().problem().severity() == Severity.CRITICAL;
  }

  private static List<String> standbyProblems(Member member, boolean hasPrimary) {
    if (member.state() != Member.State.REPLICA) {
      return List.of("not a running standby; its state is " + member.state().word());
    }
    List<String> problems = new ArrayList<>();
    if (hasPrimary && !member.streaming()) {
      problems.add("does not stream; see its log");
    }
    if (hasPrimary && member.lagSeconds() >= LAGGING_SECONDS) {
      problems.add("lags by " + member.lagSeconds() + " s");
    }
    if (member.pause() == Member.Pause.SETTING) {
      problems.add("replay is paused because a setting is lower than on the primary");
    } else if (member.pause() == Member.Pause.REQUESTED) {
      problems.add("replay is paused on request: select pg_wal_replay_resume()");
    }
    return problems;
  }

  /**
   * Adds the endpoints that this machine can't use.
   *
   * @param unusable a warning for each endpoint
   * @param local this machine's server, whose agent may have reported the same endpoints
   */
  Health withEndpoints(Map<String, Problem> unusable, @Nullable Member local) {
    String reported =
        local == null
            ? ""
            : String.join("\n", local.agent().warnings().stream().map(Problem::text).toList());
    List<String> all = new ArrayList<>(warnings);
    for (Map.Entry<String, Problem> each : unusable.entrySet()) {
      if (!reported.contains(" " + each.getKey() + ": ")) {
        all.add(each.getValue().text());
      }
    }
    return new Health(critical, all);
  }

  Level level() {
    return !critical.isEmpty() ? Level.CRITICAL : warnings.isEmpty() ? Level.OK : Level.WARNING;
  }

  /** Returns all problems, the critical ones first. */
  List<String> problems() {
    List<String> problems = new ArrayList<>(critical);
    problems.addAll(warnings);
    return problems;
  }

  /** Returns the output of check. Monitors show the first line, so it has the worst problem. */
  String text(String cluster) {
    List<String> problems = problems();
    StringBuilder text = new StringBuilder(level() + ": cluster " + cluster + ": ");
    for (String line :
        problems.isEmpty()
            ? List.of("a primary accepts writes, and a standby could take over")
            : problems) {
      text.append(Output.printable(line)).append('\n');
    }
    return text.toString();
  }

  String json(String cluster) {
    return addTo(new Json().text("cluster", cluster)) + "\n";
  }

  Json addTo(Json json) {
    return json.text("check", level().name()).texts("problems", problems());
  }
}
