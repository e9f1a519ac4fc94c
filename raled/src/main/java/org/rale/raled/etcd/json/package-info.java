/**
 * The JSON interface of etcd: HTTP/1.1 requests to the same services that gRPC clients call.
 *
 * <p>{@link org.rale.raled.etcd.json.JsonRoutes} makes a {@link org.rale.raled.etcd.json.JsonCall}
 * of each request, which is to the service what a gRPC call would be. {@link
 * org.rale.raled.etcd.json.JsonPaths} knows which path means which method.
 *
 * <p>Clients rely on details: on zero values being left out, on 64-bit numbers being strings, on
 * both shapes of errors.
 *
 * <p>For Patroni, recognized by its {@code User-Agent}, code 14 is labelled as gzip without being
 * compressed. Patroni then logs a {@code DecodeError} and tries the next node. Given a readable
 * error, versions before 3.3.7 and 4.0.6 would stay on the failed node and demote the primary.
 */
@NullMarked
package org.rale.raled.etcd.json;

import org.jspecify.annotations.NullMarked;
