package org.rale.request;

import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;

/**
 * What a role allows.
 *
 * @param range the keys that it is about; all for {@link Kind#ADMIN}. Only clients of etcd grant
 *     other ranges than prefixes
 */
public record AccessRight(Kind kind, KeyRange range) {
  /** Creates a right on the keys with a prefix, which is empty for all keys. */
  public AccessRight(Kind kind, Bytes prefix) {
    this(kind, KeyRange.startingWith(prefix));
  }

  /** Returns the lowest key of the range, which is its prefix if it {@link #isOnPrefix}. */
  public Bytes prefix() {
    return range.from();
  }

  /** Returns whether the range is that of all keys with a prefix. */
  public boolean isOnPrefix() {
    return range.equals(KeyRange.startingWith(range.from()));
  }

  /** Returns whether the range has a single key. */
  public boolean isOnKey() {
    return range.equals(KeyRange.of(range.from()));
  }

  /** The kinds of rights. Reading and writing don't imply each other. */
  public enum Kind {
    /** To read and watch keys. */
    READ,
    /** To change and delete keys. */
    WRITE,
    /** Everything. Only the role {@value AccessRequest#ADMIN} has it. */
    ADMIN
  }
}
