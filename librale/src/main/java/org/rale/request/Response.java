package org.rale.request;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.LeaseItem;
import org.rale.dstore.StepResult;
import org.rale.dstore.TxnResult;

/** The reply to a {@link Request}. */
public sealed interface Response {

  /** The reply to a {@link Request.Ping}. */
  record Pong() implements Response {}

  /**
   * The reply to a {@link Request.Probe}, with the names of the servers.
   *
   * @param skipped those that the node did not try
   */
  record Probed(List<String> reached, List<String> unreached, List<String> skipped)
      implements Response {}

  /** The reply to a {@link Request.Stop}. */
  record Stopping() implements Response {}

  /**
   * The value of a key.
   *
   * @param revision the log index of the key's last change
   * @param createdRevision the log index at which the key was created
   * @param version the number of the key's changes since then, from 1
   */
  record Value(Bytes value, long revision, long createdRevision, long version) implements Response {
    /** Creates the reply from an item of the table. */
    public static Value of(Item item) {
      return new Value(item.value(), item.revision(), item.createdRevision(), item.version());
    }
  }

  /** A value was stored. The parameters are those of {@link Value}. */
  record Stored(long revision, long createdRevision, long version) implements Response {}

  /**
   * A key was deleted, or did not exist.
   *
   * @param count the number of deleted keys, 0 or 1
   * @param revision the log index of the command
   */
  record Deleted(int count, long revision) implements Response {}

  /**
   * The reply to {@link Request.Keys}.
   *
   * @param truncated whether there are more keys than the limit
   * @param revision the revision of the table when the keys were read, 0 if unknown
   */
  record KeyList(List<Bytes> keys, boolean truncated, long revision) implements Response {
    public KeyList {
      keys = List.copyOf(keys);
    }
  }

  /**
   * The reply to {@link Request.Watch}.
   *
   * @param changes the changes in the order in which they were applied; empty if there were none in
   *     time
   * @param revision the revision up to which these are all changes. The next watch should continue
   *     from it
   */
  record Events(List<KeyChange> changes, long revision) implements Response {
    public Events {
      changes = List.copyOf(changes);
    }
  }

  /**
   * A transaction was carried out.
   *
   * @param succeeded whether all conditions held
   * @param revision the log index of the transaction
   * @param results one result for each step of the list that was carried out
   */
  record Txn(boolean succeeded, long revision, List<TxnResult> results) implements Response {
    public Txn {
      results = List.copyOf(results);
    }
  }

  /**
   * A nested transaction was carried out, or a {@link Request.Read}.
   *
   * @param revision the log index of the transaction; for a read, that of the table it read
   */
  record NestedTxn(long revision, StepResult.Branch result) implements Response {}

  /** The states before a revision were forgotten, by a command at this log index. */
  record Compacted(long revision) implements Response {}

  /**
   * A lease was granted.
   *
   * @param lease the id of the lease
   * @param ttlMs how long the lease lasts after each renewal, in milliseconds
   */
  record LeaseGranted(long lease, long ttlMs) implements Response {}

  /**
   * A lease was renewed. It lasts at least for its full time, counted from when the request was
   * sent.
   *
   * @param lease the id of the lease
   * @param ttlMs the full time, in milliseconds
   */
  record LeaseKept(long lease, long ttlMs) implements Response {}

  /**
   * A lease was revoked.
   *
   * @param lease the id of the lease
   * @param deleted how many keys were deleted with it
   * @param revision the log index of the command
   */
  record LeaseRevoked(long lease, int deleted, long revision) implements Response {}

  /**
   * How much time a lease has left.
   *
   * @param ttlMs the full time, in milliseconds
   * @param leftMs the time until it ends if nobody renews it, in milliseconds
   * @param keys the keys that are attached to it, in order
   */
  record LeaseTime(long lease, long ttlMs, long leftMs, List<Bytes> keys) implements Response {
    public LeaseTime {
      keys = List.copyOf(keys);
    }
  }

  /** All leases, ordered by id. */
  record LeaseList(List<LeaseItem> leases) implements Response {
    public LeaseList {
      leases = List.copyOf(leases);
    }
  }

  /**
   * A backup was begun.
   *
   * @param id the id of the backup at this node, 1 to 2^53 - 1
   * @param clusterId the id of the cluster
   * @param index the applied index of this node, for which the backup has the table
   * @param term the highest term that this node knows
   * @param keys the number of keys in the table
   * @param bytes the approximate length of all pieces together
   * @param meta the snapshot metadata, encoded as in cluster.db
   */
  record BackupBegun(
      long id, long clusterId, long index, long term, int keys, long bytes, Bytes meta)
      implements Response {}

  /**
   * A piece of a backup.
   *
   * @param piece the number of the piece, from 0
   * @param last whether this is the last piece
   * @param checksum the CRC-32C of all pieces up to this one
   * @param data the content of the piece
   */
  record BackupPart(int piece, boolean last, int checksum, Bytes data) implements Response {}

  /**
   * A node was added to the cluster.
   *
   * @param already whether it was a member before, with the same address
   * @param founded whether it is the first member of a new cluster
   */
  record Added(int id, boolean already, boolean founded) implements Response {}

  /** A member was removed from the cluster. */
  record Removed(int id) implements Response {}

  /** The cluster records the member at the address that MOVE has named. */
  record Moved(int id) implements Response {}

  /** Leadership was handed over to this node. */
  record Transferred(int leaderId) implements Response {}

  /**
   * The leader that this node knows.
   *
   * @param leaderId the id of the leader, -1 if none is known
   * @param term the highest term that this node knows
   * @param address the address of the leader, null if unknown
   */
  record Leader(int leaderId, long term, @Nullable Address address) implements Response {}

  /**
   * The name and address of a node.
   *
   * @param host an IP address or host name
   */
  record Address(String name, String host, int ralePort, int dstorePort) {}

  /** The members of the cluster, as this node sees them. */
  record Nodes(List<NodeInfo> nodes) implements Response {
    public Nodes {
      nodes = List.copyOf(nodes);
    }
  }

  /**
   * The state of this node. The fields are in the order in which they are shown, and their values
   * are numbers or short words.
   */
  record StatusReport(List<Field> fields) implements Response {
    public StatusReport {
      fields = List.copyOf(fields);
    }

    /** Returns the value of a field; null if it is missing. */
    public @Nullable String text(String name) {
      for (Field field : fields) {
        if (field.name().equals(name)) {
          return field.value();
        }
      }
      return null;
    }

    /** Returns the values by the names of their fields. */
    public Map<String, String> values() {
      Map<String, String> values = new HashMap<>();
      fields.forEach(field -> values.putIfAbsent(field.name(), field.value()));
      return values;
    }

    /** Returns the value of a field; 0 if it is missing, negative or not an integer. */
    public long number(String name) {
      String text = text(name);
      return text != null && text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
    }
  }

  /**
   * A field of a STATUS.
   *
   * @param number whether JSON shows the value as a number
   */
  record Field(String name, String value, boolean number) {
    /** Creates a field that JSON shows as a number. */
    public static Field of(String name, long value) {
      return new Field(name, Long.toString(value), true);
    }

    /** Creates a field that JSON shows as a string. */
    public static Field of(String name, String value) {
      return new Field(name, value, false);
    }
  }

  /**
   * The request failed.
   *
   * @param message what is wrong with what
   * @param detail the figures behind the message, or null
   * @param hint what to do next, or null
   * @param revision for REVISION_MISMATCH the revision of the key, 0 if it does not exist; for
   *     REVISION_TOO_OLD the nearest revision that this node knows; for a WATCH that is OVERLOADED,
   *     the revision up to which it has missed nothing, if that is known; otherwise 0
   * @param servers if this node can't serve the request: others that can, as HOST:PORT, the most
   *     promising first. Only clients get this list, not other nodes
   */
  record Failed(
      ErrorCode code,
      String message,
      @Nullable String detail,
      @Nullable String hint,
      long revision,
      List<String> servers)
      implements Response {
    public Failed {
      servers = List.copyOf(servers);
    }

    /** Creates a failure that names no other servers. */
    public Failed(
        ErrorCode code,
        String message,
        @Nullable String detail,
        @Nullable String hint,
        long revision) {
      this(code, message, detail, hint, revision, List.of());
    }

    /** Returns the same failure, which names these servers. */
    public Failed withServers(List<String> others) {
      return new Failed(code, message, detail, hint, revision, others);
    }

    /** Creates a failure without detail and hint. */
    public static Failed of(ErrorCode code, String message) {
      return new Failed(code, message, null, null, 0);
    }

    /** Creates a failure without detail. */
    public static Failed of(ErrorCode code, String message, String hint) {
      return new Failed(code, message, null, hint, 0);
    }

    /** Returns the failure of a request for a key that does not exist. */
    public static Failed keyNotFound(Bytes key) {
      return of(ErrorCode.KEY_NOT_FOUND, "key not found: " + key.toText());
    }

    /**
     * Returns the failure of a request that named another revision.
     *
     * @param revision the revision of the key, 0 if it does not exist
     */
    public static Failed revisionMismatch(long revision) {
      return new Failed(
          ErrorCode.REVISION_MISMATCH,
          "revision mismatch: key is at revision " + revision,
          revision == 0 ? "it does not exist" : null,
          null,
          revision);
    }

    /** Returns message, detail and hint on one line. */
    public String text() {
      StringBuilder text = new StringBuilder(message);
      if (detail != null) {
        text.append(" (").append(detail).append(')');
      }
      if (hint != null) {
        text.append("; ").append(hint);
      }
      return text.toString();
    }
  }
}
