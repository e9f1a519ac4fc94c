package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.RestoreGoal;
import org.rale.agentkeys.States;
import org.rale.client.output.Failure;

final class RepeatedCutoverTest {
  private static final String CLONING = "node/pg2=state=clone";
  private static final String TIME = "2026-03-01 14:30:00 UTC";

  /** As release 0.6 stores a restore to that time. */
  private static final String OF_06 =
      "cutover=version=1 id=7f kind=restore phase=committed node=pg1 former=71"
          + " target=f8bab252-6d15-32d8-bb88-3d0ba8a74417 poolers=false reason=";

  private static final String STORED =
      OF_06 + " to=2026-03-01T14:30:00Z timeline=2 stanza=main repository=ab";

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # --to,                         --timeline, stanza, repository, outcome, after 0.6
          2026-03-01 14:30:00+00,         0, main,  ab, finish, finish
          2026-03-01 15:30 Europe/Berlin, 0, main,  ab, finish, finish
          2026-03-01T14:30:00.000Z,       2, main,  ab, finish, refuse
          2026-03-01 14:30:00 UTC,        1, main,  ab, new,    refuse
          2026-03-01 14:30:00.000001 UTC, 0, main,  ab, new,    refuse
          latest,                         0, main,  ab, new,    refuse
          2026-03-01 14:30:00 UTC,        0, other, ab, new,    refuse
          2026-03-01 14:30:00 UTC,        0, main,  cd, refuse, refuse
          """)
  void targetsAreComparedByTheirMeaning(
      String to, long timeline, String stanza, String repository, String outcome, String after06)
      throws Failure {
    var wanted =
        new RestoreGoal(
            to.equals("latest")
                ? Optional.empty()
                : Optional.of(RestoreTarget.parse(to, List.of(), List.of())),
            timeline,
            stanza,
            repository);
    Map<String, String> options =
        new HashMap<>(
            Map.of(
                "--to",
                to,
                "--timeline",
                "" + timeline,
                "--stanza",
                stanza,
                "--repository",
                repository));
    options.values().removeAll(Set.of("0", "main", "ab"));

    assertThat(outcome(repetition(options, STORED), wanted)).isEqualTo(outcome);
    assertThat(outcome(repetition(options, OF_06), wanted)).isEqualTo(after06);
    assertThat(outcome(repetition(options, OF_06, "primary"), wanted))
        .isEqualTo(after06.replace("refuse", "new"));
    assertThat(outcome(repetition(options, STORED.replace("committed", "finished")), wanted))
        .isEqualTo("new");
    assertThat(outcome(repetition(options, OF_06.replace("restore", "upgrade")), wanted))
        .isEqualTo("new");
  }

  @ParameterizedTest
  @CsvSource({
    "stopping, true",
    "converting, true",
    "committed, true",
    "finished, false",
    "canceled, false"
  })
  void sameWordsFinishWhatRelease06HasLeft(String phase, boolean finishes) {
    String stored = OF_06.replace("committed", phase);
    assertThat(repetition(Map.of("--to", TIME), stored).byWords().isPresent()).isEqualTo(finishes);
    assertThat(repetition(Map.of("--to", "latest"), stored).byWords()).isEmpty();
  }

  @Test
  void forceMayBePartOfTheRepeatedCommandAndDoesNotRestoreAgain() {
    var wanted = new RestoreGoal(Optional.empty(), 0, "main", "ab");
    Map<String, String> forced = Map.of("--to", "latest", "--force", "true");

    assertThat(outcome(repetition(forced, OF_06), wanted)).isEqualTo("refuse");
    assertThat(outcome(repetition(Map.of(), OF_06, CLONING), wanted)).isEqualTo("refuse");
    assertThat(outcome(repetition(forced, OF_06, CLONING), wanted)).isEqualTo("refuse");
  }

  @Test
  void finishSaysWhyTheRestoreWasCanceled() {
    assertThatThrownBy(
            repetition(Map.of(), OF_06.replace("committed", "canceled") + "no~room")::toFinish)
        .hasMessageEndingWith("canceled: no room");
  }

  @ParameterizedTest
  @CsvSource({
    "/opt/18/bin, " + CLONING + ", true",
    "99, " + CLONING + ", false",
    "/opt/18/bin, " + States.STANDBY + ", false"
  })
  void upgradeIsFinishedWithoutACheckWhileStandbysAreCloned(
      String to, String standby, boolean finishes) {
    var repetition =
        new RepeatedCutover(
            new ParsedCommand("upgrade", Path.of(""), Map.of("--to", to), List.of()),
            States.healthy(OF_06.replace("restore", "upgrade"), standby));

    assertThat(repetition.upgradeAwaitingStandbys().isPresent()).isEqualTo(finishes);
  }

  @Test
  void planNamesARestoreThatIsUnfinishedOrLessThanADayOld() {
    Instant made = Instant.parse("2026-03-02T08:00:00Z");
    Instant later = made.plus(Duration.ofHours(25));
    List<PrimaryChange> history =
        List.of(
            new PrimaryChange(
                made.toEpochMilli(), 3, "pg1", "pg1", 1, Cutover.of(States.of(STORED)).cause()),
            new PrimaryChange(later.toEpochMilli(), 4, "pg1", "pg2", 1, ChangeCause.SWITCHOVER));

    assertThat(repetition(Map.of()).notice(history, made).orElseThrow())
        .contains(TIME, "at 2026-03-02 08:00:00 UTC");
    assertThat(repetition(Map.of()).notice(history, later)).isEmpty();
    assertThat(repetition(Map.of(), STORED).notice(List.of(), later).orElseThrow()).contains(TIME);
  }

  private static RepeatedCutover repetition(Map<String, String> options, String... keys) {
    return new RepeatedCutover(
        new ParsedCommand("restore", Path.of(""), options, List.of()), States.healthy(keys));
  }

  private static String outcome(RepeatedCutover repetition, RestoreGoal wanted) {
    try {
      return repetition.byMeaning(wanted).isPresent() ? "finish" : "new";
    } catch (Failure e) {
      assertThat(e.hint()).contains("rale-pg restore --finish");
      return "refuse";
    }
  }
}
