package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.request.Response;
import org.rale.wire.LinkCodec;
import org.rale.wire.PeerMessage;

/** The limits of format 5, and long reads. */
final class LargeLimitsTest {
  private static final Bytes KEY = Bytes.utf8("z");
  private static final KeyRange ALL = KeyRange.startingWith(Bytes.utf8("k"));
  private static final Step DELETE_ALL = new Step.Delete(ALL, /* previous= */ false);
  private static final int MIB = 1 << 20;

  private final DStore store = new DStore();
  private long index;

  private Outcome apply(StoreCommand command) throws Exception {
    return store.apply(++index, StoreCodec.encode(command));
  }

  private static StoreCommand nested(Step... steps) {
    return new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(steps)));
  }

  private static Bytes zeros(int length) {
    return Bytes.wrap(new byte[length]);
  }

  private long grantInFormat5() throws Exception {
    StoreCommand grant = new StoreCommand.LeaseGrant(Origin.NONE, StoreLimits.MAX_LEASE_TTL_MS);
    return ((Outcome.LeaseGranted) apply(grant)).lease();
  }

  private void fill(int keys, Bytes value, long lease) throws Exception {
    for (int i = 0; i < keys; i++) {
      apply(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k" + i), value, lease));
    }
  }

  /** Commands at the former limits, or just beyond them. */
  private static List<StoreCommand> commands(int beyond) {
    Bytes value = zeros(MIB + beyond);
    Bytes half = zeros((MIB + 1024 - 2 * (24 + 1)) / 2 + beyond);
    Compare.Relation equal = Compare.Relation.EQUAL;
    Step.Branch compared =
        new Step.Branch(
            List.of(RangeCompare.value(KeyRange.of(KEY), equal, value)), List.of(), List.of());
    return List.of(
        new StoreCommand.Put(Origin.NONE, KEY, value),
        new StoreCommand.Put(Origin.NONE, KEY, value, 7),
        new StoreCommand.CompareAndSet(Origin.NONE, KEY, 3, value),
        new StoreCommand.Txn(
            Origin.NONE, List.of(Compare.value(KEY, equal, value)), List.of(), List.of()),
        new StoreCommand.Txn(
            Origin.NONE, List.of(), List.of(), List.of(new TxnOp.Put(KEY, value, 0))),
        nested(new Step.Put(KEY, 0, value, false)),
        nested(compared),
        nested(new Step.Put(KEY, 0, half, false), new Step.Put(Bytes.utf8("y"), 0, half, false)),
        new StoreCommand.LeaseGrant(Origin.NONE, 86_400_000 + beyond));
  }

  static List<Integer> kinds() {
    return IntStream.range(0, commands(0).size()).boxed().toList();
  }

  @ParameterizedTest
  @MethodSource("kinds")
  void onlyCommandsExceedingOldSizeOrTtlLimitsAreEncodedInFormat5(int kind) throws Exception {
    for (int beyond = 0; beyond <= 1; beyond++) {
      StoreCommand command = commands(beyond).get(kind);
      byte[] encoded = StoreCodec.encode(command).toByteArray();
      assertThat(encoded[0] == StoreCodec.FORMAT_5).isEqualTo(beyond == 1);
      assertThat(StoreCodec.decode(Bytes.wrap(encoded)).equals(command)).isTrue();

      encoded[0] = (byte) (beyond == 1 ? StoreCodec.formatOf(commands(0).get(kind)) : 5);
      assertThatThrownBy(() -> StoreCodec.decode(Bytes.wrap(encoded)))
          .isInstanceOf(MalformedException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {999, 1_000, 1_001, 2_000, 4_321})
  void leaseWithManyKeysSurvivesSnapshotWhateverThePieceSize(int keys) throws Exception {
    long lease = grantInFormat5();
    fill(keys, Bytes.EMPTY, lease);
    apply(new StoreCommand.Put(Origin.NONE, KEY, Bytes.EMPTY, grantInFormat5()));
    for (int pieceBytes : new int[] {1, MIB}) {
      DStore loaded = Images.load(Images.pieces(store.freeze(), pieceBytes), SessionBounds.DEFAULT);
      assertThat(loaded.leases()).isEqualTo(store.leases());
      assertThat(loaded.leaseKeys(lease)).hasSize(keys);
    }
  }

  @Test
  void S_16_largestLeaseFitsIntoPeerMessageAndSnapshotFrames() throws Exception {
    long lease = grantInFormat5();
    Outcome outcome;
    do {
      Bytes key = Bytes.utf8("k".repeat(1_000) + (1_000_000 + index));
      outcome = apply(new StoreCommand.Put(Origin.NONE, key, Bytes.EMPTY, lease));
    } while (outcome instanceof Outcome.Stored);

    assertThat(outcome).isEqualTo(new Outcome.LeaseLimit(lease));
    assertThat(store.size()).isEqualTo(StoreLimits.MAX_LEASE_KEY_BYTES / (2 + 1_007));
    Response time = new Response.LeaseTime(lease, 1_000, 1_000, store.leaseKeys(lease));
    LinkCodec.encode(new PeerMessage.ForwardReply(1, time), new ByteWriter());
    assertThat(Images.pieces(store.freeze(), 128 << 10)).allMatch(piece -> piece.length() < MIB);
  }

  @Test
  void S_20_hugeRangeDeleteIsAllowedOnlyInFormat5AndIfNoLaterStepReadsTheRange() throws Exception {
    fill(120_000, Bytes.EMPTY, 0);
    assertThat(apply(nested(DELETE_ALL))).isEqualTo(Outcome.Refused.TOO_LARGE);
    grantInFormat5();
    assertThat(apply(nested(DELETE_ALL, new Step.Read(ALL, 1, 0))))
        .as("a later step would have to look at all of them")
        .isEqualTo(Outcome.Refused.TOO_LARGE);
    assertThat(apply(nested(DELETE_ALL, new Step.Put(KEY, 0, Bytes.EMPTY, false))))
        .isInstanceOf(Outcome.NestedTxn.class);
    assertThat(store.keys(Bytes.EMPTY, 2)).containsExactly(KEY);
    assertThat(store.past().changes(ALL, index - 1, MIB, 100, false))
        .as("too many to tell")
        .isNull();
    apply(new StoreCommand.Delete(Origin.NONE, KEY));
    assertThat(store.past().changes(KeyRange.ALL, index - 1, MIB, 100, false).list()).hasSize(1);
  }

  @Test
  void S_16_largeLeaseIsRevokedIncrementallyAndHistoryHasAllDeletions() throws Exception {
    long lease = grantInFormat5();
    fill(5_000, Bytes.EMPTY, lease);
    Bytes revoke = StoreCodec.encode(new StoreCommand.LeaseRevoke(Origin.NONE, lease));

    assertThat(store.begin(++index, revoke)).isEqualTo(new Outcome.LeaseEnded(lease, 5_000, index));
    assertThat(store.lease(lease)).isNull();
    assertThat(store.resume(2_000)).isEqualTo(2_000);
    assertThat(store.size()).isEqualTo(3_000);
    assertThat(store.past().changes(ALL, index - 1, 1, 1, false).list()).hasSize(5_000);
    assertThat(store.isUnfinished()).isFalse();
  }

  private List<Integer> read(int times, Step.Extent extent, ReadLimits limits) {
    Step read = new Step.Read(ALL, StoreLimits.MAX_READ_ROWS, 0, extent);
    Outcome outcome = store.read(new Step.Branch(Collections.nCopies(times, read)), limits);
    List<Integer> sizes = new ArrayList<>();
    for (StepResult result : ((Outcome.NestedTxn) outcome).result().results()) {
      sizes.add(((StepResult.Found) result).items().size());
    }
    return sizes;
  }

  @Test
  void S_16_unpagedReadsShareLargerByteLimitAndKeysOnlyReadsIgnoreValueSize() throws Exception {
    fill(200, zeros(100_000), 0);
    ReadLimits limits = ReadLimits.beside(store.heapBytes());
    assertThat(read(1, Step.Extent.PAGE, limits)).containsExactly(167);
    assertThat(read(3, Step.Extent.WHOLE, limits)).containsExactly(200, 9, 0);
    assertThat(read(3, Step.Extent.KEYS, ReadLimits.DEFAULT)).containsExactly(200, 200, 200);
  }

  @Test
  void S_16_unpagedRangeReadsShareRowLimitDerivedFromTableSize() throws Exception {
    fill(110_000, Bytes.EMPTY, 0);
    ReadLimits limits = ReadLimits.beside(150_000 * 1_024);
    assertThat(read(1, Step.Extent.PAGE, limits)).containsExactly(100_000);
    assertThat(read(2, Step.Extent.WHOLE, limits)).containsExactly(110_000, 40_000);
  }

  @Test
  void S_16_keysOnlyReadReturnsCountButNoRowsOnceEarlierReadsUseUpBudget() throws Exception {
    fill(60_000, zeros(300), 0);
    Step.Read whole = new Step.Read(ALL, StoreLimits.MAX_READ_ROWS, 0, Step.Extent.WHOLE);
    Step.Read keys = new Step.Read(ALL, 1, 0, Step.Extent.KEYS);
    Outcome outcome = store.read(new Step.Branch(List.of(whole, whole, keys)));
    assertThat(((Outcome.NestedTxn) outcome).result().results())
        .last()
        .isEqualTo(new StepResult.Found(List.of(), 60_000));
  }
}
