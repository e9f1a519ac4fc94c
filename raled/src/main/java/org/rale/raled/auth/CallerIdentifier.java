package org.rale.raled.auth;

import io.netty.channel.Channel;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.rale.raft.Member;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.security.SharedSecret;
import org.rale.raled.security.Tls;
import org.rale.raled.security.seal.SealedHandler;
import org.rale.replica.ClusterView;
import org.rale.tls.Certificates;
import org.rale.tls.SecretProof;

/**
 * Decides who is at the other end of a TCP connection. A node needs a certificate for a member's
 * address where TLS is on, and the secret where one is set. That the authority has issued a
 * certificate is not enough, since it may serve a whole company. Any thread may call all methods.
 */
public final class CallerIdentifier {
  private static final int MAX_FORMER_HOSTS = 64;

  /**
   * @param joining the nodes that found the cluster, or that an administrator is adding
   * @param formerHosts of the members that were removed since this process began, the latest first.
   *     They may come back with {@code --rejoin}
   */
  private record Known(List<Member> members, List<Member> joining, List<String> formerHosts) {
    Stream<String> hosts() {
      return Stream.concat(members.stream(), joining.stream()).map(Member::host);
    }
  }

  private final SecurityContext context;
  private volatile Known known = new Known(List.of(), List.of(), List.of());

  public CallerIdentifier(SecurityContext context) {
    this.context = context;
  }

  public synchronized void viewChanged(ClusterView view) {
    List<Member> members = view.membership().members();
    List<String> former =
        Stream.concat(known.members().stream().map(Member::host), known.formerHosts().stream())
            .filter(host -> members.stream().noneMatch(member -> member.host().equals(host)))
            .distinct()
            .limit(MAX_FORMER_HOSTS)
            .toList();
    known =
        new Known(
            members,
            view.candidates().stream().filter(node -> node.incarnation() == 0).toList(),
            former);
  }

  /** Returns who is behind a client connection, as far as its layers have proved it. */
  public Caller of(Channel channel) {
    return of(channel, channel.attr(SealedHandler.SESSION).get() != null);
  }

  /** Whether the connection's layers prove a member. */
  public boolean isNode(Channel channel) {
    return of(channel).equals(Caller.NODE);
  }

  /**
   * Returns who is behind a connection whose client has sent a valid {@link SecretProof}; empty for
   * any other text.
   */
  public Optional<Caller> withSecret(Channel channel, String proof) {
    Optional<X509Certificate> client = Tls.certificate(channel);
    Optional<Certificate> own = Tls.ownCertificate(channel);
    List<String> secrets = context.settings().secrets().stream().map(SharedSecret::text).toList();
    return client.isPresent()
            && own.isPresent()
            && SecretProof.proves(proof, secrets, client.get(), own.get())
        ? Optional.of(of(channel, /* hasSecret= */ true))
        : Optional.empty();
  }

  private Caller of(Channel channel, boolean hasSecret) {
    SecuritySettings security = context.settings();
    if (hasSecret && (security.tls().isEmpty() || security.allowPlain())) {
      return Caller.NODE;
    }
    X509Certificate shown = Tls.certificate(channel).orElse(null);
    if (shown == null || security.tls().isEmpty()) {
      return Caller.NOBODY;
    }
    if (Certificates.isForServers(shown) && (hasSecret || security.secrets().isEmpty())) {
      X509Certificate own = security.tls().get().certificate();
      // The wildcard of a company's web servers often covers the names of the nodes.
      Predicate<String> names =
          hasSecret || Certificates.hasWildcard(own)
              ? host -> Certificates.names(shown, host)
              : host -> Certificates.namesExactly(shown, host);
      // The node's own certificate counts before there is a cluster, too.
      if (shown.getPublicKey().equals(own.getPublicKey()) || known.hosts().anyMatch(names)) {
        return Caller.NODE;
      }
      if (hasSecret || known.formerHosts().stream().anyMatch(names)) {
        return new Caller.Joining(names, this::isMember);
      }
    }
    return Certificates.commonName(shown)
        .filter(_ -> Certificates.isForClients(shown))
        .<Caller>map(Caller.User::ofCertificate)
        .orElse(Caller.NOBODY);
  }

  private boolean isMember(int nodeId) {
    return known.members().stream().anyMatch(member -> member.id() == nodeId);
  }

  /**
   * Why a link from a node that the membership known here does not name is refused.
   *
   * <p>That membership may be out of date, so the secret is enough. Without a secret, the node has
   * to wait until a known member has told this one about it. Without {@code require_auth}, the
   * address or the incarnation of such a node decides.
   */
  public Optional<String> unknownNode(Channel channel) {
    SecuritySettings security = context.settings();
    Known now = known;
    if (!security.requireAuth()
        || security.allowPlain()
        || !security.secrets().isEmpty()
        || now.members().isEmpty()) {
      return Optional.empty();
    }
    return Tls.certificate(channel)
        .filter(shown ->
            Stream.concat(now.hosts(), now.formerHosts().stream())
                .noneMatch(host -> Certificates.names(shown, host)))
        .map(shown ->
            "the certificate "
                + shown.getSubjectX500Principal()
                + " names no member that the other node knows: ADD the node, or if it is a"
                + " member, set a shared_secret on all nodes");
  }
}
