package org.rale.replica.requests;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.raft.Raft;
import org.rale.raft.Role;
import org.rale.request.Request;

/**
 * Keeps the requests of one connection in order, although they run at the same time.
 *
 * <p>The queue contains the requests under way that are {@link Request.Ordering#SEQUENCED
 * sequenced}: changes and reads of keys. The changes are made in the order in which they were sent.
 * Each read sees what it would see if the requests ran one by one: all changes sent before it, none
 * sent after it, and no older table than the read before it.
 *
 * <p>No request begins while an earlier one is <i>idle</i>, which means that it is held here, or
 * parked until it can be tried again. What else a request waits for depends on the node:
 *
 * <ul>
 *   <li>At the leader, a change goes into the log at once, and a read asks for its read index at
 *       once. The read is answered after the last change before it is applied, and before the next
 *       change is ({@link Proposals#applying}). That change never has to wait for the read: once it
 *       is committed, it confirms the reads that came before it (see {@code raft.Reads}).
 *   <li>At another node, nobody knows yet at which index a change will be. So a read is held until
 *       the changes before it are answered, and a change until the reads before it are answered.
 *       Changes go to the leader one after the other, without waiting for answers.
 * </ul>
 *
 * <p>If the leader changes or time runs out, the outcome of a change may be unknown. Such a change
 * may be applied at any time. A read before it can't be answered correctly any more, and fails. A
 * read after it is held until the outcome is known. A change also fails if it was turned away and a
 * later one was not, because it can't be made in its order any more.
 *
 * <p>The {@link FairScheduler} may hold requests as well.
 *
 * <p>Requests that another node forwards for one of its clients' connections have a queue here,
 * too. They get into the log in the order in which that node sent them.
 */
public final class ConnectionQueue {
  final ConnectionId connection;
  private final FairScheduler.Part part;

  /** All requests of this queue, the oldest first. */
  private final ArrayDeque<Operation> underWay = new ArrayDeque<>();

  /** The idle requests (held or parked), by id. */
  private final TreeMap<Long, Operation> idle = new TreeMap<>();

  private int changes;
  private int idleChanges;

  /** The newest change that has begun; null: not known, or there is none. */
  private @Nullable Operation newestBegun;

  /** How many attempts have begun in this queue. */
  private long begins;

  /**
   * Whether a read has asked for a read index more than once. Then the read indexes may come in
   * another order than the reads.
   */
  private boolean askedAgain;

  /**
   * The id of the newest change that left the queue before older requests did, and that was made or
   * may still be made. Older requests that are not made yet can't take effect in their order any
   * more.
   */
  private long lostOrderBelow;

  /** Whether some requests may have lost their order since {@link #displaced} was last called. */
  private boolean orderInDoubt;

  /**
   * The highest index that a read of this queue has waited for. No later read may see an older
   * table.
   */
  private long highestRead;

  ConnectionQueue(ConnectionId connection, FairScheduler.Part part) {
    this.connection = connection;
    this.part = part;
  }

  boolean isEmpty() {
    return underWay.isEmpty();
  }

  /** Whether a request may be able to begin, or the order has to be checked. */
  boolean isDue() {
    return orderInDoubt || !idle.isEmpty();
  }

  void add(Operation operation) {
    underWay.add(operation);
    changes += isChange(operation) ? 1 : 0;
    operation.setQueue(this);
    part.setDemand(underWay.size());
  }

  /** Removes a request that is about to be answered, or that nobody waits for any more. */
  void remove(Operation operation) {
    operation.setQueue(null);
    if (!operation.isIdle()) {
      part.end();
    }
    part.setDemand(underWay.size());
    part.answered();
    underWay.remove(operation);
    changes -= isChange(operation) ? 1 : 0;
    removeIdle(operation);
    forgetIfNewest(operation);
    Operation oldest = underWay.peek();
    boolean first = oldest == null || oldest.id > operation.id;
    if (!first && isChange(operation) && operation.mayHaveHappened()) {
      lostOrderBelow = Math.max(lostOrderBelow, operation.id);
      orderInDoubt = true;
    }
  }

  /** The queue is empty and will not be used any more. */
  void close() {
    part.close();
  }

  /** Whether the client sent other requests after this one. */
  boolean hasLater(Operation operation) {
    return underWay.getLast() != operation;
  }

  /** Keeps the counts up to date when a request is about to enter another phase. */
  void entersPhase(Operation operation, Operation.Phase to) {
    if (to == Operation.Phase.HELD || to == Operation.Phase.WAITING) {
      if (idle.put(operation.id, operation) == null) {
        idleChanges += isChange(operation) ? 1 : 0;
        forgetIfNewest(operation);
      }
      if (!operation.isIdle()) {
        part.end();
      }
    } else if (operation.isIdle()) {
      part.begin();
      Operation before = newestBegunChange();
      removeIdle(operation);
      askedAgain |= !isChange(operation) && operation.attempt() > 0;
      operation.beginsAttempt(++begins, before);
      newestBegun = isChange(operation) ? operation : newestBegun;
    }
  }

  private void removeIdle(Operation operation) {
    if (!idle.isEmpty() && idle.remove(operation.id) != null) {
      idleChanges -= isChange(operation) ? 1 : 0;
    }
  }

  private void forgetIfNewest(Operation operation) {
    if (newestBegun == operation) {
      newestBegun = null;
    }
  }

  /** An attempt failed, and the request will be tried again. */
  void parked() {
    orderInDoubt = true;
  }

  private static boolean isChange(Operation operation) {
    return !operation.request().isRead();
  }

  /** The next request to begin; null if there is none, or if it may not begin yet. */
  public @Nullable Operation next(Raft raft) {
    Map.Entry<Long, Operation> oldest = idle.firstEntry();
    return oldest != null
            && oldest.getValue().phase() == Operation.Phase.HELD
            && admits(oldest.getValue(), raft)
        ? oldest.getValue()
        : null;
  }

  /**
   * Whether the request may begin now. No earlier request may be idle; whatever becomes of the
   * earlier ones, this one must take effect after them; and the {@link FairScheduler} must allow
   * it.
   */
  public boolean admits(Operation operation, Raft raft) {
    if ((!idle.isEmpty() && idle.firstKey() < operation.id) || !part.admits()) {
      return false;
    }
    Operation before = newestBegunChange();
    if (before != null && before.id > operation.id) {
      // This change was turned away, and a later one has begun. It waits until it is known whether
      // that one was turned away, too.
      return false;
    }
    if (raft.role() == Role.LEADER) {
      return before == null
          || before.phase() == Operation.Phase.ASKED
          || (before.phase() == Operation.Phase.APPENDED && before.term() == raft.term());
    }
    if (!isChange(operation)) {
      return before == null;
    }
    int begunReads = underWay.size() - changes - (idle.size() - idleChanges);
    return begunReads == 0
        && (before == null
            || before.phase() == Operation.Phase.TO_FORWARD
            || (before.phase() == Operation.Phase.FORWARDED
                && before.forwardedTo() == raft.leaderId()));
  }

  /**
   * The newest change that has begun; null if there is none. The changes before it have begun, too,
   * at the same node.
   */
  private @Nullable Operation newestBegunChange() {
    if (newestBegun == null && changes > idleChanges) {
      Iterator<Operation> newestFirst = underWay.descendingIterator();
      while (newestBegun == null && newestFirst.hasNext()) {
        Operation each = newestFirst.next();
        newestBegun = isChange(each) && !each.isIdle() ? each : null;
      }
    }
    return newestBegun;
  }

  /**
   * Whether Raft on this node knows the request: it was proposed, was appended, or has its read
   * index.
   */
  private static boolean isWithRaft(Operation operation) {
    return operation.phase() == Operation.Phase.ASKED
        || operation.phase() == Operation.Phase.APPENDED
        || operation.phase() == Operation.Phase.READABLE;
  }

  /**
   * The reads that may use the read index of this one: the read itself, and earlier reads of this
   * connection that still wait for theirs. At the leader, read indexes come in the order of the
   * reads, so there are no earlier ones.
   */
  public List<Operation> confirmedBy(Operation read, boolean leads) {
    if (leads && !askedAgain) {
      return List.of(read);
    }
    List<Operation> confirmed = new ArrayList<>(1);
    for (Operation each : underWay) {
      if (each.id > read.id) {
        break;
      }
      if (each.phase() == Operation.Phase.ASKED && !isChange(each)) {
        confirmed.add(each);
      }
    }
    return confirmed;
  }

  /**
   * The index that must be applied before this read is answered, so that it sees all that the
   * requests before it changed or saw.
   *
   * @param index the read index
   * @param term the term in which the read index was confirmed
   * @return -1 if the read has to be held, because an earlier change is not in the log of that
   *     term, or an earlier request has not begun
   */
  public long requiredIndex(Operation read, long index, long term) {
    long requiredIndex = Math.max(index, highestRead);
    if (changes > 0 || !idle.isEmpty()) {
      for (Operation before : underWay) {
        if (before == read) {
          break;
        }
        if (before.isIdle()) {
          return -1;
        }
        if (isChange(before)) {
          if (before.phase() != Operation.Phase.APPENDED || before.term() != term) {
            return -1;
          }
          requiredIndex = Math.max(requiredIndex, before.index());
        }
      }
    }
    highestRead = requiredIndex;
    return requiredIndex;
  }

  /**
   * The leader, the term or this node's role changed: entries that were to be applied may never be.
   */
  void leaderChanged() {
    highestRead = 0;
    orderInDoubt = true;
  }

  /** The reads that were sent before this change, the oldest first. */
  public List<Operation> readsBefore(Operation change) {
    Operation oldest = underWay.peek();
    if (changes == underWay.size() || oldest == change) {
      return List.of();
    }
    List<Operation> before = new ArrayList<>();
    for (Operation each : underWay) {
      if (each == change) {
        break;
      }
      if (!isChange(each)) {
        before.add(each);
      }
    }
    return before;
  }

  /**
   * Returns whether {@link #displaced} and {@link #tooEarly} have to be called, and resets that.
   */
  public boolean takeOrderInDoubt() {
    boolean was = orderInDoubt;
    orderInDoubt = false;
    return was;
  }

  /**
   * Requests that can't take effect in their order any more, as the comment of this class
   * describes.
   */
  public List<Operation> displaced() {
    List<Operation> displaced = new ArrayList<>();
    boolean mayBeMade = false;
    boolean uncertain = false;
    long uncertainAttempt = 0;
    Iterator<Operation> newestFirst = underWay.descendingIterator();
    while (newestFirst.hasNext()) {
      Operation each = newestFirst.next();
      if (isChange(each)) {
        boolean turnedAway = each.isIdle() && !each.isLastUncertain();
        if ((each.isIdle() && each.id < lostOrderBelow)
            || (turnedAway && each.attempt() < uncertainAttempt)) {
          displaced.add(each);
        }
        mayBeMade |= each.mayHaveHappened();
        uncertain |= each.mayHaveHappened() && !isWithRaft(each);
        if (each.isIdle() && each.isLastUncertain()) {
          uncertainAttempt = Math.max(uncertainAttempt, each.attempt());
        }
      } else if (uncertain || each.id < lostOrderBelow || (mayBeMade && !isWithRaft(each))) {
        displaced.add(each);
      }
    }
    return displaced;
  }

  /**
   * Reads that have their read index, but must be held again: a change before them is not in the
   * log any more.
   */
  public List<Operation> tooEarly() {
    List<Operation> early = new ArrayList<>();
    boolean open = false;
    for (Operation each : underWay) {
      if (isChange(each)) {
        open |= !isWithRaft(each);
      } else if (open && each.phase() == Operation.Phase.READABLE) {
        early.add(each);
      }
    }
    return early;
  }
}
