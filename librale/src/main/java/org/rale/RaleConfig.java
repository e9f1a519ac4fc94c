package org.rale;

import java.nio.file.Path;
import java.util.List;
import org.rale.clusterdb.RewriteLimits;

/**
 * The configuration of a node. {@link #builder} supplies defaults for most of it.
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

  /** Begins the configuration of a node, with raled's defaults for all other settings. */
  public static Builder builder(int nodeId, String nodeName, Path dataDirectory) {
    return new Builder(nodeId, nodeName, dataDirectory);
  }

  /** A founding member: an entry of the setting {@code cluster_members}. */
  public record Founder(int id, String name, String host, int ralePort, int dstorePort) {}

  /**
   * Collects the components of a {@link RaleConfig}, which explains each. It is not thread-safe.
   */
  public static final class Builder {
    private final int nodeId;
    private final String nodeName;
    private final Path dataDirectory;
    private String host = "127.0.0.1";
    private int ralePort = 5001;
    private int dstorePort = 6001;
    private int priority = 1;
    private long maxSizeBytes;
    private int maxValueBytes = 1536 * 1024;
    private RewriteLimits rewrite = RewriteLimits.DEFAULT;
    private int electionTimeoutMinMs = 150;
    private int electionTimeoutMaxMs = 300;
    private int heartbeatIntervalMs = 50;
    private int requestTimeoutMs = 5000;
    private List<Founder> founders = List.of();

    private Builder(int nodeId, String nodeName, Path dataDirectory) {
      this.nodeId = nodeId;
      this.nodeName = nodeName;
      this.dataDirectory = dataDirectory;
    }

    /** The default is 127.0.0.1. */
    public Builder host(String host) {
      this.host = host;
      return this;
    }

    /** The default is 5001. */
    public Builder ralePort(int ralePort) {
      this.ralePort = ralePort;
      return this;
    }

    /** The default is 6001. */
    public Builder dstorePort(int dstorePort) {
      this.dstorePort = dstorePort;
      return this;
    }

    /** The default is 1, the lowest. */
    public Builder priority(int priority) {
      this.priority = priority;
      return this;
    }

    /** By default, only the heap limits the data. */
    public Builder maxSizeBytes(long maxSizeBytes) {
      this.maxSizeBytes = maxSizeBytes;
      return this;
    }

    /** The default is 1.5 MiB, the highest. */
    public Builder maxValueBytes(int maxValueBytes) {
      this.maxValueBytes = maxValueBytes;
      return this;
    }

    /** The default is {@link RewriteLimits#DEFAULT}. */
    public Builder rewrite(RewriteLimits rewrite) {
      this.rewrite = rewrite;
      return this;
    }

    /** The default is 150 to 300. */
    public Builder electionTimeoutMs(int min, int max) {
      electionTimeoutMinMs = min;
      electionTimeoutMaxMs = max;
      return this;
    }

    /** The default is 50. */
    public Builder heartbeatIntervalMs(int heartbeatIntervalMs) {
      this.heartbeatIntervalMs = heartbeatIntervalMs;
      return this;
    }

    /** The default is 5000. */
    public Builder requestTimeoutMs(int requestTimeoutMs) {
      this.requestTimeoutMs = requestTimeoutMs;
      return this;
    }

    /** By default there are none, and the command ADD founds the cluster. */
    public Builder founders(List<Founder> founders) {
      this.founders = founders;
      return this;
    }

    /** Returns the configuration, which later calls of this builder don't change. */
    public RaleConfig build() {
      return new RaleConfig(
          nodeId,
          nodeName,
          host,
          ralePort,
          dstorePort,
          priority,
          dataDirectory,
          maxSizeBytes,
          maxValueBytes,
          rewrite,
          electionTimeoutMinMs,
          electionTimeoutMaxMs,
          heartbeatIntervalMs,
          requestTimeoutMs,
          founders);
    }
  }
}
