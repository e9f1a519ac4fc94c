/**
 * The embeddable node. Programs for earlier releases know the jar as an automatic module, so the
 * name is the jar's, and every package is exported and open.
 */
open module librale {
  requires org.slf4j;
  requires tools.jackson.core;
  requires static org.jspecify;

  exports org.rale;
  exports org.rale.bytes;
  exports org.rale.clusterdb;
  exports org.rale.dstore;
  exports org.rale.fairness;
  exports org.rale.loop;
  exports org.rale.owner;
  exports org.rale.protocol;
  exports org.rale.raft;
  exports org.rale.replica;
  exports org.rale.replica.leases;
  exports org.rale.replica.membership;
  exports org.rale.replica.node;
  exports org.rale.replica.requests;
  exports org.rale.replica.snapshot;
  exports org.rale.request;
  exports org.rale.text;
  exports org.rale.typo;
  exports org.rale.wire;
}
