package org.rale.raled.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.InFlightLimit;
import org.rale.request.Request;

/** What a connection may have under way beside others. */
final class InFlightLimitTest {
  private static final Request GET = new Request.Get(Bytes.utf8("a"), false);
  private static final int SHORT = 10;

  private final InFlightLimit window = new InFlightLimit();

  /** A connection that asks as much as it may. */
  private static final class Greedy {
    final InFlightLimit.Part part;
    int underWay;

    Greedy(InFlightLimit window) {
      part = window.new Part();
    }

    void asks(int most) {
      for (int i = 0; i < most && part.hasRoom(); i++) {
        part.begin(GET, SHORT);
        underWay++;
      }
    }

    void hears(int answers) {
      for (int i = 0; i < answers && underWay > 0; i++) {
        part.end(GET, SHORT);
        underWay--;
      }
    }
  }

  private List<Greedy> greedy(int count) {
    List<Greedy> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(new Greedy(window));
    }
    return all;
  }

  /** Answers come in turn, and make room for more. */
  private static void goOn(List<Greedy> all, int rounds) {
    for (int round = 0; round < rounds; round++) {
      for (Greedy each : all) {
        each.hears(5);
        each.asks(Integer.MAX_VALUE);
      }
    }
  }

  @Test
  void oneAloneHasHalf() {
    Greedy only = new Greedy(window);
    only.asks(Integer.MAX_VALUE);
    assertThat(only.underWay).isEqualTo(InFlightLimit.SIZE / 2);
  }

  @Test
  void S_16_thoseThatFloodComeToHaveEqualPartsAndOnePartStaysFree() {
    for (int count : new int[] {1, 2, 4, 9}) {
      List<Greedy> all = greedy(count);
      all.forEach(each -> each.asks(Integer.MAX_VALUE));
      goOn(all, 1_000);
      int part = InFlightLimit.SIZE / (count + 1);
      assertThat(all).allSatisfy(each -> assertThat(each.underWay).isBetween(part - 5, part + 5));
      Greedy light = new Greedy(window);
      light.asks(16);
      assertThat(light.underWay).isEqualTo(16);
      light.hears(16);
      all.forEach(each -> each.hears(Integer.MAX_VALUE));
    }
  }

  @Test
  void thoseThatAskForLittleCostAFloodNoMoreThanTheyTake() {
    List<Greedy> light = greedy(100);
    light.forEach(each -> each.asks(1));
    Greedy flood = new Greedy(window);
    flood.asks(Integer.MAX_VALUE);
    assertThat(flood.underWay).isEqualTo((InFlightLimit.SIZE - 100) / 2);
  }

  @Test
  void oneIsUnderWayAlways() {
    List<Greedy> all = greedy(2 * InFlightLimit.SIZE);
    all.forEach(each -> each.asks(3));
    assertThat(all).allSatisfy(each -> assertThat(each.underWay).isPositive());
    Greedy late = new Greedy(window);
    late.asks(3);
    assertThat(late.underWay).isEqualTo(1);
  }

  @Test
  void aLongLineWeighsMore() {
    InFlightLimit.Part part = window.new Part();
    int lines = 0;
    while (part.hasRoom()) {
      part.begin(GET, 16 * InFlightLimit.UNIT_BYTES);
      lines++;
    }
    assertThat(lines).isEqualTo(InFlightLimit.SIZE / 2 / 17 + 1);
    Greedy other = new Greedy(window);
    other.asks(Integer.MAX_VALUE);
    assertThat(other.underWay).isBetween(100, InFlightLimit.SIZE / 4);
  }

  @Test
  void whoOnlyWaitsForNewsTakesNothing() {
    InFlightLimit.Part part = window.new Part();
    Request watch = new Request.WatchLeader(1, 1);
    for (int i = 0; i < InFlightLimit.SIZE; i++) {
      part.begin(watch, SHORT);
    }
    Greedy other = new Greedy(window);
    other.asks(Integer.MAX_VALUE);
    assertThat(other.underWay).isEqualTo(InFlightLimit.SIZE / 2);
    for (int i = 0; i < InFlightLimit.SIZE; i++) {
      part.end(watch, SHORT);
    }
    other.hears(Integer.MAX_VALUE);
    other.asks(Integer.MAX_VALUE);
    assertThat(other.underWay).isEqualTo(InFlightLimit.SIZE / 2);
  }

  @Test
  void S_16_linesOfAFloodWaitUnreadAndThoseOfAnotherClientDoNot() {
    TestClient flood = new TestClient(window);
    TestClient light = new TestClient(window);
    flood.say("GET a\n".repeat(InFlightLimit.SIZE));
    assertThat(flood.node.submitted).isEqualTo(InFlightLimit.SIZE / 2);
    assertThat(flood.isReadFrom()).isFalse();

    light.say("GET b\n".repeat(16));
    assertThat(light.node.submitted).isEqualTo(16);
    answer(flood, 8);
    assertThat(flood.node.submitted).as("the other one has 16").isEqualTo(InFlightLimit.SIZE / 2);
    answer(flood, 1);
    assertThat(flood.node.submitted).isEqualTo(InFlightLimit.SIZE / 2 + 1);
  }

  private static void answer(TestClient client, int count) {
    for (int i = 0; i < count; i++) {
      client.node.pending.remove(0).value("v");
    }
    client.channel.runPendingTasks();
  }

  @Test
  void oneThatIsGoneCountsUntilItsRequestsAreAnswered() {
    TestClient flood = new TestClient(window);
    flood.say("GET a\n".repeat(InFlightLimit.SIZE));
    flood.channel.close();
    Greedy other = new Greedy(window);
    other.asks(Integer.MAX_VALUE);
    assertThat(other.underWay).isEqualTo(InFlightLimit.SIZE / 4);
    List.copyOf(flood.node.pending).forEach(each -> each.value("v"));
    other.hears(Integer.MAX_VALUE);
    other.asks(Integer.MAX_VALUE);
    assertThat(other.underWay).isEqualTo(InFlightLimit.SIZE / 2);
  }

  /** Nothing of its own is answered for long: a cluster without a leader, and a patient client. */
  @Test
  void roomThatOthersLeftIsFoundAtTheNextLook() {
    List<Greedy> others = greedy(3 * InFlightLimit.SIZE);
    others.forEach(each -> each.asks(1));
    TestClient client = new TestClient(window);
    client.say("GET a\nGET a\n");
    assertThat(client.node.submitted).isEqualTo(1);
    client.pass(ClientLimits.STALL_CHECK_MS);
    assertThat(client.node.submitted).isEqualTo(1);
    others.forEach(each -> each.hears(1));
    client.pass(ClientLimits.STALL_CHECK_MS);
    assertThat(client.channel.isOpen()).isTrue();
    assertThat(client.node.submitted).isEqualTo(2);
    assertThat(client.isReadFrom()).isTrue();
  }
}
