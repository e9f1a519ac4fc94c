package org.rale.raled.etcd.grpc;

import io.netty.channel.AbstractServerChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** A listening channel without a socket. Its connections are those that {@link #accept} gets. */
final class AcceptedChannels extends AbstractServerChannel {
  private final ChannelConfig config = new DefaultChannelConfig(this);
  private volatile boolean open = true;
  private volatile @Nullable SocketAddress address;

  /** Passes a connection to the server, or closes it if the server has stopped. */
  void accept(Channel connection) {
    if (isActive() && connection.isActive()) {
      pipeline().fireChannelRead(connection);
    } else {
      connection.close();
    }
  }

  @Override
  public ChannelConfig config() {
    return config;
  }

  @Override
  public boolean isOpen() {
    return open;
  }

  @Override
  public boolean isActive() {
    return open && address != null;
  }

  @Override
  protected boolean isCompatible(EventLoop loop) {
    return true;
  }

  @Override
  protected @Nullable SocketAddress localAddress0() {
    return address;
  }

  @Override
  protected void doRegister(ChannelPromise promise) {
    // There is no socket that the event loop could watch.
    promise.setSuccess();
  }

  @Override
  protected void doBind(SocketAddress localAddress) {
    address = localAddress;
  }

  @Override
  protected void doClose() {
    open = false;
  }

  @Override
  protected void doBeginRead() {
    // Connections are accepted elsewhere and handed in.
  }
}
