/**
 * The interface of etcd v3, on {@code http_port}, for programs that know etcd and not RALE:
 * Patroni, etcdctl, jetcd and others.
 *
 * <p>{@link org.rale.raled.etcd.EtcdServer} is the entrance. Clients speak gRPC or JSON, and both
 * reach the same services in {@code org.rale.raled.etcd.service}. The classes of the messages are
 * made from src/main/proto.
 *
 * <p>Nothing here is loaded unless {@code http_port} is set.
 *
 * <p>A node with {@code http_port} spends half a second of its start on warming up gRPC. It already
 * votes and serves {@code dstore_port} then.
 */
@NullMarked
package org.rale.raled.etcd;

import org.jspecify.annotations.NullMarked;
