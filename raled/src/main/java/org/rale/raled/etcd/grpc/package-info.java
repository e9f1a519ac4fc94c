/**
 * gRPC for connections that were accepted elsewhere. {@link org.rale.raled.etcd.grpc.GrpcServer} is
 * the entry point.
 *
 * <p>A grpc server expects to own its listener. Here it listens on a channel without a socket,
 * which passes on the connections that {@code http_port} has found to be gRPC's. So they are served
 * by the threads that accepted them, and no byte is copied. Only public interfaces of grpc and
 * Netty are used for this.
 */
@NullMarked
package org.rale.raled.etcd.grpc;

import org.jspecify.annotations.NullMarked;
