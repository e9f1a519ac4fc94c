/**
 * The keys below {@code pg/CLUSTER/}, by which agents of all releases coordinate. {@link
 * org.rale.pg.cluster.ClusterStore} reads them into a {@link org.rale.pg.cluster.ClusterState}, and
 * changes them by an {@link org.rale.pg.cluster.Update}.
 *
 * <p>Nothing in the store is trusted: a malformed number or address counts as missing.
 */
@NullMarked
package org.rale.pg.cluster;

import org.jspecify.annotations.NullMarked;
