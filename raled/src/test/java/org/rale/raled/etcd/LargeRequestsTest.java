package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.etcd.proto.DeleteRangeRequest;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.LeaseGrantRequest;
import org.rale.raled.etcd.proto.LeaseGrpc;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RequestOp;
import org.rale.raled.etcd.proto.TxnRequest;

/** Requests up to etcd's default limits are accepted. */
@Tag("slow")
class LargeRequestsTest {
  private static final int LONGEST_VALUE = 3 << 19;
  private static final ByteString FROM = ByteString.copyFromUtf8("k");
  private static final ByteString TO = ByteString.copyFromUtf8("l");

  @TempDir Path directory;
  private LiveNode node;
  private KVGrpc.KVBlockingStub kv;
  private LeaseGrpc.LeaseBlockingStub leases;

  @BeforeEach
  void start() throws Exception {
    node = new LiveNode(directory);
    kv = KVGrpc.newBlockingStub(node.channel).withMaxInboundMessageSize(Integer.MAX_VALUE);
    leases = LeaseGrpc.newBlockingStub(node.channel);
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
  }

  private static PutRequest.Builder put(int number, int length) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("k" + number))
        .setValue(ByteString.copyFrom(new byte[length]));
  }

  private static LeaseGrantRequest grant(long seconds) {
    return LeaseGrantRequest.newBuilder().setTTL(seconds).build();
  }

  @Test
  void maximumSizeValuesAreReadInOneRangeAndALargerValueIsRefused() {
    for (int i = 0; i < 12; i++) {
      kv.put(put(i, LONGEST_VALUE).setPrevKv(i % 2 == 0).build());
    }
    RangeRequest.Builder all = RangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO);
    assertThat(kv.range(all.build()).getKvsList())
        .extracting(each -> each.getValue().size())
        .hasSize(12)
        .containsOnly(LONGEST_VALUE);
    assertThat(kv.range(all.setKeysOnly(true).build()).getKvsCount()).isEqualTo(12);
    assertThatThrownBy(() -> kv.put(put(0, LONGEST_VALUE + 1).build()))
        .hasMessage("INVALID_ARGUMENT: etcdserver: request is too large");
  }

  @Test
  void leaseTtlIsAcceptedUpToEtcdsMaximumAndRefusedAboveIt() {
    assertThat(leases.leaseGrant(grant(9_000_000_000L)).getTTL()).isEqualTo(9_000_000_000L);
    assertThatThrownBy(() -> leases.leaseGrant(grant(9_000_000_001L)))
        .hasMessage("OUT_OF_RANGE: etcdserver: too large lease TTL");
  }

  @Test
  void twelveThousandKeysCanShareALeaseAndBeDeletedInOneRequest() {
    long lease = leases.leaseGrant(grant(600)).getID();
    for (int i = 0; i < 120; i++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int j = 0; j < 100; j++) {
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(100 * i + j, 1).setLease(lease)));
      }
      kv.txn(txn.build());
    }
    DeleteRangeRequest all = DeleteRangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).build();
    assertThat(kv.deleteRange(all).getDeleted()).isEqualTo(12_000);
  }
}
