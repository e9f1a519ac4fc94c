package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;

final class ImageTest {
  private static final SessionBounds BOUNDS = new SessionBounds(5, 6, 20);
  private static final int PIECE_BYTES = 300;

  private static DStore store;
  private static List<Bytes> pieces;

  @BeforeAll
  static void fill() throws Exception {
    store = filledStore();
    pieces = Images.pieces(store.freeze(), PIECE_BYTES);
    assertThat(pieces).hasSizeGreaterThan(8);
    assertThat(store.sessions().forgottenThrough()).isPositive();
  }

  private static DStore filledStore() throws Exception {
    DStore filled = new DStore(BOUNDS);
    RandomCommands commands = new RandomCommands(new Random(3), 60, 8);
    NaiveStore model = new NaiveStore(BOUNDS);
    for (long index = 1; index <= 500; index++) {
      StoreCommand command = commands.next(index, model);
      model.apply(index, command);
      filled.apply(index, StoreCodec.encode(command));
    }
    return filled;
  }

  @Test
  void snapshotOfEmptyStoreHasTwoPiecesAndLoadsAsEmptyStore() throws Exception {
    List<Bytes> empty = Images.pieces(new DStore().freeze(), 100);
    assertThat(empty).hasSize(2);
    DStore loaded = Images.load(empty, SessionBounds.DEFAULT);
    assertThat(loaded.size()).isZero();
    assertThat(loaded.appliedIndex()).isZero();
    assertThat(loaded.stateHash()).isEqualTo(new DStore().stateHash());
    loaded.skip(1);
  }

  @Test
  void storeLoadedFromSnapshotAppliesLaterCommandsLikeTheOriginal() throws Exception {
    DStore loaded = Images.load(pieces, BOUNDS);
    DStore original = filledStore();
    RandomCommands commands = new RandomCommands(new Random(4), 60, 8);
    NaiveStore model = new NaiveStore(BOUNDS);
    for (long index = 501; index <= 1_500; index++) {
      Bytes command = StoreCodec.encode(commands.next(index, model));
      assertThat(loaded.apply(index, command)).isEqualTo(original.apply(index, command));
      assertThat(loaded.stateHash()).isEqualTo(original.stateHash());
    }
    assertThat(Images.pieces(loaded.freeze(), 99)).isEqualTo(Images.pieces(original.freeze(), 99));
  }

  @Test
  void S_20_equalStatesReachedByDifferentWritesHaveEqualSnapshotsAndHashes() throws Exception {
    int keys = 3_000;
    DStore straight = new DStore();
    DStore roundabout = new DStore();
    Random random = new Random(5);
    List<Integer> order = new ArrayList<>();
    for (int i = 0; i < keys; i++) {
      order.add(i);
    }
    Collections.shuffle(order, random);
    long index = 0;
    for (int i = 0; i < keys; i++) {
      // What one store has put and deleted again, or reads from an image, the other never saw
      straight.skip(++index);
      roundabout.apply(index, put("passing" + i, random.nextInt(50)));
    }
    for (int i = 0; i < keys; i++) {
      Bytes put = put("key" + order.get(i), 10);
      straight.apply(++index, put);
      roundabout.apply(index, put);
      if (i == keys / 2) {
        roundabout = Images.load(Images.pieces(roundabout.freeze(), 700), SessionBounds.DEFAULT);
      }
    }
    for (int i = 0; i < keys; i++) {
      straight.skip(++index);
      roundabout.apply(
          index,
          StoreCodec.encode(new StoreCommand.Delete(Origin.NONE, Bytes.utf8("passing" + i))));
      assertThat(straight.stateHash() == roundabout.stateHash()).isEqualTo(i == keys - 1);
    }
    assertThat(roundabout.liveBytes()).isEqualTo(straight.liveBytes());
    assertThat(Images.pieces(roundabout.freeze(), 1_000))
        .isEqualTo(Images.pieces(straight.freeze(), 1_000));
  }

  /** Files and peers keep images: this is format 1, with its state hash, byte by byte. */
  @Test
  void snapshotEncodingMatchesGoldenBytes() throws Exception {
    DStore small = new DStore();
    Origin origin = new Origin(0x11, 0x22, 7, 6, false, 1);
    small.apply(3, StoreCodec.encode(new StoreCommand.Put(origin, Bytes.utf8("b"), Bytes.EMPTY)));
    small.apply(
        4, StoreCodec.encode(new StoreCommand.Put(Origin.NONE, Bytes.utf8("a"), Bytes.utf8("v"))));
    ByteWriter head = new ByteWriter().u8(1).u8(1).i32(0).i64(4).i64(0).i32(2).i32(1);
    ByteWriter rows = new ByteWriter().u8(1).u8(2).i32(1);
    rows.u16(1).u8('a').i32(1).u8('v').i64(4).i64(4).i64(1);
    rows.u16(1).u8('b').i32(0).i64(3).i64(3).i64(1);
    ByteWriter sessions = new ByteWriter().u8(1).u8(3).i32(2);
    sessions.i64(0x11).i64(0x22).i64(0).i64(3).i64(6).i32(1);
    sessions.i64(7).u8(1).i64(3).i64(3).i64(1);
    assertThat(Images.pieces(small.freeze(), 1_000))
        .containsExactly(
            head.i64(0x4d3d1b26bc66e710L).toBytes(),
            rows.toBytes(),
            sessions.toBytes(),
            new ByteWriter().u8(1).u8(4).i32(3).toBytes());
  }

  @Test
  void snapshotPiecesStayWithinRequestedSizeUnlessOneItemIsLarger() throws Exception {
    DStore large = new DStore();
    for (int i = 1; i <= 200; i++) {
      large.apply(i, put("key" + i, i % 50 == 0 ? 5_000 : 80));
    }
    List<Bytes> made = Images.pieces(large.freeze(), 1_000);
    assertThat(made.stream().filter(piece -> piece.length() > 1_000)).hasSize(4);
    assertThat(made).allMatch(piece -> piece.length() < 5_100);
    assertThat(made.stream().filter(piece -> piece.length() < 800).count()).isLessThan(12);
    assertThat(Images.pieces(large.freeze(), 1)).hasSize(200 + 2);
    assertThat(Images.load(made, SessionBounds.DEFAULT).stateHash()).isEqualTo(large.stateHash());
    assertThatIllegalArgumentException().isThrownBy(() -> large.freeze().pieces(0));
  }

  @Test
  void pieceIteratorThrowsWhenExhausted() {
    Iterator<Bytes> all = store.freeze().pieces(1 << 20);
    while (all.hasNext()) {
      all.next();
    }
    assertThatThrownBy(all::next).isInstanceOf(NoSuchElementException.class);
  }

  @Test
  void S_17_aMissingDoubledSwappedOrForeignPieceIsRefused() throws Exception {
    for (int i = 0; i < pieces.size(); i++) {
      List<Bytes> missing = new ArrayList<>(pieces);
      missing.remove(i);
      refused(missing);
      refused(pieces.subList(0, i));
      List<Bytes> doubled = new ArrayList<>(pieces);
      doubled.add(i, pieces.get(i));
      refused(doubled);
      for (int j = 0; j < i; j++) {
        List<Bytes> swapped = new ArrayList<>(pieces);
        Collections.swap(swapped, i, j);
        refused(swapped);
      }
    }
    DStore other = Images.load(pieces, BOUNDS);
    Bytes key = other.keys(Bytes.EMPTY, 1).get(0);
    other.apply(501, StoreCodec.encode(new StoreCommand.Put(Origin.NONE, key, Bytes.EMPTY)));
    List<Bytes> mixed = new ArrayList<>(pieces);
    mixed.set(0, Images.pieces(other.freeze(), PIECE_BYTES).get(0));
    refused(mixed);
  }

  /** The pieces are renumbered, so that only their content reveals the damage. */
  @Test
  void S_17_missingDuplicateOrSwappedSnapshotPiecesAreRejectedEvenIfRenumbered() {
    for (int i = 0; i < pieces.size(); i++) {
      List<Bytes> missing = new ArrayList<>(pieces);
      missing.remove(i);
      refused(renumbered(missing));
      List<Bytes> doubled = new ArrayList<>(pieces);
      doubled.add(i, pieces.get(i));
      refused(renumbered(doubled));
      for (int j = 0; j < i; j++) {
        List<Bytes> swapped = new ArrayList<>(pieces);
        Collections.swap(swapped, i, j);
        refused(renumbered(swapped));
      }
    }
  }

  @Test
  void S_17_anImageWithAnyByteChangedCutOrAddedIsRefused() {
    Random random = new Random(6);
    for (int i = 0; i < pieces.size(); i++) {
      Bytes piece = pieces.get(i);
      for (int at = 0; at < piece.length(); at++) {
        byte[] flipped = piece.toByteArray();
        flipped[at] ^= (byte) (random.nextBoolean() ? 1 << random.nextInt(8) : 0xff);
        refused(with(i, Bytes.wrap(flipped)));
        refused(with(i, piece.slice(0, at)));
      }
      refused(with(i, piece.slice(0, piece.length() + 1))); // which appends a zero
    }
  }

  @Test
  void S_17_garbageAfterValidHeaderIsRejected() throws Exception {
    Random random = new Random(7);
    for (int i = 0; i < 50_000; i++) {
      ByteWriter garbage = new ByteWriter().u8(1).u8(2 + random.nextInt(3)).i32(1);
      if (random.nextBoolean()) {
        garbage.u16(1 + random.nextInt(3));
      }
      byte[] noise = new byte[random.nextInt(100)];
      random.nextBytes(noise);
      garbage.raw(noise, 0, noise.length);
      ImageReader loader = new ImageReader(BOUNDS, false);
      loader.add(pieces.get(0));
      assertThatThrownBy(() -> loader.add(garbage.toBytes()))
          .isInstanceOf(MalformedException.class);
    }
  }

  @Test
  void S_17_snapshotHeaderClaimingHugeKeyCountIsRejectedAsMalformed() {
    ByteWriter head = new ByteWriter().u8(1).u8(1).i32(0).i64(9).i64(0);
    Bytes many = head.i32(Integer.MAX_VALUE).i32(5).i64(0).toBytes();
    ByteWriter client = new ByteWriter().u8(1).u8(3).i32(1).i64(1).i64(1).i64(0).i64(1).i64(0);
    refused(List.of(many, client.i32(6).toBytes()));
    refused(List.of(many, new ByteWriter().u8(1).u8(4).i32(1).toBytes()));
  }

  @Test
  void snapshotInNewerFormatIsRejectedWithAdviceToUpdate() {
    byte[] newer = pieces.get(0).toByteArray();
    newer[0] = 7;
    assertThatThrownBy(() -> ImageReader.incremental().add(Bytes.wrap(newer)))
        .isInstanceOf(MalformedException.class)
        .hasMessage(
            "an image in format 7, newer than format 6 of this program:"
                + " update the program on this node");
  }

  @Test
  void aReaderIsUnusableAfterAFailureOrTheEnd() throws Exception {
    ImageReader failed = new ImageReader(BOUNDS, false);
    assertThatThrownBy(() -> failed.add(pieces.get(1))).isInstanceOf(MalformedException.class);
    assertThatThrownBy(() -> failed.add(pieces.get(0))).isInstanceOf(MalformedException.class);
    assertThatThrownBy(failed::finish).isInstanceOf(MalformedException.class);

    ImageReader ended = new ImageReader(BOUNDS, false);
    for (Bytes piece : pieces) {
      ended.add(piece);
    }
    ended.finish();
    assertThatThrownBy(ended::finish).isInstanceOf(IllegalStateException.class);
  }

  private static Bytes put(String key, int valueBytes) {
    return StoreCodec.encode(
        new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), Bytes.wrap(new byte[valueBytes])));
  }

  private static List<Bytes> with(int position, Bytes piece) {
    List<Bytes> changed = new ArrayList<>(pieces);
    changed.set(position, piece);
    return changed;
  }

  private static List<Bytes> renumbered(List<Bytes> made) {
    List<Bytes> numbered = new ArrayList<>();
    for (Bytes piece : made) {
      ByteWriter writer = new ByteWriter().raw(piece);
      writer.setI32(2, numbered.size());
      numbered.add(writer.toBytes());
    }
    return numbered;
  }

  private static void refused(List<Bytes> image) {
    assertThatThrownBy(() -> Images.load(image, BOUNDS)).isInstanceOf(MalformedException.class);
  }

  @Test
  void S_20_readingDoesNotChangeTheStateHash() throws Exception {
    DStore store = new DStore();
    store.apply(1, put("key", 10));
    long hash = store.stateHash();

    assertThat(store.get(Bytes.utf8("key"))).isNotNull();
    assertThat(store.stateHash()).isEqualTo(hash);
  }
}
