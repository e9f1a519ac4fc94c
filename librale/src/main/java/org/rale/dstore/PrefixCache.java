package org.rale.dstore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bounded set of key prefixes, which every write consults. A search costs one probe for each
 * length of prefix. A prefix is forgotten when a later one takes its slot.
 */
final class PrefixCache {
  private static final int SLOT_BITS = 12;

  private final byte[] @Nullable [] slots = new byte[1 << SLOT_BITS][];

  /** A bit for the length of each prefix, modulo 64. */
  private long lengths;

  private int longest = -1;

  void add(byte[] prefix) {
    int hash = 0;
    for (byte each : prefix) {
      hash = extend(hash, each);
    }
    slots[slot(hash)] = prefix;
    lengths |= 1L << prefix.length;
    longest = Math.max(longest, prefix.length);
  }

  /** Whether the key starts with one of the prefixes. */
  boolean covers(byte[] key) {
    int hash = 0;
    for (int length = 0; length <= Math.min(longest, key.length); length++) {
      hash = length == 0 ? 0 : extend(hash, key[length - 1]);
      if ((lengths & (1L << length)) != 0) {
        byte[] prefix = slots[slot(hash)];
        if (prefix != null && History.startsWith(key, prefix)) {
          return true;
        }
      }
    }
    return false;
  }

  List<byte[]> prefixes() {
    List<byte[]> prefixes = new ArrayList<>();
    for (byte[] prefix : slots) {
      if (prefix != null) {
        prefixes.add(prefix);
      }
    }
    return prefixes;
  }

  void clear() {
    Arrays.fill(slots, null);
    lengths = 0;
    longest = -1;
  }

  private static int extend(int hash, byte next) {
    return (hash + (next & 0xff) + 1) * 0x9e3779b1;
  }

  private static int slot(int hash) {
    return hash >>> (Integer.SIZE - SLOT_BITS);
  }
}
