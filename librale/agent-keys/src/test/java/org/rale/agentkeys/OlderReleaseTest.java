package org.rale.agentkeys;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.diagnosis.Diagnosis;
import org.rale.agentkeys.diagnosis.Successors;

/** Reads the keys that two agents of release 0.3 left after a switchover, and their messages. */
class OlderReleaseTest {
  private static ClusterState kept(String... changes) throws IOException {
    List<String> keys =
        new ArrayList<>(Files.readAllLines(Path.of("src/test/resources/postgres/keys-0.3.txt")));
    keys.addAll(List.of(changes));
    return States.of(keys.toArray(String[]::new));
  }

  @Test
  void keysWrittenByRelease03AreReadAsHealthyCluster() throws IOException {
    ClusterState state = kept();

    assertThat(Diagnosis.of(state).problems()).isEmpty();
    assertThat(Successors.ready(state)).containsExactly("pg-2");
    assertThat(state.lock())
        .isEqualTo(new LockOwner("pg-1", "1d49f1541cff94c3", 4480557206661656L));
    assertThat(state.releaseCause(16)).isEqualTo(ChangeCause.SWITCHOVER);
    assertThat(PrimaryChange.parse(state.get("history/2").value()).cause().code())
        .isEqualTo(ChangeCause.Code.FIRST_START);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "PostgreSQL~was~restarted,~and~streams | DONE",
        "nothing~was~done:~the~cluster~is~in~maintenance | REFUSED",
        "PostgreSQL~was~stopped,~and~nothing~was~done~after~that | FAILED",
        "PostgreSQL~rejected~pg_hba.conf:9 | INVALID_CONFIGURATION",
        "PostgreSQL's~configuration~was~reloaded,~but~not~rale-pg's | INVALID_CONFIGURATION"
      })
  void derivesRequestOutcomesFromLegacyAnswers(String message, Answer.Outcome outcome)
      throws IOException {
    ServerRequest request = new ServerRequest(ServerRequest.Verb.RELOAD, "pg-2", 1);

    assertThat(request.answerIn(kept("request=done pg-2 " + message)).outcome()).isEqualTo(outcome);
  }
}
