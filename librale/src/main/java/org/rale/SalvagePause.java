package org.rale;

import org.rale.clusterdb.Lack;
import org.rale.clusterdb.Salvage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits between two attempts to save the data, and logs the reason once a minute. */
final class SalvagePause implements Salvage.Pause {
  private static final Logger LOG = LoggerFactory.getLogger("org.rale.replica");

  private long seconds;

  @Override
  public boolean await(Lack lack, String failure) {
    if (seconds++ % 60 == 0) {
      LOG.error(
          "{} This process keeps trying, and may hold the only copy. Do not kill it; {}",
          failure,
          lack.remedy());
    }
    try {
      Thread.sleep(1000);
      return true;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
