package org.rale.dstore;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;

/** Compares the store with {@link NaiveStore} over long random histories. */
@Tag("slow")
final class DStoreModelTest {
  private static final int SEEDS = 25;
  private static final int STEPS = 4_000;

  @ParameterizedTest(name = "{0} keys")
  @ValueSource(ints = {20, 700, 20_000})
  void S_15_S_20_storeMatchesReferenceModel(int keys) throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      run(new Random(seed), keys, /* all= */ false);
    }
  }

  @ParameterizedTest(name = "{0} keys")
  @ValueSource(ints = {20, 700})
  void S_15_S_20_storeMatchesReferenceModelWithTransactionsAndLeases(int keys) throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      run(new Random(seed), keys, /* all= */ true);
    }
  }

  private static void run(Random random, int keys, boolean all) throws Exception {
    SessionBounds bounds =
        new SessionBounds(2 + random.nextInt(12), 2 + random.nextInt(20), 25 + random.nextInt(60));
    NaiveStore model = new NaiveStore(bounds);
    DStore store = new DStore(bounds);
    RandomCommands commands = new RandomCommands(random, keys, 16, all);
    List<Frozen> frozen = new ArrayList<>();
    List<KeyChange> changes = new ArrayList<>();
    NavigableMap<Long, SortedMap<Bytes, Item>> past = new TreeMap<>();
    long index = 0;
    for (int step = 0; step < STEPS; step++) {
      index += 1 + (random.nextInt(6) == 0 ? random.nextInt(3) : 0);
      if (random.nextInt(30) == 0) {
        store.skip(index);
        model.skip(index);
        continue;
      }
      StoreCommand command = commands.next(index, model);
      // What is left of a deletion is completed by whatever looks at the store next.
      Outcome outcome = store.begin(index, StoreCodec.encode(command));
      store.resume(step % 3);
      if (outcome instanceof Outcome.Applied applied
          && command instanceof StoreCommand.NestedTxn nested) {
        outcome = store.recall(nested, applied);
      }
      Outcome right = model.apply(index, command);
      assertThat(store.revision()).as("step %s, %s", step, command).isEqualTo(model.revision());
      assertThat(outcome)
          .as("step %s, %s", step, command)
          .isEqualTo(outcome instanceof Outcome.Applied ? right.remembered() : right);
      if (outcome instanceof Outcome.Applied applied && command instanceof StoreCommand.NestedTxn) {
        assertThat(store.past().historyFloor()).isGreaterThanOrEqualTo(applied.revision());
      }
      if (all && step % 20 == 0) {
        past.put(index, new TreeMap<>(model.items));
        readPast(store, past, commands, random);
      }
      for (Bytes key : model.changed()) {
        assertThat(store.get(key)).isEqualTo(model.items.get(key));
        assertThat(store.leaseOf(key)).isEqualTo(model.leaseOf.getOrDefault(key, 0L));
        changes.add(new KeyChange(key, index, model.items.get(key)));
      }
      if (random.nextInt(400) == 0) {
        compare(store, model, commands, random);
        compare(store, changes, commands.key(), index - random.nextInt(500));
        frozen.add(new Frozen(store.freeze(), new TreeMap<>(model.items), store.stateHash()));
      }
      if (random.nextInt(1_000) == 0) {
        store = reload(store, bounds);
      }
    }
    compare(store, model, commands, random);
    for (Frozen image : frozen) {
      image.check(bounds);
    }
  }

  private static void readPast(
      DStore store,
      NavigableMap<Long, SortedMap<Bytes, Item>> past,
      RandomCommands commands,
      Random random) {
    long at = past.lastKey() - random.nextInt(300);
    var state = past.floorEntry(at);
    if (state != null) {
      Step.Read read = new Step.Read(commands.range(), random.nextInt(30), state.getKey());
      Outcome outcome = store.read(new Step.Branch(List.of(read)));
      if (state.getKey() < store.past().oldestRevision()) {
        assertThat(outcome)
            .isEqualTo(new Outcome.UnknownRevision(state.getKey(), store.past().oldestRevision()));
      } else {
        StepResult found = NaiveStore.read(read, state.getValue());
        assertThat(outcome)
            .isEqualTo(
                new Outcome.NestedTxn(
                    store.appliedIndex(), new StepResult.Branch(true, List.of(found))));
      }
    }
  }

  private static void compare(
      DStore store, NaiveStore model, RandomCommands commands, Random random) {
    assertThat(store.appliedIndex()).isEqualTo(model.appliedIndex);
    store.resume(Integer.MAX_VALUE);
    assertThat(store.size()).isEqualTo(model.items.size());
    model.items.forEach((key, item) -> assertThat(store.get(key)).isEqualTo(item));
    assertThat(store.keys(Bytes.EMPTY, Integer.MAX_VALUE))
        .containsExactlyElementsOf(model.items.keySet());
    for (int i = 0; i < 20; i++) {
      Bytes key = commands.key();
      Bytes prefix = key.slice(0, random.nextInt(key.length() + 1));
      int limit = random.nextInt(30);
      assertThat(store.keys(prefix, limit)).isEqualTo(model.keys(prefix, limit));
    }
    assertThat(store.leases())
        .isEqualTo(
            model.leases.entrySet().stream()
                .map(lease ->
                    new LeaseItem(
                        lease.getKey(), lease.getValue(), model.keysOf(lease.getKey()).size()))
                .toList());
    assertThat(store.liveBytes()).isEqualTo(liveBytes(model));
    assertThat(store.sessions().size()).isEqualTo(model.clients.size());
    assertThat(store.sessions().forgottenThrough()).isEqualTo(model.forgottenThrough);
  }

  /** Changes of the same revision may be in any order. */
  private static void compare(DStore store, List<KeyChange> all, Bytes key, long revision) {
    long from = Math.max(revision, store.past().historyFloor());
    assertThat(
            store
                .past()
                .changes(KeyRange.startingWith(key), from, Long.MAX_VALUE, Integer.MAX_VALUE, false)
                .list())
        .isEqualTo(
            all.stream()
                .filter(change -> change.revision() > from && change.key().startsWith(key))
                .sorted(Comparator.comparingLong(KeyChange::revision))
                .toList());
    Changes every =
        store.past().changes(KeyRange.ALL, from, Long.MAX_VALUE, Integer.MAX_VALUE, false);
    assertThat(every.list())
        .containsExactlyInAnyOrderElementsOf(
            all.stream().filter(change -> change.revision() > from).toList());
    assertThat(every.list()).isSortedAccordingTo(Comparator.comparingLong(KeyChange::revision));
  }

  private static long liveBytes(NaiveStore model) {
    long bytes = 0;
    for (var entry : model.items.entrySet()) {
      bytes += entry.getKey().length() + entry.getValue().value().length() + 30;
    }
    for (long lease : model.leases()) {
      bytes += 20 + model.keysOf(lease).stream().mapToInt(key -> 2 + key.length()).sum();
    }
    for (NaiveStore.Client client : model.clients.values()) {
      bytes += 44;
      for (Outcome outcome : client.window.values()) {
        bytes +=
            8
                + SingleOutcomes.encode(outcome.remembered()).length()
                - 1; // its version is not in an image
      }
    }
    return bytes;
  }

  private static DStore reload(DStore store, SessionBounds bounds) throws Exception {
    DStore loaded = Images.load(Images.pieces(store.freeze(), 500), bounds);
    assertThat(loaded.stateHash()).isEqualTo(store.stateHash());
    assertThat(loaded.revision())
        .isEqualTo(store.revision())
        .isEqualTo(loaded.past().oldestRevision());
    assertThat(loaded.liveBytes()).isEqualTo(store.liveBytes());
    assertThat(Images.pieces(loaded.freeze(), 500)).isEqualTo(Images.pieces(store.freeze(), 500));
    return loaded;
  }

  private record Frozen(FrozenStore image, TreeMap<Bytes, Item> items, long stateHash) {
    void check(SessionBounds bounds) throws Exception {
      DStore loaded = Images.load(Images.pieces(image, 3_000), bounds);
      assertThat(loaded.appliedIndex()).isEqualTo(image.index());
      assertThat(loaded.stateHash()).isEqualTo(stateHash).isEqualTo(image.stateHash());
      assertThat(loaded.size()).isEqualTo(items.size()).isEqualTo(image.size());
      assertThat(loaded.keys(Bytes.EMPTY, Integer.MAX_VALUE))
          .containsExactlyElementsOf(items.keySet());
      items.forEach((key, item) -> assertThat(loaded.get(key)).isEqualTo(item));
    }
  }
}
