package org.rale.raled.peer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.MalformedException;
import org.rale.raled.io.ChannelTimers;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.security.Layers;
import org.rale.wire.Handshake;
import org.rale.wire.PeerMessage;
import org.rale.wire.PeerMessage.KeepAlive;
import org.rale.wire.PeerMessage.Parting;
import org.rale.wire.VersionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one link on its channel: first the handshake, then the messages.
 *
 * <pre>
 *   dialled:  HANDSHAKE --Welcome--> DECIDING --open--> OPEN --> CLOSED
 *   accepted: HANDSHAKE --Hello----> DECIDING --open--> OPEN --> CLOSED
 *                                   DECIDING --refuse--> REFUSED --> CLOSED
 * </pre>
 *
 * <p>While DECIDING, the {@link LinkOwner} judges the other node.
 *
 * <p>A side that hears nothing for the keep-alive interval sends a probe. It closes the link if
 * nothing arrives within the keep-alive timeout. TCP alone would need minutes to notice that the
 * other machine has lost power.
 */
final class LinkHandler extends ChannelDuplexHandler {
  private static final Logger log = LoggerFactory.getLogger(LinkHandler.class);

  private enum State {
    HANDSHAKE,
    DECIDING,
    OPEN,
    REFUSED,
    CLOSED
  }

  private record HeldBatch(Link.Batch batch, ChannelPromise promise) {}

  private final LinkOwner owner;
  private final LinkTiming timing;
  private final Handshake.@Nullable Hello hello;
  private final Runnable opened;
  private final LinkWriter writer = new LinkWriter();
  private final LinkDecoder decoder = new LinkDecoder();

  /**
   * Batches that arrived before the link was open. The node's loop may send as soon as it is told
   * of the link, but on the wire its messages must follow the Welcome.
   */
  private final List<HeldBatch> held = new ArrayList<>();

  private State state = State.HANDSHAKE;
  private @Nullable ChannelHandlerContext context;
  private @Nullable Link link;
  private @Nullable Parting replyToRefusal;
  private @Nullable PeerMessage call;
  private boolean started;
  private long lastHeardNanos;

  /** Whether the peer has been silent since the last probe. */
  private boolean asked;

  private long keepAliveAnswers;

  private LinkHandler(
      LinkOwner owner, LinkTiming timing, Handshake.@Nullable Hello hello, Runnable opened) {
    this.owner = owner;
    this.timing = timing;
    this.hello = hello;
    this.opened = opened;
  }

  static LinkHandler dialling(LinkOwner owner, LinkTiming timing, Handshake.Hello hello) {
    return new LinkHandler(owner, timing, hello, () -> {});
  }

  static LinkHandler accepting(LinkOwner owner, LinkTiming timing, Runnable opened) {
    return new LinkHandler(owner, timing, null, opened);
  }

  /** Sets the socket options of a link, and adds its decoder and this handler to the pipeline. */
  void addTo(Channel channel) {
    ChannelConfig config = channel.config();
    // Acknowledgements are short, and must not wait for more data.
    config.setOption(ChannelOption.TCP_NODELAY, true);
    config.setOption(ChannelOption.SO_KEEPALIVE, true);
    // A link is useless once one direction has ended.
    config.setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    config.setAutoRead(true);
    channel.pipeline().addLast(decoder, this);
  }

  Channel channel() {
    return context().channel();
  }

  /**
   * Opens the link after its handshake was accepted. Any thread may call this.
   *
   * @param welcome the answer to send if the other node dialled, otherwise null
   */
  void open(Link openLink, Handshake.@Nullable Welcome welcome) {
    runInLoop(() -> {
      if (state == State.CLOSED) {
        return;
      }
      state = State.OPEN;
      link = openLink;
      opened.run();
      if (welcome != null) {
        context().write(writer.encode(context().alloc(), welcome));
      }
      held.forEach(each -> write(each.batch(), each.promise()));
      held.clear();
      context().flush();
    });
  }

  /** Sends a message of the transport's own. Any thread may call this. */
  void tell(PeerMessage message) {
    runInLoop(() -> {
      if (state != State.CLOSED) {
        context().writeAndFlush(writer.encode(context().alloc(), message));
      }
    });
  }

  /** Answers the handshake with a refusal, then closes. Any thread may call this. */
  void refuse(Handshake.Refused refused) {
    closeAfter(() -> writer.encode(context().alloc(), refused));
  }

  /**
   * Answers the handshake with a refusal, and waits for a reply until the handshake times out. Any
   * thread may call this.
   *
   * @param closed gets the reply and the call's purpose, history or membership, if any, on the
   *     link's event loop
   */
  void refuse(
      Handshake.Refused refused, BiConsumer<Optional<Parting>, Optional<PeerMessage>> closed) {
    runInLoop(() -> {
      if (state != State.CLOSED) {
        state = State.REFUSED;
        context().writeAndFlush(writer.encode(context().alloc(), refused));
        channel()
            .closeFuture()
            .addListener(
                _ -> closed.accept(Optional.ofNullable(replyToRefusal), Optional.ofNullable(call)));
      }
    });
  }

  /**
   * Tells the other node after its answer why it is rejected, then closes. Any thread may call
   * this.
   */
  void part(Handshake.Refused refused) {
    closeAfter(
        () -> writer.encode(context().alloc(), new Parting(refused.refusal(), refused.reason())));
  }

  private void closeAfter(Supplier<ByteBuf> lastMessage) {
    runInLoop(() -> {
      if (state != State.CLOSED) {
        state = State.CLOSED;
        context().writeAndFlush(lastMessage.get()).addListener(ChannelFutureListener.CLOSE);
      }
    });
  }

  /**
   * Probes the peer, and closes the link if nothing arrives within {@link
   * LinkTiming#PROBE_TIMEOUT_MS}. Any thread may call this.
   */
  void probe() {
    runInLoop(() -> {
      long probeSent = timing.nanoClock().getAsLong();
      sendKeepAlive();
      runAfter(
          LinkTiming.PROBE_TIMEOUT_MS,
          () -> {
            if (lastHeardNanos - probeSent <= 0) {
              close("the peer has reconnected, and this older link is silent");
            }
          });
    });
  }

  /**
   * Probes the peer, and runs the task unless the answer arrives in time. Other bytes prove only
   * one direction. Must be called on the link's event loop.
   */
  void ifStalled(long timeoutMs, Runnable task) {
    BooleanSupplier answered = ask();
    runAfter(
        timeoutMs,
        () -> {
          if (state == State.OPEN && !answered.getAsBoolean()) {
            task.run();
          }
        });
  }

  /**
   * Probes the peer. The result says whether it has answered since. Confined to the link's event
   * loop.
   */
  BooleanSupplier ask() {
    long before = keepAliveAnswers;
    sendKeepAlive();
    return () -> state == State.OPEN && keepAliveAnswers != before;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    if (ctx.channel().isActive()) {
      start(ctx);
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    start(ctx);
    ctx.fireChannelActive();
  }

  private void start(ChannelHandlerContext ctx) {
    if (started) {
      return;
    }
    started = true;
    lastHeardNanos = timing.nanoClock().getAsLong();
    if (hello != null) {
      // The write completes after the handshakes of the layers, which have their own deadlines.
      ctx.writeAndFlush(writer.encode(ctx.alloc(), hello)).addListener(_ -> awaitHandshake());
    } else {
      runAfter(
          LinkTiming.HELLO_TIMEOUT_MS,
          () -> {
            if (state == State.HANDSHAKE) {
              close("no handshake within " + LinkTiming.HELLO_TIMEOUT_MS + " ms");
            }
          });
      awaitHandshake();
    }
    runAfter(timing.checkEveryMs(), this::checkSilence);
  }

  private void awaitHandshake() {
    int timeoutMs = timing.handshakeTimeoutMs();
    runAfter(
        timeoutMs,
        () -> {
          if (state != State.OPEN) {
            close("no handshake within " + timeoutMs + " ms");
          }
        });
  }

  /**
   * Checks how long the peer has been silent, and schedules the next check for the earliest time at
   * which the silence may be long enough.
   *
   * <p>The link is closed only if the peer was probed and had time to answer. The silence alone
   * proves nothing, because the timer itself may have run late.
   */
  private void checkSilence() {
    long silentMs = TimeUnit.NANOSECONDS.toMillis(timing.nanoClock().getAsLong() - lastHeardNanos);
    long leftMs = timing.keepAliveTimeoutMs() - silentMs;
    if (leftMs <= 0 && asked) {
      close("nothing was heard for " + silentMs + " ms");
    } else if (silentMs < timing.checkEveryMs()) {
      runAfter(timing.checkEveryMs() - silentMs, this::checkSilence);
    } else {
      asked = true;
      sendKeepAlive();
      runAfter(
          leftMs > 0 ? Math.min(timing.checkEveryMs(), leftMs) : timing.checkEveryMs(),
          this::checkSilence);
    }
  }

  private void sendKeepAlive() {
    if (state == State.OPEN) {
      context().writeAndFlush(writer.encode(context().alloc(), new KeepAlive(false)));
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    switch (message) {
      case KeepAlive keepAlive -> keepAliveReceived(ctx, keepAlive);
      case PeerMessage peerMessage -> received(peerMessage);
      case Handshake handshake -> handshakeReceived(handshake);
      default -> throw new IllegalStateException("not a link message: " + message);
    }
  }

  private void keepAliveReceived(ChannelHandlerContext ctx, KeepAlive keepAlive) {
    if (keepAlive.answer()) {
      keepAliveAnswers++;
    }
    // Skipping answers while the channel is not writable keeps a peer that asks endlessly and
    // reads nothing from filling the memory.
    if (!keepAlive.answer() && state == State.OPEN && ctx.channel().isWritable()) {
      ctx.writeAndFlush(writer.encode(ctx.alloc(), new KeepAlive(true)));
    }
  }

  private void received(PeerMessage message) {
    if (state == State.OPEN && link != null && message instanceof Parting parting) {
      owner.parted(link, parting);
      close(parting.reason());
    } else if (state == State.OPEN && link != null) {
      owner.received(link, message);
    } else if (state == State.REFUSED && message instanceof Parting parting) {
      replyToRefusal = parting;
      close(parting.reason());
    } else if (state == State.REFUSED && isCall(message)) {
      call = message;
    } else if (state == State.HANDSHAKE && hello != null && Copies.isNotice(message)) {
      owner.notified(this, message);
    } else if (state != State.CLOSED) {
      close("a message arrived before the handshake was complete");
    }
  }

  /** Whether a node may send this message to explain itself after a refusal. */
  private static boolean isCall(PeerMessage message) {
    return switch (message) {
      case PeerMessage.Call _, PeerMessage.History _, PeerMessage.Members _ -> true;
      case PeerMessage.Raft _,
          PeerMessage.Leases _,
          PeerMessage.Forward _,
          PeerMessage.ForwardReply _,
          PeerMessage.ForwardLost _,
          PeerMessage.StateDigest _,
          PeerMessage.Capacities _,
          PeerMessage.Locations _,
          PeerMessage.Moves _,
          PeerMessage.Duplicate _,
          PeerMessage.Parting _,
          PeerMessage.KeepAlive _ ->
          false;
    };
  }

  /** Any bytes count as a sign of life, even a part of a long message. */
  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    asked = false;
    lastHeardNanos = timing.nanoClock().getAsLong();
    if (link != null) {
      link.heard();
    }
    ctx.fireChannelReadComplete();
  }

  private void handshakeReceived(Handshake handshake) {
    if (state == State.CLOSED) {
      return;
    }
    boolean expected = (handshake instanceof Handshake.Hello) == (hello == null);
    if (state != State.HANDSHAKE || !expected) {
      close("a " + handshake.getClass().getSimpleName() + " came out of turn");
      return;
    }
    state = State.DECIDING;
    owner.handshakeReceived(this, handshake);
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (!(message instanceof Link.Batch batch)) {
      ctx.write(message, promise);
    } else if (state == State.DECIDING) {
      held.add(new HeldBatch(batch, promise));
    } else {
      write(batch, promise);
    }
  }

  private void write(Link.Batch batch, ChannelPromise promise) {
    try {
      writer.write(context(), batch, promise);
    } catch (RuntimeException e) {
      // The message is too long for a frame: a bug in this process, not a fault of the network.
      promise.tryFailure(e);
      FatalErrors.report(e);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    ended("the connection was closed during the handshake");
    ctx.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    FatalErrors.reportIfError(cause);
    Optional<String> reason = Layers.reason(cause);
    if (reason.isPresent()) {
      layerFailed(cause, reason.get());
      return;
    }
    if (cause instanceof VersionException && state == State.HANDSHAKE) {
      state = State.DECIDING;
      owner.noCommonVersion(this, String.valueOf(cause.getMessage()));
      return;
    }
    if (!(cause instanceof MalformedException) && !(cause instanceof IOException)) {
      log.error("link {}: unexpected failure", ctx.channel(), cause);
    }
    close(String.valueOf(cause.getMessage()));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof SslHandshakeCompletionEvent completion && !completion.isSuccess()) {
      Throwable cause = completion.cause();
      Layers.reason(cause).ifPresent(reason -> layerFailed(cause, reason));
    }
    ctx.fireUserEventTriggered(event);
  }

  private void layerFailed(Throwable cause, String reason) {
    if (hello != null && state == State.HANDSHAKE) {
      state = State.CLOSED;
      owner.layerFailed(this, cause, reason);
    }
    close(reason);
  }

  private void close(String reason) {
    log.debug("link {} was closed: {}", channel(), reason);
    ended(reason);
    context().close();
  }

  private void ended(String reason) {
    State before = state;
    state = State.CLOSED;
    held.forEach(each -> each.promise().tryFailure(new ClosedChannelException()));
    held.clear();
    if (hello != null && before == State.HANDSHAKE) {
      owner.handshakeFailed(this, reason);
    }
  }

  private ChannelHandlerContext context() {
    return Objects.requireNonNull(context, "the link is in no pipeline yet");
  }

  private void runAfter(long delayMs, Runnable work) {
    ChannelTimers.schedule(channel(), delayMs, work);
  }

  private void runInLoop(Runnable work) {
    if (context().executor().inEventLoop()) {
      work.run();
    } else {
      context().executor().execute(FatalErrors.guarded(work));
    }
  }
}
