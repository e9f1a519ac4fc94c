/**
 * This node as a client of the other members. {@link org.rale.raled.members.MemberClient} connects,
 * and {@link org.rale.raled.members.MemberStatuses} caches their status for the page and for etcd's
 * member list.
 */
@NullMarked
package org.rale.raled.members;

import org.jspecify.annotations.NullMarked;
