/**
 * What a node does with the key of the cluster's certificate authority.
 *
 * <p>{@link org.rale.raled.authority.Joins} creates tokens and admits the machines that present
 * them, as {@link org.rale.raled.authority.Placement} decides. {@link
 * org.rale.raled.authority.Renewal} renews certificates before they expire. {@link
 * org.rale.raled.authority.Rotations} replaces the authority and the secret on all members.
 */
@NullMarked
package org.rale.raled.authority;

import org.jspecify.annotations.NullMarked;
