package org.rale.pg.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.rale.client.connection.Deadline;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.rules.model.AgentInput.Witnessed;
import org.rale.ralectrl.FakeServer;

@Timeout(60)
@EnabledOnOs(OS.LINUX)
class WitnessConnectionsTest {
  private static FakeServer.Conduct seeing(String reached, String unreached, String skipped) {
    return FakeServer.replying(
        "{'status':'ok','reached':[%s],'unreached':[%s],'skipped':[%s]}"
            .formatted(reached, unreached, skipped)
            .replace('\'', '"'));
  }

  /** No interface has this address, so it counts as another machine. */
  private static FakeServer remote(FakeServer.Conduct conduct) throws IOException {
    return FakeServer.tcp(InetAddress.getByAddress(new byte[] {127, 0, 0, 2}), conduct);
  }

  private static Witnessed ask(FakeServer... servers) throws InterruptedException {
    List<String> endpoints =
        Stream.of(servers).map(server -> server.host() + ":" + server.port()).toList();
    try (StoreChannel channel =
            new StoreChannel(new StoreSettings(endpoints, null, null), warning -> {});
        WitnessConnections witnesses = new WitnessConnections(channel, "main")) {
      return witnesses.ask("a", Deadline.in(Duration.ofSeconds(30)));
    }
  }

  @Test
  void serverCountsAsReachableIfAnyWitnessReachesIt() throws Exception {
    try (FakeServer first = remote(seeing("'a'", "'c'", "'b'"));
        FakeServer second = remote(seeing("'b'", "'a'", "'c'"))) {
      assertThat(ask(first, second)).isEqualTo(new Witnessed(Set.of("a", "b"), Set.of("c"), 1));
    }
  }

  @Test
  void localOutdatedAndSilentNodesDoNotCountAsWitnesses() throws Exception {
    try (FakeServer local = FakeServer.tcp(seeing("'a'", "'b'", ""));
        FakeServer old = remote(FakeServer.failing("UNKNOWN_COMMAND", "no"));
        FakeServer silent = remote(FakeServer.silent())) {
      assertThat(ask(local, old, silent)).isEqualTo(new Witnessed(Set.of(), Set.of(), 0));
      assertThat(local.requests()).isEmpty();
    }
  }
}
