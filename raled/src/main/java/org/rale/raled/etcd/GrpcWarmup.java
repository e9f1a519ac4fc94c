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
 * Makes the first gRPC calls of a process, in memory and against an empty table.
 *
 * <p>The first call loads some 500 classes, and the next 200 take milliseconds each because Java
 * interprets them. On a busy machine, even a modest rate of such calls would build up a backlog.
 */
public final class GrpcWarmup {
  /** Java compiles a method after 200 invocations; the other calls give it the time to do so. */
  static final int CALLS = 320;

  /** Between two batches, the event loop accepts the links of other nodes. */
  private static final int CALLS_PER_BATCH = 16;

  private static final long MEMORY_BYTES = 1 << 20;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private final DStore table = new DStore();

  /** Clients number their streams with odd numbers. */
  private int nextStream = 1;

  private int answered;

  private GrpcWarmup() {}

  /**
   * Calls a server of its own, so that the node's server keeps no trace of the calls. Takes about
   * half a second of one processor.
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
      for (int made = 0; made < CALLS; made += CALLS_PER_BATCH) {
        loop.submit(() -> warmup.batch(server, access)).syncUninterruptibly();
      }
    } finally {
      server.drop();
    }
    return warmup.answered;
  }

  /**
   * Makes puts and ranges on a new connection. HTTP/2 is written by hand, because a gRPC client
   * would load as many classes again.
   */
  private void batch(EtcdServer server, Access access) {
    SessionFactory sessions =
        new SessionFactory(access, _ -> this::answer, MEMORY_BYTES, System::nanoTime);
    EmbeddedChannel connection = new EmbeddedChannel();
    try {
      sessions.open(connection, /* pipelined= */ false, Caller.NODE, _ -> Optional.empty());
      server.acceptGrpc(connection, preface());
      connection.runPendingTasks();
      for (int i = 0; i < CALLS_PER_BATCH; i += 2) {
        call(connection, KVGrpc.getPutMethod(), PutRequest.newBuilder().setKey(KEY).build());
        call(connection, KVGrpc.getRangeMethod(), RangeRequest.newBuilder().setKey(KEY).build());
      }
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

  private static ByteBuf preface() {
    ByteBuf out = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
    frame(out, Http2FrameTypes.SETTINGS, 0, 0, Unpooled.EMPTY_BUFFER);
    return out;
  }

  private void call(EmbeddedChannel connection, MethodDescriptor<?, ?> method, Message request) {
    ByteBuf out = connection.alloc().buffer();
    frame(out, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, nextStream, headers(method));
    byte[] body = request.toByteArray();
    ByteBuf message = Unpooled.buffer().writeByte(0).writeInt(body.length).writeBytes(body);
    frame(out, Http2FrameTypes.DATA, Http2Flags.END_STREAM, nextStream, message);
    nextStream += 2;
    connection.writeInbound(out);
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
