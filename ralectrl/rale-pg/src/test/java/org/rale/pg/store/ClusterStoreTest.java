package org.rale.pg.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rale.pg.config.StoreSettings;
import org.rale.postgres.ClusterState;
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
