package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.raled.io.HostResolver;

final class DialerTest {
  private static final Member MEMBER = new Member(2, "node2", "db2.test", 7410, 7411, 9, true);

  private static final HostResolver.Answer LOOPBACK =
      new HostResolver.Answer.Found(List.of(InetAddress.getLoopbackAddress()));

  private final FakeEnvironment environment = new FakeEnvironment();
  private final Dialer dialer =
      new Dialer(MEMBER, List.of(MEMBER.location()), environment, new Random(1));

  @Test
  void resolvesConnectsAndReportsTheAddress() {
    dialer.wake();
    environment.answers.remove(0).accept(LOOPBACK);
    assertThat(environment.connects)
        .containsExactly(new InetSocketAddress(InetAddress.getLoopbackAddress(), 7411));
    assertThat(environment.found).containsExactly(InetAddress.getLoopbackAddress());
  }

  @Test
  void failedLookupIsReportedAndRetried() {
    dialer.wake();
    environment.answers.remove(0).accept(new HostResolver.Answer.Unknown("no such name"));
    assertThat(environment.failures).containsExactly("no such name");
    environment.runTimer();
    assertThat(environment.answers).hasSize(1);
  }

  @Test
  void unreachableHostIsReported() {
    dialer.wake();
    environment.answers.remove(0).accept(LOOPBACK);
    // As Netty throws it.
    environment.lastConnect.setFailure(new NoRouteToHostException("null: /127.0.0.1:7411"));
    assertThat(environment.failures)
        .containsExactly("the host or its network can't be reached (127.0.0.1:7411)");
  }

  @Test
  void failedConnectionsAreTriedAgainAfterLongerWaits() {
    dialer.wake();
    for (int i = 0; i < 10; i++) {
      connectFails();
      environment.runTimer();
    }
    assertThat(environment.waits.get(0)).isLessThanOrEqualTo(50);
    assertThat(environment.waits.get(9)).isBetween(500L, 1_000L);
    assertThat(environment.failures).hasSize(10).allMatch(reason -> reason.contains("refused"));
  }

  @Test
  void theAddressesOfANameAreTriedInTurnAndTheOneThatAnsweredIsKept() throws IOException {
    InetAddress deaf = InetAddress.getByName("192.0.2.1");
    InetAddress open = InetAddress.getByName("192.0.2.2");
    HostResolver.Answer both = new HostResolver.Answer.Found(List.of(deaf, open));
    dialer.wake();
    environment.answers.remove(0).accept(both);
    connectFails(environment.lastConnect);
    environment.runTimer();
    environment.answers.remove(0).accept(both);
    dialer.linkOpened();
    dialer.linkLost(0);
    environment.runTimer();
    environment.answers.remove(0).accept(both);
    connectFails(environment.lastConnect);
    environment.runTimer();
    environment.answers.remove(0).accept(both);
    assertThat(environment.found).containsExactly(deaf, open, open, deaf);
    assertThat(environment.connects)
        .extracting(InetSocketAddress::getAddress)
        .containsExactly(deaf, open, open, deaf);
  }

  @Test
  void followsDnsChangesAndKeepsTheLastAddressIfLookupFails() throws IOException {
    InetAddress old = InetAddress.getByName("192.0.2.1");
    InetAddress moved = InetAddress.getByName("192.0.2.2");
    dialer.wake();
    environment.answers.remove(0).accept(new HostResolver.Answer.Found(List.of(old)));
    connectFails(environment.lastConnect);
    environment.runTimer();
    environment.answers.remove(0).accept(new HostResolver.Answer.Found(List.of(moved)));
    connectFails(environment.lastConnect);
    environment.runTimer();
    environment.answers.remove(0).accept(new HostResolver.Answer.Unknown("no name server"));
    assertThat(environment.found).containsExactly(old, moved, moved);
  }

  @Test
  void lookupTimeoutFallsBackToTheLastAddressAndALateAnswerIsUsedNext() throws IOException {
    InetAddress moved = InetAddress.getByName("192.0.2.2");
    dialer.wake();
    environment.lookupTimer.run();
    assertThat(environment.connects).isEmpty();
    connectFails();
    environment.runTimer();
    environment.lookupTimer.run();
    assertThat(environment.connects).hasSize(2);
    // The late answer counts for the next attempt.
    environment.answers.remove(0).accept(new HostResolver.Answer.Found(List.of(moved)));
    assertThat(environment.connects).hasSize(2);
    connectFails(environment.lastConnect);
    environment.runTimer();
    dialer.heardAgain();
    assertThat(environment.connects).hasSize(3);
    assertThat(environment.found.get(2)).isEqualTo(moved);
  }

  @Test
  void repeatedWakeUpsCancelTheBackoffAndStartOnlyOneAttempt() {
    dialer.wake();
    connectFails();
    dialer.wake();
    dialer.wake();
    assertThat(environment.answers).hasSize(1);
    assertThat(environment.lastTimer.isCancelled()).isTrue();
  }

  @Test
  void hungConnectIsRestartedWhenThePeerReappears() {
    environment.channel = new Connecting();
    dialer.wake();
    environment.answers.remove(0).accept(LOOPBACK);
    ChannelPromise hanging = environment.lastConnect;
    environment
        .channel
        .closeFuture()
        .addListener(done -> hanging.setFailure(new ClosedChannelException()));

    dialer.heardAgain();
    environment.channel.runPendingTasks();
    assertThat(hanging.isDone()).isTrue();
    assertThat(environment.answers).hasSize(1);
    assertThat(environment.failures).isEmpty();
    assertThat(environment.waits).isEmpty();
    // The next one fails as any other.
    environment.channel = new EmbeddedChannel();
    connectFails();
    assertThat(environment.failures).hasSize(1);
    assertThat(environment.waits).hasSize(1);
  }

  @Test
  void establishedConnectionIsKeptWhenThePeerReappears() {
    dialer.wake();
    environment.answers.remove(0).accept(LOOPBACK);
    dialer.heardAgain();
    assertThat(environment.channel.isOpen()).isTrue();
    assertThat(environment.answers).isEmpty();
    connectFails(environment.lastConnect);
    dialer.heardAgain();
    assertThat(environment.answers).hasSize(1);
  }

  /** A channel whose first packet has no answer yet. */
  private static final class Connecting extends EmbeddedChannel {
    @Override
    public boolean isActive() {
      return false;
    }
  }

  @Test
  void onlyALongLivedLinkResetsTheBackoff() {
    dialer.wake();
    for (int i = 0; i < 6; i++) {
      connectFails();
      environment.runTimer();
    }
    dialer.linkOpened();
    dialer.linkLost(TimeUnit.MILLISECONDS.toNanos(10));
    assertThat(environment.lastWait()).isGreaterThan(400);

    environment.runTimer();
    dialer.linkOpened();
    dialer.linkLost(TimeUnit.SECONDS.toNanos(2));
    assertThat(environment.lastWait()).isLessThanOrEqualTo(50);
  }

  @Test
  void refusedHandshakeIsFollowedByTheLongestBackoff() {
    dialer.wake();
    dialer.attemptFailed(true);
    assertThat(environment.lastWait()).isBetween(500L, 1_000L);
  }

  @Test
  void stoppedDialerDoesNotConnect() {
    dialer.wake();
    dialer.stop();
    environment.answers.remove(0).accept(LOOPBACK);
    dialer.wake();
    dialer.linkLost(0);
    dialer.attemptFailed(false);
    assertThat(environment.connects).isEmpty();
    assertThat(environment.waits).isEmpty();
  }

  private void connectFails() {
    environment.answers.remove(0).accept(LOOPBACK);
    connectFails(environment.lastConnect);
  }

  private static final Location ELSEWHERE = new Location("elsewhere.test", 8400, 8401);

  /** Lets the lookup of the current attempt find these loopback addresses. */
  private void resolveTo(int... hosts) throws UnknownHostException {
    List<InetAddress> addresses = new ArrayList<>();
    for (int host : hosts) {
      addresses.add(InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host}));
    }
    environment
        .answers
        .get(environment.answers.size() - 1)
        .accept(new HostResolver.Answer.Found(addresses));
  }

  private void failAt(int... hosts) throws UnknownHostException {
    resolveTo(hosts);
    connectFails(environment.lastConnect);
    environment.runTimer();
  }

  @Test
  void anotherLocationIsTriedOnlyAfterEveryRecordedAddress() throws UnknownHostException {
    dialer.adopt(MEMBER, List.of(MEMBER.location(), ELSEWHERE), false);
    int recorded = 2 * Dialer.RECORDED_ROUNDS;
    for (int attempt = 0; attempt < recorded; attempt++) {
      failAt(1, 2);
    }
    resolveTo(3);
    assertThat(environment.hosts).hasSize(recorded + 1).endsWith("db2.test", "elsewhere.test");
    assertThat(environment.connects.get(recorded).getPort()).isEqualTo(8401);
    assertThat(environment.found).as("datagrams follow only a link").hasSize(recorded);

    dialer.linkOpened();
    assertThat(environment.found).hasSize(recorded + 1);
    assertThat(dialer.adopt(MEMBER.at(ELSEWHERE), List.of(ELSEWHERE), false)).isTrue();
  }

  @Test
  void S_23_memberThatRefusesTheHandshakeIsNotDialedAtAlternativeAddresses()
      throws UnknownHostException {
    dialer.adopt(MEMBER, List.of(MEMBER.location(), ELSEWHERE), false);
    for (int attempt = 0; attempt < 2 * Dialer.RECORDED_ROUNDS; attempt++) {
      resolveTo(1);
      dialer.stay();
      dialer.attemptFailed(true);
      environment.runTimer();
    }
    assertThat(environment.hosts).containsOnly("db2.test");
  }

  @Test
  void openLinkIsDroppedForAPreferredAddressOnlyIfAnotherLinkRemains() throws UnknownHostException {
    dialer.wake();
    resolveTo(1);
    dialer.linkOpened();
    assertThat(dialer.adopt(MEMBER, List.of(MEMBER.location(), ELSEWHERE), true)).isTrue();
    assertThat(dialer.adopt(MEMBER, List.of(ELSEWHERE, MEMBER.location()), false)).isTrue();
    assertThat(dialer.adopt(MEMBER, List.of(ELSEWHERE, MEMBER.location()), true)).isFalse();
  }

  private void connectFails(ChannelPromise connect) {
    connect.setFailure(new IOException("connection refused"));
    environment.channel.runPendingTasks();
  }

  /** A fake of the dialer's network, name service and timers. */
  private static final class FakeEnvironment implements Dialer.Environment {
    private EmbeddedChannel channel = new EmbeddedChannel();
    private final List<Consumer<HostResolver.Answer>> answers = new ArrayList<>();
    private final List<String> hosts = new ArrayList<>();
    private final List<InetAddress> found = new ArrayList<>();
    private final List<InetSocketAddress> connects = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private final List<Long> waits = new ArrayList<>();
    private ChannelPromise lastConnect = channel.newPromise();
    private Runnable timer = () -> {};
    private Runnable lookupTimer = () -> {};
    private ScheduledFuture<?> lastTimer;

    @Override
    public void resolve(String host, Consumer<HostResolver.Answer> answer) {
      hosts.add(host);
      answers.add(answer);
    }

    @Override
    public void found(Dialer dialer, InetAddress address) {
      found.add(address);
    }

    @Override
    public ChannelFuture connect(Dialer dialer, InetSocketAddress address) {
      connects.add(address);
      lastConnect = channel.newPromise();
      return lastConnect;
    }

    @Override
    public void failed(Dialer dialer, String reason) {
      failures.add(reason);
    }

    @Override
    public java.util.concurrent.ScheduledFuture<?> schedule(Runnable work, long delayMs) {
      if (delayMs == Dialer.LOOKUP_TIMEOUT_MS) {
        lookupTimer = work;
        return null;
      }
      waits.add(delayMs);
      timer = work;
      ScheduledFuture<?> future =
          GlobalEventExecutor.INSTANCE.schedule(() -> {}, 1, TimeUnit.HOURS);
      lastTimer = future;
      return future;
    }

    private void runTimer() {
      timer.run();
    }

    private long lastWait() {
      return waits.get(waits.size() - 1);
    }
  }
}
