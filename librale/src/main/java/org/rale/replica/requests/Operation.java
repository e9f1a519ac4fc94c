package org.rale.replica.requests;

import org.jspecify.annotations.Nullable;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.request.Request;
import org.rale.request.Response;

/** One request, from its arrival to its answer. */
public final class Operation {
  /** What the request waits for. */
  public enum Phase {
    /** The request is parked until there is a leader, or until its retry delay has passed. */
    WAITING,
    /**
     * Raft was asked to append the request, or for a read index, and has not answered. The request
     * may be in the log already.
     */
    ASKED,
    /** The request is in this leader's log at {@link #index}, and waits to be applied. */
    APPENDED,
    /**
     * Earlier requests of the connection don't let this one begin yet; see {@link ConnectionQueue}.
     */
    HELD,
    /**
     * The request waits in {@link RequestForwarder} until the leader has answered some earlier
     * ones.
     */
    TO_FORWARD,
    /** The request was sent to the leader. */
    FORWARDED,
    /** The read has its read index, and is answered when {@link #index} is applied. */
    READABLE,
    /** The request waits for another leader, or for a change of its keys after {@link #index}. */
    WATCHING,
    /** {@code MembershipCoordinator} or {@code Bootstrap} works on the request. */
    WORKING,
    DONE
  }

  public final long id;
  public final Requester requester;
  long deadline;

  /** About how much memory it takes, in bytes. */
  final long bytes;

  private Request request;
  private Phase phase = Phase.WAITING;
  private long index;
  private long term;
  private int forwardedTo;

  /** The queue of its connection; null: it needs no order. */
  private @Nullable ConnectionQueue queue;

  /** A parked request is not tried before this tick, unless the leader changes. */
  private long notBefore;

  /**
   * For a REMOVE: the incarnation of the member that the client meant; 0: there was no such member.
   */
  private long meantIncarnation;

  /** For an ADD: whether its node was a voter when the request arrived. */
  private boolean wasVoter;

  /**
   * Whether some attempt may have been appended although it has no result. Then no failure is
   * certain (S-15).
   */
  private boolean uncertain;

  private boolean lastUncertain;
  private long attempt;
  private long after;

  Operation(long id, Requester requester, Request request, long deadline) {
    this.id = id;
    this.requester = requester;
    this.request = request;
    this.deadline = deadline;
    this.bytes = request.bytes();
  }

  public Request request() {
    return request;
  }

  public Phase phase() {
    return phase;
  }

  /**
   * The log index of a change; the index that a read waits for; or the index up to which a watch
   * has seen everything.
   */
  public long index() {
    return index;
  }

  /** The term in which a change was appended, or in which a read got its read index. */
  public long term() {
    return term;
  }

  int forwardedTo() {
    return forwardedTo;
  }

  long notBefore() {
    return notBefore;
  }

  void rest(long untilTick) {
    notBefore = untilTick;
  }

  public boolean isDone() {
    return phase == Phase.DONE;
  }

  /** Whether the request may have taken effect, or may still do so, without this node knowing. */
  public boolean mayHaveHappened() {
    return !request.isRead()
        && (uncertain
            || phase == Phase.ASKED
            || phase == Phase.APPENDED
            || phase == Phase.FORWARDED
            || phase == Phase.WORKING);
  }

  /**
   * Whether the leader to which this TRANSFER was forwarded has handed over. To ask the next leader
   * as well would hand leadership over twice.
   *
   * @param wanted the node that is to lead; 0: any
   */
  public boolean isHandedOver(int wanted, int leader) {
    return uncertain
        && forwardedTo != 0
        && leader > 0
        && leader != forwardedTo
        && (wanted == 0 || wanted == leader);
  }

  public void stamp(Origin origin) {
    if (request instanceof Request.Change change) {
      request = change.with(change.command().withOrigin(origin));
    }
  }

  /**
   * Remembers which member a REMOVE means. If the request is tried again and another member has the
   * id by then, that one stays.
   */
  public void setMeantIncarnation(long incarnation) {
    meantIncarnation = incarnation;
  }

  /** Remembers whether the node of an ADD is a voter as the request arrives. */
  public void setWasVoter(boolean voter) {
    wasVoter = voter;
  }

  /**
   * Returns the answer to the whole request, given that to its last attempt. An ADD that is tried
   * again finds the voter that its earlier attempt has made.
   */
  Response outcome(Response last) {
    return uncertain && !wasVoter && last instanceof Response.Added added && added.already()
        ? new Response.Added(added.id(), false, false)
        : last;
  }

  public @Nullable ConnectionQueue queue() {
    return queue;
  }

  /**
   * @param newQueue null: the request has left its queue
   */
  void setQueue(@Nullable ConnectionQueue newQueue) {
    queue = newQueue;
  }

  /** Whether it is held or parked, so that no attempt is under way. */
  boolean isIdle() {
    return phase == Phase.WAITING || phase == Phase.HELD;
  }

  /** Whether its last attempt may have been appended. Valid only while the request is idle. */
  boolean isLastUncertain() {
    return lastUncertain;
  }

  /** The number of its last attempt among all attempts of its queue; 0: there was none. */
  long attempt() {
    return attempt;
  }

  /**
   * The id of the change before it that was under way when its last attempt began; 0: there was
   * none.
   */
  long after() {
    return after;
  }

  /**
   * An attempt begins.
   *
   * @param number the number of the attempt among all attempts of the queue
   * @param before the change of the queue that began last; null: none is still under way
   */
  void beginsAttempt(long number, @Nullable Operation before) {
    attempt = number;
    after = before == null ? 0 : before.id;
  }

  /** Changes the phase. Nothing else may do so, because the queue counts by phase. */
  private void enterPhase(Phase to) {
    if (queue != null) {
      queue.entersPhase(this, to);
    }
    phase = to;
  }

  public void held() {
    enterPhase(Phase.HELD);
  }

  public void asked() {
    enterPhase(Phase.ASKED);
  }

  void appended(long at, long atTerm) {
    enterPhase(Phase.APPENDED);
    index = at;
    term = atTerm;
  }

  void readable(long at, long atTerm) {
    enterPhase(Phase.READABLE);
    index = at;
    term = atTerm;
  }

  void toForward() {
    enterPhase(Phase.TO_FORWARD);
  }

  void forwarded(int to) {
    enterPhase(Phase.FORWARDED);
    forwardedTo = to;
  }

  void watching() {
    enterPhase(Phase.WATCHING);
  }

  /** The watch has seen everything up to this index. */
  void watching(long seen) {
    enterPhase(Phase.WATCHING);
    index = seen;
  }

  public void working() {
    enterPhase(Phase.WORKING);
  }

  /**
   * Makes the request wait for another attempt.
   *
   * @param maybeAppended whether the last attempt may have been appended all the same
   */
  public void waitAgain(boolean maybeAppended) {
    if (isDone()) {
      throw new IllegalStateException("request " + id + " is retried after its reply");
    }
    enterPhase(Phase.WAITING);
    lastUncertain = maybeAppended;
    if (maybeAppended) {
      uncertain = true;
      request = asRetry();
    }
  }

  /**
   * Returns the request in the form that is safe to send after an attempt that may have taken
   * effect.
   */
  private Request asRetry() {
    return switch (request) {
      case Request.Change change -> {
        StoreCommand command = change.command();
        yield change.with(command.withOrigin(command.origin().asRetry()));
      }
      case Request.Remove(int nodeId, long incarnation) ->
          incarnation == 0 ? new Request.Remove(nodeId, meantIncarnation) : request;
      case Request.Add _,
          Request.Move _,
          Request.Transfer _,
          Request.Get _,
          Request.Read _,
          Request.Keys _,
          Request.Leases _,
          Request.LeaseKeepAlive _,
          Request.LeaseTime _,
          Request.Watch _,
          Request.Wait _,
          Request.WatchLeader _,
          Request.Backup _,
          Request.BackupPiece _,
          Request.Ping _,
          Request.Status _,
          Request.ListNodes _,
          Request.Probe _,
          Request.Stop _ ->
          request;
    };
  }

  void done() {
    enterPhase(Phase.DONE);
  }

  public long deadline() {
    return deadline;
  }
}
