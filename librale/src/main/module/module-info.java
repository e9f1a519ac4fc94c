/**
 * The embeddable node. Programs for earlier releases know the jar as an automatic module, so the
 * name is the jar's, and every package is exported and open.
 */
@SuppressWarnings("requires-automatic") // JNA, which an embedded node does not need.
open module librale {
  requires com.fasterxml.jackson.core;
  requires java.naming;
  requires org.slf4j;
  requires static com.sun.jna;
  requires static org.jspecify;

  exports org.rale;
  exports org.rale.access;
  exports org.rale.bytes;
  exports org.rale.clusterdb;
  exports org.rale.diagnosis;
  exports org.rale.dstore;
  exports org.rale.fairness;
  exports org.rale.loop;
  exports org.rale.owner;
  exports org.rale.postgres;
  exports org.rale.proc;
  exports org.rale.protocol;
  exports org.rale.raft;
  exports org.rale.replica;
  exports org.rale.replica.leases;
  exports org.rale.replica.membership;
  exports org.rale.replica.node;
  exports org.rale.replica.requests;
  exports org.rale.replica.snapshot;
  exports org.rale.request;
  exports org.rale.settings;
  exports org.rale.tls;
  exports org.rale.typo;
  exports org.rale.wire;
}
