/**
 * The messages between nodes, as types and as bytes: handshakes and frames on links, datagrams, and
 * the log entries in them.
 *
 * <p>Each encoding has a version, a maximum length and, where the transport has none or too weak a
 * one, a checksum. Decoders never trust a length. They return a complete value or throw a {@link
 * org.rale.bytes.MalformedException}.
 *
 * <h2>Conventions</h2>
 *
 * <p>Nodes talk over links, which are TCP connections to {@code dstore_port}, and by UDP datagrams
 * to {@code rale_port}. The first byte, 0x8E, distinguishes a link from a client. 0x16 begins TLS
 * and 0x8F a sealed channel, inside which the first byte decides again.
 *
 * <p>Numbers are big-endian, and u64 where no type is given. Terms, indexes, revisions and
 * sequences are below 2^63. Entries, memberships, snapshot metadata and commands are encoded as in
 * cluster.db.
 *
 * <pre>
 * text       length u32 (at most 4,096; the sender cuts longer text), UTF-8
 * bytes      length u32, content
 * identity   cluster_id (0: in no cluster), node_id u32 (1 to 10,000), incarnation (of the cluster.db, never 0)
 * process    random, drawn at each start, never 0
 * </pre>
 *
 * <h2>Links</h2>
 *
 * <p>Each side sends a preamble and one handshake frame, then frames with messages. A malformed
 * frame ends the link, and both sides dial again.
 *
 * <pre>
 * preamble   8E 52 41 4C 45, newest_version u8, oldest_version u8
 * frame      length u32, kind u8, payload of that length, CRC32C u32 over all before it in the frame
 * </pre>
 *
 * <p>The dialing node sends {@code hello}. The other answers {@code welcome}, or {@code refused}
 * and closes.
 *
 * <pre>
 * hello     1   identity, process, target_node_id u32, priority u8 (1 to 100)
 * welcome   2   identity, process, priority u8
 * refused   3   identity, reason u8, text
 *
 * reason    0 WRONG_NODE           this is not the target node
 *           1 OTHER_CLUSTER        the nodes belong to different clusters
 *           2 SAME_ID              both have one node id, or another live process has the dialing node's identity
 *           3 OTHER_INCARNATION    the cluster knows this node id with another cluster.db
 *           4 VERSION              no common version; also any reason that only a newer version knows
 *           5 OVERLOADED           too many links
 * </pre>
 *
 * <p>If the identity in {@code refused} is of another cluster, the dialing node replies with {@code
 * parting}: OTHER_INCARNATION if it has the target as a member, otherwise OTHER_CLUSTER (S-22). The
 * refusing node waits for that before it closes. {@code call} may precede that reply.
 *
 * <p>{@code history}, {@code moves} and {@code duplicate} may also precede the answer to {@code
 * hello}, so that a superseded disk learns of its state without a link (S-24). A frame begins with
 * 0, unlike a preamble. {@code history} is also the reply of a node that has moved to the refusal
 * SAME_ID.
 *
 * <h2>Versions</h2>
 *
 * <p>A link uses the newest version that both sides speak. This release and the previous one speak
 * version 11, and refuse older ones. Any change to a payload is a new version. The preamble, the
 * frame and {@code refused} never change.
 *
 * <h2>Messages</h2>
 *
 * <p>A payload has at most 10,281,024 bytes, the size of a reply to KEYS with 10,000 keys of 1,024
 * bytes.
 *
 * <pre>
 * raft            4   message
 * forward        13   id, connection, after, timeout_ms u32, request
 * forward_reply   6   id, response
 * forward_lost   10   id: the outcome is unknown, and the node may send the change again
 * state_digest    7   index, hash of the table at that index
 * keep_alive      8   u8 (0 asks, 1 answers)
 * parting         9   reason u8, text: the dialing node rejects the node that welcomed it, and closes
 * members        11   index, term, the committed membership at that index
 * leases         14   kind u8, term, and the fields below
 * capacities     15   count u32 (at most 65), then for each node: node_id u32, incarnation, heap_bytes,
 *                     table_bytes, log_bytes
 * locations      16   the sender's location, then two lists: asked and reached
 * moves          17   own_index, wants_reply u8, count u32 (at most 65), then for each: node_id u32,
 *                     incarnation, index, location
 * duplicate      18   incarnation, the location of the original
 * call           19   purpose u8 (0: an ADD; 1: the receiver is a member of a cluster that has a leader)
 * history        20   path u32 (0: on a link; 1: before the answer to hello; 2: after a refusal), the payload of
 *                     moves, the sender's location, committed index, keys, count u32 (at most 32), then for each
 *                     term: first index, term; the denied moves, listed as in moves; has_leader u8, stopped u8
 *
 * location            host text (at most 765 bytes), rale_port u16, dstore_port u16
 * list                count u32 (at most 64), then by rising id: node_id u32, location
 * </pre>
 *
 * <p>A node sends {@code capacities} when a link opens and whenever it learns a new one: its own,
 * and those of the members it has heard of. The leader keeps the table and its unapplied entries
 * within those of the smallest voter.
 *
 * <p>A node forwards the requests that need the leader; {@code PeerMessage} explains {@code
 * connection} and {@code after}. A leader answers NO_LEADER if it accepted neither the change
 * {@code after} nor a later one, in its term and on this link. The node then resends the refused
 * change, in order. {@code request} and {@code response} are a kind u8 followed by the fields of
 * the record; see {@code RequestCodec} and {@code ResponseCodec}.
 *
 * <p>{@code message} is kind u8, term, and:
 *
 * <pre>
 * pre_vote_request      1   campaign_term, last_index, last_term
 * pre_vote_response     2   campaign_term, denial u8
 * vote_request          3   last_index, last_term, transfer u8, incarnation of the candidate
 * vote_response         4   denial u8, incarnation from the request
 * heartbeat             5   commit, round, number (for this peer and term, from 1; a gap is a loss)
 * heartbeat_response    6   round, loss i32 (of recent heartbeats, in thousandths; -1: too few)
 * append_request        7   sequence, previous_index, previous_term, commit, count u32, entries
 * append_response       8   sequence, accepted u8, index, hint_index, hint_term, last_index
 * snapshot_piece        9   metadata, piece u32, last u8, hash, data bytes
 * snapshot_response    10   index, next_piece u32, installed u8
 * timeout_now          11
 * read_index_request   12   id
 * read_index_response  13   id, index i64 (-1: refused)
 * syncing              14   (an answer waits for the sender's disk)
 * paused               15   ms u32 (for how long the sender's process was paused)
 * </pre>
 *
 * <p>The denial is 0 for none, 1 old term, 2 voted for another, 3 log behind, 4 leader heard, or 5
 * not a member. Appended entries follow the previous index without a gap; their terms never fall
 * and never exceed the sender's.
 *
 * <p>{@code LeaseMessage} explains the kinds of {@code leases}:
 *
 * <pre>
 * renewed   1   number, count u32, leases
 * noted     2   number
 * summary   3   number, index, renewals
 * query     4
 * report    5   complete_before, summary_index, forgotten_term, renewals
 * renewals      count u32, and each: lease, term (at most the sender's), number, age_ms i32
 *               (an age above 24 days is a negative number of seconds)
 * </pre>
 *
 * <h2>Datagrams</h2>
 *
 * <p>Pre-votes, votes, heartbeats, their responses and {@code timeout_now} travel as datagrams
 * where UDP works, and otherwise over the link. A datagram has at most 512 bytes.
 *
 * <pre>
 * 8E 52 44, version u8 (1), identity, process, target_node_id u32, sequence, heard u8,
 * clock, echo, held u32 (at most 60,000,000), message, CRC32C u32 over all before it
 * </pre>
 *
 * <p>A node silently drops a datagram that is malformed or of another version or cluster, since its
 * source address may be forged.
 *
 * <p>{@code Datagram} explains the fields. {@code echo} and {@code held} are 0 after a minute of
 * silence. The receiver computes the round trip as its own clock minus {@code echo} minus {@code
 * held}. It ignores results below 0 or above a minute, and echoes from before it began to measure
 * this path.
 */
@NullMarked
package org.rale.wire;

import org.jspecify.annotations.NullMarked;
