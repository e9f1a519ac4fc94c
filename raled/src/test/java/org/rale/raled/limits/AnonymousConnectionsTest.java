package org.rale.raled.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.rale.raled.limits.ConnectionGate.Verdict;

class AnonymousConnectionsTest {
  private boolean loginRequired = true;
  private List<Channel> trusted = List.of();
  private final AnonymousConnections strangers =
      new AnonymousConnections(channel -> loginRequired && !trusted.contains(channel));
  private final Semaphore descriptors = new Semaphore(4);
  private final ConnectionGate gate = new ConnectionGate(3, 1, descriptors);

  private long nanos;
  private final AnonymousTimeLimit time = new AnonymousTimeLimit(() -> nanos);

  private Channel connect(ConnectionGate at, int host, Verdict expected) {
    Channel connection =
        new EmbeddedChannel() {
          @Override
          protected SocketAddress remoteAddress0() {
            return new InetSocketAddress("192.0.2." + host, 1);
          }
        };
    assertThat(strangers.enter(at)).isEqualTo(expected);
    strangers.add(connection, at, expected, () -> at.leave(expected));
    return connection;
  }

  private List<Channel> serve(int... hosts) {
    return IntStream.of(hosts).mapToObj(host -> connect(gate, host, Verdict.SERVE)).toList();
  }

  @Test
  void S_16_evictsOldestConnectionOfTheHostWithTheMost() {
    assertThat(serve(1, 2, 2, 2)).map(Channel::isOpen).containsExactly(true, false, true, true);
  }

  @Test
  void S_16_connectionsOfATrustedHostAreNeverEvicted() {
    trusted = serve(1, 1);
    assertThat(serve(2, 3)).map(Channel::isOpen).containsExactly(false, true);
    assertThat(trusted).allMatch(Channel::isOpen).noneMatch(AnonymousConnections::include);
  }

  @Test
  void anonymousOverflowConnectionsAreEvictedButUsersAreNot() {
    List<Channel> users = serve(1, 1, 1);
    users.forEach(AnonymousConnections::remove);
    Channel late = connect(gate, 2, Verdict.LATE);
    connect(gate, 3, Verdict.LATE);
    assertThat(late.isOpen()).isFalse();
    assertThat(users).allMatch(Channel::isOpen);
  }

  @Test
  void descriptorShortageEvictsAnonymousClientsOfAnotherPort() {
    List<Channel> crowd = serve(1, 1, 1);
    ConnectionGate other = new ConnectionGate(3, 0, descriptors);
    connect(other, 2, Verdict.SERVE);
    connect(other, 2, Verdict.SERVE);
    assertThat(crowd).map(Channel::isOpen).containsExactly(false, true, true);
  }

  @Test
  void S_29_withoutRequireAuthOnlyLateConnectionsWithoutTheReserveAreEvicted() {
    loginRequired = false;
    List<Channel> clients = serve(1, 1, 1);
    Channel late = connect(gate, 1, Verdict.LATE);
    AnonymousConnections.tookReserve(connect(gate, 1, Verdict.LATE));
    assertThat(late.isOpen()).isFalse();
    assertThat(strangers.enter(gate)).isEqualTo(Verdict.CLOSE);
    assertThat(clients).allMatch(Channel::isOpen).noneMatch(AnonymousConnections::include);
  }

  @Test
  void S_16_connectionHasALowerMemoryLimitWhileItIsAnonymous() {
    Channel connection = connect(gate, 1, Verdict.SERVE);
    MemoryPool.Account account =
        new MemoryPool(4 << 20).open(() -> AnonymousConnections.include(connection));
    assertThat(account.tryAdd(3 << 19)).isTrue();
    assertThat(account.tryAdd(1)).isFalse();
    AnonymousConnections.remove(connection);
    assertThat(account.tryAdd(1)).isTrue();
  }

  /** Whether a new anonymous client may send this many bytes, which take 100 ms to parse. */
  private boolean maySend(int host, int bytes) {
    Channel connection = connect(gate, host, Verdict.SERVE);
    connection
        .pipeline()
        .addLast(
            time.meter(),
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext ctx, Object input) {
                nanos += TimeUnit.MILLISECONDS.toNanos(100);
              }
            })
        .fireChannelRead(Unpooled.wrappedBuffer(new byte[bytes]));
    return connection.isOpen();
  }

  @Test
  void S_17_hostOverItsTimeBudgetIsTemporarilyLimitedToSmallRequests() {
    int much = AnonymousTimeLimit.FREE_BYTES + 1;
    assertThat(IntStream.range(0, 5).mapToObj(i -> maySend(1, much)))
        .containsExactly(true, true, true, true, false);
    assertThat(maySend(1, AnonymousTimeLimit.FREE_BYTES)).isTrue();
    assertThat(maySend(2, much)).isTrue();
    nanos += TimeUnit.SECONDS.toNanos(3);
    assertThat(maySend(1, much)).isTrue();
  }
}
