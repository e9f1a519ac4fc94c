package org.rale.raled.security;

import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.rale.tls.Authorities;
import org.rale.tls.ChainCheck;

/** Turns TLS exceptions into messages that an administrator can act on. */
public final class TlsFailure {
  private static final Pattern ALERT = Pattern.compile("Received fatal alert: (\\w+)");

  private TlsFailure() {}

  /** A client has ended the handshake with an alert in plain text. */
  static final class PlainAlertException extends SSLException {
    private final int code;

    PlainAlertException(int code, SSLException cause) {
      super(cause);
      this.code = code;
    }

    /** The codes are those of RFC 8446, section 6. */
    private String reason() {
      return switch (code) {
        // close_notify and user_canceled
        case 0, 90 -> "it gave up before the TLS handshake was complete";
        // bad_certificate to certificate_unknown, and unknown_ca
        case 42, 43, 44, 45, 46, 48 ->
            "it aborted the handshake: check that it trusts the authority of this node's"
                + " certificate, and uses a name in that certificate";
        default -> "it aborted the TLS handshake with alert " + code;
      };
    }
  }

  /**
   * Describes the failure in terms of the other side: "its certificate has expired". Empty if it
   * was not TLS that failed.
   */
  public static Optional<String> reason(Throwable failure) {
    Throwable cause =
        failure instanceof DecoderException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    return cause instanceof SSLException ? Optional.of(describe(cause)) : Optional.empty();
  }

  /** Whether the other side's certificate comes from a RALE authority that is not trusted here. */
  public static boolean isForeignAuthority(Throwable failure) {
    return causes(failure)
        .anyMatch(cause ->
            cause instanceof Authorities.UnknownIssuerException unknown && unknown.isGenerated());
  }

  /**
   * Whether the other side has sent the alert with which a node rejects an unknown authority. The
   * JDK reveals an alert only in its message.
   */
  public static boolean isDistrusted(Throwable failure) {
    return causes(failure)
        .map(cause -> ALERT.matcher(String.valueOf(cause.getMessage())))
        .anyMatch(alert -> alert.find() && "certificate_unknown".equals(alert.group(1)));
  }

  private static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
  }

  private static String describe(Throwable failure) {
    if (failure instanceof NoTls.OffException) {
      return String.valueOf(failure.getMessage());
    }
    if (failure instanceof NotSslRecordException) {
      return "it answers in plain text: set enable_tls = true there";
    }
    Throwable last = failure;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      last = cause;
      String known = known(cause);
      if (known != null) {
        return known;
      }
    }
    return failure instanceof PlainAlertException alert
        ? alert.reason()
        : "TLS failed: " + last.getMessage();
  }

  private static @Nullable String known(Throwable cause) {
    String message = String.valueOf(cause.getMessage());
    if (cause instanceof CertificateExpiredException) {
      return "its certificate has expired (" + message + "): renew it";
    }
    if (cause instanceof CertificateNotYetValidException) {
      return "its certificate is not valid yet (" + message + "): compare the clocks";
    }
    if (cause instanceof ChainCheck.OtherHostException) {
      return "its certificate is not for this address ("
          + message
          + "): issue it a certificate for this address";
    }
    if (cause instanceof ChainCheck.OtherPurposeException) {
      return message.contains("serverAuth")
          ? "it presented a client certificate: give the node one for server authentication"
          : "its certificate is not for TLS (" + message + ")";
    }
    if (cause instanceof Authorities.UnknownIssuerException) {
      return "its certificate was issued by a CA that is not in this node's tls_ca_file";
    }
    Matcher alert = ALERT.matcher(message);
    return alert.find() ? describeAlert(alert.group(1)) : null;
  }

  /** Explains an alert that the other side has sent. */
  private static String describeAlert(String alert) {
    return switch (alert) {
      case "handshake_failure" -> "it does not accept TLS: set enable_tls = true there";
      case "bad_certificate",
          "unsupported_certificate",
          "certificate_revoked",
          "certificate_expired",
          "certificate_unknown",
          "certificate_required",
          "unknown_ca" ->
          "it refuses this side's certificate (" + alert + "): its log says why";
      default -> "it aborted TLS (" + alert + ")";
    };
  }
}
