package org.rale.raled.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.proto.RangeResponse;

/** Clients that request large responses and never read them. */
@Timeout(120)
@Tag("slow")
class UnreadAnswersTest extends LiveNodeFixture {
  private static final int VALUE_BYTES = 1_000_000;
  private static final int KEYS = 3;
  private static final RangeRequest ALL =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setRangeEnd(ByteString.copyFromUtf8("l"))
          .build();

  private void fill(int keys) throws InterruptedException {
    for (int i = 0; i < keys; i++) {
      assertThat(node.command("PUT k" + i + " " + "v".repeat(VALUE_BYTES))).startsWith("OK");
    }
  }

  @Test
  void S_16_aGrpcClientThatDoesNotReadLosesItsConnectionAndTheMemoryComesBack() throws Exception {
    fill(KEYS);
    BlockingQueue<Status> ended = new LinkedBlockingQueue<>();
    List<ClientCall<RangeRequest, RangeResponse>> calls = new ArrayList<>();
    while (calls.size() < 3 * ScriptedServer.MEMORY_BYTES / (KEYS * VALUE_BYTES)) {
      ClientCall<RangeRequest, RangeResponse> call =
          node.channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
              ended.add(status);
            }
          },
          new Metadata());
      call.sendMessage(ALL);
      call.halfClose();
      calls.add(call);
    }

    // On a busy machine, a call can be refused before the client counts as stalled.
    Status.Code code;
    do {
      code = ended.take().getCode();
    } while (code == Status.Code.RESOURCE_EXHAUSTED);
    assertThat(code).isEqualTo(Status.Code.UNAVAILABLE);
    KVGrpc.KVBlockingStub keys = KVGrpc.newBlockingStub(node.channel).withWaitForReady();
    for (int i = 0; i < calls.size(); i++) {
      assertThat(keys.range(ALL).getKvsCount()).isEqualTo(KEYS);
    }
  }

  @Test
  void S_16_stalledJsonClientIsDisconnectedToServeAnother() throws Exception {
    int keys = 15;
    fill(keys);
    String range = "{\"key\":\"aw==\",\"range_end\":\"bA==\"}";
    try (Socket stalled = new Socket(InetAddress.getLoopbackAddress(), node.server.port())) {
      stalled
          .getOutputStream()
          .write(
              ScriptedServer.request("POST /v3/kv/range", range).getBytes(StandardCharsets.UTF_8));
      assertThat(stalled.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 200");
      assertThat(node.server.post("/v3/lease/grant", "{\"TTL\":9}")).startsWith("200");

      String answer;
      do {
        answer = node.server.post("/v3/kv/range", range);
      } while (answer.startsWith("429 "));

      assertThat(answer.length()).isGreaterThan(keys * VALUE_BYTES / 3 * 4);
      assertThat(answer.endsWith("\"count\":\"15\"}")).isTrue();
      assertThat(stalled.getInputStream().readAllBytes().length).isLessThan(keys * VALUE_BYTES);
    }
  }
}
