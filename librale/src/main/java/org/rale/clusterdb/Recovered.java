package org.rale.clusterdb;

import java.util.List;
import org.rale.dstore.DStore;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.Identity;

/**
 * What the file held when it was opened.
 *
 * @param snapshot the snapshot in the file
 * @param use how much of the file snapshot and log take
 * @param store the table, with every entry applied that the file says is committed
 * @param base the entry before the first of {@code entries}, or the snapshot, with the membership
 *     at that index
 * @param entries the log entries after the base, without a gap
 * @param created whether the file was newly created
 * @param cutBytes how many bytes of a torn tail were cut off
 * @param contested whether the node has stopped serving, see {@link Founding#CONTESTED}
 */
public record Recovered(
    Identity identity,
    HardState hardState,
    SnapshotMeta snapshot,
    FileUse use,
    DStore store,
    SnapshotMeta base,
    List<Entry> entries,
    boolean created,
    long cutBytes,
    boolean contested,
    MovesFile moves) {

  /** The state of a node that is in no cluster. */
  public static Recovered empty(Identity identity) {
    return new Recovered(
        identity,
        HardState.INITIAL,
        SnapshotMeta.NONE,
        new FileUse(0, 0),
        new DStore(),
        SnapshotMeta.NONE,
        List.of(),
        false,
        0,
        false,
        MovesFile.NONE);
  }

  /** How many bytes of the file the snapshot and the log take. */
  public record FileUse(long snapshotBytes, long logBytes) {}
}
