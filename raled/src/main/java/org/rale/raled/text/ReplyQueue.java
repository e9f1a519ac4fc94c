package org.rale.raled.text;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.rale.protocol.Form;
import org.rale.protocol.Pieces;
import org.rale.protocol.ReplyRenderer;
import org.rale.raled.limits.ClientLimits;
import org.rale.raled.session.ClientSession;
import org.rale.raled.session.ReplySize;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * The lines of one connection whose replies have not been sent, oldest first. Replies arrive in any
 * order, and leave in the order of the lines. Confined to the connection's event loop.
 */
final class ReplyQueue {
  private final Deque<Entry> entries = new ArrayDeque<>();
  private final ClientSession session;
  private long lineBytes;
  private long countedLineBytes;

  ReplyQueue(ClientSession session) {
    this.session = session;
  }

  /** Adds a line. Its bytes count until its reply is sent, because the reply may repeat them. */
  Entry add(Form form, int bytes) {
    Entry entry = new Entry(form, bytes);
    entries.add(entry);
    lineBytes += bytes;

    return entry;
  }

  /** Brings the session's memory up to date, once for a batch of lines and replies. */
  void countLines() {
    session.requestMemory().add(lineBytes - countedLineBytes);
    countedLineBytes = lineBytes;
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  boolean isFull() {
    return entries.size() >= ClientLimits.MAX_OUTSTANDING
        || lineBytes >= ClientLimits.MAX_OUTSTANDING_BYTES
        || (!entries.isEmpty()
            && (session.requestMemory().isExhausted() || session.replyMemory().isExhausted()));
  }

  /** The reply to the oldest line, or null if it has not arrived. */
  @Nullable Pieces oldest() {
    Entry oldest = entries.peek();
    return oldest == null ? null : oldest.pieces();
  }

  /** Removes the oldest line, whose reply has been written. */
  void remove() {
    Entry oldest = entries.remove();
    lineBytes -= oldest.lineBytes;

    session.replyMemory().add(-oldest.replyBytes);
  }

  /** Answers the watches. All other requests get their own replies. */
  void endWatches(Response.Failed failed) {
    for (Entry entry : entries) {
      Request request = entry.form.request();
      if (request != null && request.awaitsNews()) {
        entry.answer(failed);
      }
    }
  }

  final class Entry {
    private final Form form;
    private final int lineBytes;
    private long replyBytes;
    private @Nullable Response response;
    private @Nullable Pieces pieces;

    private Entry(Form form, int lineBytes) {
      this.form = form;
      this.lineBytes = lineBytes;
    }

    /** Only the first reply counts: a watch may have been ended before the node answers it. */
    void answer(Response reply) {
      if (response == null) {
        response = reply;
        replyBytes = ReplySize.of(reply);
        session.replyMemory().add(replyBytes);
      }
    }

    void answer(byte[] rendered) {
      pieces = Pieces.of(rendered);
      replyBytes = rendered.length;
      session.replyMemory().add(replyBytes);
    }

    private @Nullable Pieces pieces() {
      if (pieces == null && response != null) {
        pieces = ReplyRenderer.pieces(form, response);
      }
      return pieces;
    }
  }
}
