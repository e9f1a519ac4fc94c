package org.rale.dstore;

import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;

/**
 * A key and its value, as the table stores them.
 *
 * <p>A row is immutable: a change creates a new row, and a frozen image keeps the old one.
 * Successive rows of a key and the ordered index share the key's array, so a key is in memory only
 * once.
 *
 * <p>The arrays are not wrapped in {@link Bytes}: with a million keys, the wrappers would take 32
 * MB.
 */
final class Row {
  /** The size of a row in an image without key and value: two lengths and three numbers. */
  static final int HEADER_BYTES = 2 + 4 + 3 * 8;

  private static final byte[] NO_VALUE = {};

  private final byte[] key;
  private final byte[] value;
  private final long revision;
  private final long createdRevision;
  private final long version;
  private final long lease;
  private final long digest;

  /**
   * Creates a row that owns both arrays: nobody may write to them any more.
   *
   * @param keyHash {@link SipHash} of the key
   * @param lease the lease that the key is attached to, 0 for none
   */
  Row(
      byte[] key,
      long keyHash,
      byte[] value,
      long revision,
      long createdRevision,
      long version,
      long lease) {
    this(
        key,
        value,
        revision,
        createdRevision,
        version,
        lease,
        new SipHash()
            .add(keyHash)
            .add(SipHash.of(value))
            .add(revision)
            .add(createdRevision)
            .add(version)
            .finish());
  }

  private Row(
      byte[] key,
      byte[] value,
      long revision,
      long createdRevision,
      long version,
      long lease,
      long digest) {
    this.key = key;
    this.value = value;
    this.revision = revision;
    this.createdRevision = createdRevision;
    this.version = version;
    this.lease = lease;
    this.digest = digest;
  }

  /**
   * Returns the row that a put makes of another one.
   *
   * @param old null if the key does not exist
   * @param key not used if there is an old row, because the two share their key
   */
  static Row after(
      @Nullable Row old, byte[] key, long keyHash, byte[] value, long revision, long lease) {
    return old == null
        ? new Row(key, keyHash, value, revision, revision, 1, lease)
        : new Row(old.key, keyHash, value, revision, old.createdRevision, old.version + 1, lease);
  }

  /** Returns the same row on a lease. */
  Row withLease(long id) {
    return new Row(key, value, revision, createdRevision, version, id, digest);
  }

  /**
   * Returns a marker for a key that was deleted at this revision. It appears only in {@link
   * History}, never in a table.
   */
  static Row gone(byte[] key, long revision) {
    return new Row(key, NO_VALUE, revision, 0, 0, 0, 0);
  }

  /** Returns a row for the {@link SparseHistory}. It has no digest, as it is never in a table. */
  static Row past(
      byte[] key, byte[] value, long revision, long createdRevision, long version, long lease) {
    return new Row(key, value, revision, createdRevision, version, lease, 0);
  }

  Row withoutValue() {
    return past(key, NO_VALUE, revision, createdRevision, version, lease);
  }

  boolean isGone() {
    return version == 0;
  }

  byte[] key() {
    return key;
  }

  byte[] value() {
    return value;
  }

  long revision() {
    return revision;
  }

  long createdRevision() {
    return createdRevision;
  }

  long version() {
    return version;
  }

  /** Returns the lease that the key is attached to, or 0. */
  long lease() {
    return lease;
  }

  Item item() {
    return new Item(Bytes.wrap(value), revision, createdRevision, version, lease);
  }

  /** Returns the size of the row in an image, in bytes. */
  int liveBytes() {
    return HEADER_BYTES + key.length + value.length;
  }

  long heapBytes() {
    return HeapCost.ofRow(key.length, value.length, lease != 0);
  }

  /**
   * Returns the row's part of the state hash, without the lease, which has a part of its own. It is
   * stored, because it is needed again when the row is replaced, and its value is no longer in the
   * processor's caches by then.
   */
  long digest() {
    return digest;
  }
}
