/**
 * What a node does with the key of the cluster's certificate authority.
 *
 * <p>{@link org.rale.raled.authority.Joins} creates tokens and admits the machines that present
 * them, as {@link org.rale.raled.authority.Placement} decides. {@link
 * org.rale.raled.authority.Renewal} renews certificates before they expire. {@link
 * org.rale.raled.authority.Rotations} replaces the authority and the secret on all members.
 *
 * <p>A removal rotates the keys instead of revoking them, because every member has the CA's key,
 * and could issue itself any certificate. The new keys travel only between members, never through
 * the log, which backups would keep.
 *
 * <p>Nothing is issued while the clock shows a year before 2025, and a JOIN that failed because of
 * a wrong date can be repeated. The certificates that release 0.3 made for PostgreSQL are renewed
 * without backdating.
 *
 * <p>A token expires by the clock of the member that checks it.
 *
 * <p>A token identifies the CA, so the joining machine can verify the cluster. The cluster stores
 * only its hash.
 */
@NullMarked
package org.rale.raled.authority;

import org.jspecify.annotations.NullMarked;
