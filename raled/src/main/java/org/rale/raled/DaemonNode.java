package org.rale.raled;

import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.HeapBudget;
import org.rale.Rale;
import org.rale.RaleConfig.Founder;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.FileLostException;
import org.rale.clusterdb.ResourceExhaustedException;
import org.rale.raled.auth.Access;
import org.rale.raled.authority.Joins;
import org.rale.raled.authority.Renewal;
import org.rale.raled.authority.Rotations;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.hooks.Hooks;
import org.rale.raled.http.AllowedHosts;
import org.rale.raled.http.HttpPort;
import org.rale.raled.io.Hint;
import org.rale.raled.io.PortException;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.listen.Network;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.monitoring.StartupRoutes;
import org.rale.raled.peer.NetConfig;
import org.rale.raled.postgres.Witness;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.raled.process.Warmup;
import org.rale.raled.security.SecurityContext;
import org.rale.raled.security.TrustedHosts;
import org.rale.raled.security.seal.SealWarmup;
import org.rale.raled.session.SessionFactory;
import org.rale.raled.startup.ForeignFile;
import org.rale.raled.startup.MemberListCheck;
import org.rale.raled.startup.StartProgress;
import org.rale.replica.ClusterView;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Identity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the library and the network together as one node.
 *
 * <p>The start:
 *
 * <ol>
 *   <li>The ports are bound. A second daemon with this configuration fails here, before it touches
 *       the file.
 *   <li>{@code cluster.db} is read. Meanwhile, clients are told the progress.
 *   <li>Other nodes can connect, and the node votes and serves {@code dstore_port}.
 *   <li>gRPC is warmed up. Meanwhile, new clients of {@code http_port} wait.
 * </ol>
 *
 * <p>The end:
 *
 * <ol>
 *   <li>The requests of clients are answered.
 *   <li>Leadership is handed over.
 *   <li>The links to other nodes are closed. The hand-over needs them.
 * </ol>
 */
public final class DaemonNode implements NodeLifecycle {
  private static final Logger log = LoggerFactory.getLogger(DaemonNode.class);

  /** How long a stopping node waits for a running hook and for the hook that reports the stop. */
  private static final Duration HOOKS_TIMEOUT = Duration.ofSeconds(5);

  /** How long a stopping node waits for a slow disk, to learn whether it must save its data. */
  private static final Duration DISK_TIMEOUT = Duration.ofSeconds(30);

  private volatile NodeConfig config;
  private final SecurityContext security;
  private final AllowedHosts names;
  private final StartProgress progress;
  private final Hooks hooks;
  private final CountDownLatch stopAsked = new CountDownLatch(1);

  private final LeaderAge leaderAge = new LeaderAge();
  private final AtomicLong turns = new AtomicLong();
  private final Access access;
  private final Joins joins;
  private final Rotations rotations;
  private final Renewal renewal;
  private final StatusFields statusFields;
  private volatile boolean graceful = true;
  private volatile boolean failed;
  private volatile @Nullable Network network;
  private volatile @Nullable Witness witness;
  private volatile @Nullable Rale rale;
  private volatile @Nullable HttpServices http;

  DaemonNode(NodeConfig config) {
    this(config, new TrustedHosts());
  }

  DaemonNode(NodeConfig config, TrustedHosts hosts) {
    this.config = config;
    this.security = new SecurityContext(config.security(), hosts);
    this.names = new AllowedHosts(config, security);
    this.progress = new StartProgress(config.nodeId(), config.nodeName(), System::nanoTime);
    this.hooks = new Hooks(config.nodeName(), config.clusterName(), config.hooks());
    this.access =
        new Access(
            handler(0),
            this::appliedIndex,
            config.security().requireAuth(),
            "ralectrl --socket " + config.controlSocket() + " USER add NAME --role admin");
    this.joins = new Joins(handler(0), security, config, Clock.systemUTC());
    access.serveJoins(joins);
    access.trust(hosts);
    access.useNetworks(config.trustedNetworks());
    access.useSecrets(config.security().secrets());
    this.rotations = new Rotations(handler(0), security, access::users);
    rotations.configure(config);
    access.serveRotations(rotations);
    this.renewal = new Renewal(handler(0), security);
    this.statusFields = new StatusFields(config, security, access, renewal, rotations, leaderAge);
  }

  @Override
  public String start(boolean mayFound) throws StartException {
    security.hosts().cluster().start(config.dataDirectory(), config.hosts());
    if (!mayFound) {
      config = config.withoutFounders();
    }
    if (isSealed()) {
      // Otherwise the first links might time out while the code is loaded.
      SealWarmup.shakeHands();
    }
    Network net = bind();
    network = net;
    renewal.configure(config);
    SessionFactory sessions =
        new SessionFactory(access, this::handler, HeapBudget.clientBytes(), System::nanoTime);
    // The data may turn out to need nearly all of the heap.
    sessions.limitTo(HeapBudget.MIN_CLIENT_BYTES);
    net.open(sessions);
    if (config.httpPort() != 0) {
      HttpPort starting = StartupRoutes.port(progress::refusal, () -> http != null);
      net.openHttp(connection -> httpConnection(connection, starting));
    }
    try {
      net.transport().observe(this::viewChanged, this::turned);
      Rale node = Rale.init(config.raleConfig(), net.transport(), progress);
      node.govern(sessions);
      statusFields.start();
      witness = new Witness(config.nodeId(), handler(0), net.loops(), System::nanoTime);
      rale = node;
      log.info("{}", describeFile(node.view().self()));
      MemberListCheck.warningOfOwnEntry(ownEntry(), node.view().membership()).ifPresent(log::warn);
      MemberListCheck.warning(config.founders(), node.view().membership()).ifPresent(log::warn);
      if (config.foundsAlone() && node.view().membership().size() > 1) {
        log.warn(
            "the cluster has other members, so remove bootstrap_cluster: if this node lost its"
                + " data while they cannot reach it, it would found a second cluster");
      }
      HttpServices services = null;
      if (config.httpPort() != 0) {
        services = new HttpServices(handler(0), access, node, net, config, security, names);
        net.acceptHttp(false);
        http = services;
      }
      node.runOn(net.scheduler(this::turnFailed));
      hooks.start();
      if (services != null) {
        if (Warmup.ENABLED) {
          services.warmUp();
        }
        net.acceptHttp(true);
      }
      Warmup.begin(progress.fileBytes(), isSealed());
      return ready(net);
    } catch (ClusterDbException e) {
      net.close();
      boolean busy = e.kind() == ClusterDbException.Kind.LOCKED;
      StartException refusal = StartException.of(busy ? ExitCode.FAILED : ExitCode.BAD_DATA, e);
      throw e.kind() == ClusterDbException.Kind.FOREIGN
          ? ForeignFile.explain(refusal, config)
          : refusal;
    } catch (IOException e) {
      net.close();
      throw new StartException(
          ExitCode.FAILED,
          "data directory " + config.dataDirectory() + " can't be used: " + e.getMessage(),
          e instanceof ResourceExhaustedException lacking
              ? Hint.clause(lacking.lack().remedy())
              : Hint.NONE,
          e);
    }
  }

  private void turned() {
    turns.incrementAndGet();
    noteLeader(Objects.requireNonNull(rale).view());
    access.turned();
  }

  private void noteLeader(ClusterView view) {
    access.leaderIs(Objects.requireNonNull(network).transport().reachableLeader(view), view.term());
  }

  private long appliedIndex() {
    Rale node = rale;
    return node == null ? 0 : node.appliedIndex();
  }

  private boolean isSealed() {
    return !config.security().secrets().isEmpty();
  }

  private void viewChanged(ClusterView view) {
    leaderAge.viewChanged(view);
    noteLeader(view);
    hooks.viewChanged(view);
    rotations.viewChanged(view);
    HttpServices server = http;
    if (server != null) {
      server.viewChanged(view);
    }
  }

  private void httpConnection(Channel connection, HttpPort starting) {
    HttpServices server = http;
    if (server == null) {
      starting.accept(connection);
    } else {
      server.accept(connection);
    }
  }

  private Founder ownEntry() {
    return new Founder(
        config.nodeId(),
        config.nodeName(),
        config.bindIp(),
        config.ralePort(),
        config.dstorePort());
  }

  /**
   * Describes the data file for the log. A wrong path leads to an empty data directory, which looks
   * like a first start.
   */
  private String describeFile(Identity self) {
    Path file = config.dataDirectory().toAbsolutePath().normalize().resolve("cluster.db");
    return self.inCluster()
        ? String.format(Locale.ROOT, "%s belongs to cluster %016x", file, self.clusterId())
        : file + " belongs to no cluster yet";
  }

  private Network bind() throws StartException {
    try {
      Network net = Network.bind(netConfig());
      if (config.httpPort() != 0) {
        try {
          net.bindHttp(config.httpIp(), config.httpPort());
        } catch (PortException e) {
          net.close();
          throw e;
        }
      }
      return net;
    } catch (PortException e) {
      throw new StartException(ExitCode.FAILED, e.reason(), e.hint(), e);
    }
  }

  private NetConfig netConfig() {
    return new NetConfig(
        config.bindIp(),
        config.ralePort(),
        config.dstorePort(),
        config.controlSocket(),
        config.controlSocketForGroup(),
        config.nodePriority(),
        config.election().heartbeatIntervalMs(),
        Math.toIntExact(config.keepAlive().interval().toMillis()),
        Math.toIntExact(config.keepAlive().timeout().toMillis()),
        new ClientLimits(
            config.maxConnections(),
            Math.toIntExact(config.requestTimeout().toMillis()),
            config.maxValueBytes()),
        security);
  }

  private String ready(Network net) {
    InetSocketAddress http = net.httpAddress();
    String httpPart = http == null ? "" : ", http " + address(http) + "/tcp";
    return "raled: node %s ready (rale %s/udp, dstore %s/tcp, control %s%s)"
        .formatted(
            config.nodeId(),
            address(net.raleAddress()),
            address(net.dstoreAddress()),
            config.controlSocket(),
            httpPart);
  }

  /** The node's state can't be trusted any more, so leadership is not handed over. */
  private void turnFailed(Throwable logged) {
    failed = true;
    log.debug("the node's loop has stopped", logged);
    requestStop(false);
  }

  /** Formats the address in the usual way: {@code [::1]:7400}. */
  static String address(InetSocketAddress address) {
    return new MemberAddress(NetUtil.toAddressString(address.getAddress()), address.getPort())
        .toString();
  }

  private RequestHandler handler(long connection) {
    return (request, timeoutMs, reply) -> submit(connection, request, timeoutMs, reply);
  }

  private void submit(long connection, Request request, int timeoutMs, Consumer<Response> reply) {
    Rale node = rale;
    if (node == null) {
      answerWhileStarting(request, reply);
      return;
    }
    switch (request) {
      case Request.Get _,
          Request.Change _,
          Request.Read _,
          Request.Keys _,
          Request.Watch _,
          Request.Wait _,
          Request.LeaseKeepAlive _,
          Request.LeaseTime _,
          Request.Leases _,
          Request.WatchLeader _,
          Request.Ping _,
          Request.ListNodes _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Remove _,
          Request.Move _,
          Request.Transfer _ ->
          node.submit(connection, request, timeoutMs, reply);
      case Request.Probe probe ->
          Objects.requireNonNull(witness)
              .submit(probe, node.view().membership().members(), timeoutMs, reply);
      case Request.Status _ ->
          node.submit(request, timeoutMs, status -> reply.accept(withProcess(status)));
      case Request.Add add ->
          node.submit(
              connection, request, timeoutMs, end -> reply.accept(rotations.explainAdd(add, end)));
      case Request.Stop _ -> acceptStop(reply);
    }
  }

  private void answerWhileStarting(Request request, Consumer<Response> reply) {
    if (request instanceof Request.Stop) {
      acceptStop(reply);
    } else {
      reply.accept(
          request instanceof Request.Status ? withProcess(progress.status()) : progress.refusal());
    }
  }

  private void acceptStop(Consumer<Response> reply) {
    reply.accept(new Response.Stopping());
    requestStop(true);
  }

  private Response withProcess(Response status) {
    return statusFields.addTo(status, Objects.requireNonNull(network), rale);
  }

  @Override
  public void requestStop(boolean gracefully) {
    if (!gracefully) {
      graceful = false;
      hurry();
    }
    stopAsked.countDown();
  }

  /** Ends a graceful stop that may be waiting for a client or a new leader. */
  private void hurry() {
    Network net = network;
    if (net != null) {
      net.dropClients();
    }
    HttpServices server = http;
    if (server != null) {
      server.drop();
    }
    Rale node = rale;
    if (node != null) {
      node.hurry();
    }
    hooks.hurry();
  }

  @Override
  public String status() {
    Rale node = rale;
    return node == null ? "starting" : node.getStatus();
  }

  @Override
  public String health() {
    Network net = network;
    if (net == null) {
      return "starting";
    }
    Runtime runtime = Runtime.getRuntime();
    long usedMib = (runtime.totalMemory() - runtime.freeMemory()) >> 20;
    return "%s client connections over %s; %s; %s MiB of heap in use"
        .formatted(net.connections(), net.loops().kind(), net.transport().health(), usedMib);
  }

  /**
   * Applies the commands of the hooks, the keep-alive times of the links and all of security. The
   * daemon itself applies the other reloadable keys, which are about logs.
   */
  @Override
  public void reload(NodeConfig next) {
    hooks.configure(next.hooks());
    names.configure(next);
    joins.configure(next);
    renewal.configure(next);
    rotations.configure(next);
    access.useSecrets(next.security().secrets());
    access.useNetworks(next.trustedNetworks());
    access.require(next.security().requireAuth());
    Network net = network;
    if (net != null) {
      net.transport()
          .keepAlive(
              Math.toIntExact(next.keepAlive().interval().toMillis()),
              Math.toIntExact(next.keepAlive().timeout().toMillis()));
    }
    if (security.configure(next.security()) && net != null) {
      net.transport().securityChanged();
    }
  }

  @Override
  public void reloadKeysWith(Rotations.Reloader reloader) {
    rotations.reloadWith(reloader);
  }

  @Override
  public long turns() {
    return turns.get();
  }

  @Override
  public void awaitStop() throws InterruptedException {
    stopAsked.await();
  }

  @Override
  public int awaitEnd() throws InterruptedException {
    awaitStop();
    Network net = network;
    Rale node = rale;
    if (net != null && node != null) {
      try {
        end(net, node);
        awaitDisk(node);
      } catch (FileLostException e) {
        log.error("{}", e.getMessage());
        // No automatic restart: if the file was moved, new writes here would make it stale.
        return ExitCode.BAD_DATA;
      }
      log.info("stopped");
    }
    return failed ? ExitCode.FAILED : ExitCode.OK;
  }

  private void end(Network net, Rale node) throws InterruptedException, FileLostException {
    try {
      HttpServices server = http;
      if (server != null) {
        server.beginStop();
      }
      if (graceful) {
        net.finishClients(config.requestTimeout().toMillis());
      }
      if (server != null) {
        server.stop(graceful ? config.requestTimeout().toMillis() : 0);
      }
      if (graceful && !failed) {
        node.finit();
      } else {
        if (failed) {
          // Saving the data may take long, and this node has ceased to lead.
          hooks.beginStop();
        }
        node.close();
      }
    } catch (IOException e) {
      closeFailed(e);
    } finally {
      net.close();
      access.close();
      security.hosts().cluster().close();
      Objects.requireNonNull(witness).close();
      joins.close();
      rotations.close();
      renewal.close();
      statusFields.close();
      // Only now, because the last hook reports that this node no longer leads.
      hooks.stop(graceful || failed ? HOOKS_TIMEOUT : Duration.ZERO);
    }
  }

  private void awaitDisk(Rale node) throws InterruptedException, FileLostException {
    try {
      if (!node.awaitDisk(DISK_TIMEOUT.toMillis())) {
        failed = true;
        log.error("cluster.db could not be checked or closed: the disk does not respond");
      }
    } catch (IOException e) {
      closeFailed(e);
    }
  }

  private static void closeFailed(IOException e) throws FileLostException {
    if (e instanceof FileLostException loss) {
      throw loss;
    }
    // Everything that was acknowledged has already been synced, so a failed close loses nothing.
    log.warn("cluster.db was not closed cleanly: {}", e.toString());
  }
}
