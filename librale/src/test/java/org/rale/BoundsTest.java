package org.rale;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.request.ErrorCode;
import org.rale.request.Request;

final class BoundsTest {
  private static final Bytes KEY = Bytes.utf8("k");

  static List<Request> negative() {
    return List.of(
        new Request.LeaseKeepAlive(-1),
        new Request.LeaseTime(-1),
        new Request.Change(new StoreCommand.LeaseRevoke(Origin.NONE, -1)),
        new Request.Change(new StoreCommand.Put(Origin.NONE, KEY, KEY, -1)),
        new Request.Change(new StoreCommand.CompareAndSet(Origin.NONE, KEY, 1, KEY, -1)),
        new Request.Change(
            new StoreCommand.Txn(
                Origin.NONE, List.of(), List.of(new TxnOp.Put(KEY, KEY, -1)), List.of())));
  }

  @ParameterizedTest
  @MethodSource("negative")
  void S_17_requestWithNegativeLeaseIdIsRejected(Request request) {
    assertThat(Bounds.refuse(request, 1 << 20).code()).isEqualTo(ErrorCode.LEASE_NOT_FOUND);
  }

  @Test
  void S_17_requestWithNegativeRevisionIsRejected() {
    for (StoreCommand command :
        List.of(
            new StoreCommand.Advance(Origin.NONE, -1),
            new StoreCommand.Compact(Origin.NONE, -1),
            new StoreCommand.CompareAndSet(Origin.NONE, KEY, -1, KEY))) {
      assertThat(Bounds.refuse(new Request.Change(command), 1 << 20).code())
          .isEqualTo(ErrorCode.BAD_REQUEST);
    }
  }
}
