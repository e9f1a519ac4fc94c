/**
 * Brings a node back whose {@code cluster.db} is damaged, lost or refused. The cluster removes it,
 * the node deletes its data, and the cluster adds it again as a new node.
 *
 * <p>{@link org.rale.raled.startup.rejoin.Rejoin} has the steps. The cluster is asked over its
 * client ports.
 */
@NullMarked
package org.rale.raled.startup.rejoin;

import org.jspecify.annotations.NullMarked;
