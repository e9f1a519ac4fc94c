package org.rale.process;

import java.io.IOException;
import java.util.regex.Pattern;

/**
 * Statistics of a cluster's elections.
 *
 * @param terms the highest term that any node knows
 * @param leaders how often a node has logged that it became the leader
 * @param alarms how often a node has missed the leader and asked for pre-votes, which the others
 *     refuse while they are in contact with one
 */
public record Elections(long terms, long leaders, long alarms) {
  private static final Pattern ELECTED = Pattern.compile(" leads term (\\d+) from index ");
  private static final Pattern ALARM =
      Pattern.compile("(?:no leader|, not) heard for (\\d+) ms[^;]*; asking ");

  /** Returns the statistics so far. All nodes must be running. */
  public static Elections of(Cluster cluster) throws IOException {
    long term = 0;
    long leaders = 0;
    long alarms = 0;
    for (Daemon node : cluster.nodes) {
      term = Math.max(term, Long.parseLong(node.status().get("term")));
      leaders += leadershipsOf(node);
      alarms += ALARM.matcher(node.log()).results().count();
    }
    return new Elections(term, leaders, alarms);
  }

  /** How often this node has said in its log that it leads; it need not run. */
  public static long leadershipsOf(Daemon node) {
    return ELECTED.matcher(node.log()).results().count();
  }

  public Elections since(Elections earlier) {
    return new Elections(terms - earlier.terms, leaders - earlier.leaders, alarms - earlier.alarms);
  }

  public boolean none() {
    return terms == 0 && leaders == 0;
  }
}
