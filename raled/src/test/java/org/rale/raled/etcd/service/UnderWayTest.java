package org.rale.raled.etcd.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.request.Request;

class UnderWayTest {
  private static final Request REQUEST = new Request.Leases();

  private final UnderWay underWay = new UnderWay(1, REQUEST.bytes());
  private final List<String> started = new ArrayList<>();

  private boolean begin(String name) {
    return underWay.begin(REQUEST, () -> started.add(name), () -> started.add(name + " later"));
  }

  @Test
  void requestsWaitOnlyAsFarAsThereIsMemory() {
    assertThat(List.of(begin("a"), begin("b"), begin("c"))).containsExactly(true, true, false);

    underWay.end();
    assertThat(begin("d")).isTrue();
    underWay.end();

    assertThat(started).containsExactly("a", "b later", "d later");
  }
}
