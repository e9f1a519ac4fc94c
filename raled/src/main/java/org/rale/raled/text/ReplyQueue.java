package org.rale.raled.text;

import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreCommand;
import org.rale.protocol.Form;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.limits.MemoryBudget;
import org.rale.request.AccessResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * The requests of one connection that are under way, oldest first. Their answers may arrive in any
 * order and on any thread, but are sent in the order of the requests. Confined to the connection's
 * event loop, except for {@link Entry#accept}.
 *
 * <p>An answer is rendered only just before it is sent. Until then it shares its values with the
 * table, and needs no memory of its own as long as the table still has them. Events of a watch may
 * hold values that neither the table nor its history still has. Their memory is bounded by the
 * number of waiting answers and by the size of each.
 */
final class ReplyQueue {
  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private final Listener listener;
  private final MemoryBudget.Share share;
  private final BooleanSupplier loginRequired;

  /** How many requests have no answer yet. */
  private final AtomicInteger unanswered = new AtomicInteger();

  /** The group of the requests that have no answer yet. */
  private Group group = Group.ALONE;

  /**
   * Only requests of one group run at the same time. So a client that pipelines gets the same
   * replies as if it sent its requests one by one.
   */
  private enum Group {
    /** Changes and reads of single keys, which the node keeps in order itself. */
    ORDERED,
    /** Other reads. */
    READ,
    /**
     * Each runs alone: changes of the membership, the end of the node, and pieces of a backup. A
     * piece is a copy, and a connection may have only one in memory. With logins, so does the end
     * of a lease, which reaches the node only after its keys were compared with the user's rights.
     */
    ALONE;

    static Group of(Request request, boolean loginRequired) {
      boolean alone =
          request instanceof Request.Add
              || request instanceof Request.Remove
              || request instanceof Request.Transfer
              || request instanceof Request.Stop
              || request instanceof Request.Backup
              || request instanceof Request.BackupPiece
              || (loginRequired
                  && request instanceof Request.Change change
                  && change.command() instanceof StoreCommand.LeaseRevoke);
      return alone ? ALONE : request.isOrdered() ? ORDERED : READ;
    }
  }

  /** Is told when an answer arrives. */
  interface Listener {
    /**
     * Called once for each request, on any thread.
     *
     * @param request null if it did not begin as one of the node's requests
     * @param lineBytes the length of the request's line
     */
    void answered(@Nullable Request request, int lineBytes);
  }

  /**
   * @param share counts the lines of the requests under way
   */
  ReplyQueue(Listener listener, MemoryBudget.Share share, BooleanSupplier loginRequired) {
    this.loginRequired = loginRequired;
    this.listener = listener;
    this.share = share;
  }

  /** Whether the request may begin now, beside those that have no answer yet. */
  boolean admits(Request request) {
    return unanswered.get() == 0
        || (group != Group.ALONE && group == Group.of(request, loginRequired.getAsBoolean()));
  }

  /** Adds a request that begins, and will be answered later. */
  Entry expect(ParsedLine.Parsed line, int lineBytes) {
    group = Group.of(line.request(), loginRequired.getAsBoolean());
    unanswered.incrementAndGet();
    return add(new Entry(line.form(), line.request(), line.request(), lineBytes));
  }

  /** Whether a request may begin now that must run alone. */
  boolean admitsAlone() {
    return unanswered.get() == 0;
  }

  /**
   * Adds a request that runs alone and has to do with users or logging in.
   *
   * @param line what is carried out in the end
   */
  Entry expectAlone(ParsedLine line, int lineBytes) {
    group = Group.ALONE;
    unanswered.incrementAndGet();
    Request request = line instanceof ParsedLine.Parsed parsed ? parsed.request() : null;
    return add(new Entry(line.form(), request, null, lineBytes));
  }

  /** Adds a reply that is already known. */
  void answer(byte[] reply, int lineBytes) {
    Entry entry = new Entry(null, null, null, lineBytes);
    entry.reply.set(() -> reply);
    add(entry);
  }

  private Entry add(Entry entry) {
    entries.add(entry);
    share.take(entry.lineBytes);
    return entry;
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  boolean isFull() {
    return entries.size() >= ClientLimits.MAX_OUTSTANDING
        || share.held() >= ClientLimits.MAX_OUTSTANDING_BYTES
        || share.exhausted();
  }

  /**
   * Renders the answer of the oldest request, or returns null if it has not arrived. From then on
   * its line no longer counts in the share, because the writer counts the reply instead.
   */
  byte @Nullable [] peek() {
    Entry oldest = entries.peek();
    byte[] rendered = oldest == null ? null : oldest.rendered();
    if (oldest != null && rendered != null) {
      share.take(-oldest.countedBytes);
      oldest.countedBytes = 0;
    }
    return rendered;
  }

  /** Answers the requests that only wait for news. All others get their own answers. */
  void endWatches(Response.Failed failed) {
    for (Entry entry : entries) {
      if (entry.request != null && entry.request.awaitsNews()) {
        entry.accept(failed);
      }
    }
  }

  /** Removes the oldest request, whose answer {@link #peek} has returned. */
  void remove() {
    entries.remove();
  }

  void clear() {
    entries.clear();
    share.take(-share.held());
  }

  final class Entry implements Consumer<Response> {
    /** Null if the reply was known at once. */
    private final @Nullable Form form;

    private final @Nullable Request request;

    /** The request that {@link Listener#answered} gets. */
    private final @Nullable Request counted;

    private final int lineBytes;

    /** How many bytes of the line still count in the share. */
    private int countedBytes;

    /** Renders the answer, once it is there. */
    private final AtomicReference<@Nullable Supplier<byte[]>> reply = new AtomicReference<>();

    private Entry(
        @Nullable Form form, @Nullable Request request, @Nullable Request counted, int lineBytes) {
      this.form = form;
      this.request = request;
      this.counted = counted;
      this.lineBytes = lineBytes;
      this.countedBytes = lineBytes;
    }

    @Override
    public void accept(Response answer) {
      Form asked = form;
      if (asked != null) {
        complete(() -> ReplyRenderer.render(asked, answer));
      }
    }

    void accept(AccessResponse answer) {
      Form asked = form;
      if (asked != null) {
        complete(() -> ReplyRenderer.render(asked, answer));
      }
    }

    void complete(Supplier<byte[]> rendered) {
      // The node's answer and the end of the connection may coincide. Only the first one counts.
      if (reply.compareAndSet(null, rendered)) {
        unanswered.decrementAndGet();
        listener.answered(counted, lineBytes);
      }
    }

    private byte @Nullable [] rendered() {
      Supplier<byte[]> answer = reply.get();
      return answer == null ? null : answer.get();
    }
  }
}
