package org.rale.pg.rules.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.rules.repair.StandbyFixture.B;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.ReplicationFixture.Outcome;
import org.rale.pg.rules.SiteFixture;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Server;

final class StandbyRecoveryTest {
  private static final Command STOP = new Command.Stop();
  private static final Command DETACH = new Command.Detach();
  private static final Command SKIP_ARCHIVE = new Command.UseArchive(false);

  private final StandbyFixture f = new StandbyFixture();
  private final StandbyRecovery recovery = f.recovery;

  /** What the last decision has returned. */
  private boolean result;

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # mode, store is fresh, key,      setting
          OFF,    true,           sync,     ''
          OFF,    false,          sync,     rale_nobody
          OFF,    true,           sync=b a, rale_nobody
          ON,     true,           sync,     rale_nobody
          """)
  void p05NewPrimaryAcknowledgesNothingUnlessNoCopyIsPromised(
      Policy.Mode mode, boolean fresh, String key, String setting) {
    f.mode = mode;
    f.fresh = fresh;
    f.put(key);

    Outcome started = start(B);

    assertThat(started.commands()).containsExactly(new Command.Start(B, setting));
    assertThat(started.actions().contains(new Action.RememberSync(true)))
        .isEqualTo(!setting.isEmpty());
  }

  @Test
  void p02StandbyStartsWithoutADeadlineAndWithoutAGrant() {
    Outcome started = start(B);

    assertThat(result).isTrue();
    assertThat(started.actions()).contains(new Action.Deadline(Action.Deadline.NONE));
    assertThat(started.log()).containsExactly("starting PostgreSQL as a standby of " + B);
    f.hot = false;
    assertThat(f.grant.withdraw(f.seen(), f.standby())).isTrue();
  }

  @Test
  void p02RunningServerIsNeverStarted() {
    assertThatThrownBy(() -> recovery.start(f.seen(), B)).hasMessageContaining("only a stopped");
  }

  @Test
  void failedStartIsReportedAndRepeatedAfterAPause() {
    assertThat(start(B).problem()).isNull();
    f.failure = "the port is in use";

    Outcome failed = start(B);
    assertThat(failed.code()).isEqualTo(ProblemCode.START_FAILED);
    assertThat(failed.commands()).isEmpty();
    assertThat(failed.pollsSoon()).isTrue();
    assertThat(result).isFalse();

    f.now += 2000;
    Outcome repeated = start(B);
    assertThat(repeated.commands()).hasSize(1);
    assertThat(repeated.log()).isEmpty();
  }

  @Test
  void p25ResetServerIsNotStarted() {
    f.role = Data.Role.RESET;

    Outcome outcome = start(B);

    assertThat(result).isFalse();
    assertThat(outcome.commands()).isEmpty();
    assertThat(outcome.code()).isEqualTo(ProblemCode.WAL_RESET);
  }

  @ParameterizedTest
  @CsvSource({
    "RESET, pause, true, true",
    "RESET, pause=1, true, false",
    "STANDBY, pause, false, false"
  })
  void p25ResetServerIsStoppedExceptDuringMaintenance(
      Data.Role role, String key, boolean held, boolean stopped) {
    f.role = role;
    f.put(key);

    assertThat(commands(seen -> result = recovery.holdsAfterReset(seen)).contains(STOP))
        .isEqualTo(stopped);
    assertThat(result).isEqualTo(held);
  }

  @Test
  void p25ResetServerThatWasChosenRunsWithoutTheArchive() {
    f.role = Data.Role.RESET;
    f.put("position", "sync=a -");

    assertThat(start(null).commands())
        .containsExactly(new Command.Start(null, Command.NOBODY, false, Confinement.NONE));
    assertThat(commands(_ -> recovery.useArchive(true))).isEmpty();
  }

  @Test
  void p19FollowingSiteRunsWithoutItsArchive() {
    SiteFixture site = new SiteFixture();
    f.put("site=" + site.seen().cluster().site().encode());
    f.sites.ask(f.seen());

    assertThat(commands(_ -> recovery.useArchive(true))).containsExactly(SKIP_ARCHIVE);
  }

  @Test
  void archiveIsSwitchedOnlyIfItsStateIsUnknownOrAnother() {
    Command use = new Command.UseArchive(true);

    assertThat(commands(_ -> recovery.useArchive(true))).containsExactly(use);
    assertThat(commands(_ -> recovery.useArchive(true))).isEmpty();
    assertThat(commands(_ -> recovery.useArchive(false))).containsExactly(SKIP_ARCHIVE);
    start(B);
    assertThat(commands(_ -> recovery.useArchive(true))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # circumstance, starts
          none,           true
          maintenance,    false
          job,            false
          role,           false
          shut down,      false
          crashed,        false
          running,        false
          other database, false
          condemned,      false
          """)
  void p16OnlyAStoppedStandbyWithSoundDataStartsWithoutASource(
      String circumstance, boolean starts) {
    f.stop(Server.Ending.IN_RECOVERY);
    switch (circumstance) {
      case "maintenance" -> f.put("pause=1");
      case "job" -> f.jobs.runOnData(f.seen(), SiteFixture.rewind(), (_, _) -> {});
      case "role" -> f.role = Data.Role.PRIMARY;
      case "shut down" -> f.stop(Server.Ending.CLEAN);
      case "crashed" -> f.stop(Server.Ending.CRASHED);
      case "running" -> f.instead = null;
      case "other database" -> f.system = "8";
      case "condemned" -> f.warnings = List.of(Problem.of(ProblemCode.REINIT_PENDING, "asked"));
      default -> {}
    }

    assertThat(commands(recovery::startWithoutSource))
        .isEqualTo(starts ? List.of(new Command.Start(null, Command.NOBODY)) : List.of());
  }

  @Test
  void p05StandbyGetsTheSettingOfANewModeAndAgainAfterAFailure() {
    Command empty = new Command.SetSyncNames("");
    start(B);
    assertThat(commands(recovery::prepareSyncNames)).isEmpty();
    f.mode = Policy.Mode.OFF;
    assertThat(commands(recovery::prepareSyncNames)).containsExactly(empty);
    assertThat(commands(recovery::prepareSyncNames)).isEmpty();

    f.failure = "the file is read-only";
    assertThat(commands(recovery::prepareSyncNames)).isEmpty();
    f.failure = "";
    assertThat(commands(recovery::prepareSyncNames)).containsExactly(empty);
  }

  @Test
  void readersAreEndedOnlyWhileTheyBlockReplay() {
    assertThat(commands(recovery::endReaders)).isEmpty();
    f.replay = Server.Replay.BLOCKED;

    Outcome ended = f.decide(recovery::endReaders);
    assertThat(ended.commands()).containsExactly(new Command.EndReaders());
    assertThat(ended.log()).singleElement().asString().startsWith("terminating the sessions");
    assertThat(f.msUntil(1000, () -> !commands(recovery::endReaders).isEmpty())).isEqualTo(100);
  }

  @Test
  void newSourceGetsASecondToTakeEffect() {
    assertThat(recovery.mayFollowAgain(f.seen())).isTrue();

    assertThat(commands(seen -> recovery.follow(seen, B))).containsExactly(new Command.Follow(B));
    assertThat(f.msUntil(2000, () -> recovery.mayFollowAgain(f.seen()))).isEqualTo(1000);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # detached, end of WAL, source in file, is final, skips the archive
          true,       0,          false,          true,     false
          true,       0,          true,           false,    true
          false,      0,          false,          false,    true
          false,      500,        false,          true,     true
          false,      500,        true,           false,    true
          """)
  void p10PositionIsFinalOnlyIfNoReloadCouldBringMoreWal(
      boolean detached, long walEnd, boolean sourceInFile, boolean isFinal, boolean skipsArchive) {
    f.detached = detached;
    f.walEnd = walEnd;
    f.sourceInFile = sourceInFile;

    List<Command> commands = detach();

    assertThat(result).isEqualTo(isFinal);
    assertThat(commands.contains(DETACH)).isEqualTo(!isFinal);
    assertThat(commands.contains(SKIP_ARCHIVE)).isEqualTo(skipsArchive);
  }

  @Test
  void p10ReadersDoNotDelayTheFinalPosition() {
    f.replay = Server.Replay.BLOCKED;

    assertThat(detach()).contains(new Command.EndReaders());
  }

  @ParameterizedTest
  @CsvSource({"false, false, 100", "true, true, 100", "true, false, 1000"})
  void p10DetachingIsRepeatedLessOftenOnceItHasTakenEffect(
      boolean disconnected, boolean sourceInFile, long pauseMs) {
    f.disconnected = disconnected;
    f.sourceInFile = sourceInFile;
    detach();

    assertThat(f.msUntil(2000, () -> detach().contains(DETACH))).isEqualTo(pauseMs);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # start,        followed since, disconnected, is final
          without source, false,          true,         true
          without source, true,           true,         false
          without source, false,          false,        false
          with source,    false,          true,         false
          inherited,      false,          true,         false
          """)
  void p10WarmStandbyRestartsUnlessItHasNeverHadASource(
      String start, boolean followed, boolean disconnected, boolean isFinal) {
    f.put("primary");
    if (!start.equals("inherited")) {
      start(start.equals("with source") ? B : null);
    }
    if (followed) {
      recovery.follow(f.seen(), B);
    }
    f.instead = null;
    f.hot = false;
    f.detached = true;
    f.disconnected = disconnected;
    f.sourceInFile = false;

    assertThat(detach()).isEqualTo(isFinal ? List.of() : List.of(STOP));
    assertThat(result).isEqualTo(isFinal);
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # what the reports show,                          is final
          advance advance advance,                          true
          advance advance,                                  false
          advance advance pause,                            false
          advance advance pause advance,                    true
          advance advance end,                              false
          advance advance receiver advance advance,         false
          advance advance file advance advance,             false
          advance advance follow advance advance,           false
          advance advance restart advance advance,          false
          advance advance receiver advance advance advance, true
          """)
  void p10ReceivedPositionIsFinalAfterThreeAdvancesWithoutASource(String reports, boolean isFinal) {
    f.replayed = 100;
    for (String report : StandbyFixture.words(reports)) {
      f.disconnected = !report.equals("receiver");
      f.sourceInFile = report.equals("file");
      switch (report) {
        case "follow" -> recovery.follow(f.seen(), B);
        case "restart" -> start(B);
        case "end" -> f.replayed = f.lsn;
        case "pause" -> {}
        default -> f.replayed++;
      }
      f.instead = null;
      detach();
    }

    assertThat(result).isEqualTo(isFinal);
  }

  @ParameterizedTest
  @CsvSource({"REFUSING, 10000, true", "STARTING, 10000, false", "SILENT, , false"})
  void stuckServerGetsOneRemedyForEachVacancy(
      Server.Cause cause, @Nullable Long afterMs, boolean restarts) {
    f.beUnavailable(cause);
    Command remedy = restarts ? STOP : SKIP_ARCHIVE;
    for (int vacancy = 0; vacancy < 2; vacancy++) {
      long vacantSince = f.now;
      BooleanSupplier remedied =
          () -> commands(seen -> recovery.awaitSession(seen, vacantSince)).contains(remedy);

      assertThat(f.msUntil(11_000, remedied)).isEqualTo(afterMs);
      f.shutdown.completed();
      recovery.useArchive(true);
      assertThat(remedied.getAsBoolean()).isFalse();
    }
  }

  @ParameterizedTest
  @CsvSource({"STARTING, RECOVERY_STALLED", "SILENT,"})
  void stalledRecoveryIsReported(Server.Cause cause, @Nullable ProblemCode code) {
    f.beUnavailable(cause);
    f.decide(_ -> {});
    f.now += 10_000;

    assertThat(f.decide(seen -> recovery.awaitSession(seen, 0)).code()).isEqualTo(code);
  }

  @ParameterizedTest
  @CsvSource({
    "9999, position=4 900, false",
    "10000, position=4 900, true",
    "10000, position, false"
  })
  void p06ArchiveIsNotSkippedIfNoPositionWouldShowTheLoss(long ms, String key, boolean skipped) {
    f.put(key);
    f.decide(_ -> {});
    f.now += ms;

    assertThat(commands(seen -> recovery.skipArchiveIfStalled(seen, 0)).contains(SKIP_ARCHIVE))
        .isEqualTo(skipped);
  }

  @ParameterizedTest
  @CsvSource({"timeline=4, 5, 1000", "timeline=2, 4, 1000", "timeline, 4, 15000"})
  void p04PromotionWaitsAWhileForTheScanOfLaterTimelines(String key, long from, long waitsMs) {
    f.put(key);
    assertThat(scan()).containsExactly(new Command.ScanArchive(from));
    assertThat(result).isFalse();
    f.scanningArchive = true;

    assertThat(f.msUntil(16_000, () -> scan().isEmpty() && result)).isEqualTo(waitsMs);
  }

  @Test
  void p04CompletedScanCountsUntilItIsForgottenOrAnotherTimelineIsReserved() {
    scan();
    assertThat(scan()).isEmpty();
    assertThat(result).isTrue();

    recovery.forgetScan();
    assertThat(scan()).containsExactly(new Command.ScanArchive(5));
    f.put("timeline=5");
    assertThat(scan()).containsExactly(new Command.ScanArchive(6));
  }

  private Outcome start(@Nullable Address source) {
    f.stop(Server.Ending.IN_RECOVERY);
    return f.decide(seen -> result = recovery.start(seen, source));
  }

  private List<Command> detach() {
    return commands(seen -> result = recovery.detach(seen, f.standby()));
  }

  private List<Command> scan() {
    return commands(seen -> result = recovery.scanArchive(seen));
  }

  private List<Command> commands(Consumer<Observation> decision) {
    return f.decide(decision).commands();
  }
}
