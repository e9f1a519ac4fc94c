package org.rale.raled.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.slf4j.event.Level;

class LinkLogLimiterTest {
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  @Test
  void repeatedRefusalWarnsOnceAMinute() {
    LinkLogLimiter limiter = new LinkLogLimiter();
    assertThat(limiter.levelOfRefusal(2, "another disk", 0)).isEqualTo(Level.WARN);
    assertThat(limiter.levelOfRefusal(2, "another disk", MINUTE / 2)).isEqualTo(Level.DEBUG);
    assertThat(limiter.levelOfRefusal(3, "another disk", MINUTE / 2)).isEqualTo(Level.WARN);
    assertThat(limiter.levelOfRefusal(2, "another cluster", MINUTE / 2)).isEqualTo(Level.WARN);
    assertThat(limiter.levelOfRefusal(3, "another disk", 2 * MINUTE)).isEqualTo(Level.WARN);
  }

  @Test
  void linkChangesOfRecentlyRejectedPeerAreLoggedAtDebug() {
    LinkLogLimiter limiter = new LinkLogLimiter();
    assertThat(limiter.levelOfLinkChange(2, 0)).isEqualTo(Level.INFO);
    limiter.noteRejection(2, 0);
    assertThat(limiter.levelOfLinkChange(2, MINUTE / 2)).isEqualTo(Level.DEBUG);
    assertThat(limiter.levelOfLinkChange(2, MINUTE)).isEqualTo(Level.INFO);
  }
}
