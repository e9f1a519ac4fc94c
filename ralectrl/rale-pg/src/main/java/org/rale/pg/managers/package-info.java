/**
 * Finds what else on this machine controls a data directory: failover managers and supervisors
 * ({@link org.rale.pg.managers.Managers}), and Debian's tools ({@link
 * org.rale.pg.managers.DebianCluster}). The set-up and the agent both use it.
 *
 * <p>A running agent looks again each minute, and {@code rale-pg check} reports what it finds.
 *
 * <ul>
 *   <li>Patroni, repmgrd, pg_autoctl, supervisord and another rale-pg are found by the data
 *       directory in their configuration, even if they are paused.
 *   <li>Pacemaker is found by its resources. Usually only root can read them, so the agent can't.
 *   <li>A systemd unit, a runit service, rc.local or a cron job at boot is found by a command that
 *       starts PostgreSQL or one of those managers.
 *   <li>Any other supervisor is found only as the parent of the running server.
 *   <li>Only the set-up finds Patroni on another server, by its REST API: at the address recorded
 *       in raled, or else over HTTP on port 8008 of each replication peer.
 * </ul>
 */
@NullMarked
package org.rale.pg.managers;

import org.jspecify.annotations.NullMarked;
