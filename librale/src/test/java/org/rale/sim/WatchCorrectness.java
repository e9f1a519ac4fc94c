package org.rale.sim;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.dstore.KeyChange;
import org.rale.raft.RaftStatus;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Checks that a WATCH returns every change committed between its start and resume revisions, in
 * order and exactly once. A WAIT must return a state that the key had after the request, and may
 * time out only if the key is unchanged.
 *
 * <p>A watcher that has missed nothing, or that watches {@link QuietKeys}, is never told that its
 * revision is too old, unless that was compacted.
 */
final class WatchCorrectness {
  private record Told(Request request, long appliedBefore, Response response) {}

  private static final Comparator<KeyChange> ORDER =
      Comparator.comparingLong(KeyChange::revision).thenComparing(KeyChange::key);

  private final ReferenceModel reference;
  private final World world;
  private final Coverage coverage;

  /** The replies of the current turn. */
  private final List<Told> told = new ArrayList<>();

  WatchCorrectness(ReferenceModel reference, World world) {
    this.reference = reference;
    this.world = world;
    this.coverage = world.coverage;
  }

  void answered(Request request, long appliedBefore, Response response) {
    if (request instanceof Request.Watch || request instanceof Request.Wait) {
      told.add(new Told(request, appliedBefore, response));
    }
  }

  /**
   * Checks the replies at the end of a turn, during which the node may have applied more entries.
   */
  void look(NodeProcess process, RaftStatus before, RaftStatus status) {
    for (Told each : told) {
      String wrong =
          each.request() instanceof Request.Watch watch
              ? wrong(watch, each, status.appliedIndex())
              : wrong((Request.Wait) each.request(), each, before, status);
      if (wrong != null) {
        throw new SimFailure(
            "node "
                + process.id()
                + ", which has applied up to "
                + status.appliedIndex()
                + ", answers "
                + each.request()
                + " with "
                + each.response()
                + ": "
                + wrong);
      }
    }
    told.clear();
  }

  private @Nullable String wrong(Request.Watch watch, Told each, long applied) {
    if (!(each.response() instanceof Response.Events events)) {
      return each.response() instanceof Response.Failed failed
              && failed.code() == ErrorCode.REVISION_TOO_OLD
          ? wrong(watch, failed, applied)
          : null;
    }
    long from = watch.from() < 0 ? events.revision() : watch.from();
    if (events.revision() < (watch.from() < 0 ? each.appliedBefore() : from)) {
      return "the revision goes back";
    }
    if (events.revision() > Math.max(applied, from)) {
      return "that is ahead of the node";
    }
    List<KeyChange> right = reference.changes(watch.prefix(), from, events.revision());
    List<KeyChange> sorted = new ArrayList<>(events.changes());
    sorted.sort(ORDER);
    right.sort(ORDER);
    if (!sorted.equals(right)) {
      return "there were " + right;
    }
    for (int i = 1; i < sorted.size(); i++) {
      if (events.changes().get(i).revision() < events.changes().get(i - 1).revision()) {
        return "they are not in order";
      }
    }
    events.changes().forEach(change -> coverage.saw(CoveragePoint.WATCHED));
    if (watch.prefix().startsWith(QuietKeys.PREFIX)) {
      events.changes().forEach(change -> coverage.saw(CoveragePoint.QUIET_WATCHED));
    }
    if (right.stream().mapToLong(KeyChange::revision).distinct().count() > 1) {
      coverage.saw(CoveragePoint.WATCHED_SEVERAL);
    }
    return null;
  }

  /**
   * Simulated clients are never ahead of the cluster, so the node must have dropped the history.
   */
  private @Nullable String wrong(Request.Watch watch, Response.Failed tooOld, long applied) {
    if (watch.from() < 0) {
      return "it asked for no revision";
    }
    coverage.saw(CoveragePoint.WATCH_TOO_OLD);
    if (tooOld.revision() <= watch.from() || tooOld.revision() > applied) {
      return "that is remembered, or was not reached";
    }
    if (watch.from() < reference.compacted() - 1) {
      return null;
    }
    if (watch.prefix().startsWith(QuietKeys.PREFIX)) {
      return "its keys are quiet, and nobody compacted";
    }
    // A node may merge the deletions of neighboring keys, but only if their first byte is equal.
    Bytes neighbours = watch.prefix().slice(0, Math.min(1, watch.prefix().length()));
    return reference.changes(neighbours, watch.from(), applied).isEmpty()
        ? "it has lost nothing, and nobody compacted"
        : null;
  }

  private @Nullable String wrong(
      Request.Wait wait, Told each, RaftStatus before, RaftStatus status) {
    long applied = status.appliedIndex();
    if (each.response() instanceof Response.Value value) {
      coverage.saw(CoveragePoint.AWAITED);
      Item item =
          new Item(value.value(), value.revision(), value.createdRevision(), value.version());
      long since = Math.max(each.appliedBefore(), value.revision());
      return value.revision() > wait.revision()
              && value.revision() <= applied
              && item.equals(ReferenceModel.withoutLease(reference.at(wait.key(), since)))
          ? null
          : "at " + since + " it was " + reference.at(wait.key(), since);
    }
    if (!(each.response() instanceof Response.Failed failed)) {
      return "that is no answer";
    }
    if (failed.code() == ErrorCode.REVISION_TOO_OLD) {
      return "nobody is ahead of the cluster";
    }
    if (failed.code() == ErrorCode.KEY_NOT_FOUND) {
      return wait.revision() > 0 && was(wait, null, each.appliedBefore(), applied)
          ? null
          : "it was there all the time";
    }
    boolean inVain = isInVain(failed);
    if (inVain) {
      coverage.saw(CoveragePoint.AWAITED_IN_VAIN);
    }
    return inVain && !idle(wait, before.appliedIndex(), applied)
        ? "it was " + reference.at(wait.key(), applied)
        : null;
  }

  /** Tells a WAIT's "no change" from the other failures with the code TIMEOUT. */
  static boolean isInVain(Response.Failed failed) {
    return failed.message().startsWith("there is no key ")
        || failed.message().contains(" has not changed since revision ");
  }

  private boolean was(Request.Wait wait, @Nullable Item item, long from, long to) {
    for (long index = from; index <= to; index++) {
      if (Objects.equals(reference.at(wait.key(), index), item)) {
        return true;
      }
    }
    return false;
  }

  /** Whether there was nothing to report at some point in the turn. */
  private boolean idle(Request.Wait wait, long from, long to) {
    for (long index = from; index <= to; index++) {
      Item item = reference.at(wait.key(), index);
      if (item == null ? wait.revision() == 0 : item.revision() <= wait.revision()) {
        return true;
      }
    }
    return false;
  }
}
