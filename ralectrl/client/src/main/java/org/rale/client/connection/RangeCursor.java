package org.rale.client.connection;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.dstore.Item;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreLimits;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Goes through the keys of a range as they were at one revision.
 *
 * <p>One reply usually has them all. Otherwise the rest is read at the revision of the first, from
 * any server. If a busy node has forgotten that revision, the rest is read from the present state.
 * That gives the same keys if none of them has changed, which their revisions and their number
 * prove.
 */
public final class RangeCursor {
  private static final int UNKNOWN = -1;

  private final RangePages pages;
  private final boolean values;
  private final int limit;

  private KeyRange rest;
  private long revision;
  private boolean more;
  private int listed;

  /** How many keys the range had at the revision. */
  private int total = UNKNOWN;

  /** The most keys to ask for at a time. It falls if the node has no memory for so many. */
  private int pageKeys = StoreLimits.MAX_READ_ROWS;

  /** Whether the pages show the present state instead of the revision. */
  private boolean present;

  /** The connection that has last shown the revision. No restore can happen while it lasts. */
  private int confirmedOn = UNKNOWN;

  private int fruitlessPages;
  private @Nullable ListReply page;

  /**
   * @param values whether the values are needed. Elements may have them in any case
   * @param limit the most keys to return: up to {@link Limits#MAX_KEYS}, or Integer.MAX_VALUE
   * @param revision 0 for the latest
   */
  public RangeCursor(RangePages pages, KeyRange range, boolean values, int limit, long revision) {
    this.pages = pages;
    this.rest = range;
    this.values = values;
    this.limit = limit;
    this.revision = revision;
    this.more = !range.isEmpty();
  }

  /** Returns the next key, which is valid until the next call; null after the last one. */
  public @Nullable ListElement next() throws Failure {
    while (page != null || (more && listed < limit)) {
      try {
        ListReply current = page == null ? open() : page;
        if (!current.next()) {
          finish(current);
        } else if (!present || existed(current.element())) {
          listed++;
          return current.element();
        }
      } catch (IOException e) {
        brokeOff(e);
      }
    }
    return null;
  }

  /** Returns the revision of the listing once it has ended; 0 if the range can have no key. */
  public long revision() {
    return revision;
  }

  /** Returns whether the limit has left keys out, once the listing has ended. */
  public boolean isTruncated() {
    return more && listed != total;
  }

  private ListReply open() throws Failure, IOException {
    while (page == null) {
      try {
        page = pages.open(request());
      } catch (Failure e) {
        adaptTo(e);
      }
    }
    if (!present) {
      confirmedOn = pages.connectionNumber();
    } else if (confirmedOn != pages.connectionNumber()) {
      throw forgotten();
    }
    learn(page.head().response(), listed);
    return page;
  }

  private Request request() {
    int most = Math.min(pageKeys, present ? Integer.MAX_VALUE : limit - listed);
    Step.Extent extent = values || present ? Step.Extent.WHOLE : Step.Extent.KEYS;
    Step.Read read = new Step.Read(rest, most, present ? 0 : revision, extent);
    return new Request.Read(new Step.Branch(List.of(read)), /* local= */ false);
  }

  /** Changes the next request so that it may succeed, or throws the failure. */
  private void adaptTo(Failure e) throws Failure {
    // A node also refuses to undo too many changes.
    boolean tooOld =
        e.code() == ErrorCode.REVISION_TOO_OLD || e.code() == ErrorCode.VALUE_TOO_LARGE;
    if (e.code() == ErrorCode.OVERLOADED && pageKeys > 1) {
      pageKeys /= 10;
    } else if (!tooOld || listed == 0) {
      throw e;
    } else if (present || total == UNKNOWN || total > limit) {
      // Only the whole range can be counted.
      throw forgotten();
    } else {
      present = true;
    }
  }

  /** Takes the revision and the number of keys from the first reply that has them. */
  private void learn(Response response, int listedBefore) {
    if (response instanceof Response.NestedTxn read) {
      revision = revision == 0 ? read.revision() : revision;
      total = total == UNKNOWN ? listedBefore + count(read) : total;
    }
  }

  private static int count(Response.NestedTxn read) {
    return ((StepResult.Found) read.result().results().getFirst()).count();
  }

  /** Returns whether a key of the present state was there at the revision. */
  private boolean existed(ListElement element) throws Failure {
    Item item = element.decode().item();
    if (item.createdRevision() > revision) {
      return false;
    }
    if (values && item.revision() > revision) {
      throw forgotten();
    }
    return true;
  }

  private void finish(ListReply ended) throws Failure, IOException {
    Response response = ended.end().response();
    boolean cut = !(response instanceof Response.NestedTxn read) || ended.count() < count(read);
    if (cut && ended.count() == 0) {
      throw new IOException("could not parse the reply: it announces keys, but has none");
    }
    learn(response, listed - ended.count());
    more = cut;
    page = null;
    if (more) {
      continueAfter(ended);
    } else if (present && listed != total) {
      throw forgotten();
    }
  }

  private void continueAfter(ListReply ended) throws Failure {
    Bytes last = ended.element().decode().key();
    if (!rest.contains(last)) {
      // The listing would never end.
      throw Failure.failed(
          "could not parse the reply: it has a key outside the range",
          "Check that the server is raled.");
    }
    rest = new KeyRange(Objects.requireNonNull(KeyRange.of(last).end()), rest.end());
    fruitlessPages = 0;
  }

  private void brokeOff(IOException error) throws Failure {
    String note = pages.abandon(error);
    if (page != null && page.count() > 0) {
      continueAfter(page);
    } else {
      fruitlessPages++;
    }
    page = null;
    present = false;
    if (fruitlessPages > pages.serverCount()) {
      throw Failure.of(
          ExitCode.UNAVAILABLE,
          ErrorCode.NODE_UNREACHABLE,
          "the server's reply broke off",
          List.of(note),
          "Repeat the command. If it fails again, see raled's log on that server.");
    }
  }

  private Failure forgotten() {
    return Failure.of(
        ExitCode.REVISION_MISMATCH,
        ErrorCode.REVISION_TOO_OLD,
        "the server no longer has the keys as of revision " + revision,
        List.of("The keys were changed while they were listed, or the server was restarted."),
        "Repeat the command, or list fewer keys at a time.");
  }
}
