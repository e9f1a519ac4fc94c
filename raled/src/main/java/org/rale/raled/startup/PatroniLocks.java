package org.rale.raled.startup;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.rale.bytes.Bytes;
import org.rale.dstore.DStore;
import org.rale.dstore.Item;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Outcome;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StepResult.KeyItem;

/**
 * The keys by which one cluster of Patroni chooses its primary. An old copy of them gives it two.
 *
 * <p>A standby that {@code leader} names promotes itself at once. Without a leader, a standby first
 * looks for a live primary, but it asks only the servers in {@code sync}, and none if {@code
 * failover} names it. It finds the servers by the members' keys, so those must stay.
 *
 * @param keys those of the three that exist
 */
record PatroniLocks(List<Bytes> keys) {
  private static final List<String> NAMES = List.of("leader", "sync", "failover");
  private static final Bytes INITIALIZE = Bytes.utf8("/initialize");

  /** A list of all keys might not fit beside a table that fills the heap. */
  private static final int PAGE_KEYS = 1_000;

  /** Finds the clusters that have such keys, in any namespace, scope and group of Citus. */
  static List<PatroniLocks> in(DStore table) {
    List<PatroniLocks> found = new ArrayList<>();
    List<KeyItem> page = page(table, Bytes.EMPTY);
    while (!page.isEmpty()) {
      for (KeyItem item : page) {
        Bytes key = item.key();
        int slash = key.length() - INITIALIZE.length();
        if (slash >= 0 && key.slice(slash, key.length()).equals(INITIALIZE)) {
          List<Bytes> keys = locks(table, key.slice(0, slash + 1));
          if (!keys.isEmpty()) {
            found.add(new PatroniLocks(keys));
          }
        }
      }
      page = page(table, key(page.getLast().key(), "\0"));
    }
    return found;
  }

  private static List<KeyItem> page(DStore table, Bytes from) {
    Step read = new Step.Read(new KeyRange(from, null), PAGE_KEYS, 0, Step.Extent.KEYS);
    var done = (Outcome.NestedTxn) table.read(new Step.Branch(List.of(read)));
    return ((StepResult.Found) done.result().results().getFirst()).items();
  }

  /** Others may use these names. Patroni's values are a system identifier and a JSON object. */
  private static List<Bytes> locks(DStore table, Bytes prefix) {
    String config = text(table, key(prefix, "config"));
    if (!text(table, key(prefix, "initialize")).matches("[0-9]+")
        || !config.startsWith("{")
        || !config.endsWith("}")) {
      return List.of();
    }
    return NAMES.stream()
        .map(name -> key(prefix, name))
        .filter(key -> table.get(key) != null)
        .toList();
  }

  private static String text(DStore table, Bytes key) {
    Item item = table.get(key);
    return item == null ? "" : item.value().toText().strip();
  }

  /** A prefix need not be valid UTF-8. */
  private static Bytes key(Bytes prefix, String name) {
    Bytes last = Bytes.utf8(name);
    byte[] key = Arrays.copyOf(prefix.shared(), prefix.length() + last.length());
    last.copyTo(key, prefix.length());
    return Bytes.wrap(key);
  }

  /** Returns the keys for a message. */
  String describe() {
    return keys.stream()
        .map(key -> key.toText().replaceAll("\\p{Cc}", "?"))
        .collect(Collectors.joining(", "));
  }
}
