package org.rale.raled.security;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.netty.util.AttributeKey;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Member;
import org.rale.raled.limits.HandshakeThread;
import org.rale.raled.security.seal.SealException;
import org.rale.raled.security.seal.SealKeys;
import org.rale.raled.security.seal.SealedHandler;
import org.rale.raled.security.seal.Secrets;
import org.rale.tls.Certificates;

/**
 * The security layers of a TCP connection, outermost first: TLS, then the sealed channel. This
 * class adds them to pipelines, and tells which of them a connection lacks.
 */
public record Layers(SecurityContext security) {
  public enum Layer {
    TLS,
    SEALED_CHANNEL
  }

  /** The settings under which this node has dialled. */
  private static final AttributeKey<SecuritySettings> DIALLED_UNDER =
      AttributeKey.valueOf(Layers.class, "dialled under");

  /**
   * The handler of the layer that begins with this byte, on an accepted connection. The handler
   * receives that byte too, and its output goes through protocol detection again.
   *
   * @return null if no layer begins with this byte
   */
  public @Nullable ChannelHandler accepting(Channel channel, byte first, boolean http) {
    if (first == Tls.FIRST_BYTE && !Tls.isUsedOn(channel) && session(channel) == null) {
      return security.acceptTls(channel, http);
    }
    return SealedHandler.begins(first) && !http && session(channel) == null
        ? SealedHandler.accepting(
            security.secrets(), ChannelBinding.of(channel), HandshakeThread.executor(channel))
        : null;
  }

  /**
   * Describes a layer's failure in terms of the other side: "its certificate has expired". Empty if
   * the exception is not a layer's.
   */
  public static Optional<String> reason(Throwable cause) {
    return cause instanceof SealException
        ? Optional.of(String.valueOf(cause.getMessage()))
        : TlsFailure.reason(cause);
  }

  /** Whether a layer has failed although the other side has answered. */
  public static boolean isDisagreement(Throwable cause) {
    return cause instanceof SealException seal
        ? !seal.isTimeout()
        : !(cause instanceof SslHandshakeTimeoutException) && reason(cause).isPresent();
  }

  /** The layer that has failed, if there is a {@link #reason}. */
  public static Layer failed(Throwable cause) {
    return cause instanceof SealException ? Layer.SEALED_CHANNEL : Layer.TLS;
  }

  /**
   * Adds the layers of a connection that this node opens.
   *
   * @param leftOut the layers to omit; ignored without {@code allow_plain}
   */
  public void dial(ChannelPipeline pipeline, String host, int port, Set<Layer> leftOut) {
    pipeline.channel().attr(DIALLED_UNDER).set(security.settings());
    Set<Layer> without = allowsPlain() ? leftOut : Set.of();
    security
        .tls()
        .filter(_ -> !without.contains(Layer.TLS))
        .ifPresent(tls -> pipeline.addLast(tls.dialling(pipeline.channel().alloc(), host, port)));
    Secrets secrets = security.secrets();
    if (!secrets.isEmpty() && !without.contains(Layer.SEALED_CHANNEL)) {
      pipeline.addLast(
          SealedHandler.dialling(secrets, () -> ChannelBinding.of(pipeline.channel())));
    }
  }

  public boolean allowsPlain() {
    return security.settings().allowPlain();
  }

  /**
   * Whether datagrams may be in plain text. If not, election messages to a node without a shared
   * secret go over links alone.
   */
  public boolean allowsPlainDatagrams() {
    SecuritySettings settings = security.settings();
    return settings.allowPlain() || settings.isOpen();
  }

  /** Why the node behind a link is refused; see {@link #lacking}. */
  public Optional<String> missingLinkProtection(Channel channel) {
    return allowsPlain() ? Optional.empty() : lacking(channel);
  }

  /**
   * An error message if the certificate on a link that the member has dialled is not for its host.
   */
  public Optional<String> misnamed(Channel channel, Member member) {
    return Tls.certificate(channel)
        .filter(shown -> !allowsPlain() && !Certificates.names(shown, member.host()))
        .map(_ ->
            "the certificate of node %d does not name %s: issue it a certificate for that address"
                .formatted(member.id(), member.host()));
  }

  /** Describes a configured layer that a link lacks, for the operators of both nodes. */
  public Optional<String> lacking(Channel channel) {
    return lackingInTls(channel).or(() -> lackingInSecret(channel));
  }

  private Optional<String> lackingInSecret(Channel channel) {
    SealKeys session = session(channel);
    if (security.secrets().isEmpty()) {
      return Optional.empty();
    }
    if (session == null) {
      return Optional.of(
          "links need the shared secret: set the same shared_secret in raled.conf of both nodes");
    }
    return session.isAcceptedBy(security.secrets())
        ? Optional.empty()
        : Optional.of("it uses a shared_secret that is no longer accepted");
  }

  /** Whether the link's TLS or secret is outdated. */
  public boolean isOutdated(Channel channel) {
    return lacking(channel).isPresent() || usesFormerSecret(channel);
  }

  /** Whether the settings have changed since this node dialled the link. */
  public boolean hasMissedAChange(Channel channel) {
    SecuritySettings then = channel.attr(DIALLED_UNDER).get();
    return then != null && !then.equals(security.settings());
  }

  /** Whether a link relies on a secret other than the preferred one. */
  public boolean usesFormerSecret(Channel channel) {
    SealKeys session = session(channel);
    Secrets secrets = security.secrets();
    return session != null && !secrets.isEmpty() && !session.usesFirstOf(secrets);
  }

  /** Whether the other end has proved the secret in a sealed channel. */
  public boolean isSealed(Channel channel) {
    return session(channel) != null;
  }

  private static @Nullable SealKeys session(Channel channel) {
    return channel.attr(SealedHandler.SESSION).get();
  }

  private Optional<String> lackingInTls(Channel channel) {
    Optional<Tls> tls = security.tls();
    if (tls.isEmpty()) {
      return Optional.empty();
    }
    if (!Tls.isUsedOn(channel)) {
      return Optional.of("links need TLS: set enable_tls = true in raled.conf of both nodes");
    }
    Optional<X509Certificate> certificate = Tls.certificate(channel);
    if (certificate.isEmpty() || !tls.get().trusts(channel)) {
      return Optional.of("it has no certificate from an authority in the other node's tls_ca_file");
    }
    if (!Certificates.isForServers(certificate.get())) {
      return Optional.of(
          "its certificate, "
              + certificate.get().getSubjectX500Principal()
              + ", is a client's: a node needs one for server authentication");
    }
    return Optional.empty();
  }

  /** Whether a client gets nothing but an error because it speaks plain text. */
  public boolean refusesClient(Channel channel) {
    SecuritySettings settings = security.settings();
    return settings.tls().isPresent() && !settings.allowPlain() && !Tls.isUsedOn(channel);
  }
}
