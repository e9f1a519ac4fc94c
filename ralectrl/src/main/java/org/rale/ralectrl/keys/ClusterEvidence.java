package org.rale.ralectrl.keys;

import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.KeyLikeness;
import org.rale.bytes.Bytes;

/**
 * Finds the clusters of rale-pg among keys. One {@link KeyLikeness#CERTAIN} key shows a cluster. So
 * does a directory whose keys are all {@link KeyLikeness#PLAUSIBLE}, since a partial export may
 * have no others. Keys that arrive out of order can only cause more to be protected.
 */
final class ClusterEvidence {
  private final Set<Bytes> certain = new HashSet<>();
  private final Set<Bytes> plausible = new HashSet<>();

  /** Only the last is kept, because an application may have a directory for each of its keys. */
  private @Nullable Bytes refuted;

  void add(ClusterKey key, Bytes value) {
    KeyLikeness likeness = key.likeness(value);
    if (likeness == KeyLikeness.CERTAIN) {
      certain.add(key.cluster());
    } else if (likeness != KeyLikeness.PLAUSIBLE) {
      refuted = key.cluster();
      plausible.remove(key.cluster());
    } else if (!Objects.equals(refuted, key.cluster())) {
      plausible.add(key.cluster());
    }
  }

  /** Returns whether the keys show the cluster, whichever keys follow. */
  boolean proves(Bytes cluster) {
    return certain.contains(cluster);
  }

  boolean shows(Bytes cluster) {
    return certain.contains(cluster) || plausible.contains(cluster);
  }
}
