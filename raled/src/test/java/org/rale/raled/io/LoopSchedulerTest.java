package org.rale.raled.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class LoopSchedulerTest {
  private final EventLoops loops = EventLoops.nio();
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private final LoopScheduler scheduler = new LoopScheduler(loops.peerLoop(), failure::complete);
  private final AtomicInteger turns = new AtomicInteger();

  @AfterEach
  void close() {
    loops.close();
  }

  /** Does the work on the loop, and waits for the end of that round. */
  private void inOneRound(Runnable work) throws Exception {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    var loop = loops.peerLoop();
    loop.execute(() -> {
      work.run();
      loop.execute(() -> loop.executeAfterEventLoopIteration(() -> ended.complete(null)));
    });
    ended.get();
  }

  @Test
  void taskScheduledTwiceInOneLoopIterationRunsOnce() throws Exception {
    Runnable turn = turns::incrementAndGet;
    inOneRound(() -> {
      scheduler.soon(turn);
      scheduler.soon(turn);
    });
    assertThat(turns).hasValue(1);
    inOneRound(() -> scheduler.soon(turn));
    assertThat(turns).hasValue(2);
  }

  @Test
  void earlierDeadlineReplacesALaterOne() throws Exception {
    CompletableFuture<Long> taken = new CompletableFuture<>();
    Runnable turn = () -> taken.complete(System.nanoTime());
    long due = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(20);
    inOneRound(() -> {
      scheduler.at(due + TimeUnit.HOURS.toNanos(1), turn);
      scheduler.at(due, turn);
    });
    assertThat(taken.get()).isGreaterThanOrEqualTo(due);
  }

  @Test
  void S_18_noTaskRunsAfterOneHasThrown() throws Exception {
    Runnable turn =
        () -> {
          throw new IllegalStateException("turn " + turns.incrementAndGet());
        };
    inOneRound(() -> scheduler.soon(turn));
    inOneRound(() -> scheduler.soon(turn));
    assertThat(failure.get()).hasMessage("turn 1");
    assertThat(turns).hasValue(1);
  }

  @Test
  void S_13_taskThatKeepsReschedulingItselfDoesNotStarveSocketReads() throws Exception {
    CompletableFuture<Integer> readAfter = new CompletableFuture<>();
    Channel port =
        new Bootstrap()
            .group(loops.peerLoop())
            .channel(loops.udp())
            .handler(
                new SimpleChannelInboundHandler<Object>() {
                  @Override
                  protected void channelRead0(ChannelHandlerContext ctx, Object datagram) {
                    readAfter.complete(turns.get());
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel();
    scheduler.soon(
        new Runnable() {
          @Override
          public void run() {
            if (!readAfter.isDone()) {
              turns.incrementAndGet();
              sendTo(port);
              scheduler.soon(this);
            }
          }
        });
    // The kernel may deliver a little later; a loop that starves its sockets takes thousands of
    // turns.
    assertThat(readAfter.get()).isLessThan(500);
  }

  private static void sendTo(Channel port) {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.send(new DatagramPacket(new byte[1], 1, port.localAddress()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
