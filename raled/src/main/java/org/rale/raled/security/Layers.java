package org.rale.raled.security;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelPipeline;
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
 * The layers around what a TCP connection carries, the outermost first: TLS, then a sealed channel.
 * Each layer has a line in {@link #accepting}, {@link #dial} and the methods that say what is
 * missing.
 */
public final class Layers {
  public enum Layer {
    TLS,
    SEALED_CHANNEL
  }

  /** The settings under which this node has dialled. */
  private static final AttributeKey<SecuritySettings> DIALLED_UNDER =
      AttributeKey.valueOf(Layers.class, "dialled under");

  private final SecurityContext security;

  public Layers(SecurityContext security) {
    this.security = security;
  }

  public SecurityContext security() {
    return security;
  }

  /**
   * The layer that begins with this byte, on a connection that somebody else has opened. It gets
   * that byte, too. What it passes on begins anew with this question, or is a link or a client's.
   *
   * @return null if no layer begins so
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
   * Why a layer has failed, about the other side: "its certificate has expired". Empty if no layer
   * throws such an exception.
   */
  public static Optional<String> reason(Throwable cause) {
    return cause instanceof SealException
        ? Optional.of(String.valueOf(cause.getMessage()))
        : TlsFailure.reason(cause);
  }

  /** The layer that has failed, if there is a {@link #reason}. */
  public static Layer failed(Throwable cause) {
    return cause instanceof SealException ? Layer.SEALED_CHANNEL : Layer.TLS;
  }

  /**
   * Adds the layers of a link that this node opens.
   *
   * @param leftOut those that it goes without if plain text is allowed
   */
  public void dial(ChannelPipeline pipeline, String host, int port, Set<Layer> leftOut) {
    pipeline.channel().attr(DIALLED_UNDER).set(security.settings());
    Set<Layer> without = allowsPlain() ? leftOut : Set.of();
    security
        .tls()
        .filter(tls -> !without.contains(Layer.TLS))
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
    return settings.allowPlain() || (settings.tls().isEmpty() && settings.secrets().isEmpty());
  }

  /** Why the node behind a link is not let in; see {@link #lacking}. */
  public Optional<String> missingOfNode(Channel channel) {
    return allowsPlain() ? Optional.empty() : lacking(channel);
  }

  /** Why the certificate on a link that this member has opened can't be its own. */
  public Optional<String> misnamed(Channel channel, Member member) {
    return Tls.certificate(channel)
        .filter(shown -> !allowsPlain() && !Certificates.names(shown, member.host()))
        .map(
            shown ->
                "the certificate of node %d does not name %s: give it one that does"
                    .formatted(member.id(), member.host()));
  }

  /**
   * The protection that is in force and that a link lacks, as a sentence for the operators of both
   * nodes.
   */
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
        : Optional.of("it was made with a shared_secret that counts no more");
  }

  /**
   * Whether a link would be made otherwise now: with more protection, or with another secret of
   * those that count.
   */
  public boolean isOutdated(Channel channel) {
    return lacking(channel).isPresent() || usesFormerSecret(channel);
  }

  /** Whether the settings have changed since this node began to make the link. */
  public boolean hasMissedAChange(Channel channel) {
    SecuritySettings then = channel.attr(DIALLED_UNDER).get();
    return then != null && !then.equals(security.settings());
  }

  /** Whether a link relies on another secret than the one that this node prefers. */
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
      return Optional.of(
          "it has no certificate of an authority that the other node's tls_ca_file has");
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
