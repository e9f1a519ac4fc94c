/**
 * Stores everything that a node must remember in one file, cluster.db.
 *
 * <p>The file begins with a header that says whose it is. After that come frames: first those of a
 * snapshot, then batches of log entries, terms and votes. A batch is one write and one sync.
 *
 * <p>Start with {@link org.rale.clusterdb.ClusterDb}. {@link org.rale.clusterdb.Storage} is the
 * interface behind which there is either a real directory or a simulated one.
 *
 * <h2>Format</h2>
 *
 * <p>Integers are unsigned and big-endian. Checksums are CRC-32C.
 *
 * <pre>
 * 0        4096                                   sealed end           last batch ends   file ends
 * +--------+-------------------+------------------+--------------------+------------------+
 * | header | batch 1: snapshot | more batches     | more batches       | zeros            |
 * +--------+-------------------+------------------+--------------------+------------------+
 *          |&lt;- durable before the file was named-&gt;|&lt;- one sync each --&gt;|&lt;- allocated ----&gt;|
 * </pre>
 *
 * <p>A batch is what one sync makes durable: a series of frames that ends with an end mark. Only
 * the last batch can be torn.
 *
 * <pre>
 * offset   header
 * 0        magic, 8 bytes: 8F 52 41 4C 45 44 42 0A
 * 8        format version u32: 3
 * 12       node id u32
 * 16       cluster id u64; 0: in no cluster
 * 24       incarnation u64: random, drawn when the node's first file was made, never 0
 * 32       salt u64: random, different in every file
 * 40       sealed end u64: everything before it was durable when the file got its name
 * 48       zeros
 * 4,092    checksum u32 of bytes 0 to 4,091
 *
 * offset   frame, at a multiple of 8
 * 0        header checksum u32 of: salt u64, offset of this frame in the file u64, bytes 4 to 19 of the frame
 * 4        type u8
 * 5        length of the content, 3 bytes, at most 2 MiB
 * 8        batch number u64, from 1, without gaps
 * 16       checksum u32 of content and padding
 * 20       content, then 0 to 7 zeros as padding
 * </pre>
 *
 * <p>The header's magic, version and checksum keep their positions in every version, so that a
 * newer file can be told from a damaged one. The salt exposes frames of deleted files in reused
 * disk blocks, and values that imitate frames.
 *
 * <pre>
 * type                content
 * 1  snapshot         version u8 = 1, index u64, term u64, membership
 * 2  table piece      about 128 KiB of the snapshot's table: see ImageFormat
 * 3  term and vote    version u8 = 1, term u64, voted for u32 (0: none)
 * 4  entry            version u8 = 1, index u64, term u64, kind u8, then by kind
 *                       0 empty, 1 command: length u32 and bytes (see StoreCodec), 2 membership
 * 5  end mark         frames before it in the batch u32, commit index u64,
 *                       checksum u32 of their header checksums, in order
 *
 * membership          version u8 = 1, count u32 (at most 64), then each member, by rising id:
 *                       id u32, name, host (each: length u32 and UTF-8), rale port u16, dstore port u16,
 *                       incarnation u64, voter u8
 * </pre>
 *
 * <p>{@code ImageFormat} and {@code StoreCodec} specify the bytes of tables and commands.
 *
 * <p>Batch 1 holds the snapshot: types 1, 3, any number of 2, and 5. A node without a snapshot
 * writes index 0 and no pieces. Every later batch holds at most one frame of type 3, then entries
 * with consecutive indexes, then type 5. Its entries replace the log from their first index on. The
 * commit index never falls, and lags by one batch.
 *
 * <p>A backup has node ID 0, incarnation 0, and only batch 1, all of it sealed. No node can start
 * with it. One that was streamed to a client of etcd seals only its header, and ends with zeros up
 * to a multiple of 512 bytes and the SHA-256 of everything before it.
 *
 * <p>A snapshot of any table format may end with pieces of format 4, which hold the older changes
 * kept for watchers. They are not part of the state hash or of backups, and are sent only to nodes
 * that know format 4.
 *
 * <h2>Recovery</h2>
 *
 * <p>A frame is bad if a checksum is wrong, it extends beyond the end of the file, its batch number
 * is unexpected, or it is an end mark that does not match its batch. Zeros after the end of a batch
 * are not a bad frame. A later batch follows a bad frame if any later multiple of 8 has a good
 * frame header with a batch number above the expected one. {@code Recovery} decides from these
 * facts whether to open the file.
 *
 * <h2>Rewrites</h2>
 *
 * <p>Joining a cluster, compacting, and installing a leader's snapshot each write a new file
 * (S-04), the header last. During a compaction, batches still go to the old file and are copied at
 * the end. Between rewrites the file is extended ahead of the log, by 64 KiB to 1 MiB, which makes
 * syncs faster.
 *
 * <p>Above 2 GiB of live data, constant writing can add 1/32 or more to the space that a rewrite
 * needs. Without enough space, the node retries at intervals of up to 10 minutes.
 *
 * <h2>Other files</h2>
 *
 * <p>Beside the file are {@code cluster.lock}, and at times {@code cluster.db.new}, {@code
 * cluster.db.saved}, {@code cluster.db.lost} and {@code cluster.rejoin}.
 *
 * <h2>Assumptions about the disk</h2>
 *
 * <ol>
 *   <li>After {@code fdatasync}, the file's data and length are durable; after {@code fsync} of the
 *       directory, so are its names. Some volatile caches and network file systems silently break
 *       this.
 *   <li>Renames are atomic, and kernel locks work.
 *   <li>A power failure while writing part of a sector leaves the rest of it intact.
 *   <li>Unsynced writes may survive in any combination of sectors.
 *   <li>Lack of space is reported by the write rather than the sync, even on copy-on-write file
 *       systems.
 *   <li>Bytes may rot. Checksums reveal that at the next start or rewrite.
 * </ol>
 */
@NullMarked
package org.rale.clusterdb;

import org.jspecify.annotations.NullMarked;
