package org.rale.replica.requests;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.LeaseItem;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Entry;
import org.rale.replica.leases.Announcements;
import org.rale.replica.leases.Deadlines;
import org.rale.replica.leases.LeaseRecovery;
import org.rale.replica.leases.Renewals;
import org.rale.replica.node.Failures;
import org.rale.replica.node.NodeContext;
import org.rale.replica.node.TableFormat;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.LeaseMessage;
import org.rale.wire.PeerMessage;

/**
 * Renews leases, and ends them when their time is up. Only the leader does that.
 *
 * <p>The table knows which leases there are. When each one was last renewed is in the memory of a
 * majority ({@link Renewals}).
 *
 * <p><b>The promise.</b> If a GRANT or KEEPALIVE was answered with OK and nobody revokes the lease
 * (or empties one that ends with its keys), it stays in the table until its holder has counted its
 * ttl from the moment at which it <i>sent</i> that request. This holds if all clocks run at the
 * same rate. If the holder's clock may be slower than a node's by a fraction r, the holder must
 * count only (1 - r) of the ttl. The simulator tries 5 %.
 *
 * <p><b>How it is kept.</b>
 *
 * <ol>
 *   <li><i>One leader.</i> It records a renewal after the request has come, and proposes the entry
 *       that ends the lease one ttl after the last renewal, not before. From then on it refuses to
 *       keep the lease alive, whatever becomes of the entry. So no OK follows the proposal.
 *   <li><i>A former leader</i> answers only when a majority has noted the renewal in its term. A
 *       voter of that majority votes for a higher term only afterwards. So the leader of a later
 *       term was elected after the request was sent, and (3) holds for it.
 *   <li><i>A new leader</i> ends no lease until it has learned the last renewals from a majority.
 *       If it can't, it counts from when the entry that opened its term was applied ({@link
 *       LeaseRecovery}).
 *   <li><i>Entries of former leaders</i> may end a lease. If such an entry is in the new leader's
 *       log, it is applied before that moment, so before the new leader's first OK, and the lease
 *       is gone by then. If it is not in that log, it can't be committed any more once the entry
 *       that opened the term is: every later leader has that entry, and with it the log before it.
 *   <li><i>A GRANT that is sent again</i> is answered with the outcome of the first one. It also
 *       renews the lease, because its holder may count from the last attempt. If the lease has
 *       ended or is about to end, the answer is LEASE_NOT_FOUND.
 *   <li><i>A table below format 4</i> comes from leaders whose renewals nobody has noted, so a new
 *       leader learns nothing from others. It tells them of no renewal until its {@link
 *       TableFormat} is applied. Before that, a leader of release 0.8 could follow and renew leases
 *       unnoted, and a later leader would take the outdated summary for complete.
 * </ol>
 *
 * <p>Ending late is safe. The time of leases does not pass without a leader, nor while the leader
 * is paused, because no holder can renew its lease then.
 *
 * <p>Consensus needs no clock for this: an entry ends the lease, and applying it depends on nothing
 * but the table.
 */
public final class Lessor {
  /** A GRANT or KEEPALIVE that waits for a majority to note its renewal. */
  private record Waiting(Operation operation, long lease) {}

  private record Received(int from, LeaseMessage message) {}

  /** The leader's lease state, which exists once the first entry of its term is applied. */
  private record Tenure(long term, Deadlines deadlines, Announcements announcements) {}

  private final NodeContext context;
  private final Operations operations;
  private final Renewals renewals;

  /** The messages of this turn. */
  private final List<Received> received = new ArrayList<>();

  /** The requests whose renewals are being announced, and those for the next batch. */
  private final List<Waiting> announced = new ArrayList<>();

  private final List<Waiting> next = new ArrayList<>();

  private @Nullable Tenure tenure;
  private long skippedInTerm;

  /** Not null while a new leader collects the renewals of former ones. */
  private @Nullable LeaseRecovery recovery;

  public Lessor(NodeContext context, Operations operations) {
    this.context = context;
    this.operations = operations;
    this.renewals = new Renewals(context.config.tickMs(), context.raft().term());
  }

  /** Proposes {@link StoreCommand.SkipLeaseIds}, once in a term. */
  void skipIds() {
    if (skippedInTerm != context.raft().term() && context.raft().refusal() == null) {
      skippedInTerm = context.raft().term();
      context.proposeOwn(new StoreCommand.SkipLeaseIds(context.random.nextLong() >>> 1));
    }
  }

  /** Takes note of an applied entry, which may be the first one of a term that this node leads. */
  public void applied(Entry entry, @Nullable Outcome outcome) {
    if (outcome instanceof Outcome.LeaseEnded ended) {
      ended(ended.lease());
    }
    if (!context.leads() || entry.term() != context.raft().term()) {
      return;
    }
    Tenure open = open();
    if (open == null) {
      begin();
    } else if (outcome instanceof Outcome.LeaseGranted granted) {
      renewHere(open, granted.lease());
    }
  }

  /** Forgets a lease that has left the table. */
  public void ended(long lease) {
    renewals.ended(lease);
    Tenure open = open();
    if (open != null) {
      open.deadlines().forget(lease);
    }
  }

  private void begin() {
    close();
    Tenure open =
        new Tenure(
            context.raft().term(),
            new Deadlines(context, renewals),
            new Announcements(context, renewals));
    tenure = open;
    recovery = new LeaseRecovery(context, renewals);
    if (context.store().format() < StoreCodec.LEASE_IDS_FORMAT) {
      recovery.giveUp();
      recollected(open);
    }
  }

  private void recollected(Tenure open) {
    recovery = null;
    context.store().leases().forEach(item -> open.deadlines().update(item.id()));
  }

  private void renewHere(Tenure open, long lease) {
    if (open.deadlines().alive(lease) != null) {
      open.announcements().renew(lease);
      open.deadlines().update(lease);
    }
  }

  /**
   * Takes a KEEPALIVE at the leader, and answers it when a majority has noted the renewal.
   *
   * @return false if the lease seems to be gone, which a read index must confirm; see {@link
   *     #keepAlive}
   */
  public boolean renew(Operation operation, long lease) {
    Tenure open = open();
    if (open == null || open.deadlines().alive(lease) == null) {
      return false;
    }
    operation.asked();
    next.add(new Waiting(operation, lease));
    return true;
  }

  /**
   * The answer to a KEEPALIVE whose read index is confirmed and applied; null if it has to begin
   * again, here or at another node.
   *
   * @param confirmedTerm the term in which the read index was confirmed
   */
  @Nullable Response keepAlive(long lease, long confirmedTerm) {
    Tenure open = open();
    if (open == null || confirmedTerm != open.term()) {
      return null;
    }
    return open.deadlines().alive(lease) == null ? Failures.leaseNotFound(lease) : null;
  }

  /**
   * The answer to a question for the time that a lease has left; as for {@link #keepAlive}, but the
   * lease is not renewed.
   */
  @Nullable Response timeLeft(long lease, long confirmedTerm) {
    Tenure open = open();
    if (open == null || confirmedTerm != open.term()) {
      return null;
    }
    LeaseItem item = open.deadlines().alive(lease);
    return item == null
        ? Failures.leaseNotFound(lease)
        : new Response.LeaseTime(
            lease, item.ttlMs(), open.deadlines().leftMs(item), context.store().leaseKeys(lease));
  }

  /**
   * Answers a GRANT whose entry was applied, in the term in which this node appended it. A former
   * leader can't know whether the lease has ended since, so it retries at the new one.
   */
  void granted(Operation operation, long lease) {
    Tenure open = open();
    if (open == null || open.term() != operation.term()) {
      operations.park(operation, true);
    } else {
      next.add(new Waiting(operation, lease));
    }
  }

  private void answer(Tenure open, Waiting waiting) {
    LeaseItem item = open.deadlines().alive(waiting.lease());
    Response response;
    if (item == null) {
      response = Failures.leaseNotFound(waiting.lease());
    } else if (waiting.operation().request() instanceof Request.LeaseKeepAlive) {
      response = new Response.LeaseKept(item.id(), item.ttlMs());
    } else {
      response = new Response.LeaseGranted(item.id(), item.ttlMs());
    }
    operations.answer(waiting.operation(), response);
  }

  /** A client's request to end the lease is in the log. */
  void revoked(long lease) {
    Tenure open = open();
    LeaseItem item = open == null ? null : open.deadlines().alive(lease);
    if (open != null && item != null) {
      open.deadlines().markEnding(item);
    }
  }

  /** Keeps a message for {@link #advance}, because {@link Renewals} takes times only then. */
  public void receive(int from, LeaseMessage message) {
    received.add(new Received(from, message));
  }

  /** A node has linked to this one. It may have restarted, and remember nothing. */
  public void linkUp() {
    if (tenure != null) {
      tenure.announcements().summarizeSoon();
    }
  }

  /** Ends a turn: handles its messages, announces its renewals, and answers what was noted. */
  public void advance() {
    Tenure open = open();
    received.forEach(each -> handle(open, each.from(), each.message()));
    received.clear();
    if (open == null || !context.format.hasFormat5()) {
      return;
    }
    if (recovery != null && recovery.advance()) {
      recollected(open);
    }
    while (open.announcements().advance() && !(announced.isEmpty() && next.isEmpty())) {
      announced.forEach(waiting -> answer(open, waiting));
      announced.clear();
      announceNext(open);
    }
    if (recovery == null) {
      open.announcements().summarize();
    }
  }

  private void handle(@Nullable Tenure open, int from, LeaseMessage message) {
    // After a crash this node would be back in a term that is not on disk yet, and could note
    // renewals of that term's leader although it has reported to a later one.
    if (message.term() != context.raft().term() || message.term() != context.raft().durableTerm()) {
      return;
    }
    if (!context.leads()) {
      renewals
          .hear(message)
          .forEach(answer -> context.out.send(from, new PeerMessage.Leases(answer)));
      return;
    }
    switch (message) {
      case LeaseMessage.Noted noted -> {
        if (open != null) {
          open.announcements().hear(from, noted);
        }
      }
      case LeaseMessage.Report report -> {
        if (recovery != null) {
          recovery.hear(from, report);
        }
      }
      // Only a leader sends these, and this node leads the term.
      case LeaseMessage.Renewed _, LeaseMessage.Summary _, LeaseMessage.Query _ -> {}
    }
  }

  private void announceNext(Tenure open) {
    if (next.isEmpty()) {
      return;
    }
    announced.addAll(next);
    next.clear();
    List<Long> leases =
        announced.stream()
            .map(Waiting::lease)
            .filter(lease -> open.deadlines().alive(lease) != null)
            .distinct()
            .toList();
    open.announcements().begin(leases);
    leases.forEach(open.deadlines()::update);
  }

  public void tick() {
    if (context.raft().leaderId() >= 0) {
      renewals.advance(1);
    }
    Tenure open = open();
    if (open == null) {
      return;
    }
    next.removeIf(waiting -> waiting.operation().isDone());
    // No lease ends while its renewal has to wait.
    if (context.format.hasFormat5()) {
      open.deadlines().expire(lease -> context.proposeOwn(new StoreCommand.LeaseExpire(lease)));
    }
  }

  /**
   * This process was paused. A follower counts a short pause, because its leader went on. After a
   * longer one the next summary corrects it, if there was a leader.
   */
  public void woke(int missedTicks) {
    if (!context.leads() && context.raft().leaderId() >= 0) {
      renewals.advance(Math.min(missedTicks, context.config.ticks(Announcements.SUMMARY_MS)));
    }
  }

  /** How many of the next ticks neither end a lease nor send anything. */
  public long idleTicks() {
    Tenure open = open();
    if (open == null) {
      return Long.MAX_VALUE;
    }
    return recovery != null || !context.format.hasFormat5()
        ? 0
        : Math.min(open.deadlines().idleTicks(), open.announcements().idleTicks());
  }

  /** The leader, the term or this node's role changed. */
  public void leaderChanged() {
    if (open() == null) {
      close();
    }
  }

  /** The present tenure; null if this node does not lead, or has not applied its first entry. */
  private @Nullable Tenure open() {
    return tenure != null && context.leads() && tenure.term() == context.raft().term()
        ? tenure
        : null;
  }

  /** Ends the tenure. The requests that wait are tried again, at the next leader. */
  private void close() {
    announced.addAll(next);
    for (Waiting waiting : announced) {
      if (!waiting.operation().isDone()) {
        operations.park(waiting.operation(), !waiting.operation().request().isRead());
      }
    }
    announced.clear();
    next.clear();
    tenure = null;
    recovery = null;
  }
}
