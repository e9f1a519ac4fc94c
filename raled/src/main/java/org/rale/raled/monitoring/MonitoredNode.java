package org.rale.raled.monitoring;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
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

  /** The number of open client connections. */
  int clients();

  /** How many of them came over TCP without TLS. */
  int plainClients();

  /** The number of links that lack a configured layer, such as TLS. */
  int unprotectedLinks();

  /** The number of links that rely on a secret other than the preferred one. */
  int formerSecretLinks();

  /** How many datagrams were malformed, not from a member, forged or replayed. */
  long rejectedDatagrams();

  /** When the node's certificate expires; empty: TLS is off. */
  Optional<Instant> certificateExpires();

  /** When clients and other nodes last used their certificates here. */
  Map<CertificateUsage.Name, Instant> certificatesUsed();

  /** The counters of logins and refusals. */
  AccessCounters access();

  /** The setting {@code max_size} in bytes; empty: there is no limit. */
  OptionalLong maxSizeBytes();

  String name();

  String version();
}
