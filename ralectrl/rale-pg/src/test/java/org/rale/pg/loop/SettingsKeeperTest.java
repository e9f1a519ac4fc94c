package org.rale.pg.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.server.reload.SettingsReload;
import org.slf4j.helpers.NOPLogger;

final class SettingsKeeperTest {
  @TempDir private Path directory;
  private SharedSettings shared = SharedSettings.NONE;

  @BeforeEach
  void install() throws IOException {
    assertThat(Files.createFile(directory.resolve("postgres")).toFile().setExecutable(true))
        .isTrue();
  }

  private Path write(String... lines) throws IOException {
    return Files.writeString(
        directory.resolve("rale-pg.conf"),
        "node = a\nshared_configuration = on\nbin_directory = %s\ndata_directory = %1$s/data\n%s\n"
            .formatted(directory, String.join("\n", lines)));
  }

  private SettingsKeeper start(String... lines) throws Exception {
    return new SettingsKeeper(Settings.read(write(lines)), NOPLogger.NOP_LOGGER);
  }

  private Settings share(SettingsKeeper keeper, String changes) throws IOException {
    shared = shared.with(Text.fields(changes), 0);
    assertThat(keeper.share(shared)).isTrue();
    Files.writeString(
        directory.resolve("data.servers"),
        keeper.get().sharing().record(new Roster("7", Map.of(), shared)));
    return keeper.get();
  }

  private SettingsReload reload(SettingsKeeper keeper, String... lines) throws IOException {
    write(lines);
    return keeper.reload(_ -> Optional.empty(), _ -> {});
  }

  @Test
  void sharedValueWinsUntilItIsReset() throws Exception {
    SettingsKeeper keeper = start("pause_tolerance = 1s", "accepted_warnings = bad_pages");
    Settings settings =
        share(keeper, "pause_tolerance=4s slot_timeout=60s accepted_warnings=slot_stalled:x");

    assertThat(settings.policy().pauseToleranceMs()).isEqualTo(4000);
    assertThat(settings.ofCluster().values())
        .containsEntry("slot_timeout", "60s")
        .containsEntry("accepted_warnings", "bad_pages, slot_stalled:x");
    assertThat(settings.sharingReport().file()).containsEntry("pause_tolerance", "1s");
    assertThat(settings.sharingProblems()).isEmpty();
    assertThat(keeper.share(shared)).isFalse();
    assertThat(share(keeper, "pause_tolerance=").policy().pauseToleranceMs()).isEqualTo(1000);
  }

  @Test
  void unusableValueLeavesTheLastOneInForceAlsoAfterARestart() throws Exception {
    SettingsKeeper keeper = start("failover = fast");
    share(keeper, "pause_tolerance=2s synchronous_mode=strict");
    Settings running =
        share(
            keeper, "pause_tolerance=9s synchronous_mode=off stall_timeout=3s slot_size=nonsense");

    for (Settings settings : List.of(running, start("failover = fast").get())) {
      assertThat(settings.policy().pauseToleranceMs()).isEqualTo(2000);
      assertThat(settings.policy().mode()).isEqualTo(Policy.Mode.STRICT);
      assertThat(settings.policy().stallTimeoutMs()).isEqualTo(3000);
      assertThat(settings.sharingReport().unused())
          .containsExactly("synchronous_mode", "pause_tolerance", "slot_size");
      assertThat(settings.sharingProblems()).hasSize(3);
    }
    assertThat(reload(keeper, "failover = fast").accepted()).isTrue();
    assertThat(share(keeper, "failover=lease").policy().mode()).isEqualTo(Policy.Mode.OFF);
  }

  @Test
  void agentStartsWithAFileThatTheLastValuesNoLongerFit() throws Exception {
    share(start(), "pause_tolerance=5s synchronous_mode=strict");
    Settings settings = start("ttl = 6").get();

    assertThat(settings.policy().mode()).isEqualTo(Policy.Mode.STRICT);
    assertThat(settings.sharingReport().unused()).containsExactly("pause_tolerance");
  }

  @Test
  void sharedFailoverLeavesTheHealthPortAlone() throws Exception {
    Policy lease = share(start("failover = fast"), "failover=lease").policy();
    Policy fast = share(start(), "failover=fast").policy();

    assertThat(List.of(lease.fast(), fast.fast())).containsExactly(false, true);
    assertThat(List.of(lease.traits().httpPort(), fast.traits().httpPort()))
        .containsExactly(8008L, 0L);
  }

  @Test
  void reloadNamesOnlyAnEditThatIsHidden() throws Exception {
    SettingsKeeper keeper = start("pause_tolerance = 1s");
    share(keeper, "pause_tolerance=4s synchronous_mode=strict accepted_warnings=bad_pages");

    assertThat(
            reload(keeper, "pause_tolerance = 1000", "accepted_warnings = slot_stalled").message())
        .doesNotContain("warning");
    assertThat(reload(keeper, "pause_tolerance = 2s").message())
        .contains("the edit of pause_tolerance has no effect");
    assertThat(keeper.get().policy().pauseToleranceMs()).isEqualTo(4000);
    assertThat(reload(keeper, "pause_tolerance = 4s").message()).doesNotContain("warning");
    assertThat(reload(keeper, "synchronous_mode = on").message())
        .contains("the edit of synchronous_mode")
        .doesNotContain("pause_tolerance");
  }

  @Test
  void editThatWouldDisplaceASharedValueIsRefused() throws Exception {
    SettingsKeeper keeper = start();
    share(keeper, "synchronous_mode=off");

    assertThat(reload(keeper, "failover = fast").message())
        .contains("the shared synchronous_mode cannot be used");
    assertThat(keeper.get().policy().mode()).isEqualTo(Policy.Mode.OFF);
  }

  @Test
  void reviewSeesTheSharedValuesAndCanRefuse() throws Exception {
    SettingsKeeper keeper = start();
    share(keeper, "synchronous_mode=strict");
    write("may_lead = off");

    assertThat(keeper.reload(next -> Optional.of(next.policy().mode().word()), _ -> {}).message())
        .endsWith("refused: strict");
    assertThat(keeper.get().policy().mayLead()).isTrue();
  }

  @Test
  void sharedWarningsMustNotDisplaceTheFilesFromTheReport() throws Exception {
    String many =
        IntStream.range(0, 60)
            .mapToObj(each -> "slot_stalled:slot" + each)
            .collect(Collectors.joining(","));
    SettingsKeeper keeper = start("accepted_warnings = " + many);

    assertThat(share(keeper, "stand_in=off").sharingReport().unused()).isEmpty();
    assertThat(share(keeper, "accepted_warnings=bad_pages").sharingReport().unused())
        .containsExactly("accepted_warnings");
  }

  @Test
  void serverCanReturnToItsFileAndBack() throws Exception {
    SettingsKeeper keeper = start();
    share(keeper, "synchronous_mode=strict pause_tolerance=9s");

    assertThat(reload(keeper, "shared_configuration = off").settings().policy().mode())
        .isEqualTo(Policy.Mode.ON);
    assertThat(keeper.get().sharingReport()).isNull();
    assertThat(keeper.get().sharingProblems()).isEmpty();
    assertThat(reload(keeper).settings().policy().mode()).isEqualTo(Policy.Mode.STRICT);
  }

  @Test
  void changeDuringAReloadIsKept() throws Exception {
    SettingsKeeper keeper = start();
    write("priority = 5");
    Policy policy =
        keeper
            .reload(
                _ -> Optional.empty(),
                _ -> keeper.share(shared.with(Map.of("synchronous_mode", "strict"), 0)))
            .settings()
            .policy();

    assertThat(policy.mode()).isEqualTo(Policy.Mode.STRICT);
    assertThat(policy.traits().priority()).isEqualTo(5);
  }

  @Test
  void onlyAModeThatTheFileNamesCanBeStricter() throws Exception {
    assertThat(share(start("synchronous_mode = strict"), "synchronous_mode=on").sharingProblems())
        .singleElement()
        .satisfies(
            problem -> assertThat(problem.hint()).contains("config set synchronous_mode=strict"));
    assertThat(start("synchronous_mode = on").get().sharingProblems()).isEmpty();
    assertThat(
            start(
                    "synchronous_mode = strict",
                    "accepted_warnings = agent_setting_differs:synchronous_mode")
                .get()
                .sharingProblems())
        .isEmpty();
    assertThat(share(start(), "synchronous_mode=off").sharingProblems()).isEmpty();
  }
}
