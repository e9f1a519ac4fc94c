/**
 * Finds what else on this machine controls a data directory: failover managers and supervisors
 * ({@link org.rale.pg.others.Managers}), and Debian's tools ({@link
 * org.rale.pg.others.DebianCluster}). The set-up and the agent both use it.
 */
@NullMarked
package org.rale.pg.others;

import org.jspecify.annotations.NullMarked;
