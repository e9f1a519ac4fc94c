/**
 * etcd's services, built on the requests that all clients of a node use. The same methods serve
 * gRPC and JSON, and {@link org.rale.raled.etcd.EtcdServer} lists the services.
 *
 * <ul>
 *   <li><b>Threads.</b> A method is called on the event loop of its connection, and must not block.
 *       {@link org.rale.raled.etcd.service.EtcdNode} submits a request in the connection's session,
 *       and the reply returns on the same event loop. So the state of a call needs no locks.
 *   <li><b>Answers.</b> {@code node.answer} handles a call with one answer. {@code node.header}
 *       begins each answer, given the log index of a change or a read. {@link Revisions} turns that
 *       into a revision.
 *   <li><b>Errors.</b> {@link org.rale.raled.etcd.service.EtcdError} has the texts that clients
 *       compare. Code UNAVAILABLE means that another node may do better.
 *   <li><b>Streams.</b> {@link org.rale.raled.etcd.service.OpenCalls} ends a stream when the node
 *       stops, or has had no leader or been behind for two seconds. The service sees that as a
 *       cancellation. A JSON client has sent all its requests when the call begins, so the end of
 *       the requests must not end a watch. A service sends only while the call is ready.
 * </ul>
 *
 * <p>Anonymous clients can renew leases for a minute after their login may have become invalid.
 * Otherwise Patroni would demote its primary before logging in again.
 */
@NullMarked
package org.rale.raled.etcd.service;

import org.jspecify.annotations.NullMarked;
