package org.rale.clusterdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.rale.bytes.ByteReader;
import org.rale.bytes.MalformedException;
import org.rale.wire.EntryCodec;

/**
 * Reads a cluster.db once, from front to back, when a node starts, and decides whether to open it,
 * to cut off a torn tail first, or to refuse it (S-05).
 *
 * <table>
 * <caption>Decisions</caption>
 * <tr><th>header</th><th>first bad frame</th><th>a later batch follows</th><th>decision</th></tr>
 * <tr><td>bad</td><td></td><td></td><td>refuse</td></tr>
 * <tr><td>good</td><td>none</td><td></td><td>open</td></tr>
 * <tr><td>good</td><td>before the sealed end</td><td></td><td>refuse</td></tr>
 * <tr><td>good</td><td>after the sealed end</td><td>no</td><td>cut off the tail, open</td></tr>
 * <tr><td>good</td><td>after the sealed end</td><td>yes</td><td>refuse</td></tr>
 * </table>
 *
 * <p><b>Files that were cut short.</b> The file is extended with zeros before a batch is written
 * into it. So zeros after the last batch are no bad frame, and a power loss leaves a torn batch
 * inside the file. A file that ends inside a batch was cut short, for example by an interrupted
 * copy, and is refused.
 *
 * <p>The first release synced a new length together with the batch that needed it, and a power loss
 * could undo both. So a file is also opened if it is at least as long as it was before that batch.
 * That length is worked out from the batches in the file. The result is too high if that release
 * had cut off a torn batch since the last rewrite, or had extended the file on a full disk. Then a
 * sound file may be refused. The result is never too low.
 *
 * <p><b>Why cutting off the tail is safe.</b> A batch is written only after the one before it is
 * durable. So at most one torn batch follows the last durable one, and nothing in it was
 * acknowledged.
 *
 * <p><b>Why the cut must be durable before the next batch is written.</b> The next batch has the
 * same number and position as the torn one. If it were torn as well, remaining frames of both could
 * pass for one batch. Cutting off the old frames prevents that. If the disk fails to do so despite
 * its promise, the end mark still exposes the mixture, because its checksum covers all frame
 * headers of its batch.
 *
 * <p><b>What was read may not be durable yet.</b> If the process was killed between a write and its
 * sync, the last batch may be only in the kernel's memory. If the sync failed, the kernel may
 * consider the batch written, and never write it. So the last batch is written over itself and
 * synced before the node sends any message (S-02, S-03). This is not needed before the sealed end,
 * because the file got its name only after that part was synced.
 *
 * <p>Nothing is written before the decision is made, and a crash at any point leaves a file for
 * which the decision is the same.
 */
final class Recovery {
  private static final int COPY_BYTES = 1 << 20;
  private static final int PROGRESS_BYTES = 4 << 20;

  private final Storage.StorageFile file;
  private final String name;
  private final Header header;
  private final FrameReader reader;
  private final FrameSink sink;
  private final Opening opening;
  private final CRC32C chain = new CRC32C();

  /** The number of the last complete batch, and where it begins and ends. */
  private long batch;

  private long batchStart = Layout.HEADER_BYTES;
  private long batchEnd = Layout.HEADER_BYTES;

  /** The minimum length that the file had when the next batch was written. */
  private long formerSize;

  /** Where the first batch, the snapshot, ends. */
  private long snapshotEnd = Layout.HEADER_BYTES;

  /** The commit index in the last end mark. */
  private long commit;

  private long reportedAt;

  /** Why there is no good frame of the next batch at the expected position. */
  private String fault = "";

  Recovery(Storage.StorageFile file, String name, Header header, FrameSink sink, Opening opening) {
    this.file = file;
    this.name = name;
    this.header = header;
    this.sink = sink;
    this.opening = opening;
    this.reader = new FrameReader(file, header.salt());
    this.formerSize = header.sealedEnd();
  }

  /**
   * @param batch the number of the last batch
   * @param end where the last batch ends
   * @param size the length of the file; it holds zeros from {@code end} on
   * @param cutBytes the length of the torn tail that was cut off
   */
  record Result(
      Header header,
      Replay replay,
      RetainedLog trailing,
      Recovered.FileUse use,
      long batch,
      long end,
      long size,
      long cutBytes) {}

  /**
   * Reads the node's own file, and cuts off a torn tail.
   *
   * @param name the path of the file, for messages
   */
  static Result run(Storage.StorageFile file, String name, int nodeId, Opening opening)
      throws IOException, ClusterDbException {
    Header header = Header.read(file, name, nodeId);
    Replay replay = new Replay(/* applies= */ true, opening.history());
    return new Recovery(file, name, header, replay, opening).run(replay);
  }

  private Result run(Replay replay) throws IOException, ClusterDbException {
    long size = file.size();
    long cut = judge(size, /* inUse= */ false);
    if (cut > 0) {
      file.truncate(batchEnd);
      size = batchEnd;
    }
    makeDurable(size);
    RetainedLog trailing = trailing(replay, opening.trailingBytes());
    Recovered.FileUse use =
        new Recovered.FileUse(snapshotEnd - Layout.HEADER_BYTES, batchEnd - snapshotEnd);
    return new Result(header, replay, trailing, use, batch, batchEnd, size, cut);
  }

  /**
   * Reads the file up to {@code size} and decides what to do, without writing anything.
   *
   * @param inUse whether a daemon may be writing to the file. Then a batch may have been incomplete
   *     when it was read, but complete before a later batch was written. So if a later batch is
   *     found, the file is read again from the last complete batch on. If the batch in question is
   *     still bad, it is damaged, because it was durable before the later one was written
   * @return the length of the torn tail after the last complete batch, 0 if there is none
   * @throws ClusterDbException if data that was durable is lost
   */
  long judge(long size, boolean inUse) throws IOException, ClusterDbException {
    long readAgainFrom = 0;
    while (true) {
      long bad = readBatches(size);
      // The sealed part always contains the first batch, whatever the header says.
      if (batch == 0 || batchEnd < header.sealedEnd()) {
        throw isCutShort(size)
            ? cutShort(size, "")
            : damaged(
                bad,
                "Up to byte %d the file was durable before it was put in place",
                header.sealedEnd());
      }
      FrameReader.Ahead ahead = reader.lookAhead(bad, size, batch + 1);
      if (ahead.laterFrame() < 0) {
        if (ahead.zerosFrom() > batchEnd && isCutShort(size)) {
          throw cutShort(
              size,
              "If there is neither another copy nor another member, truncate -s "
                  + formerSize
                  + " FILE lets it open without the missing data. ");
        }
        return ahead.zerosFrom() - batchEnd;
      }
      if (!inUse || readAgainFrom == batchEnd) {
        throw damaged(
            bad, "A later batch begins at byte %d, so this is not a torn tail", ahead.laterFrame());
      }
      readAgainFrom = batchEnd;
      sink.dropBatch();
      reader.forget();
    }
  }

  /** Returns whether the file ended too early, and is shorter than it once was. */
  private boolean isCutShort(long size) throws IOException {
    // If the length has changed meanwhile, a daemon is extending the file.
    return reader.atLimit() && size < formerSize && size == file.size();
  }

  private ClusterDbException cutShort(long size, String lastResort) {
    return ClusterDbException.cutShort(
        name,
        header.identity().nodeId(),
        size,
        "The file ends here, and was cut short: it had at least "
            + formerSize
            + " bytes. Writes that were acknowledged may be missing.",
        lastResort);
  }

  /** Returns the number of the last complete batch, 0 if there is none. */
  long batch() {
    return batch;
  }

  /** Returns the position where the last complete batch ends. */
  long batchEnd() {
    return batchEnd;
  }

  private RetainedLog trailing(Replay replay, long bytes) throws IOException, ClusterDbException {
    try {
      return RetainedLog.read(reader, replay, batchEnd, bytes);
    } catch (MalformedException e) {
      throw ClusterDbException.damaged(
          name, header.identity().nodeId(), batchEnd, "It holds " + e.getMessage() + ".");
    }
  }

  private void makeDurable(long size) throws IOException {
    if (batchEnd > header.sealedEnd()) {
      writeAgain(batchStart, batchEnd);
    }
    if (size > batchEnd) {
      // The length of the file may not be durable either, so write its last byte again.
      writeAgain(size - 1, size);
    }
    file.sync();
  }

  private void writeAgain(long from, long to) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(to - from, COPY_BYTES));
    long at = from;
    while (at < to) {
      bytes.clear().limit((int) Math.min(bytes.capacity(), to - at));
      file.read(at, bytes);
      bytes.flip();
      long length = bytes.remaining();
      file.write(at, bytes);
      at += length;
    }
  }

  /** Passes complete batches to the sink. Returns the position of the first bad frame. */
  private long readBatches(long size) throws IOException, ClusterDbException {
    long position = batchEnd;
    long bound = Layout.MARKS_BYTES;
    int frames = 0;
    chain.reset();
    while (readFrame(position, size)) {
      try {
        if (reader.type() != FrameType.END) {
          sink.frame(reader.type(), reader.content(), position);
          frames++;
          bound += boundOfFrame();
          chainHeader(reader.headerCrc());
        } else if (endsBatch(frames)) {
          sink.endOfBatch(commit);
          batch++;
          batchStart = batchEnd;
          batchEnd = position + reader.frameBytes();
          snapshotEnd = batch == 1 ? batchEnd : snapshotEnd;
          if (batchStart >= header.sealedEnd() && batchStart + bound > formerSize) {
            formerSize = Layout.grownSize(batchStart + bound);
          }
          bound = Layout.MARKS_BYTES;
          frames = 0;
          chain.reset();
        } else {
          fault = "the end mark does not match the preceding frames";
          return position;
        }
      } catch (MalformedException e) {
        throw ClusterDbException.damaged(
            name,
            header.identity().nodeId(),
            position,
            "The checksums are valid, but batch " + (batch + 1) + " holds " + e.getMessage() + ".");
      }
      position += reader.frameBytes();
      if (sink.heapBytes() > opening.maxHeapBytes()) {
        // The rest of the file is assumed to be like the part that was read.
        long expected = (long) ((double) sink.heapBytes() * size / position);
        throw ClusterDbException.heapTooSmall(name, expected, opening.maxHeapBytes());
      }
      if (position - reportedAt >= PROGRESS_BYTES) {
        reportedAt = position;
        opening.progress().read(position, size);
      }
    }
    return position;
  }

  /** Reads the frame at this position. Returns false if it is bad or not part of the next batch. */
  private boolean readFrame(long position, long size) throws IOException {
    if (!reader.read(position, size)) {
      fault = reader.fault();
      return false;
    }
    if (reader.batch() != batch + 1) {
      fault = "one of batch " + reader.batch() + " was found";
      return false;
    }
    return true;
  }

  private boolean endsBatch(int frames) throws MalformedException {
    ByteReader in = reader.content();
    int count = in.i32();
    commit = in.readPosition();
    int checksum = in.i32();
    in.finish();
    return count == frames && checksum == (int) chain.getValue();
  }

  /**
   * Returns how much room this frame was given when the file was extended, see {@link
   * Layout#boundOf}.
   */
  private long boundOfFrame() throws MalformedException {
    return reader.type() == FrameType.ENTRY
        ? Layout.frameBytes(EntryCodec.boundOf(reader.content()))
        : 0;
  }

  private void chainHeader(int crc) {
    for (int shift = 24; shift >= 0; shift -= 8) {
      chain.update(crc >>> shift);
    }
  }

  private ClusterDbException damaged(long at, String proof, long proofAt) {
    return ClusterDbException.damaged(
        name,
        header.identity().nodeId(),
        at,
        "A frame of batch "
            + (batch + 1)
            + " was expected: "
            + fault
            + ". "
            + String.format(java.util.Locale.ROOT, proof, proofAt)
            + ": data that was durable is lost.");
  }
}
