package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteOverrides;

final class InheritedLinesTest {
  private static final String OF_PRIMARY =
      "max_connections = 100\t# (change requires restart)\ndatestyle = 'iso, mdy'\n";

  private static final String CLONED =
      OF_PRIMARY + "\narchive_timeout = '60'\nmax_connections = '200'\nwork_mem = '8MB'\n";

  @Test
  void onlyLinesThatThePrimaryHadSharedAreDisabledAndOnlyOnce() {
    List<String> names = InheritedLines.names(CLONED, InheritedLines.candidates(OF_PRIMARY));
    assertThat(names).containsExactly("max_connections", "work_mem");
    SharedConfiguration united =
        new SharedConfiguration(1, 1, "", Map.of("work_mem", "8MB"), List.of())
            .with(new SiteOverrides(Map.of(), List.of(), names));

    String written = SharedBlock.withSettings(CLONED, united);

    assertThat(SharedBlock.rules(written))
        .containsExactly(
            "max_connections = 100\t# (change requires restart)",
            "datestyle = 'iso, mdy'",
            "archive_timeout = '60'",
            "work_mem = '8MB'");
    String edited = "work_mem = '1MB'\n" + written;
    assertThat(SharedBlock.withSettings(edited, united)).isEqualTo(edited);
  }

  @Test
  void blockOfAnotherStoreIsReplacedWhateverItsNumber() {
    SharedConfiguration theirs = new SharedConfiguration(9, 9, "", Map.of("jit", "off"), List.of());
    SharedConfiguration ours = new SharedConfiguration(1, 1, "", Map.of(), List.of());
    String copy = SharedBlock.withoutVersion(SharedBlock.withSettings("", theirs));

    assertThat(SharedBlock.succession(copy, ours)).isEqualTo(SharedBlock.Succession.FOLLOWS);
    assertThat(SharedBlock.withSettings(copy, ours)).doesNotContain("jit");
    assertThat(SharedBlock.rules(SharedBlock.movedToEnd(copy + "jit = on\n")))
        .containsExactly("jit = on", "jit = 'off'");
  }

  @Test
  void settingThatCannotBeSharedWasNotInherited() {
    assertThat(InheritedLines.candidates("data_directory = '/data'\njit = 'off'\n"))
        .containsExactly("jit = 'off'");
  }
}
