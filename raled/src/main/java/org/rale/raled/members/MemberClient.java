package org.rale.raled.members;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.raled.io.ConnectErrors;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.GuardedLoop;
import org.rale.raled.io.HostResolver;
import org.rale.raled.security.Layers;
import org.rale.raled.security.Layers.Layer;
import org.rale.raled.security.SecurityContext;
import org.rale.request.AccessRequest;

/**
 * Opens client connections to other nodes, through the same {@link Layers} as links. Any thread may
 * call it.
 */
public final class MemberClient implements AutoCloseable {
  private static final int CONNECT_TIMEOUT_MS = 2_000;

  private final GuardedLoop loop;
  private final Bootstrap bootstrap;
  private final HostResolver resolver;
  private final Layers layers;
  private final Supplier<Optional<AccessRequest.Login>> login;
  private @Nullable EventLoopGroup ownThread;

  /**
   * A client of a running node, on the event loop that carries no heartbeats.
   *
   * @param login supplies the node's login, if the cluster has users
   */
  public MemberClient(
      EventLoops loops, SecurityContext security, Supplier<Optional<AccessRequest.Login>> login) {
    this(loops.clientLoop(), loops.tcpClient(), security, login);
  }

  private MemberClient(
      EventLoop loop,
      Class<? extends Channel> type,
      SecurityContext security,
      Supplier<Optional<AccessRequest.Login>> login) {
    this.loop = new GuardedLoop(loop);
    this.bootstrap =
        new Bootstrap()
            .group(loop)
            .channel(type)
            .disableResolver()
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS);
    this.resolver = new HostResolver(this.loop);
    this.layers = new Layers(security);
    this.login = login;
  }

  /** A client with its own thread and no login, for use before the node has started. */
  public static MemberClient standalone(SecurityContext security) {
    EventLoopGroup thread =
        new MultiThreadIoEventLoopGroup(
            1,
            new DefaultThreadFactory("rale-members", /* daemon= */ true),
            NioIoHandler.newFactory());
    MemberClient client =
        new MemberClient(thread.next(), NioSocketChannel.class, security, Optional::empty);
    client.ownThread = thread;
    return client;
  }

  GuardedLoop loop() {
    return loop;
  }

  /**
   * Connects, logs in, and asks for {@link MemberConnection#status}. The addresses of a host name
   * are tried in turn. With {@code allow_plain}, a layer that fails is left out of the next
   * attempt.
   *
   * @param timeoutMs how long the server may take for its status
   * @return the connection, which the caller closes; or an {@link IOException} whose message
   *     describes the server
   */
  public CompletableFuture<MemberConnection> connect(MemberAddress server, int timeoutMs) {
    Attempts attempts = new Attempts(server, timeoutMs);
    loop.execute(() -> resolver.resolve(server.host(), attempts::resolved));
    return attempts.result;
  }

  /** The attempts of one {@link #connect}. Confined to the event loop. */
  private final class Attempts {
    private final MemberAddress server;
    private final int timeoutMs;
    private final CompletableFuture<MemberConnection> result = new CompletableFuture<>();

    Attempts(MemberAddress server, int timeoutMs) {
      this.server = server;
      this.timeoutMs = timeoutMs;
    }

    void resolved(HostResolver.Answer answer) {
      switch (answer) {
        case HostResolver.Answer.Found(List<InetAddress> addresses) ->
            dial(addresses, EnumSet.noneOf(Layer.class));
        case HostResolver.Answer.Unknown(String reason) ->
            result.completeExceptionally(new IOException(reason));
      }
    }

    private void dial(List<InetAddress> addresses, Set<Layer> leftOut) {
      MemberConnection connection = new MemberConnection();
      ChannelFuture connecting =
          bootstrap
              .clone()
              .handler(
                  new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                      layers.dial(channel.pipeline(), server.host(), server.port(), leftOut);
                      connection.addTo(channel);
                    }
                  })
              .connect(addresses.getFirst(), server.port());
      connecting.addListener(done -> {
        if (!done.isSuccess()) {
          tryNext(addresses, new IOException(ConnectErrors.describe(done.cause()), done.cause()));
          return;
        }
        connection.greet(
            login.get(),
            timeoutMs,
            () -> result.complete(connection),
            failure -> {
              if (leaveOutMore(leftOut, failure.getCause())) {
                dial(addresses, leftOut);
              } else {
                tryNext(addresses, failure);
              }
            });
      });
    }

    private boolean leaveOutMore(Set<Layer> leftOut, @Nullable Throwable cause) {
      if (cause == null || !layers.allowsPlain() || layers.security().settings().isOpen()) {
        return false;
      }
      // A release without layers may close the connection without a word.
      return Layers.reason(cause).isPresent()
          ? leftOut.add(Layers.failed(cause))
          : cause instanceof IOException && leftOut.addAll(EnumSet.allOf(Layer.class));
    }

    private void tryNext(List<InetAddress> addresses, IOException failure) {
      if (addresses.size() > 1) {
        dial(addresses.subList(1, addresses.size()), EnumSet.noneOf(Layer.class));
      } else {
        result.completeExceptionally(failure);
      }
    }
  }

  @Override
  public void close() {
    resolver.close();
    if (ownThread != null) {
      ownThread.shutdownGracefully(0, 0, TimeUnit.MILLISECONDS);
    }
  }
}
