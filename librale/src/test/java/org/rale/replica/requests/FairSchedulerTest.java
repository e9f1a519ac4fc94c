package org.rale.replica.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.replica.FairnessLimits;

/** Only heavy connections are limited, and only while a light one is active. */
final class FairSchedulerTest {
  private static final int MEMORY = 20;

  private long lines;
  private long tick;
  private final FairScheduler share = new FairScheduler(FairnessLimits.DEFAULT, MEMORY);

  /** A pipeline that keeps a fixed number of requests outstanding. */
  private final class Client {
    final FairScheduler.Part part = share.part(new ConnectionId(0, ++lines));
    final int wants;
    int begun;

    Client(int wants) {
      this.wants = wants;
      send();
    }

    void send() {
      part.setDemand(wants);
      while (begun < wants && part.admits()) {
        part.begin();
        begun++;
      }
    }

    /** All are answered, and no more come. */
    void close() {
      while (begun > 0) {
        part.end();
        begun--;
      }
      part.close();
    }

    /** Receives replies, and sends as many new requests. */
    void receive(int answers) {
      for (int i = 0; i < answers && begun > 0; i++) {
        part.end();
        begun--;
        part.setDemand(wants);
        part.answered();
      }
      send();
    }
  }

  private List<Client> clients(int count, int wants) {
    List<Client> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(new Client(wants));
    }
    return all;
  }

  private static int begun(List<Client> all) {
    return all.stream().mapToInt(each -> each.begun).sum();
  }

  private static void run(List<Client> all, int turns) {
    for (int turn = 0; turn < turns; turn++) {
      all.forEach(each -> each.receive(5));
    }
  }

  @Test
  void connectionsWithEqualLoadAreNotLimited() {
    for (int[] each : new int[][] {{1, 500}, {20, 500}, {500, 1}}) {
      List<Client> all = clients(each[0], each[1]);
      run(all, 100);
      assertThat(begun(all)).isEqualTo(each[0] * each[1]);
      all.forEach(client -> client.receive(0));
      all.forEach(Client::close);
      share.tick(++tick * MEMORY);
    }
  }

  @Test
  void S_16_floodsShareTheLimitWhileALightConnectionIsActive() {
    List<Client> floods = clients(4, 500);
    Client light = new Client(16);
    for (int turn = 0; turn < 500; turn++) {
      light.receive(1);
      run(floods, 1);
    }
    assertThat(light.begun).isEqualTo(16);
    assertThat(begun(floods)).isBetween(22, 30);
    assertThat(floods).allSatisfy(each -> assertThat(each.begun).isBetween(5, 8));

    share.tick(MEMORY - 1);
    run(floods, 1);
    assertThat(begun(floods)).isLessThan(40);
    share.tick(MEMORY);
    run(floods, 1);
    assertThat(begun(floods)).as("nobody else has asked for a while").isEqualTo(4 * 500);
  }

  @Test
  void everyThrottledConnectionKeepsAtLeastOneRequestInFlight() {
    Client light = new Client(1);
    light.receive(1);
    List<Client> floods = clients(50, 500);
    assertThat(floods).allSatisfy(each -> assertThat(each.begun).isPositive());
    run(floods, 200);
    assertThat(floods).allSatisfy(each -> assertThat(each.begun).isPositive());
    assertThat(begun(floods)).isLessThan(100);
  }

  @Test
  void manyShortPipelinesAreThrottledBesideLightClientButASingleOneIsNot() {
    List<Client> crowd = clients(100, 5);
    Client one = new Client(1);
    for (int turn = 0; turn < 100; turn++) {
      one.receive(1);
      run(crowd, 1);
    }
    assertThat(begun(crowd)).isEqualTo(100);

    crowd.forEach(Client::close);
    Client another = new Client(32);
    assertThat(another.begun).isEqualTo(32);
  }

  @Test
  void burstIsNotThrottledBySameConnectionsEarlierSingleRequest() {
    ConnectionId line = new ConnectionId(0, 1_000);
    FairScheduler.Part single = share.part(line);
    single.setDemand(1);
    single.begin();
    single.end();
    single.answered();
    single.close();

    FairScheduler.Part burst = share.part(line);
    burst.setDemand(500);
    for (int i = 0; i < 500; i++) {
      assertThat(burst.admits()).isTrue();
      burst.begin();
    }
    new Client(1).receive(1);
    assertThat(burst.admits()).as("another one").isFalse();
  }

  @Test
  void lastRequestOfBurstDoesNotCauseThrottlingOfOtherConnections() {
    FairScheduler.Part burst = share.part(new ConnectionId(0, 1_000));
    burst.setDemand(33);
    burst.setDemand(1);
    burst.answered();
    Client flood = new Client(500);
    assertThat(flood.begun).isEqualTo(500);
    share.answeredAlone();
    flood.receive(500);
    assertThat(flood.begun).isEqualTo(FairnessLimits.DEFAULT.together() / 2);
  }

  @Test
  void floodingConnectionCountsAsLightOnlyAfterCooldown() {
    ConnectionId line = new ConnectionId(0, 1_000);
    FairScheduler.Part batch = share.part(line);
    batch.setDemand(500);
    batch.close();
    share.tick(MEMORY - 1);
    FairScheduler.Part next = share.part(line);
    next.setDemand(1);
    next.answered();
    next.close();
    assertThat(new Client(500).begun).as("no connection is light").isEqualTo(500);

    share.tick(MEMORY);
    FairScheduler.Part later = share.part(line);
    later.setDemand(1);
    later.answered();
    Client flood = new Client(500);
    assertThat(flood.begun).as("it is light again").isLessThan(500);
  }
}
