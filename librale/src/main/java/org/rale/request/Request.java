package org.rale.request;

import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.LeaseKind;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;

/** A client's request, independent of whether it came as text or JSON. */
public sealed interface Request {
  /** The approximate size of a request in memory, without key and value. */
  int FIXED_BYTES = 512;

  /**
   * Returns the approximate size of the request in memory, for the limits on waiting requests
   * (S-16).
   */
  default long bytes() {
    long payload =
        switch (this) {
          case Change change -> change.command().payloadBytes();
          case Get get -> get.key().length();
          case Read read -> read.txn().payloadBytes();
          case Keys keys -> keys.prefix().length();
          case Watch watch -> watch.prefix().length();
          case Wait wait -> wait.key().length();
          case Leases _, LeaseKeepAlive _, LeaseTime _, Backup _, BackupPiece _ -> 0;
          case Ping _, Status _, ListNodes _, WatchLeader _, Probe _ -> 0;
          case Add _, Remove _, Move _, Transfer _, Stop _ -> 0;
        };
    return FIXED_BYTES + payload;
  }

  /**
   * Returns whether the request is a read, which can safely be sent again. PING, STATUS and LIST do
   * not count as reads, because a node answers them at once from its own state.
   */
  default boolean isRead() {
    return switch (this) {
      case Change change -> change.command() instanceof StoreCommand.Txn txn && !txn.mayChange();
      case Get _, Read _, Keys _, Watch _, Wait _, Backup _, BackupPiece _ -> true;
      case Leases _, LeaseKeepAlive _, LeaseTime _, WatchLeader _, Probe _ -> true;
      case Ping _, Status _, ListNodes _, Add _, Remove _, Move _, Transfer _, Stop _ -> false;
    };
  }

  /**
   * Says which requests of a connection may run at the same time: those of the same kind, unless
   * that is {@link #ALONE}. So a client that pipelines gets the same replies as a client that waits
   * for each.
   */
  enum Ordering {
    /** Changes and linearizable reads of one key. The node makes them take effect in order. */
    SEQUENCED,
    /** All other reads. */
    READ,
    /**
     * Changes of the membership, the end of the node, and reads whose replies may be long: ranges
     * and the pieces of a backup.
     */
    ALONE
  }

  /** Returns how this request runs among the others of its connection. */
  default Ordering ordering() {
    return switch (this) {
      case Change _ -> Ordering.SEQUENCED;
      case Get get -> get.local() ? Ordering.READ : Ordering.SEQUENCED;
      case Read read -> read.txn().coversRange() ? Ordering.ALONE : Ordering.READ;
      case Keys _, Leases _, Backup _, BackupPiece _ -> Ordering.ALONE;
      case Add _, Remove _, Move _, Transfer _, Stop _ -> Ordering.ALONE;
      case Watch _, Wait _, LeaseKeepAlive _, LeaseTime _ -> Ordering.READ;
      case Ping _, Status _, ListNodes _, WatchLeader _, Probe _ -> Ordering.READ;
    };
  }

  /** Returns whether the request covers a range of keys, so that its reply may be a long list. */
  default boolean coversRange() {
    return switch (this) {
      case Keys _, Leases _ -> true;
      case Read read -> read.txn().coversRange();
      case Change change ->
          change.command() instanceof StoreCommand.NestedTxn nested && nested.txn().coversRange();
      case Get _, Watch _, Wait _, LeaseKeepAlive _, LeaseTime _, Backup _, BackupPiece _ -> false;
      case Ping _, Status _, ListNodes _, WatchLeader _, Probe _ -> false;
      case Add _, Remove _, Move _, Transfer _, Stop _ -> false;
    };
  }

  /** Returns whether the request may wait for something new, until its time runs out. */
  default boolean awaitsNews() {
    // Not a switch, because ralectrl's short commands call this.
    return this instanceof WatchLeader || this instanceof Watch || this instanceof Wait;
  }

  /** Checks that the node responds. */
  record Ping() implements Request {}

  /** Returns this node's own state. */
  record Status() implements Request {}

  /** Returns the members as this node sees them. */
  record ListNodes() implements Request {}

  /**
   * Waits until this node knows another leader or another term than the client does.
   *
   * @param leaderId the leader that the client knows, -1 if none
   * @param term the term that the client knows, -1 if none. Then the reply comes at once
   */
  record WatchLeader(int leaderId, long term) implements Request {
    /** Creates the request of a client that knows neither leader nor term. */
    public WatchLeader() {
      this(-1, -1);
    }
  }

  /**
   * Waits for changes of keys with a prefix.
   *
   * @param from returns the changes with a higher revision. If -1, returns no changes but the
   *     revision to continue from, at once
   * @param previous whether the changes come with what the keys had before
   * @param range narrows the watch to some of the keys with the prefix, so that changes of the
   *     others can't make its revision too old. It must contain no other keys
   * @param reserved whether the request may wait in one of the places that are kept for rale-pg
   */
  record Watch(Bytes prefix, long from, boolean previous, KeyRange range, boolean reserved)
      implements Request {
    /** Creates a request that may not use the reserve. */
    public Watch(Bytes prefix, long from, boolean previous, KeyRange range) {
      this(prefix, from, previous, range, false);
    }

    /** Creates a request for the changes of all keys with the prefix. */
    public Watch(Bytes prefix, long from, boolean previous) {
      this(prefix, from, previous, KeyRange.startingWith(prefix));
    }

    /** Creates a request for changes without what the keys had before. */
    public Watch(Bytes prefix, long from) {
      this(prefix, from, false);
    }

    /** Creates a request for the revision to continue from. */
    public Watch(Bytes prefix) {
      this(prefix, -1);
    }
  }

  /**
   * Waits until the key has a higher revision than this one, or does not exist any more.
   *
   * @param revision 0 waits until the key exists
   */
  record Wait(Bytes key, long revision) implements Request {}

  /**
   * Changes the table. This needs the leader.
   *
   * @param reserved whether the change may use the leases and the space that are kept for rale-pg
   */
  record Change(StoreCommand command, boolean reserved) implements Request {
    /** Creates a change that may not use the reserve. */
    public Change(StoreCommand command) {
      this(command, false);
    }

    /** Returns the same request with another command. */
    public Change with(StoreCommand other) {
      return new Change(other, reserved);
    }

    /** Returns whether the command needs a table in which leases have kinds. */
    public boolean needsLeaseKinds() {
      return command instanceof StoreCommand.LeaseGrant grant && grant.kind() != LeaseKind.ORDINARY;
    }
  }

  /**
   * Returns the value of a key.
   *
   * @param local if true, returns the value that this node has applied, which may be stale. If
   *     false, the read is linearizable
   * @param at the revision whose value is returned, 0 for the present one
   */
  record Get(Bytes key, boolean local, long at) implements Request {
    /** Creates a request for the present value. */
    public Get(Bytes key, boolean local) {
      this(key, local, 0);
    }
  }

  /**
   * Reads ranges of keys, also of older revisions.
   *
   * @param txn a transaction that changes nothing
   * @param local as in {@link Get}
   */
  record Read(Step.Branch txn, boolean local) implements Request {}

  /**
   * Returns the keys with a prefix.
   *
   * @param limit the maximum number of keys, 1 to {@link Limits#MAX_KEYS}
   */
  record Keys(Bytes prefix, int limit) implements Request {}

  /** Returns all leases. */
  record Leases() implements Request {}

  /**
   * Renews a lease for its full time from now on. This changes nothing in the table. The leader
   * answers it, because only the leader's clock decides when leases end.
   *
   * @param lease the id of the lease
   */
  record LeaseKeepAlive(long lease) implements Request {}

  /**
   * Returns how much time a lease has left. The leader answers it, as for {@link LeaseKeepAlive},
   * but the lease is not renewed.
   */
  record LeaseTime(long lease) implements Request {}

  /**
   * Begins a backup of the table of the node that gets this request. Fetch its pieces from the same
   * node, with {@link BackupPiece}.
   *
   * @param local if true, the backup has what this node has applied, which may be stale. If false,
   *     it has every change that was acknowledged before the request
   */
  record Backup(boolean local) implements Request {}

  /**
   * Returns a piece of a backup.
   *
   * @param id the id of the backup at this node
   * @param piece the number of the next piece, from 0, or that of the latest one again
   */
  record BackupPiece(long id, int piece) implements Request {}

  /**
   * Adds a node to the cluster, or founds a cluster.
   *
   * @param id the node's id, 1 to {@link Limits#MAX_NODE_ID}
   * @param name a name for people to read
   * @param host the address of the node, without brackets
   * @param ralePort the UDP port for datagrams between nodes
   * @param dstorePort the TCP port for clients, and for links between nodes
   */
  record Add(int id, String name, String host, int ralePort, int dstorePort) implements Request {}

  /**
   * Removes a member from the cluster.
   *
   * @param incarnation the incarnation of the member to remove, 0 for any. If the request may have
   *     been carried out before, this spares another disk that has the same node id by now
   */
  record Remove(int id, long incarnation) implements Request {
    /** Creates a request to remove the member whatever its incarnation is. */
    public Remove(int id) {
      this(id, 0);
    }
  }

  /**
   * Tells the node where a member is now, and waits until the cluster has recorded that. The member
   * must be configured with this address. The request can safely be repeated.
   *
   * @param host the address of the member, without brackets
   */
  record Move(int id, String host, int ralePort, int dstorePort) implements Request {}

  /**
   * Hands over leadership.
   *
   * @param id the node that should lead, or 0 for the one that is most up to date
   */
  record Transfer(int id) implements Request {}

  /**
   * Makes raled try to connect to the PostgreSQL servers of a cluster of rale-pg.
   *
   * @param caller the client's IP address, which raled takes from the connection; empty if none
   */
  record Probe(String cluster, String caller) implements Request {
    /** Creates the request as a client sends it. */
    public Probe(String cluster) {
      this(cluster, "");
    }

    /** Returns the beginning of the cluster's keys. */
    public String prefix() {
      return "pg/" + cluster + "/";
    }
  }

  /** Ends the daemon. Allowed only on the control socket. */
  record Stop() implements Request {}
}
