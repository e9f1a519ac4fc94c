package org.rale.raled;

import io.netty.channel.Channel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rale.Rale;
import org.rale.access.Need;
import org.rale.dstore.KeyRange;
import org.rale.raled.auth.Access;
import org.rale.raled.auth.Permissions;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.etcd.EtcdServer;
import org.rale.raled.etcd.GrpcWarmup;
import org.rale.raled.etcd.service.ClientUrls;
import org.rale.raled.http.AllowedHosts;
import org.rale.raled.http.HttpGate;
import org.rale.raled.http.HttpPort;
import org.rale.raled.http.Route;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.listen.Network;
import org.rale.raled.members.MemberClient;
import org.rale.raled.members.MemberStatuses;
import org.rale.raled.monitoring.Monitoring;
import org.rale.raled.page.Page;
import org.rale.raled.security.SecurityContext;
import org.rale.replica.ClusterView;
import org.rale.request.AccessRight;

/** The services of {@code http_port}. */
final class HttpServices {
  /** The page and the metrics of PostgreSQL show what is in the store. */
  private static final Need READS_ALL =
      new Need.Keys(List.of(new Need.Part(AccessRight.Kind.READ, KeyRange.ALL)));

  private final MemberStatuses members;
  private final EtcdServer etcd;
  private final Monitoring monitoring;
  private final Page page;
  private final HttpGate gate;
  private final HttpPort port;
  private final Runnable warmUp;

  HttpServices(
      RequestHandler requests,
      Access access,
      Rale node,
      Network net,
      NodeConfig config,
      SecurityContext security,
      AllowedHosts names) {
    members =
        new MemberStatuses(new MemberClient(net.loops(), security, access::nodeLogin), node.view());
    ClientUrls urls =
        new ClientUrls(
            config.nodeId(),
            config.ownHttpIp(),
            config.httpPort(),
            members::latest,
            members::firstReports,
            security);
    etcd =
        new EtcdServer(
            requests,
            access,
            node::view,
            node::appliedIndex,
            node::revision,
            net.loops().clientLoop(),
            urls);
    warmUp = () -> GrpcWarmup.run(access, net.loops().clientLoop(), urls);
    HttpGate checks = new HttpGate(access);
    gate = checks;
    monitoring =
        new Monitoring(
            new MonitoringAdapter(requests, access.counters(), node, net, config, security),
            answer -> checks.allows(answer, READS_ALL));
    page = new Page(requests, node::view, config, members);
    port = new HttpPort(this::route, names::contains, EtcdServer.JSON_LIMIT, etcd::acceptGrpc);
  }

  /** Prepares the code for the first clients; see {@link GrpcWarmup}. Returns when that is done. */
  void warmUp() {
    warmUp.run();
  }

  /** The route of a path, or null. No two services share a path. */
  private @Nullable Route route(String path) {
    Route found = monitoring.route(path);
    Need need = new Need.Login();
    if (found == null) {
      found = page.route(path);
      need = READS_ALL;
    }
    if (found == null) {
      found = etcd.route(path);
      // etcd's services refuse a caller with the errors that their clients know.
      need = new Need.Nothing();
    }
    return found == null || Permissions.isOpen(path)
        ? found
        : gate.guard(found, need, monitoring.management(path));
  }

  /** Serves a connection. Called on its event loop, with an empty pipeline. */
  void accept(Channel connection) {
    port.accept(connection);
  }

  /** Called on the node's loop with each new view. */
  void viewChanged(ClusterView view) {
    etcd.viewChanged(view);
    members.viewChanged(view);
  }

  /** Turns new calls away and ends those that last, such as watches. Returns at once. */
  void beginStop() {
    etcd.beginStop();
  }

  /**
   * Waits up to {@code timeoutMs} until the requests under way are answered, and closes all
   * connections.
   */
  void stop(long timeoutMs) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    etcd.endConnections();
    port.stop(timeoutMs);
    monitoring.close();
    page.close();
    members.close();
    etcd.awaitEnd(Math.max(0, TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime())));
  }

  /** Closes all connections at once, which also ends a waiting {@link #stop}. */
  void drop() {
    port.drop();
    etcd.drop();
  }
}
