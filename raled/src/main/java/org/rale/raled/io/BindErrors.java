package org.rale.raled.io;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** Words the errors for ports that could not be bound. */
public final class BindErrors {
  private BindErrors() {}

  public static PortException taken(
      String portSetting,
      String ipSetting,
      String protocol,
      InetSocketAddress address,
      @Nullable Throwable cause) {
    String reason = cause == null ? "no reason given" : String.valueOf(cause.getMessage());
    return new PortException(
        "could not listen on "
            + address.getAddress().getHostAddress()
            + " port "
            + address.getPort()
            + "/"
            + protocol
            + ": "
            + reason
            + "; is another raled running, or is "
            + ipSetting
            + " not an address of this machine? Set "
            + portSetting
            + " or "
            + ipSetting);
  }
}
