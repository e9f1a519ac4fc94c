package org.rale.pg.rules.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.rules.ReplicationFixture.words;
import static org.rale.pg.rules.sync.PrimaryFixture.quorum;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Quorum;
import org.rale.agentkeys.States;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.sync.PrimaryFixture.Receiver;

/**
 * The standbys are b, c and so on, the most advanced first, with slashes between them. Each is
 * described by the changes of its report, by "-" for none, and by these words:
 *
 * <ul>
 *   <li>silent: its agent has stopped reporting
 *   <li>disconnected: it has no WAL sender
 *   <li>behind: its WAL sender is still catching up
 *   <li>stalled, overdue: it has stopped confirming WAL, or even has timed out
 *   <li>doubted: another receiver has its name, and may be its own
 *   <li>copied: another receiver had its name, and was disconnected
 * </ul>
 */
final class StandbyChoiceTest {
  private static final Set<String> EVENTS =
      Set.of("-", "silent", "disconnected", "behind", "stalled", "overdue", "doubted", "copied");

  private final PrimaryFixture f = new PrimaryFixture();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # standbys                            | present | target | chosen
          - / -                                 |         |        | b
          - / -                                 | c       |        | c
          - / priority=2                        | b       |        | c
          priority=2 / -                        | b       | c      | c
          # Only a server that could be promoted is worth waiting for.
          lead=off / -                          | b       |        | c
          lead=off                              | b       |        |
          state=starting / -                    | b       |        | c
          paused=1 / -                          | b       |        | c
          paused=asked / -                      | b       |        | b
          disconnected / -                      | b       |        | c
          behind / -                            | b       |        | c
          silent / -                            | b       |        | c
          # Health counts more than priority, but not against a switchover.
          priority=2 delayed=1 / -              | b       |        | c
          priority=2 disk=slow / -              | b       |        | c
          priority=2 barred=1 / -               | b       |        | c
          priority=2 LIBRARY_MISSING / -        | b       |        | c
          barred=1 / LIBRARY_MISSING            | b       |        | c
          - / delayed=1                         | b       | c      | c
          - / barred=1                          | b       | c      | c
          delayed=1 barred=1 / delayed=1        | b       |        | c
          delayed=1 LIBRARY_MISSING / delayed=1 | b       |        | b
          HOT_STANDBY_PENDING / -               | b       |        | b
          # Without fast failover, only a timeout costs a standby its place.
          stalled / -                           | b       |        | b
          overdue / -                           | b       |        | c
          overdue                               | b       |        |
          # A name that an impostor uses is the last resort.
          copied / -                            | b       |        | c
          doubted / -                           | b       |        | c
          copied                                |         |        | b
          doubted                               | b       |        |
          # A silent agent does not cost the second copy.
          silent                                | b       |        | b
          silent stalled                        | b       |        | b
          silent                                |         |        |
          silent disconnected                   | b       |        |
          silent behind                         | b       |        |
          silent doubted                        | b       |        |
          state=starting                        | b       |        | b
          """)
  void p05OneStandbyIsChosen(
      String standbys, @Nullable String present, @Nullable String target, @Nullable String chosen) {
    requestSwitchover(target, /* forced= */ false);

    assertThat(pick(standbys, present)).isEqualTo(quorum(chosen));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # standbys                  | mode   | target | chosen
          - / priority=2 / -          | ON     |        | b c d
          - / delayed=1               | ON     |        | b
          - / paused=asked            | ON     |        | b
          - / HOT_STANDBY_PENDING     | ON     |        | b
          - / barred=1                | ON     |        | b
          - / LIBRARY_MISSING         | ON     |        | b
          - / paused=asked            | ON     | c      | b c
          - / barred=1                | ON     | c      | b c
          - / barred=1                | ON     | any    | b
          paused=asked / paused=asked | ON     |        | b
          # Mode strict prefers a stalled standby to none.
          stalled / -                 | ON     |        | c
          stalled / -                 | STRICT |        | c
          stalled / stalled           | ON     |        |
          stalled / stalled           | STRICT |        | b c
          overdue                     | ON     |        |
          overdue                     | STRICT |        | b
          silent                      | ON     |        | b
          silent stalled              | ON     |        |
          silent stalled              | STRICT |        | b
          """)
  void p09AllHealthyStandbysTakePartInFastFailover(
      String standbys, Policy.Mode mode, @Nullable String target, @Nullable String chosen) {
    f.fast = true;
    f.mode = mode;
    requestSwitchover(target, /* forced= */ false);

    assertThat(pick(standbys, "b")).isEqualTo(quorum(chosen));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # own | standbys                     | mode   | target | forced | chosen
          x     | zone=x priority=2 / zone=y   | ON     |        | false  | c
          x     | zone=x / zone=y barred=1     | ON     |        | false  | c
          x     | zone=x / zone=y              | ON     | b      | false  | b
          x     | zone=x / zone=y disconnected | ON     |        | false  | b
          x     | zone=x / zone=y disconnected | STRICT |        | false  |
          x     | zone=x / zone=y silent       | STRICT |        | false  |
          x     | - / zone=y disconnected      | STRICT |        | false  |
          x     | zone=y / zone=z disconnected | STRICT |        | false  | b
          x     | zone=x / zone=x disconnected | STRICT |        | false  | b
          x     | zone=x / disconnected        | STRICT |        | false  | b
          ''    | - / zone=y disconnected      | STRICT |        | false  | b
          x     | zone=x / zone=y              | STRICT | b      | false  | c
          x     | zone=x / zone=y              | STRICT | b      | true   | b
          x     | zone=x / zone=y disconnected | STRICT | c      | true   |
          """)
  void p05AnotherZoneIsPreferredAndInModeStrictRequired(
      String own,
      String standbys,
      Policy.Mode mode,
      @Nullable String target,
      boolean forced,
      @Nullable String chosen) {
    f.zone = own;
    f.mode = mode;
    requestSwitchover(target, forced);

    assertThat(pick(standbys, "b")).isEqualTo(quorum(chosen));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # standby    | remote_apply | mode   | in the key | in the setting | forced | chosen
          delayed=1    | true         | ON     |            | ''             | false  |
          paused=asked | true         | ON     |            | ''             | false  |
          -            | true         | ON     |            | ''             | false  | b
          delayed=1    | false        | ON     |            | ''             | false  | b
          delayed=1    | true         | STRICT |            | ''             | false  | b
          delayed=1    | true         | ON     | b          | ''             | false  | b
          delayed=1    | true         | ON     |            | b              | false  | b
          delayed=1    | true         | ON     |            | ''             | true   | b
          """)
  void commitsAreNotMadeToWaitForReplayThatIsHeldUp(
      String standby,
      boolean remoteApply,
      Policy.Mode mode,
      @Nullable String recorded,
      String setting,
      boolean forced,
      @Nullable String chosen) {
    f.mayAwaitReplay = remoteApply;
    f.mode = mode;
    requestSwitchover("b", forced);
    describe(standby);
    f.load(setting);

    assertThat(pick(quorum(recorded))).isEqualTo(quorum(chosen));
  }

  @Test
  void delayedStandbysThatTheKeyNamesStillCompeteByPriority() {
    f.mayAwaitReplay = true;
    describe("delayed=1 / delayed=1 priority=2");

    assertThat(pick(quorum("b c"))).isEqualTo(quorum("c"));
  }

  @Test
  void p05StandbyIsListedOnceAndOtherReceiversNever() {
    f.standby("b", "").flushed = 400;
    f.standby("c", "");
    f.connect("c", "10.9.9.9", 1);
    f.connect("pg_receivewal", "10.9.9.9", 2);

    assertThat(StandbyChoice.standbys(f.seen().cluster(), f.primary())).containsExactly("c", "b");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # pg1 is in zone x, and pg2 asks.
          # report of pg2      | pg2 may lead | other keys                                  | satisfied
          streaming=1          | true         |                                             | true
          streaming=0          | true         |                                             | false
          streaming=1          | false        |                                             | false
          streaming=1 lead=off | true         |                                             | true
          streaming=1 paused=1 | true         |                                             | false
          streaming=1 zone=y   | true         | server/pg3=zone=y                           | false
          streaming=0          | false        | node/pg3=state=replica streaming=1          | true
          streaming=0          | true         | node/pg3=state=replica streaming=1 lead=off | false
          """)
  void modeStrictIsForeseenWithTheLocalSettingsInPlaceOfTheReportedOnes(
      String report, boolean mayLead, @Nullable String key, boolean satisfied) {
    ClusterState cluster =
        States.healthy(
            States.PRIMARY + " zone=x",
            "node/pg2=state=replica " + report,
            key == null ? "node/pg3" : key);
    Policy local = Observations.policy(Policy.Mode.STRICT, mayLead);

    assertThat(StandbyChoice.satisfiesStrictMode(cluster, local)).isEqualTo(satisfied);
  }

  private void requestSwitchover(@Nullable String target, boolean forced) {
    if (target != null) {
      f.put("switchover=to=" + target, forced ? "switchover-force=1" : "switchover-force");
    }
  }

  private Quorum pick(String standbys, @Nullable String present) {
    describe(standbys);
    f.promise(present);
    return pick(quorum(present));
  }

  private Quorum pick(Quorum recorded) {
    return StandbyChoice.pick(f.seen(), f.primary(), f.receivers, f.progress, recorded, f.fast);
  }

  private void describe(String standbys) {
    List<Receiver> leaving = new ArrayList<>();
    Map<String, List<String>> described = new TreeMap<>();
    for (String standby : standbys.split("/")) {
      String name = Character.toString('b' + described.size());
      List<String> words = words(standby);
      described.put(name, words);
      Receiver own =
          f.standby(
              name,
              words.stream().filter(w -> !EVENTS.contains(w)).collect(Collectors.joining(" ")));
      own.streaming = !words.contains("behind");
      own.flushed -= words.contains("stalled") ? 1 : 0;
      if (words.contains("disconnected")) {
        leaving.add(own);
      } else if (words.contains("doubted")) {
        f.connect(name, own.client.host(), 1);
      } else if (words.contains("copied")) {
        leaving.add(f.connect(name, "10.9.9.9", 1));
      }
    }
    observeFor(3000);
    leaving.forEach(f::disconnect);
    described.forEach((name, words) -> {
      if (words.contains("silent")) {
        f.put("node/" + name);
      }
      if (words.contains("overdue")) {
        f.progress.giveUp(f.seen(), name, f.lsn, f.lsn);
      }
    });
    observeFor(0);
  }

  private void observeFor(long ms) {
    for (long left = ms; left >= 0; left -= 1000) {
      f.receivers.step(f.seen(), f.primary());
      f.progress.step(f.seen(), f.primary());
      f.now += Math.min(left, 1000);
    }
  }
}
