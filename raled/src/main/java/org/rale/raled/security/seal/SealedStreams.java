package org.rale.raled.security.seal;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/** A sealed channel over blocking streams, for the side that dialled. It is never bound. */
public final class SealedStreams {
  private final InputStream rawIn;
  private final OutputStream rawOut;
  private final Frames frames;

  private SealedStreams(InputStream rawIn, OutputStream rawOut, SealKeys session) {
    this.rawIn = rawIn;
    this.rawOut = rawOut;
    this.frames = new Frames(session);
  }

  /**
   * Runs the handshake. The streams' own timeout limits the wait for each message.
   *
   * @param secrets at least one
   * @throws SealException if the other side does not know the secret
   */
  public static SealedStreams dial(InputStream in, OutputStream out, Secrets secrets)
      throws IOException {
    SealHandshake handshake = new DialerHandshake(secrets, () -> Bytes.EMPTY);
    out.write(handshake.begin());
    while (true) {
      int first = in.read();
      if (first < 0) {
        throw new EOFException("it closed the connection without an answer");
      }
      byte[] message = new byte[handshake.wanted((byte) first)];
      message[0] = (byte) first;
      readFully(in, message, 1, message.length - 1);
      SealHandshake.Step step = handshake.take(message);
      out.write(step.answer().toByteArray());
      @Nullable SealKeys session = step.session();
      if (session != null) {
        return new SealedStreams(in, out, session);
      }
    }
  }

  private static void readFully(InputStream in, byte[] bytes, int from, int length)
      throws IOException {
    if (in.readNBytes(bytes, from, length) < length) {
      throw new EOFException("it closed the connection amid an answer");
    }
  }

  public InputStream in() {
    return new Opened();
  }

  public OutputStream out() {
    return new Sealing();
  }

  private final class Opened extends InputStream {
    private final byte[] head = new byte[Frames.LENGTH_BYTES];
    private byte[] content = {};
    private int at;
    private int end;

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      if (at == end && !readFrame()) {
        return -1;
      }
      int count = Math.min(length, end - at);
      System.arraycopy(content, at, bytes, from, count);
      at += count;
      return count;
    }

    private boolean readFrame() throws IOException {
      int first = rawIn.read();
      if (first < 0) {
        return false;
      }
      head[0] = (byte) first;
      readFully(rawIn, head, 1, head.length - 1);
      int length = Frames.contentBytes((head[0] & 0xff) << 8 | (head[1] & 0xff));
      byte[] frame = new byte[length + AesGcm.TAG_BYTES];
      readFully(rawIn, frame, 0, frame.length);
      content = new byte[length];
      frames.open(frame, length, content);
      at = 0;
      end = length;
      return true;
    }
  }

  private final class Sealing extends OutputStream {
    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
      for (int done = 0; done < length; ) {
        int count = Math.min(length - done, Frames.MAX_CONTENT_BYTES);
        byte[] frame = new byte[count + Frames.EXTRA_BYTES];
        frames.seal(bytes, from + done, count, frame);
        rawOut.write(frame);
        done += count;
      }
    }
  }
}
