package org.rale.ralectrl.tls;

import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Says in a sentence why TLS has failed: Java's messages are those of the protocol. */
final class TlsFailure {
  private static final String ALERT = "Received fatal alert: ";

  private TlsFailure() {}

  static String reason(SSLException e) {
    for (@Nullable Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof ServerCheck.Refused refused) {
        return String.valueOf(refused.getMessage());
      }
    }
    String message = String.valueOf(e.getMessage());
    if (message.contains("nrecognized SSL message")) {
      return "the server does not speak TLS on this port";
    }
    if (!message.startsWith(ALERT)) {
      return "TLS failed: " + message;
    }
    String alert = message.substring(ALERT.length());
    return switch (alert) {
      case "bad_certificate", "certificate_unknown", "unsupported_certificate", "access_denied" ->
          "the server refuses the client certificate ("
              + alert
              + "): is it valid today, and its CA in the server's tls_ca_file?";
      case "certificate_required" -> "the server demands a client certificate";
      case "certificate_expired" ->
          "the client certificate has expired, or the server's clock is wrong";
      case "unknown_ca" -> "the server does not know the CA of the client certificate";
      case "handshake_failure" ->
          "the server has TLS off (enable_tls), or no cipher in common with this Java";
      case "protocol_version", "insufficient_security" ->
          "the server and this Java have no version or cipher of TLS in common (" + alert + ")";
      default -> "the server ended the TLS handshake: " + alert;
    };
  }
}
