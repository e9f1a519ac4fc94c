package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Item;
import org.rale.raft.RaftStatus;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Checks that a LOCAL read shows exactly the state that the node had applied when it answered. It
 * may lag other nodes, but never mixes states or lags the node itself.
 */
final class LocalReads {
  private record Read(Bytes key, @Nullable Item item) {}

  private final ReferenceModel reference;
  private final Coverage coverage;

  /** The reads answered in the current turn. */
  private final List<Read> reads = new ArrayList<>();

  LocalReads(ReferenceModel reference, Coverage coverage) {
    this.reference = reference;
    this.coverage = coverage;
  }

  void answered(Request request, Response response) {
    if (!(request instanceof Request.Get get) || !get.local()) {
      return;
    }
    if (response instanceof Response.Value value) {
      Item item =
          new Item(value.value(), value.revision(), value.createdRevision(), value.version());
      reads.add(new Read(get.key(), item));
    } else if (response instanceof Response.Failed failed
        && failed.code() == ErrorCode.KEY_NOT_FOUND) {
      reads.add(new Read(get.key(), null));
    }
  }

  /**
   * Checks the replies at the end of a turn, during which the node may have applied more entries.
   */
  void look(NodeProcess process, RaftStatus before, RaftStatus status) {
    for (Read read : reads) {
      judge(process, read, before.appliedIndex(), status.appliedIndex());
    }
    reads.clear();
  }

  private void judge(NodeProcess process, Read read, long from, long to) {
    coverage.saw(CoveragePoint.LOCAL_READ);
    for (long index = from; index <= to; index++) {
      if (java.util.Objects.equals(
          ReferenceModel.withoutLease(reference.at(read.key(), index)), read.item())) {
        boolean newest =
            java.util.Objects.equals(
                ReferenceModel.withoutLease(reference.at(read.key(), Long.MAX_VALUE)), read.item());
        if (!newest) {
          coverage.saw(CoveragePoint.STALE_READ);
        }
        return;
      }
    }
    throw new SimFailure(
        "node "
            + process.id()
            + " has applied up to "
            + to
            + " and reads "
            + read.item()
            + " of "
            + read.key().toText()
            + " locally, where stands "
            + reference.at(read.key(), to));
  }
}
