package org.rale.raled.postgres;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.StoredValue;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.raled.io.Blocking;
import org.rale.raled.io.RequestHandler;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Finds the PostgreSQL clusters in this node's table, which needs no leader.
 *
 * <p>The search goes directory by directory, where a slash ends a directory's name. So unrelated
 * keys cost little, however many there are.
 */
public final class PostgresKeys {
  /** The most clusters that are read. */
  private static final int MAX_CLUSTERS = 100;

  /** The most servers of a cluster that are read. */
  private static final int MAX_SERVERS = 20;

  /** How often the table is read at most for one search. */
  private static final int MAX_READS = 500;

  /** How many keys are read at a time to find the next directory. */
  private static final int KEYS_PER_READ = 100;

  /** Agents write far shorter values. Longer values are skipped. */
  private static final int MAX_VALUE_BYTES = 64 << 10;

  /** The most keys that are read of a directory of records. rale-pg keeps 100 promotions. */
  private static final int MAX_RECORDS = 100;

  /** Longer records are skipped. */
  private static final int MAX_RECORD_BYTES = 1 << 10;

  /** No more clusters are looked for once the values of one search are longer than this. */
  private static final int MAX_BYTES = 4 << 20;

  /**
   * The directories above Patroni's keys: a namespace of one or two names, a scope, and a group.
   */
  private static final int MAX_DEPTH = 4;

  private static final Bytes PATRONI = Bytes.utf8(Patroni.ROOT);

  private static final int READ_TIMEOUT_MS = 1_000;

  /** Long enough for a round trip to the leader, and short enough for a scrape. */
  private static final int CONFIRM_TIMEOUT_MS = 1_000;

  /** Makes a cluster of its keys. Returns null if they are not the keys of one. */
  private interface Agent {
    @Nullable PostgresCluster read(String name, Map<String, StoredValue> keys, int leftOut);
  }

  private final RequestHandler requests;
  private final List<PostgresCluster> clusters = new ArrayList<>();
  private int readsLeft = MAX_READS;
  private int bytesLeft = MAX_BYTES;
  private boolean answers = true;

  private PostgresKeys(RequestHandler requests) {
    this.requests = requests;
  }

  /** How much of the table was searched. */
  public enum Extent {
    ALL,
    /** The default prefixes of rale-pg and Patroni. No cluster was found elsewhere. */
    USUAL_PLACES,
    /** Clusters may be missing. */
    PART
  }

  /** The result of a search. */
  public record Found(List<PostgresCluster> clusters, Extent extent) {}

  /**
   * Waits up to a second until this node's table has all acknowledged writes, and returns whether
   * it has. Knowing a leader is not enough: the node may be catching up, or have just been cut off.
   */
  public static boolean confirmCurrent(RequestHandler requests) {
    Step any = new Step.Read(KeyRange.of(Bytes.utf8(ClusterState.ROOT)), 1, 0);
    Request read = new Request.Read(new Step.Branch(List.of(any)), /* local= */ false);
    return Blocking.ask(requests, read, CONFIRM_TIMEOUT_MS) instanceof Response.NestedTxn;
  }

  /** Searches the table. Takes up to a second if the node is busy, and many turns of its loop. */
  public static Found find(RequestHandler requests) {
    PostgresKeys keys = new PostgresKeys(requests);
    // Search the usual namespace first, in case the store has many other keys.
    boolean usual = keys.findRalePg() && keys.findPatroni(PATRONI, PATRONI.length(), MAX_DEPTH - 1);
    int there = keys.clusters.size();
    if (usual && keys.findPatroni(Bytes.utf8("/"), 1, MAX_DEPTH)) {
      return new Found(keys.clusters, Extent.ALL);
    }
    boolean onlyThere = usual && keys.answers && keys.clusters.size() == there;
    return new Found(keys.clusters, onlyThere ? Extent.USUAL_PLACES : Extent.PART);
  }

  private boolean findRalePg() {
    Bytes root = Bytes.utf8(ClusterState.ROOT);
    for (Bytes at = next(root, root); at != null; at = next(root, after(at))) {
      add(RalePg::read, at, root.length(), RalePg.KEYS, RalePg.SERVERS, RalePg.RECORDS);
    }
    return mayContinue();
  }

  /**
   * Searches each directory that is not itself a cluster.
   *
   * @param above see {@link #add}
   */
  private boolean findPatroni(Bytes directory, int above, int depth) {
    for (Bytes at = next(directory, directory); at != null; at = next(directory, after(at))) {
      if (!at.equals(PATRONI)
          && !add(Patroni::read, at, above, Patroni.KEYS, List.of(Patroni.SERVERS), List.of())
          && depth > 1) {
        findPatroni(at, above, depth - 1);
      }
    }
    return mayContinue();
  }

  private boolean mayContinue() {
    return answers && readsLeft > 0 && bytesLeft > 0 && clusters.size() < MAX_CLUSTERS;
  }

  /** Returns the first directory in another one, from a key on; null if there is none. */
  private @Nullable Bytes next(Bytes directory, Bytes from) {
    Bytes start = from;
    while (mayContinue()) {
      StepResult.Found found =
          read(List.of(new Step.Read(new KeyRange(start, end(directory)), KEYS_PER_READ, 0)))
              .getFirst();
      for (StepResult.KeyItem item : found.items()) {
        Bytes key = item.key();
        for (int at = directory.length(); at < key.length(); at++) {
          if (key.at(at) == '/') {
            return key.slice(0, at + 1);
          }
        }
      }
      if (found.items().size() == found.count()) {
        return null;
      }
      byte[] last = found.items().getLast().key().shared();
      start = Bytes.wrap(Arrays.copyOf(last, last.length + 1));
    }
    return null;
  }

  private static Bytes after(Bytes directory) {
    Bytes end = end(directory);
    return end == null ? directory : end;
  }

  private static @Nullable Bytes end(Bytes directory) {
    return KeyRange.startingWith(directory).end();
  }

  /**
   * Adds the cluster of a directory.
   *
   * @param above how long the part of the path is that the cluster's name leaves out
   * @param servers the directories with a key for each server; the first tells their number
   * @param records further directories, which have short values
   * @return whether there is one
   */
  private boolean add(
      Agent agent,
      Bytes directory,
      int above,
      List<String> names,
      List<String> servers,
      List<String> records) {
    List<Step> steps = new ArrayList<>();
    for (String name : names) {
      steps.add(new Step.Read(KeyRange.of(below(directory, name)), 1, 0));
    }
    for (String name : servers) {
      steps.add(new Step.Read(KeyRange.startingWith(below(directory, name)), MAX_SERVERS, 0));
    }
    for (String name : records) {
      steps.add(new Step.Read(KeyRange.startingWith(below(directory, name)), MAX_RECORDS, 0));
    }
    List<StepResult.Found> results = read(steps);
    Map<String, StoredValue> keys = new LinkedHashMap<>();
    for (int step = 0; step < results.size(); step++) {
      int maxBytes = step >= names.size() + servers.size() ? MAX_RECORD_BYTES : MAX_VALUE_BYTES;
      for (StepResult.KeyItem item : results.get(step).items()) {
        Bytes key = item.key();
        Bytes value = item.item().value();
        if (value.length() <= maxBytes) {
          keys.put(
              key.slice(directory.length(), key.length()).toText(),
              new StoredValue(item.item().revision(), value.toText()));
          bytesLeft -= key.length() + value.length();
        }
      }
    }
    int leftOut =
        results.get(names.size()).count()
            - (int)
                keys.keySet().stream().filter(key -> key.startsWith(servers.getFirst())).count();
    String name = directory.slice(above, directory.length() - 1).toText();
    PostgresCluster cluster = agent.read(name, keys, leftOut);
    if (cluster != null) {
      clusters.add(cluster);
    }
    return cluster != null;
  }

  private static Bytes below(Bytes directory, String name) {
    return new ByteWriter(64).raw(directory).raw(Bytes.utf8(name)).toBytes();
  }

  /** Returns a result for each step, empty ones if the node does not answer. */
  private List<StepResult.Found> read(List<Step> steps) {
    readsLeft--;
    Request read = new Request.Read(new Step.Branch(steps), /* local= */ true);
    if (Blocking.ask(requests, read, READ_TIMEOUT_MS) instanceof Response.NestedTxn done) {
      return done.result().results().stream().map(StepResult.Found.class::cast).toList();
    }
    answers = false;
    return steps.stream().map(_ -> new StepResult.Found(List.of(), 0)).toList();
  }
}
