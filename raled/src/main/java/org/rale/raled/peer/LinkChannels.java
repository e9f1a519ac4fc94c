package org.rale.raled.peer;

import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOption;

/** Sets the socket options of links, whichever side dialled. */
final class LinkChannels {
  private LinkChannels() {}

  static void configure(Channel channel) {
    ChannelConfig config = channel.config();
    // Send short messages such as acknowledgements at once, without waiting for more data.
    config.setOption(ChannelOption.TCP_NODELAY, true);
    config.setOption(ChannelOption.SO_KEEPALIVE, true);
    // A link is useless once one direction has ended.
    config.setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
    config.setAutoRead(true);
  }
}
