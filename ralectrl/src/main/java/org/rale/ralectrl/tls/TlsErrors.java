package org.rale.ralectrl.tls;

import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Explains a TLS failure in one sentence, because Java's messages only quote the protocol. */
final class TlsErrors {
  private static final String ALERT = "Received fatal alert: ";

  private TlsErrors() {}

  static String reason(SSLException e) {
    for (@Nullable Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof ServerCheck.Refused refused) {
        return String.valueOf(refused.getMessage());
      }
    }
    String message = String.valueOf(e.getMessage());
    if (message.contains("nrecognized SSL message")) {
      return "the server does not use TLS on this port";
    }
    // Java has no code for the alert, and some updates put its name before these words too.
    int start = message.indexOf(ALERT);
    if (start < 0) {
      return "TLS failed: " + message;
    }
    String alert = message.substring(start + ALERT.length());
    return switch (alert) {
      case "bad_certificate", "certificate_unknown", "unsupported_certificate", "access_denied" ->
          "the server rejected the client certificate ("
              + alert
              + "); check that it is currently valid and that its CA is in the server's"
              + " tls_ca_file";
      case "certificate_required" -> "the server requires a client certificate";
      case "certificate_expired" ->
          "the client certificate has expired, or the server's clock is wrong";
      case "unknown_ca" -> "the server does not trust the CA of the client certificate";
      case "handshake_failure" ->
          "the server has TLS disabled (enable_tls), or shares no cipher with this Java runtime";
      case "protocol_version", "insufficient_security" ->
          "the server and this Java runtime have no TLS version or cipher in common ("
              + alert
              + ")";
      default -> "the server aborted the TLS handshake: " + alert;
    };
  }
}
