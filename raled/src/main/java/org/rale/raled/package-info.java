/**
 * The daemon. {@link org.rale.raled.Main} reads the options and the configuration, sets up logs,
 * PID file and signals, and starts a {@link org.rale.raled.NodeLifecycle}, which does the work.
 *
 * <p>No package may use one from an earlier item of this list. {@code ArchitectureTest} has the
 * exact order.
 *
 * <ul>
 *   <li>{@code startup}, {@code etcd}: {@code --check}, {@code --restore} and {@code --rejoin};
 *       etcd's API
 *   <li>{@code listen}, {@code monitoring}, {@code page}: ports and protocol detection; metrics and
 *       REST; the status page
 *   <li>{@code postgres}: finds the clusters of rale-pg and Patroni; rale-common's {@code postgres}
 *       parses and diagnoses the former
 *   <li>{@code text}, {@code http}, {@code peer}: the line protocol; HTTP; links and datagrams
 *   <li>{@code session}, {@code authority}, {@code process}, {@code log}, {@code hooks}: client
 *       sessions; tokens, renewal and rotation of keys; signals and systemd; logs; hooks
 *   <li>{@code auth}, {@code members}, {@code config}: users and rights; the client for other
 *       nodes; {@code raled.conf}
 *   <li>{@code security}, {@code limits}, {@code io}: TLS and the sealed channel; connection and
 *       memory limits; event loops
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * <p>{@code rale-loop} makes every decision of the node, and serves datagrams, outgoing links and
 * up to eight connections to {@code dstore_port}. {@code rale-net} serves all other connections.
 * Neither may block. {@code rale-disk-N} does all access to {@code cluster.db}, so a node with a
 * hung disk can still step down. Handshakes, password checks, joins, certificate renewal, metrics,
 * hooks and logs have their own threads. State belongs to one thread, and reaches another only
 * through a queue or a documented volatile field.
 *
 * <h2>The path of a write</h2>
 *
 * <p>Suppose a PUT arrives at node 2 while node 1 leads.
 *
 * <ol>
 *   <li>Node 2 parses it into a {@code Request} ({@code TextConnection} or {@code KvService}),
 *       queues it, and checks the caller's rights ({@code ClientSession}).
 *   <li>In its next turn, the node assigns a client ID and sequence number, and forwards it ({@code
 *       RequestForwarder}).
 *   <li>The leader appends it to the log ({@code Proposals}), and writes and sends it concurrently
 *       ({@code Replication}). Each follower acknowledges after its own sync ({@code Following}).
 *   <li>Once a majority has it on disk, the entry is committed, applied ({@code Applier}) and
 *       answered.
 * </ol>
 *
 * <p>If the leader changes meanwhile, node 2 resends the request and the table applies it once
 * ({@code Sessions}). The client sees a slow reply rather than an unknown outcome.
 */
@NullMarked
package org.rale.raled;

import org.jspecify.annotations.NullMarked;
