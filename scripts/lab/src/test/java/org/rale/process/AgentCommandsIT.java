package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.RestoreGoal;
import org.rale.agentkeys.ServerRequest;
import org.rale.agentkeys.Text;
import org.rale.agentkeys.Update;
import org.rale.pg.admin.AgentRequests;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.admin.Maintenance;
import org.rale.pg.admin.PlannedSwitchover;
import org.rale.pg.admin.Turn;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.StoreChannel;

/** The commands of rale-pg against a real raled. The test plays the part of the agents. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AgentCommandsIT {
  @TempDir static Path home;
  private static Daemon node;
  private static Client client;

  private final List<RalePg> started = new ArrayList<>();
  private String cluster;
  private String settings;

  @BeforeAll
  static void startRaled() throws Exception {
    node = new Daemon(Files.createTempDirectory(home, "d"), 1).start();
    assertThat(node.ask("ADD " + node.words())).isEqualTo("OK: node 1 added");
    client = node.connect();
    assertThat(Files.createFile(home.resolve("postgres")).toFile().setExecutable(true)).isTrue();
  }

  @AfterAll
  static void stopRaled() throws IOException {
    client.close();
    node.close();
  }

  @BeforeEach
  void makeCluster(TestInfo test) throws IOException {
    cluster = "c" + Math.abs(test.getDisplayName().hashCode());
    settings = "cluster = %s\nrale = unix:%s\n".formatted(cluster, node.socket());
    put("primary", "pg1 i 3");
    put("sync", "pg1 pg2");
    put("node/pg1", "state=primary tl=2 lsn=9000");
    put("node/pg2", "state=replica tl=2 lsn=5000 replay=4000 streaming=1");
  }

  @AfterEach
  void stopCommands() {
    started.forEach(each -> each.process().destroyForcibly());
  }

  @Test
  void statusCheckPauseAndResumeNeedNoLocalPostgresButRestartAndReinitDo() throws Exception {
    assertThat(run("status").out()).startsWith("cluster " + cluster + ": primary pg1, token ");
    assertThat(run("check").exitCode()).isZero();
    RalePg pause = start("", "pause");
    await("pause", "-");
    try (ClusterAdmin admin = admin()) {
      confirmMaintenance(admin.state().get(Key.PAUSE).revision());
    }
    assertThat(pause.end()).extracting("exitCode", "out").containsExactly(0, "");
    assertThat(run("check").exitCode()).isEqualTo(1);
    assertThat(run("check", "--output", "json").out()).contains("\"code\":\"maintenance\"");
    confirmMaintenance(0);
    assertThat(run("resume")).extracting("exitCode", "out").containsExactly(0, "");
    assertThat(json(run("resume", "--yes", "--output", "json"))).contains("\"changed\":false");
    assertThat(run("restart").err()).contains("names no node");
    assertThat(run("reinit").exitCode()).isEqualTo(2);

    settings += "rale = unix:%s unix:%s/none\n".formatted(node.socket(), home);
    assertThat(run("check").out()).startsWith("WARNING").contains("/none: no such socket");
    delete("primary");
    assertThat(run("status").exitCode()).isEqualTo(3);
    assertThat(run("list"))
        .satisfies(
            list -> assertThat(list.exitCode()).isEqualTo(3),
            list ->
                assertThat(list.out())
                    .startsWith("Cluster " + cluster + " does not accept writes.")
                    .contains("1 of 1 voters online"));
    settings += "rale = unix:%s/none\n".formatted(home);
    assertThat(run("status").exitCode()).isEqualTo(1);
    assertThat(run("check").exitCode()).isEqualTo(2);
  }

  private void confirmMaintenance(long revision) throws IOException {
    put("node/pg1", "state=primary tl=2 lsn=9000 maintenance=" + revision);
    put("node/pg2", "state=replica tl=2 lsn=5000 replay=4000 streaming=1 maintenance=" + revision);
  }

  @Test
  void pauseAndSwitchoverReportAWrongClusterNameSetting() throws Exception {
    settings = settings.replace(cluster, "main");

    assertThat(run("pause").err()).contains("main has no servers; for the cluster c");
    assertThat(run("switchover").err()).contains("change the setting cluster", "no primary");
  }

  @Test
  void pauseWaitsForEveryAgent() throws Exception {
    put("node/pg1", "state=primary maintenance=0");
    put("node/pg2", "state=replica maintenance=1");
    RalePg command = start("", "pause");
    await("pause", "-");
    try (ClusterAdmin admin = admin()) {
      String confirmation = "maintenance=" + admin.state().get(Key.PAUSE).revision();
      put("node/pg1", confirmation);
      Until.holds("progress", () -> Files.readString(command.err()).contains("waiting for pg2"));
      put("node/pg2", confirmation);
    }

    assertThat(command.end()).extracting("exitCode", "out").containsExactly(0, "");
    assertThat(command.end().err()).doesNotContain("warning");
  }

  @Test
  void resumeFailsIfAnAgentDoesNotConfirmButStillClearsThePause() throws Exception {
    put("pause", "-");
    put("node/pg1", "state=primary maintenance=0");
    put("node/pg2", "state=replica maintenance=1");
    try (ClusterAdmin admin = admin()) {
      assertThatThrownBy(() -> Maintenance.RESUME.run(admin, Duration.ZERO, warning -> {}))
          .hasMessageContaining("not confirmed by pg2");
    }
    assertThat(get("pause")).isEmpty();
  }

  @Test
  void pauseFailsIfItIsUndoneMeanwhile() throws Exception {
    put("node/pg2", "state=replica maintenance=0");
    RalePg command = start("", "pause");
    await("pause", "-");
    delete("pause");

    assertThat(command.end().exitCode()).isEqualTo(1);
    assertThat(command.end().err()).contains("has undone rale-pg pause");
  }

  @Test
  void pauseSucceedsButNamesStoppedAgentsThatCannotConfirm() throws Exception {
    delete("node/pg1");
    put("server/pg2", "conn=db2:5432");
    put("node/pg2", "state=replica maintenance=0");
    RalePg command = start("", "pause");
    await("pause", "-");
    delete("node/pg2");

    assertThat(command.end().exitCode()).isZero();
    assertThat(command.end().err()).containsPattern("pg2 cannot confirm .* not running");
  }

  @Test
  void switchoverShowsProgressAndWaitsForThePromotion() throws Exception {
    answerSurveys();
    RalePg command = start("", "switchover", "--to", "pg2", "--force");
    await("switchover", "to=pg2");
    assertThat(get("switchover-force")).isNotEmpty();
    String details =
        """
        {"version":1,"state":"leader","warnings":[],"problem":\
        {"code":"unknown","severity":"warning","message":"waiting for pg2","hint":""}}\
        """;
    write(Update.NONE.put("node/pg1", "state=primary", 0).put("detail/node/pg1", details, 0));
    Until.holds("progress", () -> Files.readString(command.err()).contains("pg1: waiting for pg2"));
    try (ClusterAdmin admin = admin()) {
      assertThatThrownBy(() -> PlannedSwitchover.run(admin, "", false))
          .hasMessageContaining("another switchover");
    }
    put("primary", "pg2 i 4");
    Until.holds("the request is withdrawn", () -> get("switchover").isEmpty());
    assertThat(command.process().isAlive()).isTrue();
    try (ClusterAdmin admin = admin()) {
      assertThatThrownBy(() -> PlannedSwitchover.run(admin, "", false))
          .hasMessageContaining("pg2 is being promoted");
    }
    put("node/pg2", "state=promoted");

    assertThat(command.end()).extracting("exitCode", "out").containsExactly(0, "primary is pg2\n");
  }

  @Test
  void switchoverPrintsOnlyTheRefusalOfItsOwnRequest() throws Exception {
    answerSurveys();
    RalePg first = start("", "switchover");
    await("switchover", "to=any");
    put("switchover-refusal", "the~archive~is~slow");
    delete("switchover");
    assertThat(first.end().err()).contains("canceled the switchover", "the archive is slow");

    RalePg second = start("", "switchover", "--yes", "--output", "json");
    await("switchover", "to=any");
    delete("switchover");
    assertThat(second.end().exitCode()).isEqualTo(1);
    assertThat(second.end().err()).contains("no reason was given").doesNotContain("archive");
    assertThat(json(second.end())).contains("\"error\":\"pg1 canceled the switchover");
  }

  @Test
  void anInterruptedSwitchoverLeavesNoRequest() throws Exception {
    answerSurveys();
    RalePg command = start("", "switchover");
    await("switchover", "to=any");
    command.process().destroy();
    command.end();

    assertThat(get("switchover")).isEmpty();
  }

  @Test
  void reloadAsksEveryServerAndFailsIfOneRejectsAFile() throws Exception {
    RalePg command = start("", "reload", "--all");
    await("request", "reload pg2");
    answer(Answer.Outcome.INVALID_CONFIGURATION, "PostgreSQL rejected pg_hba.conf:9");
    await("request", "reload pg1");
    answer(Answer.Outcome.DONE, "all fine");

    Cli.Ended ended = command.end();
    assertThat(ended.exitCode()).isEqualTo(1);
    assertThat(ended.out()).contains("pg_hba.conf:9", "pg1: all fine");
    assertThat(ended.err()).contains("the configuration of pg2 has errors");
  }

  @Test
  void reloadRetriesAFailedStandbyAfterThePrimaryAndOmitsTheResolvedError() throws Exception {
    put("node/pg1", "state=primary tl=2 lsn=9000 hba=123456");
    RalePg command = start("", "reload", "--all");
    await("request", "reload pg2");
    answer(Answer.Outcome.INVALID_CONFIGURATION, "PostgreSQL rejected pg_hba.conf:9");
    for (String name : List.of("pg1", "pg2")) {
      await("request", "reload " + name);
      answer(Answer.Outcome.DONE, "all fine");
    }

    assertThat(command.end()).isEqualTo(new Cli.Ended(0, "pg2: all fine\npg1: all fine\n", ""));
  }

  @Test
  void reloadAsksPrimaryLastAndSkipsStoppedAgentWhichForgetCanRemove() throws Exception {
    put("server/pg3", "conn=db3:5432");
    RalePg command = start("", "reload", "--all");
    for (String name : List.of("pg2", "pg1")) {
      await("request", "reload " + name);
      answer(Answer.Outcome.DONE, "all fine");
    }

    assertThat(command.end())
        .isEqualTo(
            new Cli.Ended(
                0,
                "pg2: all fine\npg1: all fine\n",
                "rale-pg: pg3 is skipped, because its agent is not running\n"));
    assertThat(run("forget", "--node", "pg2").exitCode()).isEqualTo(1);
    assertThat(json(run("forget", "--node", "pg3", "--yes", "--output", "json")))
        .contains("\"changed\":true");
    assertThat(get("server/pg3")).isEmpty();
  }

  @Test
  void forgetSucceedsDespiteConcurrentWalPositionUpdates() throws Exception {
    put("server/pg3", "conn=db3:5432");
    RalePg command = start("", "forget", "--node", "pg3");
    for (long lsn = 9000; command.process().isAlive(); lsn++) {
      put("position", new Position(2, lsn).encode());
    }

    assertThat(command.end().err()).isEmpty();
    assertThat(get("server/pg3")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "DONE, nothing was done, 0",
    "INVALID_CONFIGURATION, cp \"%p\" *, 1",
    "REFUSED, all fine, 1",
    "FAILED, all fine, 1"
  })
  void reloadExitCodeFollowsTheAgentsOutcomeAndNotItsMessage(
      Answer.Outcome outcome, String message, int exitCode) throws Exception {
    RalePg command = start("", "reload", "--node", "pg2");
    await("request", "reload pg2");
    answer(outcome, message);

    assertThat(command.end())
        .extracting("exitCode", "out")
        .containsExactly(exitCode, "pg2: " + message + "\n");
  }

  @Test
  void restartOfAllSkipsAServerWithoutDataAndPutsOffOneThatDoesNotStream() throws Exception {
    put("node/pg3", "state=empty");
    put("node/pg4", "state=replica tl=2 lsn=5000 replay=4000");
    RalePg command = start("", "restart", "--all");
    for (String name : List.of("pg2", "pg1", "pg4")) {
      await("request", "restart " + name);
      answer(Answer.Outcome.DONE, "PostgreSQL was restarted, and streams");
    }

    assertThat(command.end().exitCode()).isZero();
    assertThat(command.end().out()).contains("pg3 is skipped");
  }

  @Test
  void restartFailsAndClearsItsRequestIfTheTargetAgentDisappears() throws Exception {
    RalePg command = start("", "restart", "--node", "pg2");
    await("request", "restart pg2");
    try (ClusterAdmin admin = admin()) {
      assertThatThrownBy(
              () -> AgentRequests.ask(admin, ServerRequest.Verb.RELOAD, "pg1", Duration.ZERO))
          .hasMessageContaining("another request is under way (restart pg2)");
    }
    delete("node/pg2");

    assertThat(command.end().exitCode()).isEqualTo(1);
    assertThat(get("request")).isEmpty();
  }

  @Test
  void reloadWaitsForAnotherRequestButRestartGivesUpIfThePrimaryChanges() throws Exception {
    put("request", "reload pg1 7");
    RalePg reload = start("", "reload", "--node", "pg2");
    RalePg restart = start("", "restart", "--node", "pg2");
    for (RalePg each : List.of(reload, restart)) {
      Until.holds("it waits", () -> Files.readString(each.err()).contains("waiting for it"));
    }
    put("request", "done pg1 not~yet~read");
    put("primary", "pg2 i 4");
    assertThat(restart.end().err()).contains("pg1 is no longer the primary");
    assertThat(get("request")).startsWith("done pg1");

    delete("request");
    await("request", "reload pg2");
    answer(Answer.Outcome.DONE, "all fine");
    assertThat(reload.end()).extracting("exitCode", "out").containsExactly(0, "pg2: all fine\n");
  }

  @Test
  void backupWaitsItsTurnButASecondRestoreIsRefused() throws Exception {
    RalePg backup;
    try (ClusterAdmin admin = admin();
        Turn first = new Turn(admin, Turn.Subject.BACKUP);
        Turn impatient = new Turn(admin, Turn.Subject.BACKUP);
        Turn cutover = new Turn(admin, Turn.Subject.CUTOVER)) {
      first.take();
      cutover.take();
      long held = admin.configuration().turn("backup");
      impatient.take(Duration.ZERO);
      assertThat(admin.configuration().turn("backup")).isEqualTo(held);

      backup = start("", "backup", "take", "--yes");
      assertThat(run("restore", "--to", "latest", "--yes").err())
          .contains("another restore or upgrade is under way");
      Until.holds("it waits", () -> Files.readString(backup.err()).contains("waiting for another"));
      assertThat(backup.process().isAlive()).isTrue();
    }
    assertThat(backup.end().err()).contains("backups are not enabled").doesNotContain("warning");
  }

  @Test
  void restoreBeginsWhenTheTurnOfAKilledCommandExpires() throws Exception {
    String key = "pg-config/" + cluster + "/turn/cutover";
    assertThat(client.ask("PUT " + key + " 1")).startsWith("OK");
    RalePg command = start("", "restore", "--to", "latest", "--yes");
    Until.holds("it checks", () -> Files.readString(command.err()).contains("still runs"));
    assertThat(client.ask("DELETE " + key)).startsWith("OK");

    assertThat(command.end().err()).contains("backups are not enabled");
    assertThat(client.ask("GET " + key)).contains("not found");
  }

  @Test
  void interruptedRestoreNamesWhatCancelsItAndWhatOnlyFinishesIt() throws Exception {
    assertThat(run("restore", "--finish").err()).contains("no restore to finish");
    String cutover =
        "version=1 id=7f kind=restore node=pg1 method=in_place to=2026-03-01T14:30:00Z timeline=1 stanza=main repository=%s phase="
            .formatted(
                RestoreGoal.of(
                        Optional.empty(),
                        1,
                        new BackupPolicy(
                            BackupPolicy.Location.DIRECTORY, home.toString(), "main", null, 0))
                    .repository());
    put("cutover", cutover + "stopping");
    RalePg watching = start("", "restore", "--finish");
    Until.holds(
        "it watches", () -> Files.readString(watching.err()).contains("stopping the database"));
    watching.process().destroy();
    assertThat(watching.end().err())
        .contains("goes on", "overwrites", "rale-pg restore --cancel", "rale-pg restore --finish");

    put("cutover", cutover + "committed");
    assertThat(
            run(
                    "restore",
                    "--to",
                    "2026-03-01 15:30+01",
                    "--repository",
                    home.toString(),
                    "--stanza",
                    "main",
                    "--yes")
                .out())
        .contains("not replaced a second time");
    assertThat(get("cutover")).contains("id=7f", "phase=finished");
    assertThat(run("restore", "--finish").out()).contains("complete already");
  }

  @Test
  void onlyConsentLeadsFromThePlanToACutover() throws Exception {
    put("system", "71");
    put("last", "pg1");
    for (String server : List.of("pg1", "pg2")) {
      var none = ConfigurationReport.Result.NONE;
      put(
          ConfigurationReport.path(server),
          new ConfigurationReport(
                  none, none, List.of(), List.of(), List.of(), 0, List.of(), false, false, 0)
              .encode());
    }
    String restore = "restore --to latest --repository " + home;

    assertThat(obey(restore + " --dry-run --yes").out()).contains("Nothing was changed");
    assertThat(obey("upgrade --to 18 --dry-run --yes").out()).contains("Nothing was changed");
    assertThat(obey(restore).err()).contains("no answer");
    assertThat(get("cutover")).isEmpty();

    assertThat(obey(restore + " --yes").err()).contains("rale-pg restore --cancel");
    assertThat(get("cutover"))
        .contains("phase=stopping", "to=latest timeline=2")
        .doesNotContain("in_place");
  }

  /** Lets every order of a command succeed, and interrupts it if it begins a cutover. */
  private Cli.Ended obey(String line) throws Exception {
    Map<String, String> facts =
        Text.fields(
            "backup=1F bytes=9 system=71 timeline=2 highest=2 history=2 from=15 to=18 seconds=1"
                + " overwrites=false");
    RalePg command = start("", line.split(" "));
    try (ClusterAdmin admin = admin()) {
      Until.holds(
          "the command ends or begins a cutover",
          () -> {
            var reply =
                new Order.Reply(
                    admin.configuration().instructions().revision(),
                    Order.Reply.State.DONE,
                    "",
                    facts,
                    List.of());
            put(Order.Reply.path("pg1"), reply.encode());
            put(Order.Reply.path("pg2"), reply.encode());
            return !command.process().isAlive() || !get("cutover").isEmpty();
          });
    }
    command.process().destroy();
    return command.end();
  }

  @Test
  void failoverNeedsNoPrimaryARunningStandbyAndConfirmationOfWalLoss() throws Exception {
    assertThat(run("failover", "--to", "pg2", "--yes").err()).contains("Use rale-pg switchover");
    delete("primary");
    put("position", "2 9000");
    put("timeline", "3");
    assertThat(run("failover", "--to", "pg1", "--yes").err()).contains("not a running standby");
    for (String answer : List.of("", "y\n")) {
      Cli.Ended refused = start(answer, "failover", "--to", "pg2").end();
      assertThat(refused.exitCode()).isEqualTo(1);
      assertThat(refused.out()).contains("at least 4000 bytes of WAL would be lost");
    }
    assertThat(get("position")).isEqualTo("2 9000");

    RalePg command = start("yes\n", "failover", "--to", "pg2");
    await("handover", "pg2");
    assertThat(List.of(get("sync"), get("position"), get("abandoned")))
        .containsExactly("pg2 -", "2 4000", "3");
    put("primary", "pg2 i 4");
    put("node/pg2", "state=primary");
    assertThat(command.end().out()).endsWith("primary is pg2\n");
  }

  @Test
  void adoptRecordsTheNewSystemIdentifierAndResetsStoredWalPositions() throws Exception {
    Path global = Files.createDirectories(home.resolve("data/global"));
    ByteBuffer control = ByteBuffer.allocate(16).order(ByteOrder.nativeOrder()).putLong(-2);
    Files.write(global.resolve("pg_control"), control.array());
    settings += "node = pg1\ndata_directory = %s/data\nbin_directory = %s\n".formatted(home, home);
    put("system", "17");
    put("server/pg2", "conn=db2:5432 tl=2 acknowledged=9000");
    assertThat(run("adopt", "--yes").err()).contains("pg1 holds the lock");
    delete("primary");
    Cli.Ended unconfirmed = run("adopt", "--output", "json");
    assertThat(unconfirmed.exitCode()).isEqualTo(1);
    assertThat(unconfirmed.err()).contains("If it is adopted", "Type yes");
    assertThat(json(unconfirmed)).contains("\"error\":\"no answer");
    assertThat(get("system")).isEqualTo("17");

    assertThat(run("adopt", "--yes").out()).contains("rale-pg reinit");
    assertThat(List.of(get("system"), get("sync"), get("server/pg2")))
        .containsExactly("18446744073709551614", "", "conn=db2:5432 tl=0 acknowledged=0");
    assertThat(run("adopt", "--yes").err()).contains("already has the cluster's database");
  }

  @Test
  void reinitLeavesAMarkerOnlyOnAStandby() throws Exception {
    Path marker = home.resolve("standby.reinit");
    settings +=
        "node = pg1\ndata_directory = %s/standby\nbin_directory = %s\n".formatted(home, home);
    assertThat(run("reinit").exitCode()).isEqualTo(1);
    assertThat(marker).doesNotExist();

    settings += "node = pg2\n";
    assertThat(run("reinit").err()).contains("pg2 will be cloned");
    assertThat(marker).exists();
  }

  /** Returns the standard output, which must be nothing but one object. */
  private static String json(Cli.Ended ended) {
    assertThat(ended.out()).matches("\\{.*}\n");
    return ended.out();
  }

  private ClusterAdmin admin() throws Exception {
    return new ClusterAdmin(
        ClientSettings.read(Files.writeString(home.resolve(cluster + ".conf"), settings)),
        new ClusterAdmin.Listener() {
          @Override
          public void note(String text) {}

          @Override
          public void interrupted(String outcome) {}
        });
  }

  private RalePg start(String input, String... words) throws IOException {
    RalePg command = RalePg.start(home, settings, input, words);
    started.add(command);
    return command;
  }

  private Cli.Ended run(String... words) throws Exception {
    return start("", words).end();
  }

  private void await(String key, String beginning) {
    Until.holds(key + " is " + beginning, () -> get(key).startsWith(beginning));
  }

  private String get(String key) throws IOException {
    String reply = client.ask("GET pg/" + cluster + "/" + key);
    return reply.startsWith("ERROR: key not found") ? "" : reply.substring("OK: ".length());
  }

  private void answer(Answer.Outcome outcome, String message) throws Exception {
    try (ClusterAdmin admin = admin()) {
      ClusterState state = admin.state();
      write(state.request().answer(state, new Answer(outcome, message)));
    }
  }

  /** Lets the primary say in advance, for any survey, that it has no unlogged tables. */
  private void answerSurveys() throws Exception {
    String details =
        """
        {"version":1,"state":"leader","warnings":[],"inventory":{"postgres":150000,\
        "physical_slots":[],"logical_slots":[],"survey":1000000000,"unlogged_tables":[]}}\
        """;
    write(Update.NONE.put("node/pg1", get("node/pg1"), 0).put("detail/node/pg1", details, 0));
  }

  private void write(Update update) throws Exception {
    Path file = Files.writeString(home.resolve(cluster + "-agent.conf"), settings);
    try (StoreChannel channel =
        new StoreChannel(ClientSettings.read(file).store(), warning -> {})) {
      assertThat(new ClusterStore(channel, cluster).write(update)).isTrue();
    }
  }

  private void put(String key, String value) throws IOException {
    assertThat(client.ask("PUT pg/" + cluster + "/" + key + " " + value)).startsWith("OK");
  }

  private void delete(String key) throws IOException {
    assertThat(client.ask("DELETE pg/" + cluster + "/" + key)).startsWith("OK");
  }
}
