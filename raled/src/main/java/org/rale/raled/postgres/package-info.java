/**
 * Reads what rale-pg and Patroni keep in the store, for the page and the metrics.
 *
 * <p>{@link org.rale.raled.postgres.PostgresKeys} finds the keys, and makes a {@link
 * org.rale.raled.postgres.PostgresCluster} of each agent's own format. {@link
 * org.rale.raled.postgres.Witness} tells an agent which servers this machine can reach.
 */
@NullMarked
package org.rale.raled.postgres;

import org.jspecify.annotations.NullMarked;
