package org.rale.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.rale.access.Need.Part;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.request.AccessRight.Kind;
import org.rale.request.Request;

/**
 * Tests the rights that each request requires. A new request type fails until it is listed here.
 */
final class NeedTest {
  private static final Bytes K = Bytes.utf8("k");
  private static final Bytes L = Bytes.utf8("l");
  private static final Part READ_K = new Part(Kind.READ, KeyRange.of(K));
  private static final Part WRITE_K = new Part(Kind.WRITE, KeyRange.of(K));
  private static final KeyRange UNDER_K = KeyRange.startingWith(K);

  private static Need keys(Part... parts) {
    return new Need.Keys(List.of(parts));
  }

  private static Request change(StoreCommand command) {
    return new Request.Change(command);
  }

  /** Returns a request of each type, with the permission that it requires. */
  static Map<Request, Need> decided() {
    Map<Request, Need> decided = new LinkedHashMap<>();
    decided.put(new Request.Ping(), new Need.Nothing());
    decided.put(new Request.Status(), new Need.State());
    decided.put(new Request.ListNodes(), new Need.State());
    decided.put(new Request.WatchLeader(), new Need.Login());
    decided.put(new Request.Leases(), new Need.Login());
    decided.put(new Request.LeaseKeepAlive(7), new Need.Login());
    decided.put(new Request.LeaseTime(7), new Need.Login());
    decided.put(new Request.Get(K, true), keys(READ_K));
    decided.put(new Request.Wait(K, 0), keys(READ_K));
    decided.put(new Request.Keys(K, 1), keys(new Part(Kind.READ, UNDER_K)));
    decided.put(new Request.Watch(K), keys(new Part(Kind.READ, UNDER_K)));
    decided.put(
        new Request.Read(new Step.Branch(List.of(new Step.Read(UNDER_K, 1, 0))), false),
        keys(new Part(Kind.READ, UNDER_K)));
    decided.put(new Request.Add(1, "n", "h", 1, 2), new Need.Admin());
    decided.put(new Request.Remove(1), new Need.Admin());
    decided.put(new Request.Move(1, "db1", 7400, 7401), new Need.Admin());
    decided.put(new Request.Transfer(1), new Need.Admin());
    decided.put(new Request.Backup(true), new Need.Admin());
    decided.put(new Request.BackupPiece(1, 0), new Need.Admin());
    KeyRange cluster = KeyRange.startingWith(Bytes.utf8("pg/main/"));
    decided.put(
        new Request.Probe("main"),
        keys(new Part(Kind.READ, cluster), new Part(Kind.WRITE, cluster)));
    decided.put(new Request.Stop(), new Need.Admin());
    decided.put(change(new StoreCommand.Put(Origin.NONE, K, L)), keys(WRITE_K));
    decided.put(change(new StoreCommand.CompareAndSet(Origin.NONE, K, 1, L)), keys(WRITE_K));
    decided.put(change(new StoreCommand.Delete(Origin.NONE, K)), keys(WRITE_K));
    decided.put(change(new StoreCommand.Compact(Origin.NONE, 1)), new Need.Admin());
    decided.put(change(new StoreCommand.LeaseGrant(Origin.NONE, 1000)), new Need.AnyWrite());
    decided.put(change(new StoreCommand.LeaseRevoke(Origin.NONE, 7)), new Need.KeysOfLease(7));
    decided.put(change(new StoreCommand.LeaseExpire(7)), new Need.Admin());
    decided.put(change(new StoreCommand.Advance(Origin.NONE, 0)), new Need.Admin());
    decided.put(change(new StoreCommand.SkipLeaseIds(7)), new Need.Admin());
    decided.put(change(new StoreCommand.AllowLeaseKinds()), new Need.Admin());
    decided.put(
        change(
            new StoreCommand.Txn(
                Origin.NONE,
                List.of(Compare.number(K, Compare.Target.EXISTS, Relation.EQUAL, 1)),
                List.of(new TxnOp.Put(K, L, 0), new TxnOp.Get(L)),
                List.of(new TxnOp.Delete(L)))),
        keys(
            READ_K,
            WRITE_K,
            new Part(Kind.READ, KeyRange.of(L)),
            new Part(Kind.WRITE, KeyRange.of(L))));
    decided.put(
        change(
            new StoreCommand.NestedTxn(
                Origin.NONE,
                new Step.Branch(
                    List.of(RangeCompare.value(UNDER_K, Relation.EQUAL, L)),
                    List.of(new Step.Put(K, 0, L, true)),
                    List.of(
                        new Step.Branch(
                            List.of(
                                new Step.Delete(UNDER_K, false), new Step.Read(UNDER_K, 1, 0))))))),
        keys(
            new Part(Kind.READ, UNDER_K),
            WRITE_K,
            READ_K,
            new Part(Kind.WRITE, UNDER_K),
            new Part(Kind.READ, UNDER_K)));
    return decided;
  }

  @Test
  void eachRequestRequiresTheExpectedRights() {
    decided()
        .forEach((request, need) -> assertThat(Need.of(request)).as("%s", request).isEqualTo(need));
  }

  @Test
  void rightsTableCoversEveryRequestType() {
    assertThat(decided().keySet().stream().map(NeedTest::kind).collect(Collectors.toSet()))
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(
                    kinds(Request.class).filter(kind -> kind != Request.Change.class),
                    kinds(StoreCommand.class))
                .toList());
    assertThat(kinds(Step.class))
        .containsExactlyInAnyOrder(
            Step.Put.class, Step.Delete.class, Step.Read.class, Step.Branch.class);
    assertThat(kinds(TxnOp.class))
        .containsExactlyInAnyOrder(TxnOp.Put.class, TxnOp.Delete.class, TxnOp.Get.class);
  }

  @Test
  void rangeIsNamedInTheSimplestWords() {
    Bytes zeros = Bytes.wrap(new byte[2]);
    assertThat(Need.words(KeyRange.of(K))).isEqualTo("key k");
    assertThat(Need.words(UNDER_K)).isEqualTo("keys that begin with k");
    assertThat(Need.words(KeyRange.ALL)).isEqualTo("all keys");
    assertThat(Need.words(new KeyRange(zeros, null))).isEqualTo("all keys");
    assertThat(Need.words(new KeyRange(K, null))).isEqualTo("keys from k on");
    assertThat(Need.words(new KeyRange(K, Bytes.utf8("p")))).isEqualTo("keys from k and below p");
  }

  private static Class<?> kind(Request request) {
    return request instanceof Request.Change change
        ? change.command().getClass()
        : request.getClass();
  }

  private static Stream<Class<?>> kinds(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(NeedTest::kinds)
        : Stream.of(type);
  }
}
