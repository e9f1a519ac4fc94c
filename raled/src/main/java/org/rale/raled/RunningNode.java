package org.rale.raled;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.rale.NodeMetrics;
import org.rale.Rale;
import org.rale.raled.auth.AccessCounters;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.listen.Network;
import org.rale.raled.monitoring.MonitoredNode;
import org.rale.raled.security.CertificateUsage;
import org.rale.raled.security.SecurityContext;
import org.rale.replica.ClusterView;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/** Gives monitoring access to the library, the network and the configuration. */
record RunningNode(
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
  public int clients() {
    return net.connections();
  }

  @Override
  public int plainClients() {
    return net.plainConnections();
  }

  @Override
  public int unprotectedLinks() {
    return net.transport().unprotectedLinks();
  }

  @Override
  public int formerSecretLinks() {
    return net.transport().formerSecretLinks();
  }

  @Override
  public long rejectedDatagrams() {
    return net.transport().rejectedDatagrams();
  }

  @Override
  public Optional<Instant> certificateExpires() {
    return security.tls().map(tls -> tls.credentials().expires());
  }

  @Override
  public Map<CertificateUsage.Name, Instant> certificatesUsed() {
    return security.certificateUsage().lastUsed();
  }

  @Override
  public OptionalLong maxSizeBytes() {
    long bytes = config.maxSizeBytes();
    return bytes == 0 ? OptionalLong.empty() : OptionalLong.of(bytes);
  }

  @Override
  public String name() {
    return config.nodeName();
  }

  @Override
  public String version() {
    return Main.version();
  }
}
