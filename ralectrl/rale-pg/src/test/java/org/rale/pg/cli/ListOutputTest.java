package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Cause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.diagnosis.Causes;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.pg.admin.ClusterHistory;

/**
 * Each file NAME.store has the members and keys of a real cluster in the laboratory during that
 * fault, with the machines renamed. {@code -Drale.list.rewrite=true} rewrites the expected
 * NAME.txt.
 */
class ListOutputTest {
  private static final Path DIRECTORY = Path.of("src/test/resources/list");

  private static String recorded(String name) throws IOException {
    return Files.readString(DIRECTORY.resolve(name + ".store"));
  }

  private static String list(String recorded) {
    return list(recorded, new Screen(false, Map.of()));
  }

  private static String list(String recorded, Screen screen) {
    Instant now = Instant.EPOCH;
    List<StoreNodes.Node> nodes = new ArrayList<>();
    Map<String, StoredValue> keys = new HashMap<>();
    for (String line : recorded.split("\n")) {
      String[] words = line.split(" ");
      switch (words[0]) {
        case "time" -> now = Instant.ofEpochMilli(Long.parseLong(words[1]));
        case "raled" ->
            nodes.add(
                new StoreNodes.Node(
                    words[1],
                    Address.parse(words[2]),
                    true,
                    words[3].equals("online"),
                    Long.parseLong(words[4])));
        default ->
            keys.put(
                words[1],
                StoredValue.read(words[1], Long.parseLong(words[2]), line.split(" ", 4)[3]));
      }
    }
    ClusterState state = new ClusterState(keys, null);
    keys.keySet().removeIf(path -> !path.startsWith(ClusterState.HISTORY));
    StoreNodes store = new StoreNodes(nodes, lost -> StoreNodes.replacementByToken("pg2", lost));
    new ListOutput(screen, "main", store, now)
        .show(state, new ClusterHistory(PrimaryChange.ordered(keys.values()), List.of()));
    return screen.toString();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "healthy",
        "dead-machine",
        "stopped-agent",
        "no-primary",
        "lost-repository",
        "full-disk",
        "missing-library"
      })
  void oneFaultIsOneFindingOn80Columns(String name) throws IOException {
    String output = list(recorded(name));
    Path expected = DIRECTORY.resolve(name + ".txt");
    if (Boolean.getBoolean("rale.list.rewrite")) {
      Files.writeString(expected, output);
    }

    assertThat(output).isEqualTo(Files.readString(expected));
    assertThat(output.lines())
        .allMatch(line -> line.length() <= 80)
        .filteredOn(line -> line.matches("(WARNING|CRITICAL) .*"))
        .hasSize(name.equals("healthy") ? 0 : 1);
  }

  @Test
  void slotsOfOtherClientsFollowTheServers() throws IOException {
    String slots =
        """
        "physical_slots":["barman","far"],"slot_positions":{"barman":1,"far":1},\
        "failover_slots":[],"invalid_slots":[],"slot_clients":["streaming 0","stalled 2048"]\
        """;

    assertThat(list(recorded("healthy").replace("\"physical_slots\":[]", slots)))
        .contains("needs attention", "slot_stalled:far")
        .contains(
            """

            Slot    State         Lag
            barman  streaming     0 B
            far     stalled    2.0 kB

            """);
  }

  @Test
  void halfFinishedReplacementIsOneCauseWithTheCommandsThatFinishIt() {
    StoreNodes store =
        new StoreNodes(
            Stream.of("pg1", "witness")
                .map(name -> new StoreNodes.Node(name, new Address(name, 7401), true, true, 0))
                .toList(),
            lost -> StoreNodes.replacementByToken("pg1", lost));
    ClusterState state =
        new ClusterState(
            Map.of(
                "primary",
                new StoredValue(1, "pg1 a 1"),
                "node/pg1",
                new StoredValue(1, "id=a state=primary tl=1 lsn=9"),
                "server/pg2",
                new StoredValue(1, "conn=pg2:5432")),
            null);
    List<Problem> problems = new ArrayList<>(Diagnosis.of(state).problems());
    problems.add(store.tooFewVoters().orElseThrow().about("pg1"));

    List<Cause> causes = Causes.of(state, problems, store);
    assertThat(causes).hasSize(1);
    assertThat(causes.get(0).consequences())
        .contains("The store has only two voters, and cannot lose either.");
    assertThat(causes.get(0).remedy())
        .flatMap(Cause.Step::commands)
        .startsWith(
            "ralectrl TOKEN",
            "ralectrl JOIN - --name pg2 --replace pg2 <<<'TOKEN'",
            "rale-pg setup");
  }

  @Test
  void manualShowsTheRealOutput() throws IOException {
    // The README's commands enable no backups.
    String afterSetup =
        recorded("healthy")
            .replaceAll("(?m)^key (last-backup|archived|archive-backlog) .*\n", "")
            .replace("\"unarchived_seconds\":0,", "");
    assertThat(Path.of("../../README.md")).content().contains(list(afterSetup));
    assertThat(Path.of("../../docs/repair/DIAGNOSIS.md"))
        .content()
        .contains(list(recorded("dead-machine")));
  }

  @Test
  void colorNeedsATerminalAndYieldsToNoColor() throws IOException {
    String store = recorded("no-primary");
    String colored = list(store, new Screen(true, Map.of("NO_COLOR", "")));

    assertThat(colored).contains("\u001b[1;31mCRITICAL\u001b[0m");
    assertThat(
            List.of(
                colored.replaceAll("\u001b\\[[0-9;]+m", ""),
                list(store, new Screen(true, Map.of("NO_COLOR", "1"))),
                list(store, new Screen(true, Map.of("TERM", "dumb")))))
        .containsOnly(list(store));
  }

  @Test
  void addressesAreLeftOutIfTheyWouldNotFit() throws IOException {
    assertThat(list(recorded("healthy").replace("10.0.0.1", "db1.production.eu-west.example.com")))
        .contains("Server  Role")
        .doesNotContain("example.com");
  }

  @Test
  void asynchronousClusterIsNotPromisedALosslessFailover() throws IOException {
    assertThat(list(recorded("healthy").replaceAll("key sync .*\n", "")).replace('\n', ' '))
        .contains("could lose the latest commits");
  }

  @Test
  void standbyInModeOffEndsThePromiseEvenIfTheDifferenceIsAccepted() throws IOException {
    String store =
        recorded("healthy")
            .replaceAll("(detail/node/pg2 .*\"synchronous_mode\":)\"on\"", "$1\"off\"")
            .replace(
                "\"accepted_warnings\":\"\"", "\"accepted_warnings\":\"agent_setting_differs\"");

    assertThat(list(store).replace('\n', ' ')).contains("could lose the latest commits");
  }

  @Test
  void offlineWitnessIsAWarningBeforeAnyAgentReportsIt() throws IOException {
    assertThat(list(recorded("healthy").replace("3:7401 online", "3:7401 offline")))
        .contains("needs attention", "WARNING   raled on witness", "systemctl start raled");
  }

  @Test
  void derivedToleranceIsExplainedButAChosenOneIsNot() throws IOException {
    String raised = recorded("healthy").replace("tolerance=300", "tolerance=5000");
    String key = "key pause-risks 400 version=1 risks=feed:0,unlogged-tables:0\n";

    assertThat(list(raised + key).replaceAll("\\s+", " "))
        .contains(
            "is healthy",
            "lose no row of a logged table.",
            "a failover would lose the slot feed and the rows of unlogged tables, so the agents"
                + " wait out pauses of up to 5 s; for a failover in about a second, set"
                + " pause_tolerance = 300ms");
    assertThat(list(raised.replace(" fast=1", "") + key).replaceAll("\\s+", " "))
        .contains("pauses of up to 5 s")
        .doesNotContain("about a second");
    assertThat(list(raised.replace("\"300ms\"", "\"5s\"") + key)).doesNotContain("Note");
    assertThat(list(recorded("healthy") + key)).doesNotContain("Note");
    assertThat(list(raised)).doesNotContain("Note");
  }
}
