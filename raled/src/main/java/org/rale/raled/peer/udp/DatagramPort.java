package org.rale.raled.peer.udp;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.socket.DatagramPacket;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.MalformedException;
import org.rale.raft.Membership;
import org.rale.raled.io.EventLoops;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.PortException;
import org.rale.raled.peer.udp.TransportCounters.Drop;
import org.rale.raled.security.seal.DatagramOpener;
import org.rale.raled.security.seal.DatagramSealer;
import org.rale.raled.security.seal.SealedDatagrams;
import org.rale.wire.Datagram;
import org.rale.wire.DatagramCodec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The UDP socket on {@code rale_port}. Confined to the peer event loop.
 *
 * <p>It never replies to the address that a datagram came from. Source addresses are easily forged,
 * so a node that replied to them could be used to attack others.
 */
public final class DatagramPort {
  private static final Logger log = LoggerFactory.getLogger(DatagramPort.class);

  /**
   * Limits the bytes that wait for the socket. Datagrams beyond the limit are dropped, as any
   * datagram may be.
   */
  private static final WriteBufferWaterMark SEND_WATER_MARK =
      new WriteBufferWaterMark(64 << 10, 256 << 10);

  /** A turn may ask every member, so all their answers must be read before the next one. */
  private static final int DATAGRAMS_PER_READ = 2 * Membership.MAX_MEMBERS;

  /** Receives the datagrams, on the peer event loop. */
  public interface Listener {
    /** The key of datagrams that are sealed with this id, or null if there is none. */
    @Nullable DatagramOpener opener(long id);

    /**
     * @param opener the key that has opened the datagram, or null if it came in plain text
     */
    void received(Datagram datagram, @Nullable DatagramOpener opener);
  }

  private final Channel channel;
  private final TransportCounters counters;
  private final ByteWriter writer = new ByteWriter(256);

  private DatagramPort(Channel channel, TransportCounters counters) {
    this.channel = channel;
    this.counters = counters;
  }

  /** Binds the port. Nothing is read before {@link #open}. */
  public static DatagramPort bind(
      EventLoops loops, InetSocketAddress address, TransportCounters counters)
      throws PortException {
    ChannelFuture bound =
        new Bootstrap()
            .group(loops.peerLoop())
            .channel(loops.udp())
            .option(ChannelOption.AUTO_READ, false)
            .option(ChannelOption.WRITE_BUFFER_WATER_MARK, SEND_WATER_MARK)
            // One byte more than the longest datagram, so that a longer one is not silently cut to
            // a valid length.
            .option(
                ChannelOption.RECVBUF_ALLOCATOR,
                new FixedRecvByteBufAllocator(DatagramCodec.MAX_BYTES + 1)
                    .maxMessagesPerRead(DATAGRAMS_PER_READ))
            // Bootstrap requires a handler; the real one is added by open().
            .handler(new ChannelInboundHandlerAdapter())
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw PortException.notBound("rale_port", "bind_ip", "udp", address, bound.cause());
    }
    return new DatagramPort(bound.channel(), counters);
  }

  public InetSocketAddress localAddress() {
    return (InetSocketAddress) channel.localAddress();
  }

  public void open(Listener listener) {
    channel.pipeline().addLast(new Receiver(listener, counters));
    channel.config().setAutoRead(true);
  }

  /**
   * Queues the datagram, or drops it if the queue is full. {@link #flush} sends what is queued.
   *
   * @param sealer null if the datagram goes out in plain text
   */
  public void send(Datagram datagram, @Nullable DatagramSealer sealer, InetSocketAddress address) {
    if (channel.isWritable()) {
      writer.clear();
      DatagramCodec.encode(datagram, writer);
      byte[] content = sealer == null ? writer.array() : sealer.seal(writer.array(), writer.size());
      int length = sealer == null ? writer.size() : content.length;
      ByteBuf bytes = channel.alloc().ioBuffer(length).writeBytes(content, 0, length);
      channel.write(new DatagramPacket(bytes, address));
    }
  }

  public void flush() {
    channel.flush();
  }

  public ChannelFuture close() {
    return channel.close();
  }

  static final class Receiver extends SimpleChannelInboundHandler<DatagramPacket> {
    private final Listener listener;
    private final TransportCounters counters;
    private final byte[] received = new byte[DatagramCodec.MAX_BYTES + 1];

    Receiver(Listener listener, TransportCounters counters) {
      this.listener = listener;
      this.counters = counters;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, DatagramPacket packet) {
      int length = packet.content().readableBytes();
      packet.content().readBytes(received, 0, length);
      if (SealedDatagrams.isSealed(received, length)) {
        DatagramOpener opener = listener.opener(SealedDatagrams.id(received));
        byte[] opened = opener == null ? null : opener.open(received, length);
        if (opened == null) {
          counters.count(Drop.FOREIGN_DATAGRAM);
        } else {
          decode(opened, opened.length, opener);
        }
      } else {
        decode(received, length, null);
      }
    }

    private void decode(byte[] bytes, int length, @Nullable DatagramOpener opener) {
      Datagram datagram;
      try {
        datagram = DatagramCodec.decode(bytes, 0, length);
      } catch (MalformedException _) {
        counters.count(Drop.MALFORMED_DATAGRAM);
        return;
      }
      listener.received(datagram, opener);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      FatalErrors.reportIfError(cause);
      // For example an ICMP error for an earlier datagram. The socket remains usable.
      log.debug("rale port: {}", cause.toString());
    }
  }
}
