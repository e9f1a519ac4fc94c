package org.rale.raled.monitoring;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.rale.NodeMetrics;
import org.rale.raled.auth.AccessCounters;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.security.CertificateUsage;
import org.rale.replica.ClusterView;
import org.rale.request.PathInfo;

/**
 * The node's interface for monitoring. Any thread may call all methods, and none of them blocks.
 */
public interface MonitoredNode extends RequestHandler {
  ClusterView view();

  /**
   * @param callback called once on another thread; never, if the node ends before
   */
  void metrics(Consumer<NodeMetrics> callback);

  /** The path to another node, and its measurements. */
  PathInfo path(int nodeId);

  Figures figures();

  /**
   * The figures that the library does not know.
   *
   * @param connectionsShare the part of its limit that the fullest port uses, from 0 to 1
   * @param plainClients the client connections over TCP without TLS, as STATUS counts them
   * @param unprotectedLinks the links that lack a configured layer, such as TLS
   * @param formerSecretLinks the links that rely on a secret other than the preferred one
   * @param rejectedDatagrams those that were malformed, not from a member, forged or replayed
   * @param clusterWarning whether failed TLS handshakes point to a second cluster
   * @param certificateExpires empty if TLS is off
   * @param certificatesUsed when clients and other nodes last used their certificates here
   * @param maxSizeBytes the setting {@code max_size}; 0 if there is none
   */
  record Figures(
      String name,
      String version,
      int clients,
      double connectionsShare,
      int plainClients,
      int unprotectedLinks,
      int formerSecretLinks,
      long rejectedDatagrams,
      boolean clusterWarning,
      Optional<Instant> certificateExpires,
      Map<CertificateUsage.Name, Instant> certificatesUsed,
      AccessCounters access,
      long maxSizeBytes) {}
}
