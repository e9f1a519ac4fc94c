package org.rale.client.tls;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.rale.tls.SecretProof;

/**
 * A non-blocking TLS channel over a non-blocking socket.
 *
 * <p>A selector sees only the socket. So the caller must read again whenever a read fills its
 * buffer: more data may already be buffered here.
 */
public final class TlsChannel implements ByteChannel {
  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private final SocketChannel channel;
  private final SSLEngine engine;

  /** Received bytes that are not yet decrypted; in write mode. */
  private final ByteBuffer received;

  /** Decrypted bytes that are not yet read; in read mode. */
  private final ByteBuffer decrypted;

  /** Encrypted bytes that are not yet sent; in read mode. */
  private final ByteBuffer toSend;

  /** How many bytes of the caller are in {@code toSend}. */
  private int encrypted;

  /** Whether the handshake is done. */
  private boolean isReady;

  private boolean ended;

  TlsChannel(SocketChannel channel, SSLEngine engine) {
    this.channel = channel;
    this.engine = engine;
    int packet = engine.getSession().getPacketBufferSize();
    received = ByteBuffer.allocate(packet);
    decrypted = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()).flip();
    toSend = ByteBuffer.allocate(packet).flip();
  }

  /**
   * Advances the handshake as far as possible without blocking.
   *
   * @return the event to wait for: {@link SelectionKey#OP_READ}, {@link SelectionKey#OP_WRITE}, or
   *     0 if the handshake is complete
   * @throws IOException if it failed, with a message for the user
   */
  public int handshake() throws IOException {
    try {
      if (engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING) {
        engine.beginHandshake();
      }
      while (true) {
        if (!flush()) {
          return SelectionKey.OP_WRITE;
        }
        switch (engine.getHandshakeStatus()) {
          case NEED_TASK -> runTasks();
          case NEED_WRAP -> wrap(NOTHING);
          case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
            if (!unwrap() && !receive()) {
              if (ended) {
                throw new TlsException(
                    TlsException.Fault.OTHER,
                    "the server closed the connection during the TLS handshake");
              }
              return SelectionKey.OP_READ;
            }
          }
          default -> {
            isReady = true;
            return 0;
          }
        }
      }
    } catch (SSLException e) {
      closeOutbound();
      throw TlsException.of(e);
    }
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    int before = target.position();
    try {
      while (target.hasRemaining()) {
        if (decrypted.hasRemaining()) {
          int count = Math.min(target.remaining(), decrypted.remaining());
          target.put(target.position(), decrypted, decrypted.position(), count);
          target.position(target.position() + count);
          decrypted.position(decrypted.position() + count);
        } else if (ended || (!unwrap() && !receive())) {
          break;
        }
      }
    } catch (SSLException e) {
      throw TlsException.of(e);
    }
    int count = target.position() - before;
    return count == 0 && ended && target.hasRemaining() ? -1 : count;
  }

  /**
   * Writes as much as the channel accepts. Bytes count as written once their whole record has been
   * sent. Until then, the caller must begin the next write with the same bytes.
   */
  @Override
  public int write(ByteBuffer source) throws IOException {
    int before = source.position();
    try {
      while (flush()) {
        source.position(source.position() + encrypted);
        encrypted = 0;
        if (!source.hasRemaining()) {
          break;
        }
        encrypted = wrap(source.duplicate());
      }
    } catch (SSLException e) {
      throw TlsException.of(e);
    }
    return source.position() - before;
  }

  @Override
  public boolean isOpen() {
    return channel.isOpen();
  }

  @Override
  public void close() throws IOException {
    closeOutbound();
    channel.close();
  }

  /** Sends the encrypted bytes. Returns whether all were sent. */
  private boolean flush() throws IOException {
    if (toSend.hasRemaining()) {
      channel.write(toSend);
    }
    return !toSend.hasRemaining();
  }

  /** Encrypts one record, and returns how many bytes of the source are in it. */
  private int wrap(ByteBuffer source) throws IOException {
    toSend.clear();
    SSLEngineResult result = engine.wrap(source, toSend);
    toSend.flip();
    if (result.getStatus() == Status.CLOSED && source.hasRemaining()) {
      throw new IOException("the server closed the connection without an answer");
    }
    return result.bytesConsumed();
  }

  /** Decrypts one record. Returns false if none has arrived completely. */
  private boolean unwrap() throws IOException {
    decrypted.clear();
    SSLEngineResult result;
    try {
      result = engine.unwrap(received.flip(), decrypted);
    } finally {
      received.compact();
      decrypted.flip();
    }
    ended |= result.getStatus() == Status.CLOSED;
    if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
      runTasks();
    }
    if (isReady && engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP && flush()) {
      // The server has changed its key, and waits for this side to do the same.
      wrap(NOTHING);
      flush();
    }
    return result.getStatus() == Status.OK
        && (result.bytesConsumed() > 0 || result.bytesProduced() > 0);
  }

  /** Returns whether anything has arrived. */
  private boolean receive() throws IOException {
    int count = channel.read(received);
    ended |= count < 0;
    return count > 0;
  }

  private void runTasks() {
    for (@Nullable Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  /** Sends close_notify or an alert to the server, if that is possible without blocking. */
  private void closeOutbound() {
    try {
      engine.closeOutbound();
      if (flush()) {
        wrap(NOTHING);
        flush();
      }
    } catch (IOException _) {
      // The connection ends in any case.
    }
  }

  /**
   * Returns the {@link SecretProof} for this connection; empty if the client presented no
   * certificate.
   */
  public Optional<String> prove(List<String> secrets) throws IOException {
    SSLSession session = engine.getSession();
    Certificate[] own = session.getLocalCertificates();
    return own == null
        ? Optional.empty()
        : Optional.of(SecretProof.of(secrets, own[0], session.getPeerCertificates()[0]));
  }
}
