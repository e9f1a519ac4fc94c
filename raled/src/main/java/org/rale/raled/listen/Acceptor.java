package org.rale.raled.listen;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.DuplexChannelConfig;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.CommandParser;
import org.rale.raled.auth.Caller;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.limits.AnonymousConnections;
import org.rale.raled.limits.AnonymousTimeLimit;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.ConnectionFailureLog;
import org.rale.raled.limits.ConnectionGate;
import org.rale.raled.limits.ConnectionSlots;
import org.rale.raled.limits.OpenFiles;
import org.rale.raled.peer.NettyTransport;
import org.rale.raled.security.Layers;
import org.rale.raled.security.Tls;
import org.rale.raled.session.ClientSession;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.text.OverflowClient;
import org.rale.raled.text.TextConnection;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts each accepted connection against the limits, and hands it to the handlers of its protocol.
 */
final class Acceptor {
  private static final Logger log = LoggerFactory.getLogger(Acceptor.class);

  /**
   * How long to wait after a failed accept, in milliseconds. Short enough for no node to notice.
   */
  private static final int ACCEPT_AGAIN_MS = 100;

  /** How long a connection above the limits may stay silent, in milliseconds. */
  private static final int LATE_PLAIN_MS = 2_000;

  private static final int LATE_TLS_MS = 5_000;

  /** How long it may then take for a layer's handshake and the first byte after it. */
  private static final int LATE_HANDSHAKE_MS = 7_000;

  private static final Failed TLS_ONLY =
      Failed.of(
          ErrorCode.FORBIDDEN,
          PlainHttpRefusal.MESSAGE,
          "connect with TLS; operate/SECURITY.md says how");

  private static final AttributeKey<CountedConnection> COUNTED_CONNECTION =
      AttributeKey.valueOf(Acceptor.class, "counted");

  private final ClientLimits limits;
  private final NettyTransport transport;
  private final Layers layers;
  private final CommandParser parser;

  final ConnectionGate tcpGate;
  final ConnectionGate controlGate;
  final ConnectionGate httpGate;
  final PlainClients plainClients;
  private final ConnectionFailureLog failures = new ConnectionFailureLog(log);
  private final AnonymousConnections anonymous;
  private final AnonymousTimeLimit anonymousTime = new AnonymousTimeLimit(System::nanoTime);
  final ChannelGroup textClients = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  // Each is set before its ports accept connections.
  volatile @Nullable SessionFactory sessions;
  volatile @Nullable Consumer<Channel> httpConnections;

  Acceptor(ClientLimits limits, NettyTransport transport, Layers layers) {
    this.limits = limits;
    this.transport = transport;
    this.layers = layers;
    this.plainClients =
        new PlainClients(
            () -> layers.security().tls().isPresent() && layers.allowsPlain(), System::nanoTime);
    this.parser = new CommandParser(limits.maxValueBytes());
    this.anonymous =
        new AnonymousConnections(channel ->
            layers.security().settings().requireAuth()
                || !layers.security().hosts().trusts(channel));
    int files = OpenFiles.limit();
    ConnectionSlots slots = ConnectionSlots.within(files);
    ConnectionSlots.warning(files, limits.maxConnections()).ifPresent(log::warn);
    Semaphore shared = new Semaphore(slots.served());
    this.tcpGate = new ConnectionGate(limits.maxConnections(), slots.late(), shared);
    this.controlGate = new ConnectionGate(limits.maxConnections(), slots.late(), shared);
    this.httpGate = new ConnectionGate(limits.maxConnections(), 0, shared);
  }

  /** Makes a server pass its connections through this gate. */
  ServerBootstrap serve(ServerBootstrap server, ConnectionGate gate) {
    return server
        .handler(new AcceptHandler(gate))
        .childHandler(
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                channel.attr(COUNTED_CONNECTION).get().begin(channel);
              }
            });
  }

  /**
   * Accepts a connection or closes it before anything is allocated for it, so that a burst of
   * connections can't use up the file descriptors that the node needs.
   */
  private final class AcceptHandler extends ChannelInboundHandlerAdapter {
    private final ConnectionGate gate;
    private boolean warned;

    AcceptHandler(ConnectionGate gate) {
      this.gate = gate;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      Channel channel = (Channel) message;
      ConnectionGate.Verdict verdict = anonymous.enter(gate);
      if (verdict == ConnectionGate.Verdict.CLOSE) {
        channel.unsafe().closeForcibly();
      } else {
        channel.attr(COUNTED_CONNECTION).set(new CountedConnection(channel, gate, verdict));
        ctx.fireChannelRead(channel);
      }
    }

    /**
     * Called when the system has no file descriptor or memory for another connection. Accepting
     * pauses for {@link #ACCEPT_AGAIN_MS}; meanwhile the connection waits in the kernel's backlog.
     */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      FatalErrors.reportIfError(cause);
      if (!warned) {
        warned = true;
        log.warn("could not accept a connection, retrying: {}", cause.toString());
      }
      ctx.channel().config().setAutoRead(false);
      ctx.executor()
          .schedule(
              () -> ctx.channel().config().setAutoRead(ctx.channel().isOpen()),
              ACCEPT_AGAIN_MS,
              TimeUnit.MILLISECONDS);
    }
  }

  /**
   * A connection that counts against the client limits until it closes or is admitted as a link
   * from another node. Confined to the connection's event loop, except for {@link #leave}.
   */
  private final class CountedConnection
      implements ProtocolDetector.Decision, OverflowClient.Decision {
    private final ConnectionGate gate;
    private final ConnectionGate.Verdict verdict;
    private final AtomicBoolean counted = new AtomicBoolean(true);

    CountedConnection(Channel channel, ConnectionGate gate, ConnectionGate.Verdict verdict) {
      this.gate = gate;
      this.verdict = verdict;
      channel.closeFuture().addListener(_ -> leave());
    }

    private boolean isLocal() {
      return gate == controlGate;
    }

    void begin(Channel channel) {
      if (gate != httpGate && channel.config() instanceof DuplexChannelConfig duplex) {
        duplex.setAllowHalfClosure(true);
      }
      if (isLocal()) {
        openSession(channel, Caller.OWNER);
        enter(channel.pipeline());
      } else {
        anonymous.add(channel, gate, verdict, this::leave);
        channel.pipeline().addLast(new ProtocolDetector(this, firstByteMs()));
      }
    }

    /**
     * A node that is taken for a silent client gets a client's answer, and has to call again. An
     * overloaded one may be silent for long, but the few slots above the limit can't wait for that.
     */
    private int firstByteMs() {
      if (verdict == ConnectionGate.Verdict.SERVE) {
        return Tls.HANDSHAKE_MS;
      }
      return layers.security().tls().isPresent() ? LATE_TLS_MS : LATE_PLAIN_MS;
    }

    @Override
    public @Nullable ChannelHandler layer(ChannelHandlerContext ctx, byte first) {
      ChannelHandler layer = layers.accepting(ctx.channel(), first, gate == httpGate);
      if (layer != null && verdict == ConnectionGate.Verdict.LATE) {
        ChannelTimers.schedule(
            ctx.channel(), LATE_HANDSHAKE_MS, () -> closeIfUndecided(ctx.channel()));
      }
      return layer;
    }

    private void closeIfUndecided(Channel channel) {
      if (channel.pipeline().get(ProtocolDetector.class) != null) {
        channel.close();
      }
    }

    @Override
    public void failed(ChannelHandlerContext ctx, Throwable cause, String reason) {
      SocketAddress from = ctx.channel().remoteAddress();
      if (gate != httpGate && from instanceof InetSocketAddress caller) {
        transport.acceptFailed(caller.getAddress(), cause);
      }
      String port = gate == httpGate ? "http_port" : "dstore_port";
      String message =
          "a connection from %s to %s has failed: %s"
              .formatted(ConnectionFailureLog.host(from), port, reason);
      if (from instanceof InetSocketAddress host && transport.isMembersHost(host.getAddress())) {
        failures.warnOfMember(from, reason, message);
      } else {
        failures.warn(from, message);
      }
    }

    @Override
    public void node(ChannelHandlerContext ctx) {
      if (gate == httpGate) {
        client(ctx, false);
        return;
      }
      if (layers.isSealed(ctx.channel()) || Tls.certificate(ctx.channel()).isPresent()) {
        AnonymousConnections.remove(ctx.channel());
      }
      // Links have limits of their own, so clients can't keep other nodes out.
      transport.acceptLink(
          ctx.channel(),
          () -> {
            AnonymousConnections.remove(ctx.channel());
            leave();
          });
    }

    @Override
    public void client(ChannelHandlerContext ctx, boolean json) {
      Channel channel = ctx.channel();
      boolean refused = layers.refusesClient(channel);
      if (!Tls.isUsedOn(channel)) {
        plainClients.add(channel, refused);
      }
      openSession(channel, transport.callers().of(channel));
      ctx.pipeline().addLast(anonymousTime.meter());

      if (gate == httpGate && refused) {
        ctx.pipeline().addLast(new PlainHttpRefusal());
      } else if (gate == httpGate) {
        Objects.requireNonNull(httpConnections, "a connection came before http_port was open")
            .accept(channel);
      } else if (refused) {
        add(ctx.pipeline(), TextConnection.refusal(TLS_ONLY, json));
      } else {
        enter(ctx.pipeline());
      }
    }

    private void openSession(Channel channel, Caller caller) {
      Objects.requireNonNull(sessions, "a connection came before the ports were open")
          .open(
              channel,
              /* pipelined= */ gate != httpGate,
              caller,
              proof -> transport.callers().withSecret(channel, proof));
    }

    private void enter(ChannelPipeline pipeline) {
      if (verdict == ConnectionGate.Verdict.SERVE) {
        add(pipeline, null);
      } else {
        pipeline.addLast(new OverflowClient(parser, this));
      }
    }

    @Override
    public void serve(ChannelHandlerContext ctx) {
      add(ctx.pipeline(), null);
    }

    @Override
    public boolean takeReserve(ChannelHandlerContext ctx) {
      if (!gate.takeReserve()) {
        return false;
      }
      AnonymousConnections.tookReserve(ctx.channel());
      ctx.channel().closeFuture().addListener(_ -> gate.giveReserve());
      return true;
    }

    @Override
    public void refuse(ChannelHandlerContext ctx, boolean json) {
      // Over the control socket, this refusal is always text (docs/store/PROTOCOL.md).
      boolean inJson = json && !isLocal();
      add(ctx.pipeline(), TextConnection.tooManyConnections(gate.served(), inJson));
    }

    private void add(ChannelPipeline pipeline, byte @Nullable [] refusal) {
      ClientSession session = ClientSession.of(pipeline.channel());
      // Not an option of the port, because the links of other nodes arrive there too.
      MaxMessagesRecvByteBufAllocator reads = pipeline.channel().config().getRecvByteBufAllocator();
      reads.maxMessagesPerRead(
          ClientLimits.READ_BYTES_PER_ROUND / AdaptiveRecvByteBufAllocator.DEFAULT_MAXIMUM);
      pipeline.addLast(new TextConnection(session, parser, limits.requestTimeoutMs(), refusal));
      textClients.add(pipeline.channel());
    }

    private void leave() {
      if (counted.getAndSet(false)) {
        gate.leave(verdict);
      }
    }
  }
}
