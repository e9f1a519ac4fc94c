package org.rale.clusterdb;

import org.rale.raft.Entry;
import org.rale.wire.EntryCodec;

/**
 * The constants of the file format. The package documentation has a drawing. All integers are
 * big-endian.
 */
final class Layout {
  static final String FILE = "cluster.db";

  /** The name of the new file during a rewrite. A file of this name at a start is a left-over. */
  static final String NEW_FILE = "cluster.db.new";

  /** The format version of new files. */
  static final int FORMAT_VERSION = 3;

  /**
   * The oldest format version that can be read, and the first that was released. A file keeps its
   * version when batches are appended, until it is rewritten.
   */
  static final int OLDEST_FORMAT_VERSION = 3;

  /**
   * The header has a page of its own. File systems write whole pages, and no later write may touch
   * the page that says whose file this is.
   */
  static final int HEADER_BYTES = 4096;

  /** Frames begin at multiples of this, so a search for frames can skip the positions between. */
  static final int ALIGNMENT = 8;

  static final int FRAME_HEADER_BYTES = 20;

  /** The maximum length of a frame's content (S-17), with room to spare for the largest entry. */
  static final int MAX_CONTENT_BYTES = 2 << 20;

  /** The maximum length of a term and vote, and of an end mark. */
  private static final int SMALL_CONTENT_BYTES = 16;

  /** How much a batch may take in addition to its entries: a term and vote, and the end mark. */
  static final long MARKS_BYTES = 2 * frameBytes(SMALL_CONTENT_BYTES);

  /** The intended size of a snapshot piece. Pieces hold whole keys, so they may be larger. */
  static final int PIECE_BYTES = 128 << 10;

  /**
   * The file is extended by an eighth of its length, but at least and at most by these. A sync
   * takes about half the time if the length stays the same, but an idle node should not use
   * megabytes.
   */
  static final int MIN_GROWTH_BYTES = 64 << 10;

  static final int MAX_GROWTH_BYTES = 1 << 20;

  static {
    if (MAX_CONTENT_BYTES < EntryCodec.MAX_ENTRY_BYTES + PIECE_BYTES) {
      throw new IllegalStateException("an entry does not fit into a frame");
    }
  }

  private Layout() {}

  /** Returns the length in the file of a frame with this content, with header and padding. */
  static long frameBytes(long contentBytes) {
    return align(FRAME_HEADER_BYTES + contentBytes);
  }

  /** Returns the maximum length of a batch in the file. */
  static long boundOf(Batch batch) {
    long bytes = MARKS_BYTES;
    for (Entry entry : batch.entries()) {
      bytes += frameBytes(EntryCodec.boundOf(entry));
    }
    return bytes;
  }

  static long align(long bytes) {
    return (bytes + ALIGNMENT - 1) & -ALIGNMENT;
  }

  /**
   * Returns the length to which the file is extended if its content would end at this position.
   * {@link Recovery} uses the same formula to work out how long a file of the first release was, so
   * a change would mean a second formula there.
   */
  static long grownSize(long end) {
    long step = Math.clamp(end / 8, MIN_GROWTH_BYTES, MAX_GROWTH_BYTES);
    return (end + step) & -HEADER_BYTES;
  }
}
