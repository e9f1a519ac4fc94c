package org.rale.raled.page;

import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.StoreNodes;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.Finding;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.Blocking;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.members.MemberStatuses;
import org.rale.raled.members.NodeReport;
import org.rale.raled.postgres.PostgresKeys;
import org.rale.replica.ClusterView;
import org.rale.request.Request;
import org.rale.request.Response;

/** Collects the page's data. Used by one thread at a time, which it blocks for a moment. */
final class Collector {
  /** How long this node may take for its own answers. They need no other node. */
  private static final int OWN_MS = 2_000;

  /** How long the page waits for the answers of others. */
  private static final int OTHERS_MS = 500;

  private final RequestHandler requests;
  private final Supplier<ClusterView> view;
  private final NodeConfig config;
  private final MemberStatuses others;

  private final WriteRate writes = new WriteRate();

  /**
   * @param view the node's view of its cluster
   */
  Collector(
      RequestHandler requests,
      Supplier<ClusterView> view,
      NodeConfig config,
      MemberStatuses others) {
    this.requests = requests;
    this.view = view;
    this.config = config;
    this.others = others;
  }

  /** Returns null if this node does not answer, because it hangs or is stopping. */
  @Nullable Overview collect() {
    ClusterView known = view.get();
    NodeReport own =
        NodeReport.of(ask(new Request.Status()), ask(new Request.ListNodes())).orElse(null);
    if (own == null) {
      return null;
    }
    Blocking.await(others.refresh(), OTHERS_MS);
    RaleCluster cluster =
        RaleCluster.of(
            known,
            own,
            others.current(),
            others::latest,
            committed -> writes.at(System.nanoTime(), committed));
    boolean inCluster = known.self().inCluster();
    boolean old = own.leaderId() < 0 || !PostgresKeys.confirmCurrent(requests);
    PostgresKeys.Found postgres =
        inCluster
            ? PostgresKeys.find(requests)
            : new PostgresKeys.Found(List.of(), PostgresKeys.Extent.ALL);
    Cluster examined = cluster.examined();
    StoreNodes store = examined.storeNodes();
    Set<String> explained = new HashSet<>();
    if (!old) {
      postgres
          .clusters()
          .forEach(each ->
              PostgresDiagnosis.causes(each, store)
                  .forEach(cause -> explained.add(cause.offlineNode())));
    }
    List<Finding> findings =
        new ArrayList<>(StoreFindings.of(examined, !postgres.clusters().isEmpty(), explained));
    if (postgres.extent() != PostgresKeys.Extent.ALL) {
      findings.add(PostgresDiagnosis.incomplete(postgres.extent()));
    }
    if (!old) {
      postgres.clusters().forEach(each -> findings.addAll(PostgresDiagnosis.of(each, store)));
    } else if (cluster.members().leaderId() >= 0 && !postgres.clusters().isEmpty()) {
      findings.add(PostgresDiagnosis.outdated(config.nodeName()));
    }
    return new Overview(
        ZonedDateTime.now(ZoneId.systemDefault()),
        config.nodeName(),
        findings,
        cluster,
        postgres.clusters(),
        old);
  }

  private @Nullable Response ask(Request request) {
    return Blocking.ask(requests, request, OWN_MS);
  }
}
