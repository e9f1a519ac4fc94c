package org.rale.clusterdb;

import org.rale.bytes.ByteReader;
import org.rale.bytes.MalformedException;

/** Receives the frames of a file in their order, batch by batch. */
interface FrameSink {

  /**
   * Receives an undamaged frame of the current batch, but not its end mark: for that, {@link
   * #endOfBatch} is called.
   *
   * @param position where the frame begins in the file
   */
  void frame(FrameType type, ByteReader content, long position) throws MalformedException;

  /**
   * Ends the current batch, which is complete. Until this call, none of its frames count.
   *
   * @param commit the index up to which the log is known to be committed, 0 if the file does not
   *     say
   */
  void endOfBatch(long commit) throws MalformedException;

  /**
   * Drops the frames of the current batch, because they will be read again. Never called for the
   * first batch.
   */
  void dropBatch();

  /** Returns about how much memory the frames so far take, in bytes. */
  default long heapBytes() {
    return 0;
  }
}
