package org.rale.raled.text;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.CommandParser;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.session.ClientSession;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.session.TestSessions;
import org.rale.request.Limits;

/** A client on an embedded channel, whose clock stands still until {@link #pass} moves it. */
public final class TestClient {
  static final int TIMEOUT_MS = 5_000;

  /** The sessions of one node. Each connection has a scripted node of its own behind it. */
  static final class Server {
    final Access access = TestSessions.noUsers();
    final SessionFactory sessions;
    private PendingRequests next = new PendingRequests();

    Server(long memoryBytes) {
      sessions = new SessionFactory(access, connection -> next, memoryBytes, () -> 0);
    }

    Server() {
      this(TestSessions.MEMORY_BYTES);
    }
  }

  public final PendingRequests node = new PendingRequests();
  public final EmbeddedChannel channel = new EmbeddedChannel();
  private final Reader reader = new Reader();
  private final StringBuilder replies = new StringBuilder();

  public TestClient() {
    this(new Server());
  }

  TestClient(Server server) {
    this(server, Caller.NOBODY, null);
  }

  TestClient(Server server, Caller caller, byte @Nullable [] refusal) {
    channel.freezeTime();
    channel.config().setWriteBufferWaterMark(ClientLimits.UNREAD_BYTES);
    channel.pipeline().addLast(reader);
    server.next = node;
    ClientSession session =
        server.sessions.open(channel, /* pipelined= */ true, caller, proof -> Optional.empty());
    channel
        .pipeline()
        .addLast(
            new TextConnection(
                session, new CommandParser(Limits.MAX_VALUE_BYTES), TIMEOUT_MS, refusal));
    channel.runPendingTasks();
  }

  public void say(String text) {
    say(text.getBytes(StandardCharsets.UTF_8));
  }

  public void say(byte[] bytes) {
    channel.writeInbound(Unpooled.copiedBuffer(bytes));
    channel.runPendingTasks();
  }

  /** Returns the replies received since the last call. */
  List<String> replies() {
    collect();
    String all = replies.toString();
    replies.setLength(0);
    return all.isEmpty() ? List.of() : List.of(all.split("\n", -1)).subList(0, lines(all));
  }

  private static int lines(String all) {
    if (!all.endsWith("\n")) {
      throw new AssertionError("the last reply has no end: " + all);
    }
    return (int) all.chars().filter(c -> c == '\n').count();
  }

  private void collect() {
    // A long reply takes several rounds of the event loop.
    for (int written = -1; written != channel.outboundMessages().size(); ) {
      written = channel.outboundMessages().size();
      channel.runPendingTasks();
    }
    for (ByteBuf out = channel.readOutbound(); out != null; out = channel.readOutbound()) {
      replies.append(out.toString(StandardCharsets.UTF_8));
      out.release();
    }
  }

  void stopsReading() {
    reader.reads = false;
  }

  void readsAgain() {
    reader.reads = true;
    channel.flush();
    channel.runPendingTasks();
  }

  void halfCloses() {
    channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    channel.runPendingTasks();
  }

  public void pass(long ms) {
    channel.advanceTimeBy(ms, TimeUnit.MILLISECONDS);
    channel.runScheduledPendingTasks();
    channel.runPendingTasks();
  }

  public boolean isReadFrom() {
    return channel.config().isAutoRead();
  }

  /** Simulates the socket buffer, which accepts bytes only while the client reads. */
  private static final class Reader extends ChannelDuplexHandler {
    private boolean reads = true;

    @Override
    public void flush(ChannelHandlerContext ctx) {
      if (reads) {
        ctx.flush();
      }
    }
  }
}
