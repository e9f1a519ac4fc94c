/**
 * The replicated state machine: a key-value table with leases and transactions, and the memory of
 * which clients' changes were applied.
 *
 * <p>It does no I/O and is deterministic: the same commands at the same log indexes give the same
 * bytes on every node, whatever the clock, locale or JVM (S-20).
 *
 * <p>Start reading at {@link org.rale.dstore.DStore}, which applies a {@link
 * org.rale.dstore.StoreCommand} and returns its {@link org.rale.dstore.Outcome}. The parts behind
 * it are:
 *
 * <ul>
 *   <li>{@link org.rale.dstore.CommandExecutor}: what each command does
 *   <li>{@link org.rale.dstore.PastRevisions}: which revisions can still be read or watched
 *   <li>{@link org.rale.dstore.Table}: {@link org.rale.dstore.RowHeap} holds the rows, {@link
 *       org.rale.dstore.HashIndex} finds them by key, {@link org.rale.dstore.KeyIndex} keeps them
 *       in order
 *   <li>{@link org.rale.dstore.Leases}: which key is attached to which lease
 *   <li>{@link org.rale.dstore.History}: the latest changes, for clients that watch keys
 *   <li>{@link org.rale.dstore.SparseHistory}: older changes of quiet keys, from which {@link
 *       org.rale.dstore.OldChanges} serves watchers that the history does not reach
 *   <li>{@link org.rale.dstore.Sessions}: the outcomes of clients' changes, for retries
 *   <li>{@link org.rale.dstore.FrozenStore}: an image for snapshots, written by {@link
 *       org.rale.dstore.ImagePieces} and loaded by {@link org.rale.dstore.ImageReader}
 *   <li>{@link org.rale.dstore.Prefetch}: only makes changes faster, because in a large table they
 *       mostly wait for memory
 * </ul>
 *
 * <p>A {@link org.rale.dstore.DStore} belongs to one thread; another one may read a frozen image of
 * it.
 *
 * <p>An empty store begins at format 1, and only a command raises that. So the log of any release
 * replays to the same table, under the limits of its time. Leaders append the command that leads to
 * the current format; see {@code replica.node.TableFormat}.
 *
 * <p>The history kept for watchers is not replicated state, and may differ. The limits depend only
 * on the table's format. The revision in etcd's headers is replicated, so it never falls.
 */
@NullMarked
package org.rale.dstore;

import org.jspecify.annotations.NullMarked;
