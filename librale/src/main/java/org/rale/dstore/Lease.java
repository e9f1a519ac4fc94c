package org.rale.dstore;

import java.util.SortedSet;
import java.util.TreeSet;
import org.rale.bytes.Bytes;

/**
 * A lease and the keys that are attached to it.
 *
 * <p>It may be modified only while its epoch is that of {@link Leases}; an older one belongs to a
 * frozen image.
 */
final class Lease {
  /** The size of a lease in an image without its keys. */
  static final int HEADER_BYTES = 8 + 8 + 4;

  /** The size that each key adds to its own bytes in an image. */
  static final int KEY_BYTES = 2;

  private final long epoch;
  private final long id;
  private final long ttlMs;
  private final LeaseKind kind;
  private final SortedSet<Bytes> keys;
  private long keysDigest;
  private int keysBytes;

  Lease(long epoch, long id, long ttlMs, LeaseKind kind) {
    this(epoch, id, ttlMs, kind, new TreeSet<>());
  }

  private Lease(long epoch, long id, long ttlMs, LeaseKind kind, SortedSet<Bytes> keys) {
    this.epoch = epoch;
    this.id = id;
    this.ttlMs = ttlMs;
    this.kind = kind;
    this.keys = keys;
  }

  Lease copy(long newEpoch) {
    Lease copy = new Lease(newEpoch, id, ttlMs, kind, new TreeSet<>(keys));
    copy.keysDigest = keysDigest;
    copy.keysBytes = keysBytes;
    return copy;
  }

  long epoch() {
    return epoch;
  }

  long id() {
    return id;
  }

  long ttlMs() {
    return ttlMs;
  }

  LeaseKind kind() {
    return kind;
  }

  /** Returns the attached keys, sorted. */
  SortedSet<Bytes> keys() {
    return keys;
  }

  void add(Bytes key) {
    if (!keys.add(key)) {
      throw new IllegalStateException("the key is already attached to this lease");
    }
    keysDigest += digest(key);
    keysBytes += KEY_BYTES + key.length();
  }

  void remove(Bytes key) {
    if (!keys.remove(key)) {
      throw new IllegalStateException("the key is not attached to this lease");
    }
    keysDigest -= digest(key);
    keysBytes -= KEY_BYTES + key.length();
  }

  /** Returns the size of the keys in an image, in bytes. */
  int keysBytes() {
    return keysBytes;
  }

  /** Returns the size of the lease in an image, in bytes, as if it had only one part there. */
  int liveBytes() {
    return HEADER_BYTES + keysBytes;
  }

  /** Returns the lease's part of the state hash. */
  long digest() {
    return new SipHash().add(id).add(kind.pack(ttlMs)).add(keys.size()).add(keysDigest).finish();
  }

  private static long digest(Bytes key) {
    return SipHash.of(key.shared());
  }
}
