/**
 * The keys below {@code pg/CLUSTER/}, by which agents of all releases coordinate. They are read
 * into a {@link org.rale.postgres.ClusterState}, and changed by an {@link
 * org.rale.postgres.Update}.
 *
 * <p>{@link org.rale.postgres.Diagnosis} turns a state into problems with stable codes.
 *
 * <p>Nothing in the store is trusted: a malformed number or address counts as missing.
 */
@NullMarked
package org.rale.postgres;

import org.jspecify.annotations.NullMarked;
