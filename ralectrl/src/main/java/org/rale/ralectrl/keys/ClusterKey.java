package org.rale.ralectrl.keys;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.KeyLikeness;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.bytes.Bytes;

/**
 * A key below {@code pg/CLUSTER/} or {@code pg-config/CLUSTER/}, whoever has written it.
 *
 * @param path the rest of the key
 */
record ClusterKey(String root, Bytes cluster, String path) {
  static final List<String> ROOTS = List.of(ClusterState.ROOT, SharedConfiguration.ROOT);

  /** Returns null for any other key. */
  static @Nullable ClusterKey of(Bytes key) {
    for (String root : ROOTS) {
      if (key.startsWith(Bytes.utf8(root))) {
        for (int at = root.length(); at < key.length(); at++) {
          if (key.at(at) == '/') {
            return new ClusterKey(
                root, key.slice(root.length(), at), key.slice(at + 1, key.length()).toText());
          }
        }
      }
    }
    return null;
  }

  KeyLikeness likeness(Bytes value) {
    String head = value.slice(0, Math.min(value.length(), KeyLikeness.DECISIVE_CHARS)).toText();
    return root.equals(ClusterState.ROOT)
        ? KeyLikeness.of(path, head)
        : KeyLikeness.ofConfiguration(path, head);
  }

  /** Returns whether rale-pg has a key of this name. */
  boolean hasAgentName() {
    return likeness(Bytes.EMPTY) != KeyLikeness.NONE;
  }
}
