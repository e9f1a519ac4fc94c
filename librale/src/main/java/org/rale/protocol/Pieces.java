package org.rale.protocol;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.ByteWriter;

/**
 * A reply that is rendered piece by piece, as its client reads it. Escapes can make a reply six
 * times as long as its data, so a long one must never be in memory as a whole (S-16).
 */
@FunctionalInterface
public interface Pieces {
  /** How many bytes of keys and values make one piece. */
  int DATA_BYTES = 24 << 10;

  /** Renders the next piece; returns null after the last one. */
  byte @Nullable [] next();

  /** Returns a reply of one piece. */
  static Pieces of(byte[] only) {
    return new Pieces() {
      private boolean taken;

      @Override
      public byte @Nullable [] next() {
        boolean first = !taken;
        taken = true;
        return first ? only : null;
      }
    };
  }

  /** Returns the pieces of all parts, in order. */
  static Pieces concat(List<Pieces> parts) {
    Deque<Pieces> left = new ArrayDeque<>(parts);
    return () -> {
      for (; !left.isEmpty(); left.remove()) {
        byte[] piece = left.element().next();
        if (piece != null) {
          return piece;
        }
      }
      return null;
    };
  }

  /** Renders all remaining pieces into one array. */
  default byte[] toByteArray() {
    byte[] first = next();
    byte[] second = first == null ? null : next();
    if (first == null || second == null) {
      return first == null ? new byte[0] : first;
    }
    ByteWriter all = new ByteWriter().raw(first, 0, first.length);
    for (byte[] piece = second; piece != null; piece = next()) {
      all.raw(piece, 0, piece.length);
    }
    return all.toBytes().shared();
  }
}
