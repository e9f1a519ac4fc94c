package org.rale.ralectrl.keys;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.bytes.Bytes;
import org.rale.client.connection.ListElement;
import org.rale.client.connection.RangeCursor;
import org.rale.client.connection.RangePages;
import org.rale.client.output.Failure;
import org.rale.client.output.Quoted;
import org.rale.dstore.KeyRange;
import org.rale.dstore.StepResult.KeyItem;
import org.rale.request.ErrorCode;

/**
 * Finds the keys of rale-pg in the store. They say which server has every commit, so an old copy of
 * them, or their loss, can get a stale server promoted.
 */
public final class AgentKeys {
  private AgentKeys() {}

  /** Returns one such key that has the prefix; null if there is none. */
  public static @Nullable Bytes find(Bytes prefix, RangePages pages) throws Failure {
    return find(prefix, pages, /* running= */ false);
  }

  /** Checks whether the prefix covers keys of a cluster that has an agent running. */
  public static boolean areInUse(Bytes prefix, RangePages pages) throws Failure {
    return find(prefix, pages, /* running= */ true) != null;
  }

  /** Checks whether the key is below the prefix of a cluster that has an agent running. */
  public static boolean isInUse(Bytes key, RangePages pages) throws Failure {
    ClusterKey parts = ClusterKey.of(key);
    return parts != null && hasReport(parts.cluster(), pages);
  }

  private static @Nullable Bytes find(Bytes prefix, RangePages pages, boolean running)
      throws Failure {
    for (String root : ClusterKey.ROOTS) {
      KeyRange rest =
          KeyRange.startingWith(prefix).intersection(KeyRange.startingWith(Bytes.utf8(root)));
      for (Bytes found = firstNamed(rest, pages); found != null; found = firstNamed(rest, pages)) {
        Bytes cluster = Objects.requireNonNull(ClusterKey.of(found)).cluster();
        if (isCluster(cluster, pages) && (!running || hasReport(cluster, pages))) {
          return found;
        }
        Bytes next = KeyRange.startingWith(directory(root, cluster)).end();
        rest = new KeyRange(Objects.requireNonNull(next), rest.end());
      }
    }
    return null;
  }

  /** An agent's report ends with the agent's lease. */
  private static boolean hasReport(Bytes cluster, RangePages pages) throws Failure {
    Bytes reports = Bytes.utf8(ClusterState.ROOT + cluster.toText() + "/" + ClusterState.NODE);
    return firstNamed(KeyRange.startingWith(reports), pages) != null;
  }

  /** Returns the first key of the range whose name rale-pg uses. */
  private static @Nullable Bytes firstNamed(KeyRange range, RangePages pages) throws Failure {
    RangeCursor keys = new RangeCursor(pages, range, /* values= */ false, Integer.MAX_VALUE, 0);
    for (ListElement each = keys.next(); each != null; each = keys.next()) {
      Bytes key = each.decode().key();
      ClusterKey parts = ClusterKey.of(key);
      if (parts != null && parts.hasAgentName()) {
        // The rest of the reply is not read.
        pages.close();
        return key;
      }
    }
    return null;
  }

  /** Returns whether rale-pg uses the directories of this name. */
  static boolean isCluster(Bytes cluster, RangePages pages) throws Failure {
    ClusterEvidence evidence = new ClusterEvidence();
    for (String root : ClusterKey.ROOTS) {
      Bytes directory = directory(root, cluster);
      KeyRange range = KeyRange.startingWith(directory);
      RangeCursor keys = new RangeCursor(pages, range, /* values= */ true, Integer.MAX_VALUE, 0);
      try {
        for (ListElement each = keys.next(); each != null; each = keys.next()) {
          KeyItem found = each.decode();
          ClusterKey key = ClusterKey.of(found.key());
          if (key != null) {
            evidence.add(key, found.item().value());
          }
          if (evidence.proves(cluster)) {
            pages.close();
            return true;
          }
        }
      } catch (Failure e) {
        if (e.code() != ErrorCode.FORBIDDEN) {
          throw e;
        } else if (root.equals(ClusterState.ROOT)) {
          throw unknown(directory, e);
        }
        // An application's role rarely covers pg-config/, and a cluster has keys in pg/ as well.
      }
    }
    return evidence.shows(cluster);
  }

  private static Failure unknown(Bytes directory, Failure refusal) {
    return Failure.of(
        refusal.exitCode(),
        refusal.code(),
        "could not check whether rale-pg uses the keys below " + Quoted.of(directory),
        List.of(refusal.sentence()),
        "Log in as a user who may read them, or add --force if they are your own.");
  }

  private static Bytes directory(String root, Bytes cluster) {
    byte[] name = new byte[root.length() + cluster.length() + 1];
    Bytes.utf8(root).copyTo(name, 0);
    cluster.copyTo(name, root.length());
    name[name.length - 1] = '/';
    return Bytes.wrap(name);
  }
}
