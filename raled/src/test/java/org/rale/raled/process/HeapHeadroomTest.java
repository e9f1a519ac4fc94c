package org.rale.raled.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HeapHeadroomTest {
  private static final String OPTION = "MaxHeapFreeRatio";

  private final HotSpotDiagnosticMXBean java =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
  private final String before = java.getVMOption(OPTION).getValue();

  @AfterEach
  void restore() {
    java.setVMOption(OPTION, before);
  }

  @Test
  void theHeapHasRoomFromFiveCollectionsInARowUntilThereIsNone() {
    java.setVMOption(OPTION, "45");
    String collections = "xxxx-xxxxxx--";
    StringBuilder room = new StringBuilder();

    assertThatThrownBy(
            () ->
                HeapHeadroom.follow(
                    timeoutMs -> {
                      if (room.length() == collections.length()) {
                        throw new InterruptedException();
                      }
                      room.append(java.getVMOption(OPTION).getValue().equals("45") ? '.' : 'R');
                      return collections.charAt(room.length() - 1) == 'x';
                    }))
        .isInstanceOf(InterruptedException.class);

    assertThat(room).hasToString("..........RR.");
  }
}
