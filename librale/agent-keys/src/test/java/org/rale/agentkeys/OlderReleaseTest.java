package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.Successors;

/** Reads the keys that two agents of release 0.3 left after a switchover. */
class OlderReleaseTest {
  @Test
  void keysWrittenByRelease03AreReadAsHealthyCluster() throws IOException {
    ClusterState state =
        States.of(
            Files.readAllLines(Path.of("src/test/resources/postgres/keys-0.3.txt"))
                .toArray(String[]::new));

    assertThat(Diagnosis.of(state).problems()).isEmpty();
    assertThat(Successors.ready(state)).containsExactly("pg-2");
    assertThat(state.lock())
        .isEqualTo(new LockOwner("pg-1", "1d49f1541cff94c3", 4480557206661656L));
    assertThat(state.releaseCause(16)).isEqualTo(ChangeCause.SWITCHOVER);
    assertThat(PrimaryChange.parse(state.get("history/2").value()).cause().code())
        .isEqualTo(ChangeCause.Code.FIRST_START);
  }
}
