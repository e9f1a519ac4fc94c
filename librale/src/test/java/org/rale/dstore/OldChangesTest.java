package org.rale.dstore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

/** What a store can tell a watcher whose revision is older than the history. */
final class OldChangesTest {
  private static final HistoryLimits SMALL = new HistoryLimits(4_000, 16_000);
  private static final KeyRange LEADER = key("/service/leader");
  private static final KeyRange SERVICE = prefix("/service/");

  private DStore store = new DStore();

  /** Every change that was made, with what the key had before. */
  private final List<KeyChange> made = new ArrayList<>();

  private int temporaryKeys;

  @BeforeEach
  void limit() {
    store.past().limitHistory(SMALL);
  }

  private static KeyRange key(String key) {
    return KeyRange.of(Bytes.utf8(key));
  }

  private static KeyRange prefix(String prefix) {
    return KeyRange.startingWith(Bytes.utf8(prefix));
  }

  private long apply(StoreCommand command) throws MalformedException {
    long index = store.appliedIndex() + 1;
    store.apply(index, StoreCodec.encode(command));
    made.addAll(store.past().changes(KeyRange.ALL, index - 1, Long.MAX_VALUE, 1_000, true).list());
    return index;
  }

  private long put(String key, String value) throws MalformedException {
    return apply(new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.utf8(value)));
  }

  private long delete(String key) throws MalformedException {
    return apply(new StoreCommand.Delete(Origin.NONE, Bytes.utf8(key)));
  }

  @Test
  void overwriteFloodEvictsOnlyTheHistoryOfFloodedKeys() throws MalformedException {
    store.past().limitHistory(new HistoryLimits(4_000, HistoryLimits.DEFAULT.sparseBytes()));
    put("/jobs/config", "1");
    long before = store.appliedIndex();
    Random random = new Random(1);
    String value = "x".repeat(256);
    for (int i = 1; i <= 30_000; i++) {
      put("/jobs/" + (1_000 + random.nextInt(1_000)), value);
      if (i % 10_000 == 0) {
        put("/jobs/config", "" + i);
      }
    }
    long recent = store.appliedIndex() - 100;
    assertThat(
            store.table().sparseHistory.entries().stream().filter(e -> e.until() > recent).count())
        .as("many rows of the flood are not even collected")
        .isLessThan(70);
    assertThat(store.past().changes(key("/jobs/config"), before, 1 << 20, 1_000, true).list())
        .hasSize(3);
    assertThat(store.past().changes(key("/jobs/1500"), before, 1 << 20, 1_000, false)).isNull();
  }

  @Test
  void S_16_historyQueryIsRefusedIfTooManyKeysInRangeChanged() throws MalformedException {
    long before = put("/other", "");
    for (int i = 0; i <= 10_100; i++) {
      put("/service/" + i, "");
    }
    assertThat(store.past().changes(SERVICE, before, 1_000, 1_000, false)).isNull();
    assertThat(store.past().changes(SERVICE, before + 5_000, 1_000, 1_000, false)).isNotNull();
  }

  /** Overwrites, creates and deletes keys on both sides of the watched ones, many times. */
  private void churn() throws MalformedException {
    for (int i = 0; i < 500; i++) {
      put("/other", "v" + i);
      for (String directory : List.of("/jobs/", "/service.", "/tmp/")) {
        put(directory + temporaryKeys, "x");
        delete(directory + temporaryKeys++);
      }
    }
  }

  private void reload(boolean withHistory) throws MalformedException {
    long hash = store.stateHash();
    store = Images.load(Images.pieces(store.freeze(withHistory), 700), SessionBounds.DEFAULT);
    store.past().limitHistory(SMALL);
    assertThat(store.stateHash()).isEqualTo(hash);
  }

  /** Follows the range to the present, in small answers; null if the revision is too old. */
  private @Nullable List<KeyChange> follow(KeyRange range, long from, boolean previous) {
    List<KeyChange> told = new ArrayList<>();
    long position = from;
    while (position < store.appliedIndex()) {
      Changes changes = store.past().changes(range, position, 300, 10, previous);
      if (changes == null) {
        return null;
      }
      assertThat(changes.revision()).isGreaterThan(position);
      assertThat(changes.complete()).isEqualTo(changes.revision() == store.appliedIndex());
      told.addAll(changes.list());
      position = changes.revision();
    }
    return told;
  }

  private List<KeyChange> madeAfter(KeyRange range, long from, boolean previous) {
    return made.stream()
        .filter(change -> change.revision() > from && range.contains(change.key()))
        .map(each -> previous ? each : new KeyChange(each.key(), each.revision(), each.item()))
        .toList();
  }

  private void assertTold(KeyRange range, long from, int count) {
    assertThat(from).as("a revision before the history").isLessThan(store.past().historyFloor());
    for (boolean previous : List.of(false, true)) {
      assertThat(follow(range, from, previous))
          .isEqualTo(madeAfter(range, from, previous))
          .hasSize(count);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void historyOfQuietKeysSurvivesChurnOnOtherKeys(boolean reloaded) throws Exception {
    put("/service/config", "c");
    long from = put("/service/leader", "pg1");
    churn();
    if (reloaded) {
      reload(true);
    }
    assertTold(LEADER, from, 0);
    assertTold(LEADER, from - 1, 1);
    assertTold(SERVICE, from, 0);
    assertTold(key("/service/absent"), from, 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oldChangesOfQuietKeyAreReturnedInOrder(boolean reloaded) throws Exception {
    put("/service/leader", "pg0");
    long from = put("/service/leader", "pg1");
    churn();
    put("/service/leader", "pg2");
    delete("/service/leader");
    put("/service/brief", "b");
    delete("/service/brief");
    put("/service/leader", "pg3");
    churn();
    if (reloaded) {
      reload(true);
    }
    put("/service/leader", "pg4");
    assertTold(LEADER, from, 4);
    assertTold(SERVICE, from, 6);
  }

  @Test
  void watchFromOldRevisionStillGetsRecentChangesWithLargeValues() throws Exception {
    long from = put("/service/leader", "pg1");
    churn();
    // The sparse history keeps no values of this length.
    put("/service/leader", "x".repeat(1_100));
    put("/service/leader", "y".repeat(1_100));
    put("/service/leader", "pg2");
    assertTold(LEADER, from, 3);
  }

  @Test
  void oldDeletionOfLargeValueIsReturnedOnlyIfPreviousValueIsNotRequested() throws Exception {
    long from = put("/service/leader", "x".repeat(5_000));
    long deleted = delete("/service/leader");
    churn();
    assertThat(follow(LEADER, from, false))
        .containsExactly(new KeyChange(LEADER.from(), deleted, null));
    assertThat(follow(LEADER, from, true)).isNull();
    assertThat(follow(LEADER, from - 1, false)).isNull();
  }

  @Test
  void S_12_oldHistoryOfHeavilyChangedKeyOrPrefixIsUnavailable() throws Exception {
    long from = put("/other", "first");
    churn();
    assertThat(follow(key("/other"), from, false)).isNull();
    assertThat(follow(prefix("/jobs/"), from, false)).isNull();
    assertThat(follow(key("/jobs/300"), from, false)).isNull();
  }

  @Test
  void snapshotWithoutHistoryResumesWatchOnUnchangedKeyButNotPrefixOrAbsentKey() throws Exception {
    long from = put("/service/leader", "pg1");
    put("/other", "1");
    reload(false);
    assertTold(LEADER, from, 0);
    assertThat(follow(SERVICE, from, false)).isNull();
    assertThat(follow(key("/service/absent"), from, false)).isNull();
    reload(true);
    assertThat(follow(SERVICE, from, false)).as("the next image says so too").isNull();
  }

  @Test
  void compactedRevisionIsUnavailableAndItsValuesAreOmittedFromSnapshot() throws Exception {
    long from = put("/service/leader", "secret");
    put("/service/leader", "pg1");
    long compacted = put("/service/leader", "pg2");
    apply(new StoreCommand.Compact(Origin.NONE, compacted));
    churn();
    assertThat(follow(key("/service/absent"), from, false)).isNull();
    assertTold(LEADER, compacted - 1, 1);
    assertThat(Images.pieces(store.freeze(true), 700))
        .noneMatch(piece -> new String(piece.toByteArray(), ISO_8859_1).contains("secret"));
  }

  @Test
  void S_16_historyQueryIsRefusedIfRangeHoldsTooManyKeys() throws Exception {
    for (int i = 1; i <= StoreLimits.MAX_READ_ROWS + 100; i++) {
      store.table().put(i, Bytes.utf8("k" + (1_000_000 + i)), Bytes.EMPTY, 0);
    }
    store.skip(StoreLimits.MAX_READ_ROWS + 100);
    assertThat(store.past().changes(prefix("k"), 0, 1, 1, false)).isNull();
    assertThat(store.past().changes(prefix("k100"), 0, 1, 1, false).list()).hasSize(1);
  }

  @Test
  void S_17_snapshotHistoryWithFutureRevisionIsRejected() throws Exception {
    put("a", "1");
    delete("a");
    List<Bytes> pieces = Images.pieces(store.freeze(true), 700);
    byte[] history = pieces.get(1).toByteArray();
    assertThat(history).startsWith(4, ImageFormat.HISTORY);
    // The last byte of the revision of the deletion
    history[ImageFormat.PIECE_HEADER_BYTES + 8]++;
    pieces.set(1, Bytes.wrap(history));
    assertThatThrownBy(() -> Images.load(pieces, SessionBounds.DEFAULT))
        .isInstanceOf(MalformedException.class)
        .hasMessage("a past change after the applied index");
  }

  @Test
  void S_12_S_16_historyIsCompleteOrRefusedAndItsMemoryIsBounded() throws Exception {
    Random random = new Random(10);
    int told = 0;
    int refused = 0;
    for (int i = 0; i < 6_000; i++) {
      if (random.nextInt(3) == 0) {
        delete(randomKey(random));
      } else {
        put(randomKey(random), "v".repeat(random.nextInt(20) == 0 ? 1_200 : 3));
      }
      if (random.nextInt(1_000) == 0) {
        reload(random.nextInt(3) > 0);
      }
      assertThat(store.table().sparseHistory.entries().stream().mapToLong(PastEntry::bytes).sum())
          .isLessThanOrEqualTo(2 * SMALL.sparseBytes());
      KeyRange range = random.nextBoolean() ? key(randomKey(random)) : prefix(randomKey(random));
      long from = Math.max(0, store.past().historyFloor() - 1 - random.nextInt(400));
      boolean previous = random.nextInt(4) == 0;
      List<KeyChange> changes = follow(range, from, previous);
      if (changes == null) {
        refused++;
      } else {
        assertThat(changes).isEqualTo(madeAfter(range, from, previous));
        told += changes.isEmpty() ? 0 : 1;
      }
    }
    assertThat(told).isGreaterThan(500);
    assertThat(refused).isGreaterThan(500);
  }

  /** Some keys are far more frequent than others, and many are prefixes of others. */
  private static String randomKey(Random random) {
    StringBuilder key = new StringBuilder();
    for (int length = 1 + random.nextInt(5); length > 0; length--) {
      key.append("aaaabbcd\u00ff".charAt(random.nextInt(9)));
    }
    return key.toString();
  }
}
