package org.rale.ralectrl.keys;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ListElement;
import org.rale.client.connection.RangeCursor;
import org.rale.client.connection.RangePages;
import org.rale.client.output.Failure;
import org.rale.dstore.KeyRange;

/**
 * The keys of rale-pg: those below pg/CLUSTER/ and pg-config/CLUSTER/. They say which server has
 * every commit, so an old copy of them, or their loss, can get a stale server promoted.
 */
public final class AgentKeys {
  private static final List<Bytes> ROOTS =
      List.of(Bytes.utf8(ClusterState.ROOT), Bytes.utf8(SharedConfiguration.ROOT));

  private AgentKeys() {}

  static boolean include(Bytes key) {
    for (Bytes root : ROOTS) {
      if (key.startsWith(root)) {
        return key.toText().indexOf('/', root.length()) >= 0;
      }
    }
    return false;
  }

  /** Returns one such key that exists and has the prefix; null if there is none. */
  public static @Nullable Bytes find(Bytes prefix, RangePages pages) throws Failure {
    for (Bytes root : ROOTS) {
      if (root.startsWith(prefix) || prefix.startsWith(root)) {
        KeyRange both = KeyRange.startingWith(root.startsWith(prefix) ? root : prefix);
        RangeCursor keys = new RangeCursor(pages, both, /* values= */ false, Integer.MAX_VALUE, 0);
        for (ListElement each = keys.next(); each != null; each = keys.next()) {
          Bytes key = each.decode().key();
          if (include(key)) {
            // The rest of the reply is not read.
            pages.close();
            return key;
          }
        }
      }
    }
    return null;
  }
}
