package org.rale;

import java.nio.file.Path;
import java.util.List;
import org.rale.clusterdb.RewriteLimits;

/**
 * The configuration of a node.
 *
 * @param nodeId the node's id, 1 to 10,000, unique in the cluster
 * @param nodeName a name for people to read
 * @param host the address at which other nodes reach this one, without brackets
 * @param ralePort the UDP port for datagrams between nodes
 * @param dstorePort the TCP port for clients, and for links between nodes
 * @param priority 1 to 100. Among nodes that are equally up to date, one with a higher priority is
 *     more likely to become leader
 * @param dataDirectory the directory of cluster.db, created if it is missing
 * @param maxSizeBytes the limit on live data, in bytes; 0 means unlimited
 * @param maxValueBytes the limit on a value's length, 1 byte to 1.5 MiB
 * @param rewrite when to rewrite cluster.db
 * @param electionTimeoutMinMs the shortest election timeout, in milliseconds
 * @param electionTimeoutMaxMs the longest election timeout, in milliseconds
 * @param heartbeatIntervalMs the time between two heartbeats of a leader, in milliseconds
 * @param requestTimeoutMs how long a request may take if it names no timeout, in milliseconds
 * @param founders the members that found the cluster together at their first start, this node among
 *     them. If empty, the command ADD founds the cluster
 */
public record RaleConfig(
    int nodeId,
    String nodeName,
    String host,
    int ralePort,
    int dstorePort,
    int priority,
    Path dataDirectory,
    long maxSizeBytes,
    int maxValueBytes,
    RewriteLimits rewrite,
    int electionTimeoutMinMs,
    int electionTimeoutMaxMs,
    int heartbeatIntervalMs,
    int requestTimeoutMs,
    List<Founder> founders) {
  public RaleConfig {
    founders = List.copyOf(founders);
  }

  /** A founding member: an entry of the setting {@code cluster_members}. */
  public record Founder(int id, String name, String host, int ralePort, int dstorePort) {}
}
