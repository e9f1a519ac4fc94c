package org.rale.pg.server.session;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketImpl;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/** A connected Unix socket with the part of {@link Socket} that pgjdbc uses. */
@SuppressWarnings("UnsynchronizedOverridesSynchronized") // One thread uses it; any may close it.
final class UnixSocket extends Socket {
  private static final int BUFFER_BYTES = 8192;

  private final SocketChannel channel;
  private final Selector selector;
  private int timeoutMs = SqlSession.TIMEOUT_MS;

  private UnixSocket(SocketChannel channel, Selector selector) throws IOException {
    super((SocketImpl) null);
    this.channel = channel;
    this.selector = selector;
  }

  /** Connects without waiting, and so fails if the server's backlog is full. */
  static UnixSocket open(Path path) throws IOException {
    SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      channel.configureBlocking(false);
      if (!channel.connect(UnixDomainSocketAddress.of(path)) && !channel.finishConnect()) {
        throw new SocketTimeoutException("the connection was not accepted");
      }
      return new UnixSocket(channel, Selector.open());
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  @Override
  public InputStream getInputStream() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length);
        int count;
        while ((count = channel.read(buffer)) == 0 && length > 0) {
          await(SelectionKey.OP_READ);
        }
        return count;
      }
    };
  }

  @Override
  public OutputStream getOutputStream() {
    return new OutputStream() {
      @Override
      public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes, offset, length);
        while (buffer.hasRemaining()) {
          if (channel.write(buffer) == 0) {
            await(SelectionKey.OP_WRITE);
          }
        }
      }
    };
  }

  private void await(int operation) throws IOException {
    try {
      channel.register(selector, operation);
      selector.selectedKeys().clear();
      if (selector.select(timeoutMs) == 0) {
        throw new SocketTimeoutException("no answer within " + timeoutMs + " ms");
      }
    } catch (ClosedSelectorException | CancelledKeyException e) {
      throw new IOException("the socket was closed", e);
    }
  }

  @Override
  public void close() throws IOException {
    try (channel) {
      selector.close();
    }
  }

  @Override
  public boolean isConnected() {
    return true;
  }

  @Override
  public boolean isClosed() {
    return !channel.isOpen();
  }

  @Override
  public void setSoTimeout(int milliseconds) {
    timeoutMs = milliseconds;
  }

  @Override
  public int getSoTimeout() {
    return timeoutMs;
  }

  @Override
  public int getSendBufferSize() {
    return BUFFER_BYTES;
  }

  @Override
  public int getReceiveBufferSize() {
    return BUFFER_BYTES;
  }

  @Override
  public void setTcpNoDelay(boolean on) {}

  @Override
  public void setKeepAlive(boolean on) {}
}
