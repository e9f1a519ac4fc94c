package org.rale.raled.etcd;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.PutRequest;

/** Gives each test of a subclass its own node, and a client of its KV service. */
abstract class LiveNodeFixture {
  @TempDir Path directory;
  LiveNode node;
  KVGrpc.KVBlockingStub kv;

  @BeforeEach
  void startNode() throws Exception {
    node = new LiveNode(directory);
    kv = KVGrpc.newBlockingStub(node.channel);
  }

  @AfterEach
  void stopNode() throws Exception {
    node.close();
  }

  static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  long put(String key, String value) {
    return kv.put(PutRequest.newBuilder().setKey(text(key)).setValue(text(value)).build())
        .getHeader()
        .getRevision();
  }
}
