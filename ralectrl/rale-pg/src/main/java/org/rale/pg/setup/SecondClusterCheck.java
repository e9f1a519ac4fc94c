package org.rale.pg.setup;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.rale.agentkeys.Text;
import org.rale.client.output.Failure;

/**
 * Keeps a rebuilt machine from creating a second database beside that of its former cluster (S-22).
 * Its raled has founded a cluster again, and learns of the former one only from that one's calls.
 */
final class SecondClusterCheck {
  static final String OVERRIDE = "--ignore-other-cluster";

  /** raled warns after 5 s of calls. The rest is for their beginning, and for a busy machine. */
  private static final Duration LISTEN = Duration.ofSeconds(15);

  private static final long POLL_MS = 200;

  /** Asks this machine's raled for the fields of STATUS. */
  interface Status {
    Map<String, String> read() throws Failure;
  }

  private SecondClusterCheck() {}

  /**
   * @param enforced whether to wait for raled's warning and fail, or only to pass one on
   */
  static void run(Status raled, boolean enforced, SetupListener listener)
      throws Failure, InterruptedException {
    long began = System.nanoTime();
    Map<String, String> status = raled.read();
    while (enforced
        && !status.containsKey("cluster_warning")
        && isNewAndAlone(status)
        && System.nanoTime() - began < LISTEN.toNanos()) {
      listener.waiting(
          "raled is new and alone: listening up to %d s for a former cluster of this machine"
              .formatted(LISTEN.toSeconds()));
      Thread.sleep(POLL_MS);
      status = raled.read();
    }
    String warning = status.get("cluster_warning");
    if (warning == null) {
      return;
    }
    if (enforced) {
      throw Failure.failed(
              "this machine may belong to another cluster, where its database would be a second"
                  + " primary",
              "If this machine was rebuilt, return it to its former cluster: see \"Two clusters"
                  + " claim one node\" in repair/STORE_REPAIR.md. If the caller has no such"
                  + " database, add "
                  + OVERRIDE
                  + ".")
          .with(List.of("raled reports that " + warning + "."));
    }
    listener.warn(warning);
  }

  /** A node that is alone has led since its start. */
  private static boolean isNewAndAlone(Map<String, String> status) {
    return "1".equals(status.get("voters"))
        && Text.number(status.getOrDefault("leader_known_ms", "0")) < LISTEN.toMillis();
  }
}
