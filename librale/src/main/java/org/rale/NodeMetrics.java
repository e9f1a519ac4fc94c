package org.rale;

import java.util.Map;
import org.rale.loop.Durations;
import org.rale.replica.ReplicaMetrics;
import org.rale.request.ErrorCode;

/**
 * A node's metrics. Counters start at zero with the process.
 *
 * @param leaderChanges how often this node has come to know a leader, or the same one in another
 *     term
 * @param fileBytes how much of cluster.db is in use
 * @param syncs how long it took to make a batch of writes durable
 */
public record NodeMetrics(
    ReplicaMetrics replica,
    long leaderChanges,
    long fileBytes,
    Durations.Histogram syncs,
    Requests requests) {

  /**
   * The requests of this node's own clients, not those that other nodes have passed on to it.
   *
   * @param byCommand how many came, by the command's name in the protocol; each command is there
   * @param errors how many were refused or failed; each code is there
   * @param pendingChanges changes that have no reply yet
   * @param failedChanges changes that the cluster could not make, or of which nobody knows whether
   *     it made them
   * @param commits how long the other changes took, from the request to its reply
   */
  public record Requests(
      Map<String, Long> byCommand,
      Map<ErrorCode, Long> errors,
      long pendingChanges,
      long failedChanges,
      Durations.Histogram commits) {
    public Requests {
      byCommand = Map.copyOf(byCommand);
      errors = Map.copyOf(errors);
    }
  }
}
