package org.rale.ralectrl.keys;

import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.KeyLikeness;
import org.rale.bytes.Bytes;
import org.rale.client.connection.RangePages;
import org.rale.client.output.Failure;
import org.rale.ralectrl.keys.ExportFile.Entry;

/** Decides which keys an import must not write because of rale-pg. */
final class ImportFilter {
  private final ClusterEvidence inFile = new ClusterEvidence();
  private final Set<Bytes> inStore = new HashSet<>();
  private @Nullable Bytes lastAsked;
  private boolean concerned;

  /** Takes note of a key of the file. All keys are noted before any is judged. */
  void note(Entry entry) {
    ClusterKey key = ClusterKey.of(entry.key());
    if (key != null) {
      inFile.add(key, entry.value());
      concerned = true;
    }
  }

  /** Returns whether the file has any key that this filter might hold back. */
  boolean isConcerned() {
    return concerned;
  }

  /** Looks for the key's cluster in the store, before the import has changed its directory. */
  void lookUp(Entry entry, RangePages pages) throws Failure {
    ClusterKey key = ClusterKey.of(entry.key());
    if (key != null
        && !Objects.equals(lastAsked, key.cluster())
        && !entry.leased()
        && !isOfAgents(entry)) {
      lastAsked = key.cluster();
      if (AgentKeys.isCluster(key.cluster(), pages)) {
        inStore.add(key.cluster());
      }
    }
  }

  /** Takes note of a stored key, since a cluster may be set up during the import. */
  void noteStored(Bytes stored, Bytes value) {
    ClusterKey key = ClusterKey.of(stored);
    if (key != null && key.likeness(value) == KeyLikeness.CERTAIN) {
      inStore.add(key.cluster());
    }
  }

  /** Returns whether rale-pg has written this key of the file. */
  boolean isOfAgents(Entry entry) {
    ClusterKey key = ClusterKey.of(entry.key());
    return key != null && inFile.shows(key.cluster()) && key.hasAgentName();
  }

  /** Returns whether the key would be written below the prefix of a cluster in the store. */
  boolean intrudes(Entry entry) {
    ClusterKey key = ClusterKey.of(entry.key());
    return key != null && inStore.contains(key.cluster());
  }
}
