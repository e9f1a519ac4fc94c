package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

final class LeaseKindsTest {
  private static final Bytes A = Bytes.utf8("a");
  private static final Bytes B = Bytes.utf8("b");

  private DStore store = new DStore();

  private Outcome apply(StoreCommand command) throws MalformedException {
    return store.apply(store.appliedIndex() + 1, StoreCodec.encode(command));
  }

  private Outcome tryGrant(LeaseKind kind) throws MalformedException {
    return apply(new StoreCommand.LeaseGrant(Origin.NONE, 5_001, kind));
  }

  private long grant(LeaseKind kind, Bytes... keys) throws MalformedException {
    long lease = ((Outcome.LeaseGranted) tryGrant(kind)).lease();
    for (Bytes key : keys) {
      apply(new StoreCommand.Put(Origin.NONE, key, key, lease));
    }
    return lease;
  }

  private void reload() throws MalformedException {
    store = Images.load(Images.pieces(store.freeze(), 1_000), SessionBounds.DEFAULT);
  }

  private static StoreCommand txn(TxnOp... steps) {
    return new StoreCommand.Txn(Origin.NONE, List.of(), List.of(steps), List.of());
  }

  private static StoreCommand nested(Step... steps) {
    return new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(steps)));
  }

  static Stream<StoreCommand> removalsOfA() {
    return Stream.of(
        new StoreCommand.Delete(Origin.NONE, A),
        new StoreCommand.Put(Origin.NONE, A, B),
        new StoreCommand.CompareAndSet(Origin.NONE, A, 2, B),
        txn(new TxnOp.Delete(A)),
        nested(new Step.Delete(KeyRange.ALL, false)),
        nested(new Step.Put(A, 0, B, false)));
  }

  @ParameterizedTest
  @MethodSource("removalsOfA")
  void leaseEndsWithItsLastKeyAlsoAfterASnapshot(StoreCommand removal) throws Exception {
    long lease = grant(LeaseKind.ENDS_WITH_KEYS, A);
    reload();
    apply(removal);
    assertThat(store.leases()).isEmpty();
    assertThat(store.takeEmptiedLeases()).containsExactly(lease);
    assertThat(store.takeEmptiedLeases()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("removalsOfA")
  void otherLeasesOutliveTheirKeys(StoreCommand removal) throws Exception {
    for (LeaseKind kind : List.of(LeaseKind.ORDINARY, LeaseKind.RESERVED)) {
      store = new DStore();
      long lease = grant(kind, A);
      apply(removal);
      assertThat(store.leases()).containsExactly(new LeaseItem(lease, 5_001, 0));
    }
  }

  @Test
  void leaseStaysBeforeItsFirstKeyAndWhileItHasAnother() throws Exception {
    long unused = grant(LeaseKind.ENDS_WITH_KEYS);
    long shared = grant(LeaseKind.ENDS_WITH_KEYS, A, B);
    apply(new StoreCommand.Delete(Origin.NONE, A));
    assertThat(store.leases())
        .containsExactly(new LeaseItem(unused, 5_001, 0), new LeaseItem(shared, 5_001, 1));
  }

  @Test
  void transactionMayReplaceTheOnlyKeyOfALease() throws Exception {
    long lease = grant(LeaseKind.ENDS_WITH_KEYS, A);
    apply(txn(new TxnOp.Delete(A), new TxnOp.Put(B, B, lease)));
    assertThat(store.leaseKeys(lease)).containsExactly(B);

    StoreCommand back =
        nested(new Step.Delete(KeyRange.of(B), false), new Step.Put(A, lease, A, false));
    store.begin(store.appliedIndex() + 1, StoreCodec.encode(back));
    while (store.isUnfinished()) {
      store.resume(1);
    }
    assertThat(store.leaseKeys(lease)).containsExactly(A);
    assertThat(store.takeEmptiedLeases()).isEmpty();
  }

  @Test
  void S_29_reserveAndApplicationsDoNotTakeEachOthersLeases() throws Exception {
    grant(LeaseKind.RESERVED);
    grant(LeaseKind.ENDS_WITH_KEYS);
    for (int i = 1; i < StoreLimits.MAX_LEASES; i++) {
      grant(LeaseKind.ORDINARY);
    }
    assertThat(tryGrant(LeaseKind.ORDINARY)).isEqualTo(new Outcome.LeaseLimit(0));
    assertThat(tryGrant(LeaseKind.ENDS_WITH_KEYS)).isEqualTo(new Outcome.LeaseLimit(0));
    for (int i = 1; i < StoreLimits.MAX_RESERVED_LEASES; i++) {
      grant(LeaseKind.RESERVED);
    }
    reload();
    assertThat(store.unreservedLeaseCount()).isEqualTo(StoreLimits.MAX_LEASES);
    assertThat(tryGrant(LeaseKind.RESERVED)).isEqualTo(new Outcome.LeaseLimit(0));

    apply(new StoreCommand.LeaseExpire(1));
    assertThat(tryGrant(LeaseKind.ORDINARY)).isEqualTo(new Outcome.LeaseLimit(0));
    assertThat(tryGrant(LeaseKind.RESERVED)).isInstanceOf(Outcome.LeaseGranted.class);
  }

  @Test
  void usedUpReserveGivesOrdinaryLeases() throws Exception {
    for (int i = 0; i <= StoreLimits.MAX_RESERVED_LEASES; i++) {
      grant(LeaseKind.RESERVED);
    }
    assertThat(store.unreservedLeaseCount()).isEqualTo(1);
  }

  @Test
  void S_19_kindIsPartOfTheStateHash() throws Exception {
    grant(LeaseKind.RESERVED);
    long reserved = store.stateHash();
    store = new DStore();
    grant(LeaseKind.ENDS_WITH_KEYS);
    assertThat(store.stateHash()).isNotEqualTo(reserved);
  }

  /** Loads the image with the lease of one kind made a lease of another. */
  private void loadWithKind(String from, String to) throws MalformedException {
    String ttl = "00000000001389";
    HexFormat hex = HexFormat.of();
    List<Bytes> pieces =
        Images.pieces(store.freeze(), 1_000).stream()
            .map(piece -> hex.formatHex(piece.shared()).replace(from + ttl, to + ttl))
            .map(piece -> Bytes.wrap(hex.parseHex(piece)))
            .toList();
    Images.load(pieces, SessionBounds.DEFAULT);
  }

  @Test
  void S_17_imageOfAnOlderFormatWithAKindIsRefused() throws Exception {
    grant(LeaseKind.ORDINARY);
    assertThatThrownBy(() -> loadWithKind("00", "02")).hasMessageContaining("a kind of lease");
  }

  @Test
  void S_17_imageWithTooManyLeasesOfOneKindIsRefused() throws Exception {
    grant(LeaseKind.ENDS_WITH_KEYS);
    for (int i = 0; i < StoreLimits.MAX_RESERVED_LEASES; i++) {
      grant(LeaseKind.RESERVED);
    }
    assertThatThrownBy(() -> loadWithKind("01", "02")).hasMessageContaining("too many leases");
  }

  @Test
  void commandsOfFormat6HaveTheseBytes() {
    assertThat(hex(new StoreCommand.AllowLeaseKinds())).isEqualTo("060c00");
    assertThat(hex(new StoreCommand.LeaseGrant(Origin.NONE, 4_096, LeaseKind.ENDS_WITH_KEYS)))
        .isEqualTo("0605000100000000001000");
    assertThat(hex(new StoreCommand.LeaseGrant(Origin.NONE, 4_096, LeaseKind.RESERVED)))
        .isEqualTo("0605000200000000001000");
  }

  private static String hex(StoreCommand command) {
    return HexFormat.of().formatHex(StoreCodec.encode(command).shared());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"0605000300000000001000", "0605000000000000001000", "0205000100000000001000"})
  void unknownKindOrKindInAnotherFormatIsRefused(String bytes) {
    assertThatThrownBy(() -> StoreCodec.decode(Bytes.wrap(HexFormat.of().parseHex(bytes))))
        .isInstanceOf(MalformedException.class);
  }
}
