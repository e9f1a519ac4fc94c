package org.rale.client.tls;

import java.io.IOException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** A TLS failure, explained in one sentence, because Java's messages only quote the protocol. */
public final class TlsException extends IOException {
  private static final String ALERT = "Received fatal alert: ";

  /** What is at fault. */
  public enum Fault {
    SERVER_WITHOUT_TLS,
    SERVER_CERTIFICATE,
    CLIENT_CERTIFICATE,
    OTHER
  }

  private final Fault fault;

  TlsException(Fault fault, String message) {
    super(message);
    this.fault = fault;
  }

  public Fault fault() {
    return fault;
  }

  static TlsException of(SSLException e) {
    for (@Nullable Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof ServerCheck.Refused refused) {
        return new TlsException(Fault.SERVER_CERTIFICATE, String.valueOf(refused.getMessage()));
      }
    }
    String message = String.valueOf(e.getMessage());
    if (message.contains("nrecognized SSL message")) {
      return new TlsException(Fault.SERVER_WITHOUT_TLS, "the server does not use TLS on this port");
    }
    // Java has no code for the alert, and some updates put its name before these words too.
    int start = message.indexOf(ALERT);
    if (start < 0) {
      return new TlsException(Fault.OTHER, "TLS failed: " + message);
    }
    String alert = message.substring(start + ALERT.length());
    return switch (alert) {
      case "bad_certificate", "certificate_unknown", "unsupported_certificate", "access_denied" ->
          new TlsException(
              Fault.CLIENT_CERTIFICATE,
              "the server rejected the client certificate ("
                  + alert
                  + "); check that it is currently valid and that its CA is in the server's"
                  + " tls_ca_file");
      case "certificate_required" ->
          new TlsException(Fault.CLIENT_CERTIFICATE, "the server requires a client certificate");
      case "certificate_expired" ->
          new TlsException(
              Fault.CLIENT_CERTIFICATE,
              "the client certificate has expired, or the server's clock is wrong");
      case "unknown_ca" ->
          new TlsException(
              Fault.CLIENT_CERTIFICATE,
              "the server does not trust the CA of the client certificate");
      case "handshake_failure" ->
          new TlsException(
              Fault.SERVER_WITHOUT_TLS,
              "the server has TLS disabled (enable_tls), or shares no cipher with this Java"
                  + " runtime");
      case "protocol_version", "insufficient_security" ->
          new TlsException(
              Fault.OTHER,
              "the server and this Java runtime have no TLS version or cipher in common ("
                  + alert
                  + ")");
      default -> new TlsException(Fault.OTHER, "the server aborted the TLS handshake: " + alert);
    };
  }
}
