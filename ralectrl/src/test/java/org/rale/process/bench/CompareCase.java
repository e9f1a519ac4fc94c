package org.rale.process.bench;

import java.util.List;
import java.util.Set;

/**
 * What scripts/bench/compare does with each system in turn.
 *
 * @param operation as scripts/bench/load calls it
 * @param outstanding how many operations are under way, on all connections together
 */
record CompareCase(String operation, int outstanding, int connections) {
  private static final List<CompareCase> ALL =
      List.of(
          new CompareCase("put", 1),
          new CompareCase("put", 16),
          new CompareCase("put", 64),
          new CompareCase("put", 256),
          new CompareCase("get", 1),
          new CompareCase("get", 16),
          new CompareCase("get", 64),
          new CompareCase("get", 256),
          new CompareCase("local", 1),
          new CompareCase("local", 256),
          new CompareCase("mix", 16),
          new CompareCase("mix", 256),
          // One connection keeps an order: changes wait for the reads before them.
          new CompareCase("mix", 256, 16),
          new CompareCase("watch", 1),
          new CompareCase("watch", 64),
          new CompareCase("keepalive", 64),
          new CompareCase("etcdctl-put", 1),
          new CompareCase("etcdctl-get", 1));

  /** What only the clients of etcd have. */
  private static final Set<String> OF_ETCD =
      Set.of("watch", "keepalive", "etcdctl-put", "etcdctl-get");

  CompareCase(String operation, int outstanding) {
    this(operation, outstanding, 1);
  }

  /**
   * @param etcdProtocol whether all are asked in that; its connections have no order to keep
   */
  static List<CompareCase> of(boolean etcdProtocol) {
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
