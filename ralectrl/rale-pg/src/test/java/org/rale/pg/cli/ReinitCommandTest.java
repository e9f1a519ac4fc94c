package org.rale.pg.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.admin.Reinit;
import org.rale.pg.config.Settings;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.rules.model.Consent;

final class ReinitCommandTest {
  @ParameterizedTest
  @CsvSource({
    "primary, '', a clone of b.",
    "primary, clone_command = snapshot, the copy that clone_command makes",
    "20260101-020000F, '', the backup 20260101-020000F and"
  })
  void planNamesTheRealSource(String source, String setting, String expected, @TempDir Path home)
      throws Exception {
    Path file =
        Files.writeString(
            PlainFiles.host(home).settings().file(), setting, StandardOpenOption.APPEND);
    ClusterState state =
        new ClusterState(Map.of(Key.PRIMARY.path(), new StoredValue(1, "b")), null);
    var plan =
        new Reinit.Plan(new Consent.ToReinit(1, false), new ReinitRequest.Terms(source, false));

    assertThat(ReinitCommand.steps(Settings.read(file), state, plan).get(0))
        .contains("overwrite its data with " + expected);
  }

  @ParameterizedTest
  @CsvSource({"'', 0", "clone_command = snapshot, 1"})
  void plansSayWhatIsKnownOfACloneCommand(String setting, int mentions, @TempDir Path home)
      throws Exception {
    Settings local =
        Settings.read(
            Files.writeString(
                PlainFiles.host(home).settings().file(), setting, StandardOpenOption.APPEND));
    var plan =
        new Reinit.Plan(new Consent.ToReinit(1, false), new ReinitRequest.Terms("primary", false));

    for (List<String> steps :
        List.of(
            ReinitCommand.stepsBeside(local),
            ReinitCommand.steps(local, ClusterState.EMPTY, plan))) {
      assertThat(steps).filteredOn(step -> step.contains("primary instead")).hasSize(mentions);
      assertThat(steps).filteredOn(step -> step.contains("cannot know")).hasSize(mentions);
    }
  }
}
