package org.rale.process.bench;

import java.util.List;
import java.util.Set;

/**
 * What scripts/bench/compare does with each system in turn.
 *
 * @param operation as scripts/bench/load calls it
 * @param outstanding how many operations are under way, on all connections together
 */
record LoadShape(String operation, int outstanding, int connections) {
  private static final List<LoadShape> ALL =
      List.of(
          new LoadShape("put", 1),
          new LoadShape("put", 16),
          new LoadShape("put", 64),
          new LoadShape("put", 256),
          new LoadShape("get", 1),
          new LoadShape("get", 16),
          new LoadShape("get", 64),
          new LoadShape("get", 256),
          new LoadShape("local", 1),
          new LoadShape("local", 256),
          new LoadShape("mix", 16),
          new LoadShape("mix", 256),
          // One connection keeps an order: changes wait for the reads before them.
          new LoadShape("mix", 256, 16),
          new LoadShape("watch", 1),
          new LoadShape("watch", 64),
          new LoadShape("keepalive", 64),
          new LoadShape("etcdctl-put", 1),
          new LoadShape("etcdctl-get", 1));

  /** What only the clients of etcd have. */
  private static final Set<String> OF_ETCD =
      Set.of("watch", "keepalive", "etcdctl-put", "etcdctl-get");

  LoadShape(String operation, int outstanding) {
    this(operation, outstanding, 1);
  }

  /**
   * @param etcdProtocol whether all are asked in that; its connections have no order to keep
   */
  static List<LoadShape> of(boolean etcdProtocol) {
    return ALL.stream()
        .filter(each -> etcdProtocol ? each.connections == 1 : !OF_ETCD.contains(each.operation))
        .toList();
  }

  String name() {
    return operation + "-" + outstanding + (connections == 1 ? "" : "-" + connections);
  }

  boolean isMeant(String wanted) {
    return wanted.equals("all") || wanted.equals(operation) || wanted.equals(name());
  }

  /** Whether what the machine allows is known: it is not for programs that start. */
  boolean hasLimit() {
    return !operation.startsWith("etcdctl");
  }
}
