package org.rale.raled.peer;

import io.netty.channel.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.rale.raled.security.seal.DatagramSealer;
import org.rale.raled.security.seal.SealKeys;
import org.rale.raled.security.seal.SealedHandler;
import org.rale.wire.Identity;
import org.rale.wire.MessageSize;
import org.rale.wire.PeerMessage;

/**
 * A TCP connection to a node that has passed the handshake, with its queue of outgoing messages.
 *
 * <p>The node's loop calls {@link #offer} for each message of a turn and {@link #flush} once at the
 * end. The channel's event loop, which is most often the same thread, encodes and writes them
 * together. {@link MessageSize} counts the messages from the offer until the kernel has them. So a
 * peer that reads slowly, or not at all, ties up a bounded amount of memory and never blocks the
 * node's loop (S-16).
 */
final class Link {
  /**
   * How many bytes may wait for one peer. Beyond that, messages are dropped, and the consensus
   * rules send them again.
   */
  static final long MAX_QUEUED_BYTES = 16L << 20;

  /**
   * Extra room for election and heartbeat messages, and for replies to requests that the peer has
   * forwarded. Without it, entries and snapshots for a slow peer could cost the leader its
   * leadership, and the peer's clients would not learn the outcome of their changes.
   */
  static final long RESERVE_BYTES = 2L << 20;

  /** The messages of one turn, and their size in bytes. */
  record Batch(List<PeerMessage> messages, long bytes) {}

  final Channel channel;
  final Identity peer;

  /** The peer's process, see {@link org.rale.wire.Handshake.Hello}. */
  final long process;

  final int priority;

  /** The version of the protocol that both nodes use on this link. */
  final int version;

  final boolean dialled;
  final long upSinceNanos;

  /** The handshake of its sealed channel, or null if the link is in plain text. */
  final @Nullable SealKeys session;

  /** Seals datagrams to the peer. Null if the link is in plain text. */
  final @Nullable DatagramSealer sealer;

  /**
   * Whether the peer may pass on the requests of clients. A node in no cluster links to anyone, and
   * a removed node gets a link to learn of its removal.
   */
  volatile boolean mayForward;

  private final LastContact contact;

  /** When the peer was last probed. Like {@link #probed}, used only on the peer event loop. */
  private long probedNanos;

  private boolean probed;

  private volatile boolean heardSinceProbe;

  /** Whether the link was reported to {@link org.rale.PeerEvents}. */
  private volatile boolean isReported;

  private final AtomicLong queuedBytes = new AtomicLong();

  /** The messages offered since the last flush. Used only by the node's loop. */
  private List<PeerMessage> unflushed = new ArrayList<>();

  /** Their size in bytes. Used only by the node's loop. */
  private long unflushedBytes;

  Link(
      Channel channel,
      Identity peer,
      long process,
      int priority,
      int version,
      boolean dialled,
      long upSinceNanos,
      LastContact contact) {
    this.channel = channel;
    this.peer = peer;
    this.process = process;
    this.priority = priority;
    this.version = version;
    this.dialled = dialled;
    this.upSinceNanos = upSinceNanos;
    this.contact = contact;
    this.session = channel.attr(SealedHandler.SESSION).get();
    this.sealer = session == null ? null : session.datagramsOut();
  }

  /**
   * Reports the link to {@link org.rale.PeerEvents}. From then on all its messages are accepted.
   *
   * @param report a message that arrives while this runs waits for its end, so that none is passed
   *     on before the link is known, and none is lost
   */
  synchronized void report(Runnable report) {
    report.run();
    isReported = true;
  }

  /** Whether the link was reported to {@link org.rale.PeerEvents}. Any thread may call this. */
  boolean isReported() {
    if (isReported) {
      return true;
    }
    synchronized (this) {
      return isReported;
    }
  }

  /**
   * Notes that bytes arrived, even if only a part of a message. Any thread may call this.
   *
   * <p>A provisional link does not count as contact, since the node behind it may not be the
   * member.
   */
  void heard() {
    if (!heardSinceProbe) {
      heardSinceProbe = true;
    }
    if (isReported) {
      contact.heard();
    }
  }

  /**
   * Whether the peer has proved to be alive: it was probed more than {@code timeoutNanos} ago, and
   * has been heard since. That the link is still open proves nothing, because the timer that closes
   * a silent one may be late.
   *
   * <p>If the last probe is too old or there was none, this sends a new one and returns false.
   */
  boolean hasAnsweredProbe(long nowNanos, long timeoutNanos) {
    long sinceNanos = nowNanos - probedNanos;
    if (!probed || sinceNanos > 3 * timeoutNanos) {
      probed = true;
      probedNanos = nowNanos;
      heardSinceProbe = false;
      probe();
      return false;
    }
    return sinceNanos > timeoutNanos && heardSinceProbe;
  }

  /** The handler of the connection, or null once that is closed. */
  @Nullable LinkHandler handler() {
    return channel.pipeline().get(LinkHandler.class);
  }

  /** See {@link LinkHandler#probe}. */
  void probe() {
    LinkHandler handler = handler();
    if (handler != null) {
      handler.probe();
    }
  }

  /** The bytes that wait to be sent. Any thread may call this. */
  long queuedBytes() {
    return queuedBytes.get();
  }

  /**
   * Queues a message until the next {@link #flush}. Returns false if the queue is full and the
   * message was dropped. Only the node's loop may call this.
   */
  boolean offer(PeerMessage message) {
    long size = MessageSize.of(message);
    long maxBytes = mayUseReserve(message) ? MAX_QUEUED_BYTES + RESERVE_BYTES : MAX_QUEUED_BYTES;
    // An empty queue takes any message, since the codec limits the size of a single one.
    long before = queuedBytes.get();
    if (before > 0 && before + size > maxBytes) {
      return false;
    }
    queuedBytes.addAndGet(size);
    unflushedBytes += size;
    unflushed.add(message);
    return true;
  }

  private static boolean mayUseReserve(PeerMessage message) {
    return switch (message) {
      case PeerMessage.Raft _ -> Datagrams.carry(message);
      case PeerMessage.ForwardReply _, PeerMessage.ForwardLost _ -> true;
      case PeerMessage.Leases _,
          PeerMessage.Forward _,
          PeerMessage.Members _,
          PeerMessage.StateDigest _,
          PeerMessage.Capacities _,
          PeerMessage.Locations _,
          PeerMessage.Moves _,
          PeerMessage.History _,
          PeerMessage.Duplicate _,
          PeerMessage.Call _,
          PeerMessage.Parting _,
          PeerMessage.KeepAlive _ ->
          false;
    };
  }

  /** Sends the messages offered since the last flush. Only the node's loop may call this. */
  void flush() {
    if (unflushed.isEmpty()) {
      return;
    }
    Batch batch = new Batch(unflushed, unflushedBytes);
    unflushed = new ArrayList<>();
    unflushedBytes = 0;
    channel.writeAndFlush(batch).addListener(_ -> queuedBytes.addAndGet(-batch.bytes()));
  }

  void close() {
    channel.close();
  }
}
