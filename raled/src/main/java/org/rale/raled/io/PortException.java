package org.rale.raled.io;

import java.net.InetSocketAddress;

/**
 * Thrown if a port or socket could not be bound. The message is a whole sentence for the operator.
 */
public final class PortException extends Exception {

  /** Returns the error for a port that could not be bound, with the keys that configure it. */
  public static PortException notBound(
      String portKey, String ipKey, String protocol, InetSocketAddress address, Throwable cause) {
    String port = address.getAddress().getHostAddress() + " port " + address.getPort();
    return new PortException(
        "could not listen on %s/%s: %s; is another raled running, or is %s not an address of this machine? Set %s or %s"
            .formatted(port, protocol, cause.getMessage(), ipKey, portKey, ipKey));
  }

  public PortException(String message) {
    super(message);
  }

  public PortException(String message, Throwable cause) {
    super(message, cause);
  }
}
