package org.rale.raled.io;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** Thrown if a port or socket could not be bound. The message is the reason and the hint. */
public final class PortException extends Exception {
  private final String reason;
  private final Hint hint;

  /** Returns the error for a port that could not be bound, with the keys that configure it. */
  public static PortException notBound(
      String portKey, String ipKey, String protocol, InetSocketAddress address, Throwable cause) {
    String port = address.getAddress().getHostAddress() + " port " + address.getPort();
    return new PortException(
        "could not listen on %s/%s: %s".formatted(port, protocol, cause.getMessage()),
        Hint.clause(
            "is another raled running, or is %s not an address of this machine? Set %s or %s"
                .formatted(ipKey, portKey, ipKey)));
  }

  public PortException(String reason, Hint hint) {
    this(reason, hint, null);
  }

  public PortException(String reason, Hint hint, @Nullable Throwable cause) {
    super(hint.after(reason), cause);
    this.reason = reason;
    this.hint = hint;
  }

  public String reason() {
    return reason;
  }

  public Hint hint() {
    return hint;
  }
}
