package org.rale.pg.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Update;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnResult;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.store.ClusterStore;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/** The order of an exchange, and what each failure in it yields. */
class StoreThreadsTest {
  private static final Update UPDATE = Update.NONE.put(Key.LAST, "pg1");

  private final List<String> steps = new ArrayList<>();

  private AgentInput exchange(long lease, String failingStep, ErrorCode code) {
    ClusterStore.Channel channel =
        request -> {
          Response response = reply(request);
          if (steps.get(steps.size() - 1).equals(failingStep)) {
            throw Failure.of(ExitCode.FAILED, code, failingStep + " failed", List.of(), null);
          }
          return response;
        };
    return StoreThreads.exchange(
        new ClusterStore(channel, "main"), new Action.Exchange(lease, true, UPDATE), 10_000);
  }

  private Response reply(Request request) {
    if (request instanceof Request.Keys) {
      return new Response.KeyList(List.of(), false, 1);
    } else if (!(request instanceof Request.Change change)) {
      steps.add("renew");
      return new Response.LeaseKept(3, 8000);
    } else if (change.command() instanceof StoreCommand.Txn) {
      steps.add(request.isRead() ? "read" : "write");
      TxnResult absent = new TxnResult.Got(0, 0, 0, null);
      return new Response.Txn(
          true, 1, Collections.nCopies(ClusterState.paths(List.of()).size(), absent));
    }
    steps.add("grant");
    return new Response.LeaseGranted(4, 10_000);
  }

  @Test
  void storeExchangeWritesThenRenewsTheLeaseThenReads() {
    assertThat(exchange(3, "", ErrorCode.INTERNAL))
        .extracting("lease", "ttlMs", "written", "writeError")
        .containsExactly(3L, 8000L, true, "");
    assertThat(steps).containsExactly("write", "renew", "read");
  }

  @Test
  void storeExchangeReturnsNewlyGrantedLeaseEvenIfItsWriteFails() {
    assertThat(exchange(0, "write", ErrorCode.STORE_FULL))
        .extracting("lease", "ttlMs", "written", "writeError")
        .containsExactly(4L, 10_000L, false, "write failed");
  }

  @Test
  void exchangeWithoutRenewalOnlyReadsAndReportsNoTtl() {
    AgentInput result =
        StoreThreads.exchange(
            new ClusterStore(this::reply, "main"), new Action.Exchange(3, false, null), 10_000);

    assertThat(result).extracting("lease", "ttlMs").containsExactly(3L, 0L);
    assertThat(steps).containsExactly("read");
  }

  @Test
  void onlyLeaseNotFoundIsTreatedAsLeaseExpiry() {
    assertThat(exchange(3, "renew", ErrorCode.LEASE_NOT_FOUND))
        .isEqualTo(new AgentInput.LeaseEnded());
    assertThat(exchange(3, "renew", ErrorCode.NO_LEADER))
        .isEqualTo(new AgentInput.StoreFailed("renew failed"));
    assertThat(exchange(3, "read", ErrorCode.NO_LEADER))
        .isEqualTo(new AgentInput.StoreFailed("read failed"));
  }
}
