package org.rale.raled.etcd.service;

import com.google.protobuf.ByteString;
import java.util.Objects;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.request.Limits;

/** Ranges of keys, as etcd names them. */
final class Ranges {
  /** As an end: the range has none. As a key: the lowest of all. */
  static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private Ranges() {}

  /**
   * Returns the range.
   *
   * @param end empty: the range has only the key
   * @throws io.grpc.StatusRuntimeException if the key is empty or too long
   */
  static KeyRange of(ByteString key, ByteString end) {
    if (key.isEmpty()) {
      throw EtcdError.EMPTY_KEY.exception();
    }
    int max = Limits.MAX_KEY_BYTES + 1;
    if (key.size() > max || end.size() > max) {
      throw EtcdError.TOO_LARGE.exception();
    }
    Bytes from = bytes(key);
    if (end.isEmpty()) {
      return KeyRange.of(from);
    }
    return new KeyRange(from, end.equals(ZERO) ? null : bytes(end));
  }

  /** Returns the longest prefix that all keys of the range have. */
  static Bytes commonPrefix(KeyRange range) {
    Bytes from = range.from();
    Bytes end = range.end();
    if (range.equals(KeyRange.startingWith(from))) {
      return from.slice(0, Math.min(from.length(), Limits.MAX_KEY_BYTES));
    }
    if (end == null) {
      return Bytes.EMPTY;
    }
    int length = 0;
    while (length < Math.min(from.length(), end.length()) && from.at(length) == end.at(length)) {
      length++;
    }
    if (length < from.length()
        && Objects.equals(end, KeyRange.startingWith(from.slice(0, length + 1)).end())) {
      // The range ends with a prefix, as from jobs/5 to jobs0.
      length++;
    }
    return from.slice(0, Math.min(length, Limits.MAX_KEY_BYTES));
  }

  static Bytes bytes(ByteString string) {
    return Bytes.wrap(string.toByteArray());
  }
}
