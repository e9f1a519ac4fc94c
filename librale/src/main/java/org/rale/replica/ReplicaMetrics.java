package org.rale.replica;

import org.rale.raft.RaftStatus;

/**
 * The part of a node's metrics that it knows between two turns.
 *
 * @param state the field {@code state} of STATUS
 * @param votersOnline how many voters are linked to this node, itself included
 * @param liveBytes what counts against {@code max_size}
 * @param unreservedLeases the leases that count against the limit of applications
 * @param watches the requests of this node's clients that wait for a change of a key
 * @param memoryBytes the memory that the data takes
 * @param memoryLimitBytes its limit, from the heap of the smallest voter; 0 if none is known
 * @param clusterWarning whether STATUS has the field {@code cluster_warning}
 */
public record ReplicaMetrics(
    int nodeId,
    String state,
    RaftStatus raft,
    long votersOnline,
    int keys,
    long liveBytes,
    int leases,
    int unreservedLeases,
    int watches,
    long memoryBytes,
    long memoryLimitBytes,
    boolean clusterWarning) {}
