/**
 * How a cluster begins, grows and shrinks, and how a node leaves it.
 *
 * <p>Start with {@link org.rale.replica.membership.MembershipCoordinator}.
 *
 * <p>All {@code cluster_members} must be up at the first start. With only a quorum, one wiped node
 * and one late node could elect a second leader in the first term.
 *
 * <p>A node with an unknown incarnation is ignored until it shows a committed membership that names
 * it.
 */
@NullMarked
package org.rale.replica.membership;

import org.jspecify.annotations.NullMarked;
