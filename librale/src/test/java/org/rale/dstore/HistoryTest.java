package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;

/** What a table remembers of its changes. */
final class HistoryTest {
  private static final int LOOKS = 1_000_000;
  private static final long BYTES = Long.MAX_VALUE;
  private static final int ROOM = 20 * (History.CHANGE_BYTES + 3);

  private static Row row(String key, long revision) {
    return new Row(Bytes.utf8(key).shared(), 0, new byte[] {'v'}, revision, revision, 1, 0);
  }

  private static List<Long> revisions(Changes changes) {
    return changes.list().stream().map(KeyChange::revision).toList();
  }

  private static Changes after(History history, long revision, String prefix) {
    return history.after(
        revision, KeyRange.startingWith(Bytes.utf8(prefix)), 1_000, BYTES, LOOKS, false);
  }

  @Test
  void returnsLaterChangesUnderThePrefixInOrder() {
    History history = new History(BYTES);
    history.put(row("a1", 3), null);
    history.put(row("b1", 4), null);
    history.deleted(7, row("a1", 3));
    history.put(row("a2", 7), null);
    assertThat(revisions(after(history, 0, "a"))).containsExactly(3L, 7L, 7L);
    assertThat(revisions(after(history, 3, "a"))).containsExactly(7L, 7L);
    assertThat(revisions(after(history, 3, ""))).containsExactly(4L, 7L, 7L);
    assertThat(revisions(after(history, 7, ""))).isEmpty();
    assertThat(after(history, 3, "a").list())
        .containsExactly(
            new KeyChange(Bytes.utf8("a1"), 7, null),
            new KeyChange(Bytes.utf8("a2"), 7, row("a2", 7).item()));
  }

  @Test
  void queryWithNoMatchingChangesStillReturnsTheCurrentRevision() {
    History history = new History(BYTES);
    history.put(row("a", 3), null);
    assertThat(after(history, 0, "b")).isEqualTo(new Changes(List.of(), 1_000, true));
  }

  @Test
  void pageOfChangesNeverSplitsARevision() {
    History history = new History(BYTES);
    for (long revision = 1; revision <= 4; revision++) {
      history.put(row("a", revision), null);
      history.put(row("b", revision), null);
      history.put(row("c", revision), null);
    }
    Changes first = history.after(0, KeyRange.ALL, 4, 1, LOOKS, false);
    assertThat(revisions(first)).containsExactly(1L, 1L, 1L);
    assertThat(first.revision()).isEqualTo(1);
    assertThat(first.complete()).isFalse();
    Changes more = history.after(1, KeyRange.ALL, 4, 4 * History.CHANGE_BYTES, LOOKS, false);
    assertThat(revisions(more)).containsExactly(2L, 2L, 2L, 3L, 3L, 3L);
    assertThat(more.revision()).isEqualTo(3);
    assertThat(history.after(3, KeyRange.ALL, 4, 1, LOOKS, false).complete()).isTrue();
  }

  @Test
  void longScanIsSplitIntoResumableParts() {
    History history = new History(BYTES);
    for (long revision = 1; revision <= 100; revision++) {
      history.put(row(revision == 95 ? "b" : "a", revision), null);
    }
    long from = 0;
    int parts = 0;
    List<Long> found = new ArrayList<>();
    boolean complete = false;
    while (!complete) {
      Changes part =
          history.after(from, KeyRange.startingWith(Bytes.utf8("b")), 100, BYTES, 10, false);
      found.addAll(revisions(part));
      from = part.revision();
      complete = part.complete();
      parts++;
    }
    assertThat(found).containsExactly(95L);
    assertThat(from).isEqualTo(100);
    assertThat(parts).isEqualTo(10);
  }

  @Test
  void S_16_sizeLimitEvictsWholeRevisions() {
    History history = new History(ROOM);
    for (long revision = 1; revision <= 50; revision++) {
      history.put(row("a" + revision % 10, revision), null);
      history.put(row("b" + revision % 10, revision), null);
    }
    assertThat(history.floor()).isEqualTo(40);
    assertThat(after(history, 40, "").list()).hasSize(20);
    assertThat(revisions(after(history, 40, "a"))).startsWith(41L).hasSize(10);
  }

  @Test
  void newestRevisionIsKeptWholeEvenIfItExceedsSizeLimit() {
    History history = new History(ROOM);
    history.put(row("a", 1), null);
    for (int i = 0; i < 100; i++) {
      history.put(row("b" + i, 2), null);
    }
    assertThat(history.floor()).isEqualTo(1);
    assertThat(after(history, 1, "").list()).hasSize(100);
  }

  @Test
  void ringBufferMatchesModelAsItWrapsAndGrows() {
    Random random = new Random(1);
    History history = new History(300 * (History.CHANGE_BYTES + 3));
    List<Row> model = new ArrayList<>();
    for (long revision = 1; revision <= 5_000; revision++) {
      for (int i = random.nextInt(4); i > 0; i--) {
        Row row = row("k" + random.nextInt(9), revision);
        history.put(row, null);
        model.add(row);
      }
      if (random.nextInt(20) == 0) {
        long from = history.floor() + random.nextInt(50);
        assertThat(
                revisions(
                    history.after(
                        from,
                        KeyRange.startingWith(Bytes.utf8("k1")),
                        revision,
                        BYTES,
                        LOOKS,
                        false)))
            .isEqualTo(
                model.stream()
                    .filter(
                        row -> row.revision() > from && Bytes.wrap(row.key()).toText().equals("k1"))
                    .map(Row::revision)
                    .toList());
      }
    }
    assertThat(history.floor()).isGreaterThan(4_000);
  }

  @Test
  void changedKeySetReportsWhetherAnyKeyHasGivenPrefix() {
    for (int questions : new int[] {1, 1_000}) {
      byte[][] keys = new byte[][] {key("b/2"), key("a"), key("b/1"), key("d\u00ff")};
      ChangedKeys changed = new ChangedKeys(keys, questions);
      for (String prefix : List.of("", "a", "b", "b/", "b/1", "b/2", "d", "d\u00ff")) {
        assertThat(changed.any(Bytes.utf8(prefix))).as(prefix).isTrue();
      }
      for (String prefix : List.of("A", "aa", "b/0", "b/11", "c", "e")) {
        assertThat(changed.any(Bytes.utf8(prefix))).as(prefix).isFalse();
      }
      assertThat(new ChangedKeys(new byte[0][], questions).any(Bytes.EMPTY)).isFalse();
    }
  }

  private static byte[] key(String text) {
    return Bytes.utf8(text).shared();
  }

  @Test
  void historyOfLoadedTableStartsAtItsSnapshot() throws Exception {
    DStore store = new DStore();
    store.apply(1, put("a"));
    store.apply(2, put("b"));
    DStore loaded = Images.load(Images.pieces(store.freeze(), 500), SessionBounds.DEFAULT);
    assertThat(store.past().historyFloor()).isZero();
    assertThat(loaded.past().historyFloor()).isEqualTo(2);
    assertThat(loaded.past().changes(KeyRange.ALL, 1, 1, 1, false)).isNull();
    loaded.apply(5, put("c"));
    assertThat(revisions(loaded.past().changes(KeyRange.ALL, 2, BYTES, LOOKS, false)))
        .containsExactly(5L);
    assertThat(loaded.past().changes(KeyRange.ALL, 5, BYTES, LOOKS, false).revision()).isEqualTo(5);
  }

  private static Bytes put(String key) {
    return StoreCodec.encode(new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.utf8("v")));
  }

  @Test
  void S_16_rangeDeleteIsDroppedFromHistoryWhenTableExceedsSharedMemoryLimit() throws Exception {
    DStore overfull = new DStore();
    overfull.past().limitHistory(new HistoryLimits(5_000, 5_000, 20_000));
    for (int i = 1; i <= 100; i++) {
      overfull.apply(
          i,
          StoreCodec.encode(
              new StoreCommand.Put(Origin.NONE, Bytes.utf8("k" + i), Bytes.wrap(new byte[1_000]))));
    }
    Step delete = new Step.Delete(KeyRange.startingWith(Bytes.utf8("k")), /* previous= */ false);

    overfull.apply(
        101,
        StoreCodec.encode(
            new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(delete)))));

    assertThat(overfull.past().historyFloor()).isEqualTo(101);
    assertThat(
            overfull
                .past()
                .changes(KeyRange.ALL, 100, Long.MAX_VALUE, 1_000, /* previous= */ false))
        .as("a watcher learns that it has missed changes")
        .isNull();
  }
}
