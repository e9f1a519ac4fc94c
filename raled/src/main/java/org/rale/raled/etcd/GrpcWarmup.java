package org.rale.raled.etcd;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.rale.dstore.DStore;
import org.rale.dstore.Outcome;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.etcd.proto.KVGrpc;
import org.rale.raled.etcd.proto.PutRequest;
import org.rale.raled.etcd.proto.RangeRequest;
import org.rale.raled.etcd.service.ClientUrls;
import org.rale.raled.session.SessionFactory;
import org.rale.replica.ClusterView;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Identity;

/**
 * Makes the first gRPC calls of a process, in memory and against an empty table. They load some 500
 * classes, which on a busy machine would stall every client of the event loop for seconds.
 */
public final class GrpcWarmup {
  private static final long MEMORY_BYTES = 1 << 20;

  private final DStore table = new DStore();
  private int answered;

  private GrpcWarmup() {}

  /**
   * Calls a server of its own, so that the node's server keeps no trace of the calls.
   *
   * @param loop the event loop of clients; not the calling thread
   * @return the number of requests that reached the table
   */
  public static int run(Access access, EventLoop loop, ClientUrls urls) {
    Member self = new Member(1, "warm-up", "localhost", 1, 1, 1, /* voter= */ true);
    ClusterView leading =
        new ClusterView(new Identity(1, 1, 1), new Membership(List.of(self)), List.of(), 1, 1);
    GrpcWarmup warmup = new GrpcWarmup();
    EtcdServer server =
        new EtcdServer(warmup::answer, access, () -> leading, () -> 0, () -> 0, loop, urls);
    try {
      loop.submit(() -> warmup.call(server, access)).syncUninterruptibly();
    } finally {
      server.drop();
    }
    return warmup.answered;
  }

  private void call(EtcdServer server, Access access) {
    SessionFactory sessions =
        new SessionFactory(access, id -> this::answer, MEMORY_BYTES, System::nanoTime);
    EmbeddedChannel connection = new EmbeddedChannel();
    try {
      sessions.open(connection, /* pipelined= */ false, Caller.NODE, secret -> Optional.empty());
      server.acceptGrpc(connection, requests());
      connection.runPendingTasks();
    } finally {
      connection.finishAndReleaseAll();
    }
  }

  private void answer(Request request, int timeoutMs, Consumer<Response> reply) {
    answered++;
    if (request instanceof Request.Read read
        && table.read(read.txn()) instanceof Outcome.NestedTxn found) {
      reply.accept(new Response.NestedTxn(0, found.result()));
    } else {
      reply.accept(new Response.Stored(0, 0, 1));
    }
  }

  /** Writes HTTP/2 by hand, because a gRPC client would load as many classes again. */
  private static ByteBuf requests() {
    ByteBuf out = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
    frame(out, Http2FrameTypes.SETTINGS, 0, 0, Unpooled.EMPTY_BUFFER);
    ByteString key = ByteString.copyFromUtf8("key");
    request(out, 1, KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(key).build());
    request(out, 3, KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(key).build());
    return out;
  }

  private static void request(
      ByteBuf out, int stream, MethodDescriptor<?, ?> method, Message sent) {
    frame(out, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream, headers(method));
    byte[] body = sent.toByteArray();
    ByteBuf message = Unpooled.buffer().writeByte(0).writeInt(body.length).writeBytes(body);
    frame(out, Http2FrameTypes.DATA, Http2Flags.END_STREAM, stream, message);
  }

  private static ByteBuf headers(MethodDescriptor<?, ?> method) {
    ByteBuf block = Unpooled.buffer();
    header(block, ":method", "POST");
    header(block, ":scheme", "http");
    header(block, ":path", "/" + method.getFullMethodName());
    header(block, ":authority", "localhost");
    header(block, "content-type", "application/grpc");
    header(block, "te", "trailers");
    header(block, "grpc-timeout", "1M");
    return block;
  }

  /** A literal field without indexing (RFC 7541, 6.2.2). Both parts must be under 127 bytes. */
  private static void header(ByteBuf block, String name, String value) {
    block.writeByte(0).writeByte(name.length()).writeCharSequence(name, US_ASCII);
    block.writeByte(value.length()).writeCharSequence(value, US_ASCII);
  }

  private static void frame(ByteBuf out, byte type, int flags, int stream, ByteBuf payload) {
    Http2CodecUtil.writeFrameHeader(
        out, payload.readableBytes(), type, new Http2Flags((short) flags), stream);
    out.writeBytes(payload);
  }
}
