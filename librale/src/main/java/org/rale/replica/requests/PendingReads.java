package org.rale.replica.requests;

import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Outcome;
import org.rale.dstore.ReadLimits;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Effect;
import org.rale.raft.Input;
import org.rale.replica.node.NodeContext;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Answers reads as soon as this node has applied their read index. Reads with a lower index come
 * first, and then those that came first.
 *
 * <p>One turn answers only so many that it stays short, because heartbeats and elections wait for
 * its end. The next turn goes on (S-16).
 */
public final class PendingReads {
  /** About the memory that an answer takes beside its content. */
  private static final int FIXED_BYTES = 512;

  /** The cost of undoing one change, in bytes of the turn's reply budget. */
  private static final long CHANGE_BYTES = 64;

  private final NodeContext context;
  private final Operations operations;
  private final Lessor leases;
  private final KeyWatches watches;
  private final Backups backups;
  private final ReadLimits readLimits;

  private final PriorityQueue<Operation> readable =
      new PriorityQueue<>((a, b) ->
          a.index() == b.index() ? Long.compare(a.id, b.id) : Long.compare(a.index(), b.index()));

  public PendingReads(
      NodeContext context, Operations operations, Lessor leases, KeyWatches watches) {
    this.context = context;
    this.operations = operations;
    this.leases = leases;
    this.watches = watches;
    this.backups = new Backups(context);
    this.readLimits = ReadLimits.beside(context.config.heap().tableBytes());
  }

  /** Asks Raft for the read index of the read. */
  public void ask(Operation operation) {
    operation.asked();
    context.ask(new Input.Read(operation.id));
  }

  /** Raft has confirmed the read index of a read, here or through the leader. */
  public void confirmed(Effect.ReadReady confirmed) {
    Operation operation = operations.find(confirmed.token());
    if (operation == null || operation.phase() != Operation.Phase.ASKED) {
      return;
    }
    ConnectionQueue queue = operation.queue();
    if (queue == null) {
      ready(operation, confirmed.index(), confirmed.term());
      return;
    }
    for (Operation read : queue.confirmedBy(operation, context.leads())) {
      long requiredIndex = queue.requiredIndex(read, confirmed.index(), confirmed.term());
      if (requiredIndex < 0) {
        read.held();
        operations.markDue(queue);
      } else {
        ready(read, requiredIndex, confirmed.term());
      }
    }
  }

  /**
   * The read may be answered when this index is applied.
   *
   * @param term the term in which the read index was confirmed
   */
  public void ready(Operation operation, long index, long term) {
    operation.readable(index, term);
    readable.add(operation);
  }

  /** Forgets a read that is answered elsewhere or has to start again. */
  public void drop(Operation operation) {
    readable.remove(operation);
  }

  /** Removes and returns the reads that belong to a {@link ConnectionQueue}, the oldest first. */
  public List<Operation> takeOrdered() {
    List<Operation> taken =
        readable.stream()
            .filter(operation -> operation.queue() != null)
            .sorted(Comparator.comparingLong(operation -> operation.id))
            .toList();
    readable.removeIf(operation -> operation.queue() != null);
    return taken;
  }

  /** Answers as many reads as one turn has time for: one, and more as long as they are small. */
  public void serve() {
    long left = context.config.readBytesATurn();
    while (left > 0 && isBehind()) {
      Operation operation = readable.remove();
      if (operation.isDone()) {
        continue;
      }
      if (KeyWatches.takes(operation.request())) {
        left -= FIXED_BYTES;
        watches.enter(operation);
        continue;
      }
      left -= answer(operation);
    }
  }

  /**
   * Answers the read from the table as it is now. All that the read waits for must be applied. The
   * read may stay in {@link #readable}, marked as done.
   *
   * @return about how much memory the answer takes, in bytes
   */
  public long answer(Operation operation) {
    Response response = response(operation);
    if (response == null) {
      operations.park(operation, false);
      return 0;
    }
    operations.answer(operation, response);
    return FIXED_BYTES + Responses.bytes(response) + CHANGE_BYTES * undone(operation.request());
  }

  /**
   * Returns whether this node answers the read from what it has applied, without asking the leader.
   */
  public static boolean isLocal(Request request) {
    return Backups.isLocal(request)
        || (request instanceof Request.Read read && read.local())
        || (request instanceof Request.Get get && get.local());
  }

  /** Returns how many changes had to be undone for the read. */
  private long undone(Request request) {
    if (request instanceof Request.Get get && get.at() != 0) {
      return context.store().past().changesAfter(get.at());
    }
    return request instanceof Request.Read read && read.txn().oldestRead() != 0
        ? context.store().past().changesAfter(read.txn().oldestRead())
        : 0;
  }

  public void tick() {
    backups.tick();
  }

  /** Whether a client fetches a backup, which is dropped if that takes too long. */
  public boolean sendsBackup() {
    return !backups.isEmpty();
  }

  /** Whether some reads could be answered, and wait only for the next turn. */
  public boolean isBehind() {
    return !readable.isEmpty() && readable.peek().index() <= context.raft().appliedIndex();
  }

  /** Returns the answer to the read, or null if another node has to be asked. */
  private @Nullable Response response(Operation operation) {
    return switch (operation.request()) {
      case Request.Get get -> value(get);
      case Request.Read read -> read(read);
      case Request.Change(StoreCommand.Txn txn, _) -> Responses.of(context.store().read(txn));
      case Request.Keys keys -> keys(keys);
      case Request.LeaseKeepAlive(long lease) -> leases.keepAlive(lease, operation.term());
      case Request.LeaseTime(long lease) -> leases.timeLeft(lease, operation.term());
      case Request.Leases _ -> new Response.LeaseList(context.store().leases());
      case Request.Backup _ -> backups.begin();
      case Request.BackupPiece piece -> backups.piece(piece);
      case Request.Change _,
          Request.Watch _,
          Request.Wait _,
          Request.WatchLeader _,
          Request.Add _,
          Request.Remove _,
          Request.Move _,
          Request.Transfer _,
          Request.Ping _,
          Request.Status _,
          Request.ListNodes _,
          Request.Probe _,
          Request.Stop _ ->
          throw new IllegalStateException("not a read: " + operation.request());
    };
  }

  /** The answer to a GET from what this node has applied. */
  public Response value(Request.Get get) {
    if (get.at() != 0) {
      return pastValue(get);
    }
    Item item = context.store().get(get.key());
    return item == null ? Failed.keyNotFound(get.key()) : Response.Value.of(item);
  }

  private Response pastValue(Request.Get get) {
    Step.Read read = new Step.Read(KeyRange.of(get.key()), 1, get.at());
    Outcome outcome = context.store().read(new Step.Branch(List.of(read)));
    if (outcome instanceof Outcome.NestedTxn txn
        && txn.result().results().getFirst() instanceof StepResult.Found found) {
      return found.items().isEmpty()
          ? Failed.keyNotFound(get.key())
          : Response.Value.of(found.items().getFirst().item());
    }
    return Responses.of(get, outcome);
  }

  /** The answer to a READ from what this node has applied. */
  public Response read(Request.Read read) {
    return Responses.of(read, context.store().read(read.txn(), readLimits));
  }

  private Response keys(Request.Keys request) {
    List<Bytes> keys = context.store().keys(request.prefix(), request.limit() + 1);
    boolean truncated = keys.size() > request.limit();
    return new Response.KeyList(
        truncated ? keys.subList(0, request.limit()) : keys,
        truncated,
        context.store().appliedIndex());
  }
}
