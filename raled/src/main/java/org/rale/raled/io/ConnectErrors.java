package org.rale.raled.io;

import java.net.ConnectException;
import java.net.NoRouteToHostException;

/** Words for a failed TCP connect. Netty's differ between its transports. */
public final class ConnectErrors {
  private ConnectErrors() {}

  public static String describe(Throwable cause) {
    String text = String.valueOf(cause.getMessage());
    if (cause instanceof ConnectException && text.contains("refused")) {
      return "connection refused";
    }
    return cause instanceof NoRouteToHostException
        ? "the host or its network can't be reached"
        : text;
  }
}
