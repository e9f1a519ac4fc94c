package org.rale.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.KeyChange;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;

/** No client sees or writes the users as a key. */
final class UsersKeyTest {
  private static final Bytes KEY = UsersKey.KEY;
  private static final Bytes NEXT = Bytes.wrap(new byte[2]);
  private static final Bytes K = Bytes.utf8("k");
  private static final KeyRange FROM_ZERO = new KeyRange(KEY, null);
  private static final KeyRange FROM_NEXT = new KeyRange(NEXT, null);

  private static Request change(StoreCommand command) {
    return new Request.Change(command);
  }

  private static Request nested(Step... steps) {
    return change(new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(steps))));
  }

  @Test
  void requestsThatNameTheReservedUsersKeyAreRejected() {
    List<Request> naming =
        List.of(
            new Request.Get(KEY, false),
            new Request.Wait(KEY, 0),
            change(new StoreCommand.Put(Origin.NONE, KEY, K)),
            change(new StoreCommand.CompareAndSet(Origin.NONE, KEY, 0, K)),
            change(new StoreCommand.Delete(Origin.NONE, KEY)),
            change(
                new StoreCommand.Txn(
                    Origin.NONE, List.of(), List.of(), List.of(new TxnOp.Get(KEY)))),
            nested(new Step.Put(KEY, 0, K, false)),
            nested(new Step.Branch(List.of(new Step.Delete(KeyRange.of(KEY), false)))),
            new Request.Read(
                new Step.Branch(List.of(new Step.Read(KeyRange.of(KEY), 1, 0))), true));
    assertThat(naming).allSatisfy(request -> assertThat(UsersKey.hide(request)).isNull());
  }

  @Test
  void fullKeyRangeIsNarrowedToExcludeTheUsersKey() {
    assertThat(UsersKey.hide(nested(new Step.Delete(KeyRange.ALL, true))))
        .isEqualTo(nested(new Step.Delete(FROM_NEXT, true)));
    assertThat(
            UsersKey.hide(
                new Request.Read(
                    new Step.Branch(
                        List.of(RangeCompare.value(FROM_ZERO, Relation.EQUAL, K)),
                        List.of(new Step.Read(FROM_ZERO, 1, 0)),
                        List.of()),
                    false)))
        .isEqualTo(
            new Request.Read(
                new Step.Branch(
                    List.of(RangeCompare.value(FROM_NEXT, Relation.EQUAL, K)),
                    List.of(new Step.Read(FROM_NEXT, 1, 0)),
                    List.of()),
                false));
  }

  @Test
  void requestsForOtherKeysAreUnchanged() {
    List<Request> others =
        List.of(
            new Request.Get(K, false),
            new Request.Keys(K, 5),
            change(new StoreCommand.Put(Origin.NONE, NEXT, K)),
            nested(new Step.Put(K, 0, K, false), new Step.Delete(KeyRange.startingWith(K), true)),
            new Request.Status());
    assertThat(others).allSatisfy(request -> assertThat(UsersKey.hide(request)).isSameAs(request));
  }

  @Test
  void keyListingOmitsTheUsersKey() {
    Request.Keys request = new Request.Keys(Bytes.EMPTY, 1);
    assertThat(UsersKey.hide(request)).isEqualTo(new Request.Keys(Bytes.EMPTY, 2));
    assertThat(UsersKey.hide(request, new Response.KeyList(List.of(KEY, K), false, 9)))
        .isEqualTo(new Response.KeyList(List.of(K), false, 9));
    assertThat(UsersKey.hide(request, new Response.KeyList(List.of(K, NEXT), false, 9)))
        .isEqualTo(new Response.KeyList(List.of(K), true, 9));
    Request.Keys most = new Request.Keys(Bytes.EMPTY, Limits.MAX_KEYS);
    assertThat(UsersKey.hide(most)).isSameAs(most);
  }

  @Test
  void watchEventsOmitTheUsersKey() {
    KeyChange own = new KeyChange(KEY, 5, null);
    KeyChange other = new KeyChange(K, 6, null);
    assertThat(
            UsersKey.hide(
                new Request.Watch(Bytes.EMPTY), new Response.Events(List.of(own, other), 6)))
        .isEqualTo(new Response.Events(List.of(other), 6));
  }

  @Test
  void everyTypeOfRequestForOtherKeysIsUnchanged() {
    assertThat(NeedTest.decided().keySet())
        .allSatisfy(request -> assertThat(UsersKey.hide(request)).isSameAs(request));
    Request fromNext = nested(new Step.Delete(FROM_NEXT, false));
    assertThat(UsersKey.hide(fromNext)).isSameAs(fromNext);
  }

  @Test
  void conditionCannotProbeTheUsersKey() {
    Compare flat = Compare.number(KEY, Compare.Target.EXISTS, Relation.EQUAL, 1);
    assertThat(
            UsersKey.hide(
                change(new StoreCommand.Txn(Origin.NONE, List.of(flat), List.of(), List.of()))))
        .isNull();
    assertThat(UsersKey.hide(nested(condition(KeyRange.of(KEY))))).isNull();
    assertThat(UsersKey.hide(nested(condition(FROM_ZERO)))).isEqualTo(nested(condition(FROM_NEXT)));
  }

  private static Step condition(KeyRange range) {
    return new Step.Branch(
        List.of(RangeCompare.value(range, Relation.EQUAL, K)), List.of(), List.of());
  }

  @Test
  void narrowingKeepsTheOtherSteps() {
    Step put = new Step.Put(K, 0, K, false);
    Step delete = new Step.Delete(KeyRange.of(NEXT), false);
    assertThat(
            UsersKey.hide(
                nested(
                    put,
                    delete,
                    new Step.Branch(
                        List.of(), List.of(), List.of(new Step.Read(FROM_ZERO, 1, 0))))))
        .isEqualTo(
            nested(
                put,
                delete,
                new Step.Branch(List.of(), List.of(), List.of(new Step.Read(FROM_NEXT, 1, 0)))));
  }

  @Test
  void replyWithoutTheUsersKeyIsUnchanged() {
    Response events = new Response.Events(List.of(new KeyChange(K, 6, null)), 6);
    assertThat(UsersKey.hide(new Request.Watch(Bytes.EMPTY), events)).isSameAs(events);
  }
}
