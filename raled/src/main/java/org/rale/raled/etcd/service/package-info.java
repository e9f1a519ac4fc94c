/**
 * The services of etcd, on the requests that all clients of a node use.
 *
 * <p>A service is a grpc service on {@link org.rale.raled.etcd.service.EtcdNode}, and {@link
 * org.rale.raled.etcd.EtcdServer} lists it. The same methods serve gRPC and JSON.
 *
 * <ul>
 *   <li><b>Threads.</b> A method is called on the event loop of its connection, and must not block.
 *       {@code node.submit(request, reply)} passes a request to the node; {@code reply} gets the
 *       response later, on the same event loop. So the state of a call needs no locks. Long work
 *       belongs on another thread.
 *   <li><b>Waiting for a leader.</b> The node does that: a request waits for one until its time is
 *       over, which is the client's, and five seconds at most.
 *   <li><b>Answers.</b> {@code node.answer(request, kind, answer, call)} does all of a call with
 *       one answer. {@code node.header(revision)} begins each answer: of a change with the revision
 *       that it made, of a read with that of the table that was read. {@code node.header()} is for
 *       the others.
 *   <li><b>Errors.</b> {@link org.rale.raled.etcd.service.EtcdError} has the texts that clients
 *       know, and turns a failure of the node into one: {@code
 *       call.onError(EtcdError.of(failed).asRuntimeException())}. Code UNAVAILABLE means that
 *       another node may do better. The connection of a JSON client is then closed without an
 *       answer.
 *   <li><b>Streams.</b> {@link org.rale.raled.etcd.service.OpenCalls} ends a stream when the node
 *       stops, and when it had no leader, or was behind, for two seconds. The service is told as if
 *       the client had gone, so it sets {@code setOnCancelHandler}. A client in JSON has sent all
 *       that it will when the call begins: {@code onCompleted} of the requests must not end a
 *       watch. {@code isReady} and {@code setOnReadyHandler} tell whether a client reads what it
 *       gets.
 * </ul>
 *
 * <p>What RALE does not have is refused by {@link org.rale.raled.etcd.service.UnsupportedCalls}.
 */
@NullMarked
package org.rale.raled.etcd.service;

import org.jspecify.annotations.NullMarked;
