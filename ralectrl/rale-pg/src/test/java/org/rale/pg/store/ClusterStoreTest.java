package org.rale.pg.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.ClusterState;
import org.rale.pg.config.StoreSettings;
import org.rale.ralectrl.FakeServer;

@Timeout(60)
class ClusterStoreTest {
  private volatile long revision = 5;
  private volatile String value = "a";
  private volatile boolean down;

  /** Every key has the same value, and one reply serves both KEYS and TXN. */
  private void serve(FakeServer.Peer peer) throws IOException {
    while (peer.read() != null && !down) {
      String got =
          "{'command':'GET','found':true,'revision':1,'created_revision':1,'version':1,'value':'%s'}"
              .formatted(value);
      String results =
          String.join(",", Collections.nCopies(ClusterState.paths(List.of()).size(), got));
      peer.write(
          "{'status':'ok','revision':%d,'keys':[],'truncated':false,'succeeded':true,'results':[%s]}\n"
              .formatted(revision, results)
              .replace('\'', '"'));
    }
  }

  /** The details of the key request are later than it in this many reads. */
  @ParameterizedTest
  @CsvSource({"0, 1, false", "2, 3, false", "99, 5, true"})
  void stateIsReadAgainWhileDetailsAreLaterThanTheirKey(int torn, int reads, boolean staysTorn)
      throws Exception {
    List<String> paths = ClusterState.paths(List.of());
    AtomicInteger count = new AtomicInteger();
    FakeServer.Conduct script =
        peer -> {
          for (String line = peer.read(); line != null; line = peer.read()) {
            boolean later = line.contains("TXN") && count.incrementAndGet() <= torn;
            String results =
                paths.stream()
                    .map(path -> later && path.equals("detail/request") ? 2 : 1)
                    .map(
                        "{'command':'GET','found':true,'revision':%d,'created_revision':1,'version':1,'value':'a'}"
                            ::formatted)
                    .collect(Collectors.joining(","));
            peer.write(
                "{'status':'ok','revision':5,'keys':[],'truncated':false,'succeeded':true,'results':[%s]}\n"
                    .formatted(results)
                    .replace('\'', '"'));
          }
        };
    try (FakeServer raled = FakeServer.tcp(script);
        StoreChannel channel =
            new StoreChannel(
                new StoreSettings(List.of(raled.address()), null, null), warning -> {})) {
      assertThat(new ClusterStore(channel, "main").read().hasLaterDetails()).isEqualTo(staysTorn);
      assertThat(count).hasValue(reads);
    }
  }

  @Test
  void cachedClusterStateIsReusedOnlyIfRevisionAndConnectionAreUnchanged() throws Exception {
    try (FakeServer raled = FakeServer.tcp(this::serve);
        StoreChannel channel =
            new StoreChannel(
                new StoreSettings(List.of(raled.address()), null, null), warning -> {})) {
      ClusterStore store = new ClusterStore(channel, "main");
      assertThat(store.read().system()).isEqualTo("a");
      int requests = raled.requests().size();
      assertThat(store.read().system()).isEqualTo("a");
      assertThat(raled.requests()).hasSize(requests + 1);

      value = "b";
      revision = 6;
      assertThat(store.read().system()).isEqualTo("b");

      down = true;
      assertThatThrownBy(store::read).hasMessageContaining("no raled answers");

      value = "restored";
      down = false;
      assertThat(store.read().system()).isEqualTo("restored");
    }
  }
}
