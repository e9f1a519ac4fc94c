package org.rale.pg.sim;

import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.ServerRequest;
import org.rale.agentkeys.Severity;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.TaskProgress;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.pg.rules.RoleStatus;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Server;

/** What a {@link Scenario} can say after "expect" and "hold". */
final class ScenarioConditions {
  /** A server counts as committing for this long after its last acknowledgement. */
  private static final long COMMIT_GAP_MS = 500;

  private final World world;

  ScenarioConditions(World world) {
    this.world = world;
  }

  Machine machine(String name) {
    return Objects.requireNonNull(world.machine(name), () -> "unknown server " + name);
  }

  BooleanSupplier parse(List<String> words) {
    List<String> rest = words.subList(1, words.size());
    return switch (words.get(0)) {
      case "not" -> {
        BooleanSupplier condition = parse(rest);
        yield () -> !condition.getAsBoolean();
      }
      case "second" -> new ScenarioConditions(world.sites.second).parse(rest);
      case "sites-whole" -> new SiteTrials(world.sites)::isWhole;
      case "site" -> () -> state().site().state().role().word().equals(rest.get(0));
      case "has-primary" -> () -> state().hasPrimary();
      case "store-changes" -> {
        int before = world.store.changes();
        yield () -> world.store.changes() - before >= Integer.parseInt(rest.get(0));
      }
      case "unconfirmed" -> () -> hasCritical(ProblemCode.SITE_UNCONFIRMED);
      case "primary-lost" -> () -> hasCritical(ProblemCode.PRIMARY_UNREACHABLE);
      case "lacked-for" ->
          () -> {
            long since = SiteSplit.of(state()).sinceMs();
            return since != 0 && world.epochMs() - since >= 1000 * Long.parseLong(rest.get(0));
          };
      case "drill-runs" -> () -> isWhole(/* confined= */ true);
      case "site-writes" -> () -> isWhole(/* confined= */ false);
      case "set-aside" -> () -> world.sites.coverage.of(SiteSeen.COMMITS_SET_ASIDE) > 0;
      case "shared" ->
          () -> world.shared.stored().values().equals(Text.fields(String.join(" ", rest)));
      case "pooler-paused" -> () -> world.pooler.paused;
      case "clients-failed" -> () -> world.pooler.clientsFailed;
      case "key" -> () -> state().has(Scenario.constant(Key.class, rest.get(0)));
      case "answer" -> {
        ServerRequest request = new ServerRequest(ServerRequest.Verb.RESTART, rest.get(0), 0);
        Answer.Outcome outcome = Scenario.constant(Answer.Outcome.class, rest.get(1));
        yield () -> {
          Answer answer = request.answerIn(state());
          return answer != null && answer.outcome() == outcome;
        };
      }
      case "synchronous" ->
          () -> state().quorum().standbys().equals(rest.equals(List.of("none")) ? List.of() : rest);
      case "recorded" -> new Recorded(world, rest)::holds;
      case "seen" -> () -> world.coverage.of(Scenario.constant(Seen.class, rest.get(0))) > 0;
      default -> parse(machine(words.get(0)), rest.get(0), rest.subList(1, rest.size()));
    };
  }

  private BooleanSupplier parse(Machine machine, String verb, List<String> words) {
    if (verb.endsWith(":")) {
      List<String> states = words.stream().filter(word -> !word.equals("->")).toList();
      return () -> consume(machine.transitions, verb.replace(":", ""), states);
    }
    Postgres before = machine.postgres;
    return switch (verb) {
      case "in-mode" ->
          () -> machine.agent != null && machine.policy.mode().word().equals(words.get(0));
      case "runs" -> () -> machine.postgres != null;
      case "listens" -> machine.addresses::isServed;
      case "uninterrupted" -> () -> before != null && machine.postgres == before;
      case "crashed" ->
          () -> machine.postgres == null && machine.disk.ending == Server.Ending.CRASHED;
      case "has-short-lease" ->
          () ->
              machine.isOnShortLease()
                  && machine.shortLease.until() <= machine.clock() + Action.ShortLease.LENGTH_MS;
      case "writable" -> machine::isWritable;
      case "frozen" -> () -> machine.postgres != null && machine.postgres.frozen;
      case "commits" ->
          () ->
              machine.isWritable()
                  && world.now() - machine.postgres.lastAcknowledgedAt <= COMMIT_GAP_MS;
      case "streams" ->
          () ->
              machine.postgres != null
                  && world.primary() != null
                  && machine.postgres.recovery.streamsFrom(world.primary());
      case "follows-other-site" ->
          () -> {
            Machine primary = world.sites.other(world).primary();
            return machine.postgres != null
                && primary != null
                && machine.postgres.recovery.streamsFrom(primary);
          };
      case "at-usual-port" -> () -> machine.postgresAt(machine.configured.address()) != null;
      case "confined" -> () -> machine.postgres != null && machine.postgres.confined;
      case "barred" ->
          () -> state().member(machine.name) != null && state().member(machine.name).barred();
      case "passes" ->
          () -> machine.agent != null && passes(machine.agent.roleStatus(), words.get(0));
      case "reports-all-wal" -> () -> state().member(machine.name).lsn() == machine.disk.log.end();
      case "reports-setting" -> () -> world.store.settingsOf(machine).equals(words.get(0));
      case "follows" ->
          () -> state().member(machine.name) != null && state().member(machine.name).follows();
      case "has-unreplayed-wal" ->
          () ->
              machine.postgres != null
                  && machine.postgres.recovery.replayed < machine.disk.log.recordEnd();
      case "knows-lag" -> () -> state().member(machine.name).lagSeconds() >= 0;
      case "has-archived" -> () -> machine.disk.unarchived() == 0;
      case "has-stand-in" -> () -> machine.postgres.syncCommit.standInRow().isPresent();
      case "has-source" ->
          () -> machine.postgres != null && machine.postgres.recovery.source != null;
      case "receives" -> () -> machine.postgres.recovery.isStreaming();
      case "holds-lock" -> () -> state().holder().equals(machine.name);
      case "confirms" ->
          () -> {
            AgentReport member = state().member(machine.name);
            return member != null
                && state().has(Key.PAUSE) == words.get(0).equals("pause")
                && member.maintenance() == state().get(Key.PAUSE).revision();
          };
      case "timeline" -> () -> machine.disk.log.timeline() == Long.parseLong(words.get(0));
      case "progress" ->
          () -> {
            AgentReport member = state().member(machine.name);
            TaskProgress progress = member == null ? null : member.agent().progress();
            return progress != null
                && progress.task().word().equals(words.get(0))
                && 100 * progress.done() / progress.total() >= Long.parseLong(words.get(1));
          };
      case "failover-estimate" ->
          () -> {
            long seconds = state().member(machine.name).agent().failoverSeconds();
            return seconds >= Long.parseLong(words.get(0))
                && seconds <= Long.parseLong(words.get(1));
          };
      case "offers-data" ->
          () ->
              state().member(machine.name).agent().warnings().stream()
                  .anyMatch(each -> each.text().contains(Overwrites.WITHDRAWAL));
      case "reports" -> {
        ProblemCode code = Scenario.constant(ProblemCode.class, words.get(0));
        yield () -> reports(state().member(machine.name), code);
      }
      default -> throw new IllegalArgumentException("unknown condition " + verb);
    };
  }

  private static boolean passes(RoleStatus status, String check) {
    return status.standby()
        && !status.barred()
        && switch (check) {
          case "replica" -> true;
          case "lag" -> status.lagBytes() != RoleStatus.UNKNOWN_LAG;
          case "sync" -> status.sync() == RoleStatus.Sync.SYNCHRONOUS;
          case "quorum" -> status.sync() == RoleStatus.Sync.QUORUM;
          default -> throw new IllegalArgumentException("unknown check " + check);
        };
  }

  private static boolean reports(@Nullable AgentReport member, ProblemCode code) {
    return member != null
        && Stream.concat(
                Stream.ofNullable(member.agent().problem()), member.agent().warnings().stream())
            .anyMatch(problem -> problem.code() == code);
  }

  /** Looks for these states in succession. If found, they can't satisfy a later expectation. */
  private static boolean consume(List<Action.Transition> all, String subject, List<String> states) {
    List<Action.Transition> own =
        all.stream().filter(each -> each.subject().equals(subject)).toList();
    int at =
        Collections.indexOfSubList(
            own.stream().map(each -> List.of(each.from(), each.to())).toList(), steps(states));
    if (at >= 0) {
      own.subList(0, at + states.size() - 1).forEach(all::remove);
    }
    return at >= 0;
  }

  /** Returns each state paired with the next. */
  private static List<List<String>> steps(List<String> states) {
    if (states.size() < 2) {
      throw new IllegalArgumentException("a transition needs two states: " + states);
    }
    return IntStream.range(1, states.size())
        .mapToObj(index -> states.subList(index - 1, index + 1))
        .toList();
  }

  private boolean hasCritical(ProblemCode code) {
    return Diagnosis.of(state()).problems().stream()
        .anyMatch(each -> each.code() == code && each.severity() == Severity.CRITICAL);
  }

  private ClusterState state() {
    return world.store.state();
  }

  /** Returns whether the site's primary commits, and all other servers stream from it. */
  private boolean isWhole(boolean confined) {
    Machine primary = world.primary();
    return primary != null
        && world.now() - primary.postgres.lastAcknowledgedAt <= COMMIT_GAP_MS
        && world.machines.stream()
            .allMatch(each ->
                each.postgres != null
                    && each.postgres.confined == confined
                    && (each == primary || each.postgres.recovery.streamsFrom(primary)));
  }
}
