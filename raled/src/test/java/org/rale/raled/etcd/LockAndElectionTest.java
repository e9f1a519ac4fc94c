package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.raled.etcd.proto.CampaignRequest;
import org.rale.raled.etcd.proto.CampaignResponse;
import org.rale.raled.etcd.proto.ElectionGrpc;
import org.rale.raled.etcd.proto.LeaderRequest;
import org.rale.raled.etcd.proto.LeaderResponse;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.LockGrpc;
import org.rale.raled.etcd.proto.LockRequest;
import org.rale.raled.etcd.proto.LockResponse;
import org.rale.raled.etcd.proto.ProclaimRequest;
import org.rale.raled.etcd.proto.ResignRequest;
import org.rale.raled.etcd.proto.UnlockRequest;
import org.rale.request.Request;
import org.rale.request.Response;

/** Locks and elections. */
class LockAndElectionTest extends LiveNodeFixture {
  private static final int PATIENCE_S = 20;
  private static final ByteString NAME = ByteString.copyFromUtf8("name");

  private long lease() {
    return LeaseGrpc.newBlockingStub(node.channel)
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build())
        .getID();
  }

  private ListenableFuture<LockResponse> lock(long lease) {
    return LockGrpc.newFutureStub(node.channel)
        .lock(LockRequest.newBuilder().setName(NAME).setLease(lease).build());
  }

  /** Waits until a client has its key under the name. */
  private void awaitContender(long lease) throws InterruptedException {
    assertThat(node.command("WAIT name/" + Long.toHexString(lease) + " 0 20000")).startsWith("OK");
  }

  @Test
  void aLockIsHeldUntilItIsReleased() throws Exception {
    long first = lease();
    ByteString key = lock(first).get(PATIENCE_S, TimeUnit.SECONDS).getKey();
    assertThat(key.toStringUtf8()).isEqualTo("name/" + Long.toHexString(first));
    assertThat(lock(first).get(PATIENCE_S, TimeUnit.SECONDS).getKey())
        .as("the same client again")
        .isEqualTo(key);
    long second = lease();
    ListenableFuture<LockResponse> waits = lock(second);
    awaitContender(second);
    assertThat(waits.isDone()).isFalse();
    LockGrpc.newBlockingStub(node.channel).unlock(UnlockRequest.newBuilder().setKey(key).build());
    assertThat(waits.get(PATIENCE_S, TimeUnit.SECONDS).getKey().toStringUtf8())
        .isEqualTo("name/" + Long.toHexString(second));
  }

  @Test
  void canceledLockWaiterIsRemovedAndTheNextWaiterGetsTheLock() throws Exception {
    ByteString key = lock(lease()).get(PATIENCE_S, TimeUnit.SECONDS).getKey();
    long second = lease();
    ListenableFuture<LockResponse> leaves = lock(second);
    awaitContender(second);
    long third = lease();
    ListenableFuture<LockResponse> waits = lock(third);
    awaitContender(third);
    leaves.cancel(true);
    LockGrpc.newBlockingStub(node.channel).unlock(UnlockRequest.newBuilder().setKey(key).build());
    waits.get(PATIENCE_S, TimeUnit.SECONDS);
    assertThat(node.command("GET name/" + Long.toHexString(second))).contains("key not found");
  }

  @Test
  void aQueueGetsTheLockInOrderAndEachWaiterChecksOnce() throws Exception {
    AtomicInteger checks = new AtomicInteger();
    node.observe(request -> {
      // The node's own probes have no conditions.
      if (request instanceof Request.Read read && !read.txn().compares().isEmpty()) {
        checks.incrementAndGet();
      }
    });
    List<ListenableFuture<LockResponse>> queue = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      long lease = lease();
      queue.add(lock(lease));
      awaitContender(lease);
    }

    while (!queue.isEmpty()) {
      ByteString key = queue.remove(0).get(PATIENCE_S, TimeUnit.SECONDS).getKey();
      assertThat(queue).noneMatch(ListenableFuture::isDone);
      node.command("DELETE " + key.toStringUtf8());
    }

    assertThat(checks).hasValue(20);
  }

  @Test
  void waiterDoesNotTakeTheEndOfALaterWaiterForThatOfTheHolder() throws Exception {
    ByteString key = lock(lease()).get(PATIENCE_S, TimeUnit.SECONDS).getKey();
    BlockingQueue<Request> watches = new LinkedBlockingQueue<>();
    node.observe(request -> {
      if (request instanceof Request.Watch) {
        watches.add(request);
      }
    });
    ListenableFuture<LockResponse> waits = lock(lease());
    watches.take();

    node.command("PUT name/later x");
    watches.take();
    node.command("DELETE name/later");
    watches.take();

    assertThat(waits.isDone()).isFalse();
    node.command("DELETE " + key.toStringUtf8());
    waits.get(PATIENCE_S, TimeUnit.SECONDS);
  }

  @Test
  void lockWaiterThatLosesPermissionFailsAndItsKeyIsDeleted() throws Exception {
    lock(lease()).get(PATIENCE_S, TimeUnit.SECONDS);
    long second = lease();
    ListenableFuture<LockResponse> waits = lock(second);
    awaitContender(second);
    String key = "name/" + Long.toHexString(second);
    long revision =
        ((Response.Value) node.carryOut(new Request.Get(Bytes.utf8(key), false))).revision();
    node.server.access.require(true);
    node.command("PUT name/z wakes it");
    assertThat(waits).failsWithin(PATIENCE_S, TimeUnit.SECONDS);
    assertThat(node.command("WAIT " + key + " " + revision + " 20000")).contains("key not found");
  }

  @Test
  void campaignWithoutALeaseIsGivenOneAndBlocksTheNextUntilItResigns() throws Exception {
    CampaignResponse first = campaign(0, "a");
    assertThat(first.getLeader().getLease()).isPositive();
    ListenableFuture<CampaignResponse> second =
        ElectionGrpc.newFutureStub(node.channel)
            .campaign(CampaignRequest.newBuilder().setName(NAME).build());
    String contenders = "";
    while (!contenders.contains("\"count\":2")) {
      contenders = node.command("KEYS name/");
    }
    assertThat(second.isDone()).isFalse();
    ElectionGrpc.newBlockingStub(node.channel)
        .resign(ResignRequest.newBuilder().setLeader(first.getLeader()).build());
    assertThat(second.get(PATIENCE_S, TimeUnit.SECONDS).getLeader().getKey())
        .isNotEqualTo(first.getLeader().getKey());
  }

  private CampaignResponse campaign(long lease, String value) {
    return ElectionGrpc.newBlockingStub(node.channel)
        .withDeadlineAfter(PATIENCE_S, TimeUnit.SECONDS)
        .campaign(
            CampaignRequest.newBuilder()
                .setName(NAME)
                .setLease(lease)
                .setValue(ByteString.copyFromUtf8(value))
                .build());
  }

  @Test
  void theLeaderOfAnElectionProclaimsAndResigns() {
    ElectionGrpc.ElectionBlockingStub elections = ElectionGrpc.newBlockingStub(node.channel);
    LeaderRequest name = LeaderRequest.newBuilder().setName(NAME).build();
    assertThatThrownBy(() -> elections.leader(name)).hasMessageContaining("election: no leader");
    CampaignResponse won = campaign(lease(), "a");
    Iterator<LeaderResponse> observed =
        elections.withDeadlineAfter(PATIENCE_S, TimeUnit.SECONDS).observe(name);
    assertThat(observed.next().getKv().getValue().toStringUtf8()).isEqualTo("a");
    ProclaimRequest b =
        ProclaimRequest.newBuilder()
            .setLeader(won.getLeader())
            .setValue(ByteString.copyFromUtf8("b"))
            .build();
    elections.proclaim(b);
    assertThat(elections.leader(name).getKv().getValue().toStringUtf8()).isEqualTo("b");
    assertThat(observed.next().getKv().getValue().toStringUtf8()).isEqualTo("b");
    elections.resign(ResignRequest.newBuilder().setLeader(won.getLeader()).build());
    assertThatThrownBy(() -> elections.proclaim(b)).hasMessageContaining("election: not leader");
    campaign(lease(), "c");
    assertThat(observed.next().getKv().getValue().toStringUtf8()).isEqualTo("c");
  }
}
