package org.rale.clusterdb;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.MalformedException;
import org.rale.raft.Entry;
import org.rale.raft.SnapshotMeta;
import org.rale.wire.EntryCodec;

/**
 * The end of the log, which a node keeps in memory for peers that lag a little. Applied entries
 * among them are read from the file a second time. Keeping them during the first pass would fill
 * the heap with entries of which most are soon dropped.
 *
 * @param base the entry before the first of {@code entries}, or the snapshot
 * @param entries all log entries after the base
 */
record RetainedLog(SnapshotMeta base, List<Entry> entries) {

  /**
   * @param reader reads the file
   * @param end where the last batch of the file ends
   * @param bytes how many bytes of applied entries to read, approximately
   */
  static RetainedLog read(FrameReader reader, Replay replay, long end, long bytes)
      throws IOException, MalformedException {
    LogTail log = replay.log();
    long applied = replay.store().appliedIndex();
    long first = applied + 1;
    EntryPositions positions = replay.positions();
    long before = replay.snapshot().index();
    while (first - 1 > before && end - positions.of(first - 1) <= bytes) {
      first--;
    }
    SnapshotMeta base = replay.snapshot();
    if (first - 1 > before) {
      Entry last = entry(reader, positions.of(first - 1), end);
      base = new SnapshotMeta(last.index(), last.term(), log.membershipAt(last.index()));
    }
    List<Entry> entries = new ArrayList<>();
    for (long index = first; index <= applied; index++) {
      entries.add(entry(reader, positions.of(index), end));
    }
    entries.addAll(log.open());
    return new RetainedLog(base, entries);
  }

  private static Entry entry(FrameReader reader, long position, long end)
      throws IOException, MalformedException {
    if (!reader.read(position, end)) {
      // The entry was good at the first reading, so the disk returned different bytes now.
      throw new MalformedException("an entry is invalid on a second reading: " + reader.fault());
    }
    return EntryCodec.readEntry(reader.content());
  }
}
