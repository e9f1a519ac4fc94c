package org.rale.replica.requests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.replica.FairnessLimits;

/** Who floods is held while others ask for little; nobody else is, and nothing for ever. */
final class FairSchedulerTest {
  private static final int MEMORY = 20;

  private long lines;
  private long tick;
  private final FairScheduler share = new FairScheduler(FairnessLimits.DEFAULT, MEMORY);

  /** A pipeline that always wants so much. */
  private final class Client {
    final FairScheduler.Part part = share.part(new ConnectionId(0, ++lines));
    final int wants;
    int begun;

    Client(int wants) {
      this.wants = wants;
      goOn();
    }

    void goOn() {
      part.asks(wants);
      while (begun < wants && part.admits()) {
        part.begins();
        begun++;
      }
    }

    /** All are answered, and no more come. */
    void leaves() {
      while (begun > 0) {
        part.rests();
        begun--;
      }
      part.close();
    }

    /** So many are answered, and as many come. */
    void hears(int answers) {
      for (int i = 0; i < answers && begun > 0; i++) {
        part.rests();
        begun--;
        part.asks(wants);
        part.answered();
      }
      goOn();
    }
  }

  private List<Client> askers(int count, int wants) {
    List<Client> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(new Client(wants));
    }
    return all;
  }

  private static int begun(List<Client> all) {
    return all.stream().mapToInt(each -> each.begun).sum();
  }

  private static void goOn(List<Client> all, int turns) {
    for (int turn = 0; turn < turns; turn++) {
      all.forEach(each -> each.hears(5));
    }
  }

  @Test
  void connectionsThatAskAlikeAreNotLimited() {
    for (int[] each : new int[][] {{1, 500}, {20, 500}, {500, 1}}) {
      List<Client> all = askers(each[0], each[1]);
      goOn(all, 100);
      assertThat(begun(all)).isEqualTo(each[0] * each[1]);
      all.forEach(asker -> asker.hears(0));
      all.forEach(Client::leaves);
      share.tick(++tick * MEMORY);
    }
  }

  @Test
  void S_16_thoseThatFloodShareAPartWhileSomebodyAsksForLittle() {
    List<Client> floods = askers(4, 500);
    Client little = new Client(16);
    for (int turn = 0; turn < 500; turn++) {
      little.hears(1);
      goOn(floods, 1);
    }
    assertThat(little.begun).isEqualTo(16);
    assertThat(begun(floods)).isBetween(22, 30);
    assertThat(floods).allSatisfy(each -> assertThat(each.begun).isBetween(5, 8));

    share.tick(MEMORY - 1);
    goOn(floods, 1);
    assertThat(begun(floods)).isLessThan(40);
    share.tick(MEMORY);
    goOn(floods, 1);
    assertThat(begun(floods)).as("nobody else has asked for a while").isEqualTo(4 * 500);
  }

  @Test
  void everyConnectionMayBeginOneRequest() {
    Client little = new Client(1);
    little.hears(1);
    List<Client> floods = askers(50, 500);
    assertThat(floods).allSatisfy(each -> assertThat(each.begun).isPositive());
    goOn(floods, 200);
    assertThat(floods).allSatisfy(each -> assertThat(each.begun).isPositive());
    assertThat(begun(floods)).isLessThan(100);
  }

  @Test
  void theLimitOfALightConnectionDependsOnTheirNumber() {
    List<Client> crowd = askers(100, 5);
    Client one = new Client(1);
    for (int turn = 0; turn < 100; turn++) {
      one.hears(1);
      goOn(crowd, 1);
    }
    assertThat(begun(crowd)).isEqualTo(100);

    crowd.forEach(Client::leaves);
    Client another = new Client(32);
    assertThat(another.begun).isEqualTo(32);
  }

  @Test
  void noConnectionIsLimitedForItsOwnSake() {
    ConnectionId line = new ConnectionId(0, 1_000);
    FairScheduler.Part single = share.part(line);
    single.asks(1);
    single.begins();
    single.rests();
    single.answered();
    single.close();

    FairScheduler.Part burst = share.part(line);
    burst.asks(500);
    for (int i = 0; i < 500; i++) {
      assertThat(burst.admits()).isTrue();
      burst.begins();
    }
    new Client(1).hears(1);
    assertThat(burst.admits()).as("another one").isFalse();
  }

  @Test
  void theEndOfABurstDoesNotCountAsLight() {
    FairScheduler.Part burst = share.part(new ConnectionId(0, 1_000));
    burst.asks(33);
    burst.asks(1);
    burst.answered();
    Client flood = new Client(500);
    assertThat(flood.begun).isEqualTo(500);
    share.answeredAlone();
    flood.hears(500);
    assertThat(flood.begun).isEqualTo(FairnessLimits.DEFAULT.together() / 2);
  }

  @Test
  void aFloodThatIsAnsweredInBatchesStaysHeavy() {
    ConnectionId line = new ConnectionId(0, 1_000);
    FairScheduler.Part batch = share.part(line);
    batch.asks(500);
    batch.close();
    share.tick(MEMORY - 1);
    FairScheduler.Part next = share.part(line);
    next.asks(1);
    next.answered();
    next.close();
    assertThat(new Client(500).begun).as("nobody asked for little").isEqualTo(500);

    share.tick(MEMORY);
    FairScheduler.Part later = share.part(line);
    later.asks(1);
    later.answered();
    Client flood = new Client(500);
    assertThat(flood.begun).as("by now it did").isLessThan(500);
  }
}
