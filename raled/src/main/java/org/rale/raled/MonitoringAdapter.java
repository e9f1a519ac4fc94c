package org.rale.raled;

import java.util.function.Consumer;
import org.rale.Build;
import org.rale.NodeMetrics;
import org.rale.Rale;
import org.rale.raled.auth.AccessCounters;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.listen.Network;
import org.rale.raled.monitoring.MonitoredNode;
import org.rale.raled.security.SecurityContext;
import org.rale.replica.ClusterView;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/** Gives monitoring access to the library, the network and the configuration. */
record MonitoringAdapter(
    RequestHandler requests,
    AccessCounters access,
    Rale rale,
    Network net,
    NodeConfig config,
    SecurityContext security)
    implements MonitoredNode {
  @Override
  public void submit(Request request, int timeoutMs, Consumer<Response> reply) {
    requests.submit(request, timeoutMs, reply);
  }

  @Override
  public ClusterView view() {
    return rale.view();
  }

  @Override
  public void metrics(Consumer<NodeMetrics> callback) {
    rale.metrics(callback);
  }

  @Override
  public PathInfo path(int nodeId) {
    return net.transport().path(nodeId);
  }

  @Override
  public Figures figures() {
    return new Figures(
        config.nodeName(),
        Build.CURRENT.version(),
        net.connections(),
        net.fullestPort().share(),
        net.plainClients().count(),
        net.transport().unprotectedLinks(),
        net.transport().formerSecretLinks(),
        net.transport().rejectedDatagrams(),
        net.transport().clusterWarning().isPresent(),
        security.tls().map(tls -> tls.credentials().expires()),
        security.certificateUsage().lastUsed(),
        access,
        config.maxSizeBytes());
  }
}
