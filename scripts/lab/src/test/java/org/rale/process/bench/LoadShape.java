package org.rale.process.bench;

import java.util.List;
import java.util.Set;

/**
 * An operation and its concurrency: one case of scripts/bench/compare.
 *
 * @param operation "fill", "mix", or an {@link org.rale.process.load.Operation} in lower case
 * @param outstanding the number of operations in flight, on all connections together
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

  /** The operations that only etcd's clients have. */
  private static final Set<String> OF_ETCD =
      Set.of("watch", "keepalive", "etcdctl-put", "etcdctl-get");

  LoadShape(String operation, int outstanding) {
    this(operation, outstanding, 1);
  }

  /**
   * @param etcdProtocol whether all systems use etcd's protocol, whose connections keep no order
   */
  static List<LoadShape> of(boolean etcdProtocol) {
    return ALL.stream()
        .filter(each -> etcdProtocol ? each.connections == 1 : !OF_ETCD.contains(each.operation))
        .toList();
  }

  String name() {
    return operation + "-" + outstanding + (connections == 1 ? "" : "-" + connections);
  }

  boolean matches(String wanted) {
    return wanted.equals("all") || wanted.equals(operation) || wanted.equals(name());
  }

  /** Whether the machine's limit is known. It is not for operations that start a program. */
  boolean hasLimit() {
    return !operation.startsWith("etcdctl");
  }
}
