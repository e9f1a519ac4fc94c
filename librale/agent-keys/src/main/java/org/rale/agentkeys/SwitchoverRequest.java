package org.rale.agentkeys;

import org.jspecify.annotations.Nullable;
import org.rale.protocol.MessageWord;

/** The keys by which a switchover is requested and refused. */
public final class SwitchoverRequest {
  /** The target that leaves the choice to the primary. */
  public static final String ANY = "any";

  private static final String TO = "to=";

  private SwitchoverRequest() {}

  /**
   * Returns the update that asks the current primary for a switchover.
   *
   * @param force whether it need not wait for the WAL archive
   * @param lease that of the waiting command
   */
  public static Update submit(ClusterState state, String target, boolean force, long lease) {
    Update update =
        Update.NONE.ifUnchanged(state, Key.PRIMARY).put(Key.SWITCHOVER.path(), TO + target, lease);
    return force
        ? update.put(Key.SWITCHOVER_FORCE.path(), "1", lease)
        : update.delete(Key.SWITCHOVER_FORCE);
  }

  static String target(StoredValue request) {
    return request.value().substring(request.value().startsWith(TO) ? TO.length() : 0);
  }

  /** Returns whether the current request need not wait for the WAL archive. */
  public static boolean isForced(ClusterState state) {
    return state.has(Key.SWITCHOVER)
        && state.get(Key.SWITCHOVER_FORCE).revision() == state.get(Key.SWITCHOVER).revision();
  }

  /** Returns the update by which the primary refuses the request, on its own lease. */
  public static Update refuse(ClusterState state, Problem reason, long lease) {
    String path = Key.SWITCHOVER_REFUSAL.path();
    return Update.NONE
        .ifUnchanged(state, Key.PRIMARY, Key.SWITCHOVER)
        .delete(Key.SWITCHOVER)
        .put(path, MessageWord.encode(reason.text()), lease)
        .put(Details.path(path), Details.encode(reason), lease);
  }

  /** Returns the reason of a refusal between the two states, if the primary gave one. */
  public static @Nullable Problem refusal(ClusterState before, ClusterState after) {
    StoredValue refusal = after.get(Key.SWITCHOVER_REFUSAL);
    return refusal.revision() <= before.get(Key.SWITCHOVER_REFUSAL).revision()
        ? null
        : Details.problem(
            after.details(Key.SWITCHOVER_REFUSAL.path()),
            Problem.of(ProblemCode.UNKNOWN, MessageWord.decode(refusal.value())));
  }
}
