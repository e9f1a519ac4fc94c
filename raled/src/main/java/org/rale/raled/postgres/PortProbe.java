package org.rale.raled.postgres;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.GuardedLoop;

/**
 * Finds out whether a TCP port accepts connections, without sending or reading any data. The kernel
 * repeats a lost SYN only after a second, so several attempts overlap. Confined to the client loop.
 */
final class PortProbe {
  /** If a fifth of the packets are lost in each direction, all fail once in 3,500 probes. */
  private static final int ATTEMPTS = 8;

  private static final int INTERVAL_MS = 25;
  private static final int LAST_WAIT_MS = 125;

  enum Result {
    REACHED,
    UNREACHED,
    SKIPPED
  }

  private final Bootstrap bootstrap;
  private final GuardedLoop loop;
  private final List<InetSocketAddress> addresses;
  private final Consumer<Result> result;
  private final List<ChannelFuture> attempts = new ArrayList<>();
  private boolean finished;

  /**
   * @param addresses those of one server, at least one
   * @param result called once
   */
  PortProbe(EventLoops loops, List<InetSocketAddress> addresses, Consumer<Result> result) {
    this.loop = new GuardedLoop(loops.clientLoop());
    this.addresses = addresses;
    this.result = result;
    this.bootstrap =
        new Bootstrap()
            .group(loop.loop())
            .channel(loops.tcpClient())
            .disableResolver()
            .option(ChannelOption.AUTO_READ, false);
  }

  /** Each timer sets the next, so that a pause of this process does not use up the time. */
  void attempt() {
    if (finished) {
      return;
    }
    ChannelFuture socket = bootstrap.handler(new ChannelInboundHandlerAdapter()).register();
    if (!socket.isSuccess()) {
      // A lack of file descriptors says nothing about the server.
      finish(Result.SKIPPED);
      return;
    }
    ChannelFuture attempt =
        socket.channel().connect(addresses.get(attempts.size() % addresses.size()));
    attempts.add(attempt);
    attempt.addListener(done -> {
      if (done.isSuccess()) {
        finish(Result.REACHED);
      }
    });
    if (attempts.size() < ATTEMPTS) {
      loop.schedule(this::attempt, INTERVAL_MS);
    } else {
      loop.schedule(() -> finish(Result.UNREACHED), LAST_WAIT_MS);
    }
  }

  private void finish(Result found) {
    if (!finished) {
      finished = true;
      attempts.forEach(attempt -> attempt.channel().close());
      result.accept(found);
    }
  }
}
