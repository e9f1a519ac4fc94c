package org.rale.ralectrl.doctor;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;

/** Compares the nodes' clocks with this machine's. Certificates and tokens depend on them. */
final class ClockCheck {
  private static final long TOLERANCE_MS = 60_000;

  private ClockCheck() {}

  /** Returns the part of a clock's difference that the duration of the request can't explain. */
  static long aheadMs(String reported, long askedMs, long answeredMs) {
    if (!reported.matches("[0-9]{1,15}")) {
      return 0;
    }
    long clockMs = Long.parseLong(reported);
    return clockMs - Math.max(askedMs, Math.min(clockMs, answeredMs));
  }

  static List<CheckResult> of(Cluster cluster, Instant now) {
    Check check = new Check("clocks");
    for (ExaminedNode node : cluster.nodes()) {
      if (Math.abs(node.clockAheadMs()) > TOLERANCE_MS) {
        check.warning(
            "the clock of %s shows %s, but this machine's shows %s"
                .formatted(
                    node.name(),
                    now.plusMillis(node.clockAheadMs()).truncatedTo(ChronoUnit.SECONDS),
                    now.truncatedTo(ChronoUnit.SECONDS)),
            "Synchronize the wrong one, for example with \"timedatectl set-ntp true\". Certificates"
                + " and tokens depend on the date.");
      }
    }
    return check.findings();
  }
}
