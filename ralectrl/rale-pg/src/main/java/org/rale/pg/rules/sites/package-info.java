/**
 * The decisions about two sites. {@link org.rale.pg.rules.sites.Sites} has those of an agent in
 * every role. {@link org.rale.pg.rules.sites.SiteSwitch}, {@link
 * org.rale.pg.rules.sites.DrillSwitch} and {@link org.rale.pg.rules.sites.SitePairing} have those
 * of the commands.
 *
 * <h2>A switch of sites</h2>
 *
 * <p>Site A writes, and site B follows. Each has its own store. An agent learns of the other site
 * only by asking its PostgreSQL servers for the {@code ServerReport} that their agents have
 * written.
 *
 * <ol>
 *   <li>{@code rale-pg site demote} at A asks B's servers. {@code SiteSwitch.demote} checks that B
 *       could be promoted, and the command writes the key {@code site}.
 *   <li>A's agents take the role {@code FollowingSite}. The primary shuts down once the servers of
 *       both sites have all its WAL, and releases the lock.
 *   <li>{@code Sites} has each server marked as following, but only after it has stopped writing
 *       (P-17). The former primary starts as a standby.
 *   <li>{@code rale-pg site promote} at B asks the servers of both sites. {@code
 *       SiteSwitch.promote} needs the answer "following" from all of A's servers, and their WAL on
 *       all of B's (P-18). The command writes {@code site}, with the required WAL.
 *   <li>In {@code SiteElection}, B's servers stop receiving and report their positions. The most
 *       advanced one reserves the lock with {@code LockUpdates.openSite}, and is promoted as in a
 *       failover.
 *   <li>A's agents find the new primary in the answers that {@code RemoteServers} keeps, and follow
 *       it as in a rejoin.
 * </ol>
 *
 * <p>Each command writes once, so it can be killed and repeated. {@code promote --force} skips the
 * checks of step 4. When the lost site boots, {@code Sites.mayElect} keeps it from electing a
 * primary, and {@code ColdBoot} makes it wait for an answer. If it was only cut off, {@code
 * Takeover} stops its primary when the line returns (P-20).
 */
@NullMarked
package org.rale.pg.rules.sites;

import org.jspecify.annotations.NullMarked;
