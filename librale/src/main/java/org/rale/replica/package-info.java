/**
 * A whole node: consensus, table and {@code cluster.db}, wired together.
 *
 * <p>Start with {@link org.rale.replica.Replica#step}. It takes one {@link
 * org.rale.replica.ReplicaInput}; what the node wants done goes to the {@link
 * org.rale.replica.NodeOutbox}. One thread at a time runs a node. A node neither reads a clock nor
 * starts a thread, so the daemon and a simulator run the very same code.
 */
@NullMarked
package org.rale.replica;

import org.jspecify.annotations.NullMarked;
