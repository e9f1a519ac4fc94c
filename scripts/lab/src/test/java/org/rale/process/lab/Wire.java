package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.rale.process.Until;

/**
 * Carries frames between the switch's new devices NAME-near and NAME-far. Each method returns the
 * action that undoes it.
 */
final class Wire {
  private enum Knob {
    DELAY_MICROS,
    LOSS_PPM,
    HELD
  }

  private final Knobs knobs;

  Wire(Site site, String name) {
    knobs = new Knobs(site, Site.ROOT + "/knobs" + site.nextNumber());
    Job job =
        new Job(
            site,
            site.hub,
            name + ": wire",
            "%s/wire %s %3$s-near %3$s-far".formatted(Site.ROOT, knobs.file(), name));
    Until.holds("the wire has started", () -> !job.output().isEmpty());
    assertThat(job.output()).isEqualTo("ready");
  }

  Runnable delay(Duration roundTrip) {
    return knobs.set(Knob.DELAY_MICROS, roundTrip.toNanos() / 2000);
  }

  Runnable lose(double percent) {
    return knobs.set(Knob.LOSS_PPM, Math.round(percent * 10_000));
  }

  Runnable hold() {
    return knobs.set(Knob.HELD, 1);
  }
}
