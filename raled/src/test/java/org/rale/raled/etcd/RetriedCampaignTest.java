package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.bytes.Bytes;
import org.rale.raled.etcd.proto.CampaignRequest;
import org.rale.raled.etcd.proto.CampaignResponse;
import org.rale.raled.etcd.proto.ElectionGrpc;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.request.Request;
import org.rale.request.Response;

/** Two calls with one lease, as when a client gives up at one node and asks another. */
@Timeout(60)
class RetriedCampaignTest {
  private record Delayed(Request request, Consumer<Response> reply) {}

  @TempDir Path directory;
  private LiveNode node;
  private String held;
  private long lease;
  private String key;

  @BeforeEach
  void start() throws Exception {
    node = new LiveNode(directory);
    held = campaign(lease(), "holder").get().getLeader().getKey().toStringUtf8();
    lease = lease();
    key = "name/" + Long.toHexString(lease);
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
  }

  private long lease() {
    return LeaseGrpc.newBlockingStub(node.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
        .getID();
  }

  private ListenableFuture<CampaignResponse> campaign(long on, String value) {
    return ElectionGrpc.newFutureStub(node.channel)
        .campaign(
            CampaignRequest.newBuilder()
                .setName(ByteString.copyFromUtf8("name"))
                .setLease(on)
                .setValue(ByteString.copyFromUtf8(value))
                .build());
  }

  /** Waits until the key has this value, and returns it with its revisions. */
  private Response.Value awaitValue(String value) throws InterruptedException {
    while (true) {
      Response now = node.carryOut(new Request.Get(Bytes.utf8(key), false));
      if (now instanceof Response.Value found && found.value().equals(Bytes.utf8(value))) {
        return found;
      }
      node.command(
          "WAIT %s %d 20000"
              .formatted(key, now instanceof Response.Value other ? other.revision() : 0));
    }
  }

  /** Returns when the server has dealt with all that has reached this connection's event loop. */
  private void drain() {
    lease();
  }

  @Test
  void latePutOfCanceledCampaignDoesNotOverwriteTheKeyOfItsRetry() throws Exception {
    CompletableFuture<Delayed> stalled = new CompletableFuture<>();
    node.divert(
        Request.Change.class::isInstance,
        (request, ms, reply) -> stalled.complete(new Delayed(request, reply)));
    ListenableFuture<CampaignResponse> abandoned = campaign(lease, "abandoned");
    Delayed late = stalled.get();
    node.divertNothing();
    abandoned.cancel(true);
    ListenableFuture<CampaignResponse> retry = campaign(lease, "retry");
    Response.Value waiting = awaitValue("retry");

    late.reply().accept(node.carryOut(late.request()));
    drain();
    drain();

    assertThat(node.carryOut(new Request.Get(Bytes.utf8(key), false))).isEqualTo(waiting);
    node.command("DELETE " + held);
    assertThat(retry.get().getLeader().getRev()).isEqualTo(waiting.createdRevision());
  }

  @Test
  void retriedCampaignRestoresKeyDeletedByAbandonedCall() throws Exception {
    ListenableFuture<CampaignResponse> retry = campaign(lease, "retry");
    awaitValue("retry");
    ListenableFuture<CampaignResponse> abandoned = campaign(lease, "abandoned");
    awaitValue("abandoned");

    abandoned.cancel(true);

    Response.Value again = awaitValue("retry");
    node.command("DELETE " + held);
    assertThat(retry.get().getLeader().getRev()).isEqualTo(again.createdRevision());
  }

  @Test
  void keyIsDeletedWhenBothCampaignsAreCanceled() throws Exception {
    ListenableFuture<CampaignResponse> first = campaign(lease, "first");
    awaitValue("first");
    ListenableFuture<CampaignResponse> second = campaign(lease, "second");
    long revision = awaitValue("second").revision();

    first.cancel(true);
    second.cancel(true);

    assertThat(node.command("WAIT " + key + " " + revision + " 20000")).contains("key not found");
  }

  @Test
  void campaignFailsIfAnotherClientDeletesItsKey() throws Exception {
    ListenableFuture<CampaignResponse> waiting = campaign(lease, "waiting");
    awaitValue("waiting");

    node.command("DELETE " + key);

    assertThatThrownBy(waiting::get).hasMessageContaining("the key was deleted");
  }

  @Test
  void laggingCampaignDoesNotRecreateAReleasedKey() throws Exception {
    CompletableFuture<Delayed> stalled = new CompletableFuture<>();
    node.divert(
        Request.Watch.class::isInstance,
        (request, ms, reply) -> stalled.complete(new Delayed(request, reply)));
    ListenableFuture<CampaignResponse> lagging = campaign(lease, "lagging");
    Delayed late = stalled.get();
    node.divertNothing();
    node.command("DELETE " + held);
    campaign(lease, "retry").get();
    node.command("DELETE " + key);

    late.reply().accept(node.carryOut(late.request()));

    assertThatThrownBy(lagging::get).hasMessageContaining("the key was deleted");
    assertThat(node.command("GET " + key)).contains("key not found");
  }
}
