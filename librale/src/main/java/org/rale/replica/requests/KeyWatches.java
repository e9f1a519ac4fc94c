package org.rale.replica.requests;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.ChangedKeys;
import org.rale.dstore.Changes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.dstore.KeyRange;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Answers WATCH and WAIT, which wait until a key changes.
 *
 * <p>The answers tell of changes that this node has applied, which are always committed. The node
 * keeps nothing about a client from one request to the next, so the client can go on at any node.
 *
 * <p>The {@link Operation#index} of a request is the revision up to which it has seen everything.
 * Requests that have seen all that is applied are {@link #waiting}; when something has changed, a
 * turn checks each of them once. Requests that have something to look at are {@link #ready}. A turn
 * serves only so many of those that it stays short (S-16).
 */
public final class KeyWatches {
  /**
   * The longest time that a request waits, in milliseconds. Its client may be gone without this
   * node being told (S-16).
   */
  public static final int LONGEST_MS = LeaderWatches.LONGEST_MS;

  /** How many answers of full length one turn gives. */
  private static final int ANSWERS_A_TURN = 16;

  /** The cost of examining one change, in bytes of the turn's reply budget. */
  private static final long LOOK_BYTES = 64;

  /** The part of {@code maxWaiting} that is added for watches with the reserve (S-29). */
  private static final int RESERVE_DIVISOR = 16;

  private final NodeContext context;
  private final Operations operations;
  private final int maxWaiting;

  /** The longest answer in bytes. Only a single revision with more changes makes a longer one. */
  private final long answerBytes;

  /** How many changes a turn looks at for one request. */
  private final int looks;

  /**
   * Unanswered requests that were allowed to wait; their number is bounded. Those that are {@link
   * #ready} are among them, because most of them go on waiting when they have been looked at.
   */
  private final Set<Operation> admitted = new HashSet<>();

  private final Map<Long, Operation> waiting = new LinkedHashMap<>();
  private final ArrayDeque<Operation> ready = new ArrayDeque<>();

  /** The index up to which all waiting requests have seen everything. */
  private long seen;

  public KeyWatches(NodeContext context, Operations operations) {
    this.context = context;
    this.operations = operations;
    this.maxWaiting = context.config.maxWaiting();
    this.answerBytes = Math.max(1, context.config.readBytesATurn() / ANSWERS_A_TURN);
    this.looks = (int) Math.max(1, answerBytes / LOOK_BYTES);
  }

  static boolean takes(Request request) {
    return request instanceof Request.Watch || request instanceof Request.Wait;
  }

  /**
   * Whether this node can serve the request without a read index, because it has applied the
   * revision from which the client watches.
   */
  public boolean isKnown(Request request) {
    return request instanceof Request.Watch watch
        && watch.from() >= 0
        && watch.from() <= context.store().appliedIndex();
  }

  /**
   * Accepts a request. Before that, this node must have applied all that was committed when the
   * request came, unless {@link #isKnown} is true.
   */
  public void enter(Operation operation) {
    long applied = context.store().appliedIndex();
    if (operation.request() instanceof Request.Watch watch) {
      if (watch.from() < 0) {
        answer(operation, new Response.Events(List.of(), applied));
      } else if (watch.from() > applied) {
        answer(operation, Failures.revisionAhead(watch, watch.from(), applied));
      } else {
        operation.watching(watch.from());
        ready.add(operation);
      }
      return;
    }
    Request.Wait wait = (Request.Wait) operation.request();
    if (wait.revision() > applied) {
      answer(operation, Failures.revisionAhead(wait, wait.revision(), applied));
      return;
    }
    Response now = ofTable(wait);
    if (now != null) {
      answer(operation, now);
    } else if (mayHaveBeenUndone(wait)) {
      long floor = context.store().past().historyFloor();
      answer(operation, Failures.revisionTooOld(wait, wait.revision(), floor));
    } else {
      operation.watching(applied);
      await(operation);
    }
  }

  /**
   * Whether the client may know a newer value than the key has, because a restore has taken that
   * value back (S-28). A key that still has the client's revision has not changed.
   */
  private boolean mayHaveBeenUndone(Request.Wait wait) {
    Item item = context.store().get(wait.key());
    return item != null
        && item.revision() < wait.revision()
        && wait.revision() < context.store().past().compactedRevision();
  }

  /** Lets a request wait that has seen all that is applied. */
  private void await(Operation operation) {
    boolean reserved = operation.request() instanceof Request.Watch watch && watch.reserved();
    int places = maxWaiting + (reserved ? Math.ceilDiv(maxWaiting, RESERVE_DIVISOR) : 0);
    if (admitted.size() < places || admitted.contains(operation)) {
      admitted.add(operation);
      waiting.put(operation.id, operation);
    } else {
      long revision = operation.request() instanceof Request.Watch ? operation.index() : 0;
      answer(operation, Failures.noPlaceToWait(context.nodeId(), maxWaiting, revision));
    }
  }

  private void answer(Operation operation, Response response) {
    admitted.remove(operation);
    operations.answer(operation, response);
  }

  /** Answers requests whose keys have changed, as many as one turn has time for. */
  public void serve() {
    if (context.raft().isRemoved()) {
      answerAll(Failures.removed(context.nodeId()));
      return;
    }
    lookAtChanges();
    long left = context.config.readBytesATurn();
    for (int i = ready.size(); i > 0 && left > 0; i--) {
      left -= serve(ready.remove());
    }
  }

  /** How many requests wait for a change. */
  public int size() {
    return admitted.size();
  }

  /** Whether some requests wait only for the next turn. */
  public boolean isBehind() {
    return !ready.isEmpty();
  }

  private void lookAtChanges() {
    long applied = context.store().appliedIndex();
    if (applied > seen && !waiting.isEmpty()) {
      // If the history does not go back that far, each request is looked at by itself.
      boolean remembered = seen >= context.store().past().historyFloor();
      ChangedKeys changed =
          remembered ? context.store().past().changedKeys(seen, waiting.size()) : null;
      List<Operation> concerned = new ArrayList<>();
      for (Operation operation : waiting.values()) {
        if (changed == null || changed.any(key(operation))) {
          concerned.add(operation);
        }
      }
      for (Operation operation : concerned) {
        waiting.remove(operation.id);
        operation.watching(Math.max(seen, operation.index()));
        ready.add(operation);
      }
    }
    seen = applied;
  }

  private static Bytes key(Operation operation) {
    return operation.request() instanceof Request.Watch watch
        ? watch.prefix()
        : ((Request.Wait) operation.request()).key();
  }

  /** Serves one {@link #ready} request. Returns the cost, in bytes of the turn's reply budget. */
  private long serve(Operation operation) {
    long floor = context.store().past().historyFloor();
    long from = operation.index();
    if (from < floor && operation.request() instanceof Request.Wait wait) {
      operation.watching(context.store().appliedIndex());
      answerOrAwait(operation, ofTable(wait));
      return LOOK_BYTES;
    }
    // A search before the history may read a large range, so a turn makes only one.
    long bytes = from < floor ? context.config.readBytesATurn() : LOOK_BYTES;
    Changes changes = changes(operation);
    if (changes == null) {
      answer(operation, Failures.revisionTooOld(operation.request(), from, floor));
      return bytes;
    }
    operation.watching(changes.revision());
    Response answer = null;
    if (operation.request() instanceof Request.Wait wait) {
      answer = ofChanges(wait, changes.list());
    } else if (!changes.list().isEmpty()) {
      answer = new Response.Events(changes.list(), changes.revision());
    }
    if (answer == null && !changes.complete()) {
      ready.add(operation);
    } else {
      answerOrAwait(operation, answer);
    }
    bytes += LOOK_BYTES * Math.min(looks, changes.revision() - from);
    return bytes + Responses.bytes(changes.list());
  }

  private @Nullable Changes changes(Operation operation) {
    Request.Watch watch = operation.request() instanceof Request.Watch each ? each : null;
    KeyRange range = watch == null ? KeyRange.of(key(operation)) : watch.range();
    boolean previous = watch != null && watch.previous();
    return context.store().past().changes(range, operation.index(), answerBytes, looks, previous);
  }

  private void answerOrAwait(Operation operation, @Nullable Response answer) {
    if (answer != null) {
      answer(operation, answer);
    } else {
      await(operation);
    }
  }

  private @Nullable Response ofTable(Request.Wait wait) {
    return decided(wait, context.store().get(wait.key()));
  }

  private static @Nullable Response ofChanges(Request.Wait wait, List<KeyChange> changes) {
    for (KeyChange change : changes) {
      Response answer = decided(wait, change.item());
      if (answer != null) {
        return answer;
      }
    }
    return null;
  }

  private static @Nullable Response decided(Request.Wait wait, @Nullable Item item) {
    if (item != null) {
      return item.revision() > wait.revision() ? Response.Value.of(item) : null;
    }
    return wait.revision() > 0 ? Response.Failed.keyNotFound(wait.key()) : null;
  }

  /** The requests that have seen all that this node has applied. */
  public List<Operation> waiting() {
    return List.copyOf(waiting.values());
  }

  /** The answer to a request whose time is up. The caller drops the request afterwards. */
  public Response timedOut(Operation operation) {
    boolean sawAll = waiting.containsKey(operation.id);
    if (operation.request() instanceof Request.Wait wait) {
      // A request that is still ready has not seen everything: its key may have changed.
      Response now = sawAll ? null : ofTable(wait);
      return now == null ? Failures.noChange(wait) : now;
    }
    return new Response.Events(
        List.of(), sawAll ? Math.max(seen, operation.index()) : operation.index());
  }

  /** Forgets a request that is answered elsewhere. */
  public void drop(Operation operation) {
    admitted.remove(operation);
    if (waiting.remove(operation.id) == null) {
      ready.remove(operation);
    }
  }

  private void answerAll(Response response) {
    List<Operation> all = new ArrayList<>(waiting.values());
    all.addAll(ready);
    waiting.clear();
    ready.clear();
    all.forEach(operation -> answer(operation, response));
  }
}
