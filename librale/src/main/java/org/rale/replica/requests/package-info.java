/**
 * Requests under way, from their arrival to their answer: their order, reads, watches and leases.
 *
 * <p>Start with {@link org.rale.replica.requests.Operation}, which is one request, and its phases.
 *
 * <p>WATCH is a long poll, so a failover loses no subscription and a slow reader delays no one. Old
 * changes are thinned by key rather than age, because etcd's clients resume from their last event,
 * which may be months old.
 */
@NullMarked
package org.rale.replica.requests;

import org.jspecify.annotations.NullMarked;
