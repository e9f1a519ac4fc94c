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

/** The node, as monitoring sees it. Any thread may call all methods, and none of them blocks. */
public interface MonitoredNode extends RequestHandler {
  ClusterView view();

  /**
   * @param callback called once on another thread; never, if the node ends before
   */
  void metrics(Consumer<NodeMetrics> callback);

  /** What is known of the way to another node. */
  PathInfo path(int nodeId);

  /** The number of open client connections. */
  int clients();

  /** How many of them came over TCP without TLS. */
  int plainClients();

  /** The links that lack a protection that is in force, such as TLS. */
  int unprotectedLinks();

  /** The links that rely on another secret than the first one here. */
  int formerSecretLinks();

  /** How many datagrams were malformed, not from a member, forged or replayed. */
  long rejectedDatagrams();

  /** When the node's certificate expires; empty: TLS is off. */
  Optional<Instant> certificateExpires();

  /** When clients and other nodes last used their certificates here. */
  Map<CertificateUsage.Name, Instant> certificatesUsed();

  /** What is counted of logins and rights. */
  AccessCounters access();

  /** The setting {@code max_size} in bytes; empty: there is no limit. */
  OptionalLong maxSizeBytes();

  String name();

  String version();
}
