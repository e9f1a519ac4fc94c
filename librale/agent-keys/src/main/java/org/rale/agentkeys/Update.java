package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A transaction on the keys of a cluster. Each method returns a copy with one more condition or
 * change. Paths are names below {@code pg/CLUSTER/}.
 */
public record Update(List<Condition> conditions, List<Change> changes) {
  public static final Update NONE = new Update(List.of(), List.of());

  /**
   * Holds if the key is at this revision.
   *
   * @param revision 0 if the key must not exist
   */
  public record Condition(String path, long revision) {}

  /**
   * A write or a deletion.
   *
   * @param value null deletes the key
   * @param lease the lease that the key ends with; 0 for none
   * @param ttlMs if not 0, the key ends after this time, with a lease of its own
   */
  public record Change(String path, @Nullable String value, long lease, long ttlMs) {}

  /** Requires that these keys are still as in the state. */
  public Update ifUnchanged(ClusterState state, Key... keys) {
    Update update = this;
    for (Key key : keys) {
      update = update.ifUnchanged(state, key.path());
    }
    return update;
  }

  /** Requires that this key is still as in the state. */
  public Update ifUnchanged(ClusterState state, String path) {
    return new Update(plus(conditions, new Condition(path, state.get(path).revision())), changes);
  }

  public Update put(Key key, String value) {
    return put(key.path(), value, 0);
  }

  public Update put(Key key, long number) {
    return put(key, Long.toString(number));
  }

  public Update put(KnownServer server) {
    return put(ClusterState.SERVER + server.name(), server.encode(), 0);
  }

  /** Writes an agent's report, which ends with its lease. */
  public Update put(AgentReport member, long lease) {
    return put(member.path(), member.encode(), lease)
        .put(Details.path(member.path()), Details.encode(member.agent()), lease);
  }

  /**
   * Writes a server's PostgreSQL settings, which end with its agent's lease.
   *
   * @param details its {@link EffectiveConfiguration}; empty if that is not known
   */
  public Update putSettings(String server, String summary, String details, long lease) {
    String path = ClusterState.SETTINGS + server;
    Update update = put(path, summary, lease);
    return details.isEmpty() ? update : update.put(Details.path(path), details, lease);
  }

  /** Writes a key that ends with the lease; 0 for none. */
  public Update put(String path, String value, long lease) {
    return with(new Change(path, value, lease, 0));
  }

  /** Writes a key that ends after this time. */
  public Update putFor(Key key, String value, long ttlMs) {
    return with(new Change(key.path(), value, 0, ttlMs));
  }

  public Update delete(Key key) {
    return delete(key.path());
  }

  public Update delete(String path) {
    return with(new Change(path, null, 0, 0));
  }

  private Update with(Change change) {
    return new Update(conditions, plus(changes, change));
  }

  private static <T> List<T> plus(List<T> list, T element) {
    List<T> longer = new ArrayList<>(list.size() + 1);
    longer.addAll(list);
    longer.add(element);
    return Collections.unmodifiableList(longer);
  }
}
