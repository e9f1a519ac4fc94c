package org.rale.raled.authority;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Consumer;
import org.rale.access.Invitations;
import org.rale.access.Invitations.Claim;
import org.rale.access.Invitations.Invitation;
import org.rale.access.Need;
import org.rale.bytes.Bytes;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Caller;
import org.rale.raled.auth.KeyHandler;
import org.rale.raled.auth.Permissions;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.FatalErrors;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.io.Workers;
import org.rale.raled.limits.ConnectionFailureLog;
import org.rale.raled.limits.FairQueue;
import org.rale.raled.security.SecurityContext;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;
import org.rale.tls.JoinToken;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out TOKEN and JOIN, one request at a time, with the clients' hosts taking turns.
 *
 * <p>A JOIN claims its token and its node id with one compare-and-set, so of two machines with the
 * same token only one gets the keys. The new node then adds itself with ADD.
 */
public final class Joins implements KeyHandler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Joins.class);

  private static final int MAX_WAITING_HOSTS = 256;
  private static final int MAX_WAITING_OF_HOST = 8;

  /** Several times the maximum number of members. */
  private static final int MAX_TOKENS = 256;

  private static final int MAX_TRIES = 20;
  private static final String NEW_TOKEN = "get a new one with ralectrl TOKEN on any node";

  private final ClusterReader cluster;
  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();
  private final ThreadPoolExecutor thread = Workers.pool("rale-joins", 1, Workers.UNBOUNDED);
  private final FairQueue waiting = new FairQueue(thread, MAX_WAITING_HOSTS, MAX_WAITING_OF_HOST);
  private volatile NodeConfig config;

  /**
   * @param node answers STATUS with all of the daemon's fields
   * @param security for connections to other members
   */
  public Joins(
      RequestHandler node, SecurityContext security, NodeConfig config, InstantSource clock) {
    this.cluster = new ClusterReader(node, security);
    this.config = config;
    this.clock = clock;
    thread.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
  }

  /** Applies reloaded settings to later requests. */
  public void configure(NodeConfig next) {
    config = next;
  }

  @Override
  public void submit(
      Caller caller, SocketAddress from, AccessRequest request, Consumer<AccessResponse> reply) {
    if (!waiting.offer(
        from, FatalErrors.guarded(() -> reply.accept(carryOut(caller, from, request))))) {
      reply.accept(new AccessResponse.Refused(Access.BUSY));
    }
  }

  private AccessResponse carryOut(Caller caller, SocketAddress from, AccessRequest request) {
    for (int tries = 1; ; tries++) {
      try {
        return request instanceof AccessRequest.Join join
            ? admit(join, from)
            : invite((AccessRequest.CreateToken) request, caller);
      } catch (RefusalException e) {
        if (e.failure().code() != ErrorCode.REVISION_MISMATCH) {
          return new AccessResponse.Refused(e.failure());
        } else if (tries == MAX_TRIES) {
          return new AccessResponse.Refused(Access.BUSY);
        }
      }
    }
  }

  private AccessResponse invite(AccessRequest.CreateToken request, Caller caller)
      throws RefusalException {
    Authority authority = authority(config);
    ClusterReader.Document document = cluster.read();
    // The users that a cut-off node knows may be old.
    Failed forbidden = Permissions.refusal(caller, new Need.Admin(), document.users());
    if (forbidden != null) {
      throw new RefusalException(forbidden);
    }
    Invitations invitations = document.users().invitations().validAt(clock.millis());
    if (invitations.open().size() >= MAX_TOKENS) {
      throw new RefusalException(
          ErrorCode.FORBIDDEN,
          "there are " + MAX_TOKENS + " tokens, which is the maximum",
          "use one of them, or wait until some have expired");
    }
    MemberSurvey survey = survey();
    List<InetSocketAddress> servers =
        survey.members().stream()
            .sorted(
                Comparator.comparing((NodeInfo member) -> member.id() != config.nodeId())
                    .thenComparing(member -> !survey.answers(member)))
            .map(member -> InetSocketAddress.createUnresolved(member.host(), member.dstorePort()))
            .toList();
    JoinToken token = JoinToken.create(authority.lineage().newest(), servers, random);
    Instant expires = clock.instant().plusMillis(request.ttlMs());
    Invitation invitation =
        new Invitation(Invitations.hash(new Secret(token.secret())), expires.toEpochMilli(), null);
    cluster.store(document, invitations.with(invitation, survey.highestId()));
    String until = expires.truncatedTo(ChronoUnit.SECONDS).toString();
    log.info(
        "created a token for joining, valid until {}{}",
        until,
        caller instanceof Caller.User user ? " (by user " + user + ")" : "");
    return new AccessResponse.Token(new Secret(token.text()), until);
  }

  private AccessResponse admit(AccessRequest.Join join, SocketAddress from)
      throws RefusalException {
    ClusterReader.Document document = cluster.read();
    Invitations invitations = document.users().invitations().validAt(clock.millis());
    Invitation invitation =
        invitations
            .find(join.secret())
            .orElseThrow(() ->
                new RefusalException(
                    ErrorCode.FORBIDDEN,
                    "the token has expired, or this cluster does not know it",
                    NEW_TOKEN));
    Bytes machine = Invitations.hash(join.machine());
    Claim earlier = invitation.claim();
    if (earlier != null
        && (!earlier.machine().equals(machine)
            || cluster.ownReport().member(earlier.nodeId()).isPresent())) {
      throw new RefusalException(
          ErrorCode.FORBIDDEN,
          "the token has already been used, by " + earlier.name() + " at " + earlier.address(),
          NEW_TOKEN);
    }
    NodeConfig now = config;
    Authority authority = authority(now);
    Placement place = Placement.of(join, earlier, invitations, survey());
    Claim claim = new Claim(machine, place.nodeId(), place.name(), Placement.address(join));
    cluster.store(
        document,
        invitations.with(
            new Invitation(invitation.hash(), invitation.expiresMs(), claim), place.nodeId()));
    NodeInfo replaced = place.replaced();
    if (replaced != null) {
      cluster.ask(
          new Request.Remove(replaced.id(), replaced.incarnation()), ClusterReader.CHANGE_MS);
    }
    log.info(
        "admitted {} with a token, as node {} ({} at {}){}",
        ConnectionFailureLog.host(from),
        claim.nodeId(),
        claim.name(),
        claim.address(),
        replaced == null ? "" : ", in place of node " + replaced.id());
    return new AccessResponse.Admitted(
        place.nodeId(),
        place.name(),
        authority.pem(),
        authority.key(),
        authority.lineage().certificates().size() > 1 ? authority.lineage().text() : null,
        now.security().secrets().stream().map(secret -> new Secret(secret.text())).toList(),
        replaced == null ? null : replaced.name());
  }

  /**
   * Without {@code require_auth}, any client could make itself an administrator and get the key.
   */
  private static Authority authority(NodeConfig config) throws RefusalException {
    if (config.authorityKey().isEmpty()
        || config.security().secrets().isEmpty()
        || !config.security().requireAuth()) {
      throw new RefusalException(
          ErrorCode.NOT_SUPPORTED,
          "TOKEN and JOIN need enable_tls, tls_ca_key_file, a shared secret and require_auth",
          "ralectrl INIT sets all of these; in a cluster that was set up by hand, set them or use"
              + " ADD");
    }
    Authority authority = Authority.read(config.authorityKey().get());
    List<X509Certificate> chain = config.security().tls().orElseThrow().chain();
    if (!chain.contains(authority.lineage().newest())) {
      throw new RefusalException(
          ErrorCode.NOT_SUPPORTED,
          "this node's certificate was not issued by the authority in tls_ca_key_file",
          "finish the change of the authority first");
    }
    return authority;
  }

  private MemberSurvey survey() throws RefusalException {
    MemberSurvey survey = cluster.survey();
    survey.requireTls();
    return survey;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
