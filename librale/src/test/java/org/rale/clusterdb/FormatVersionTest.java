package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare;
import org.rale.dstore.DStore;
import org.rale.dstore.Item;
import org.rale.dstore.KeyRange;
import org.rale.dstore.LeaseItem;
import org.rale.dstore.Origin;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;

/** Files of every format version that a release wrote are kept, and opened here. */
class FormatVersionTest {
  private static final StoreCommand GRANT = new StoreCommand.LeaseGrant(Origin.NONE, 5_000);
  private static final StoreCommand PUT =
      new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), Bytes.utf8("v"), /* lease= */ 3);
  private static final StoreCommand TXN =
      new StoreCommand.Txn(
          Origin.NONE, List.of(), List.of(new TxnOp.Delete(Bytes.utf8("k"))), List.of());

  private static final long RANDOM_LEASE = 17_592_186_044_459L;
  private static final Bytes K0 = Bytes.utf8("k0");

  private static Entry entry(long index, StoreCommand command) {
    return new Entry(index, 2, new Payload.Command(StoreCodec.encode(command)));
  }

  private static byte[] kept(String name) throws Exception {
    try (InputStream in = FormatVersionTest.class.getResourceAsStream("/clusterdb/" + name)) {
      assertThat(in).as(name).isNotNull();
      return in.readAllBytes();
    }
  }

  private static VirtualStorage holding(byte[] bytes) {
    VirtualStorage storage = new VirtualStorage(new Random(1));
    storage.put(Layout.FILE, bytes);
    return storage;
  }

  private static Recovered open(VirtualStorage storage) throws Exception {
    ClusterDb.Opened opened = ClusterDb.open(storage, Samples.NODE, new Random(2));
    opened.db().close();
    return opened.recovered();
  }

  /** Format 3: leases in the table, transactions and keys on a lease behind it. */
  @Test
  void filesOfFormat3AreOpenedWithTheirLeasesAndTransactions() throws Exception {
    Recovered whole = open(holding(kept("format-3-whole.db")));
    assertThat(whole.identity().clusterId()).isEqualTo(Samples.CLUSTER);
    assertThat(whole.hardState()).isEqualTo(new HardState(2, 8));
    assertThat(whole.snapshot().index()).isEqualTo(4);
    assertThat(whole.store().appliedIndex()).isEqualTo(4);
    assertThat(whole.store().format()).isEqualTo(2);
    assertThat(whole.store().leases()).containsExactly(new LeaseItem(3, 5_000, 1));
    assertThat(whole.store().get(Bytes.utf8("k")).value()).isEqualTo(Bytes.utf8("v"));
    assertThat(whole.entries()).contains(entry(5, TXN));
    Recovered log = open(holding(kept("format-3-log.db")));
    assertThat(log.snapshot().index()).isZero();
    assertThat(log.hardState()).isEqualTo(new HardState(2, 8));
    assertThat(log.entries()).contains(entry(3, GRANT), entry(4, PUT), entry(5, TXN));
  }

  @Test
  void snapshotWithLeaseAndLaterTransactionSurviveReopening() throws Exception {
    VirtualStorage storage = holding(kept("format-3-log.db"));
    ClusterDb.Opened opened = ClusterDb.open(storage, Samples.NODE, new Random(2));
    ClusterDb db = opened.db();
    DStore store = new DStore();
    store.apply(3, StoreCodec.encode(GRANT));
    store.apply(4, StoreCodec.encode(PUT));
    db.perform(new DiskTask.Compact(0, new SnapshotMeta(4, 2, Samples.MEMBERS), store.freeze()));
    while (!db.step()) {
      // Run the compaction to its end.
    }
    Entry entry = entry(5, TXN);
    db.perform(new DiskTask.Write(0, new Batch(null, List.of(entry), 4)));
    db.close();
    assertThat(version(storage)).isEqualTo(3);
    Recovered recovered = open(storage);
    assertThat(recovered.store().leases()).containsExactly(new LeaseItem(3, 5_000, 1));
    assertThat(recovered.store().stateHash()).isEqualTo(store.stateHash());
    assertThat(recovered.entries()).contains(entry);
  }

  private static StoreCommand nested(String value) {
    Bytes key = Bytes.utf8("k");
    return new StoreCommand.NestedTxn(
        Origin.NONE,
        new Step.Branch(
            List.of(
                RangeCompare.number(
                    KeyRange.of(key), RangeCompare.Target.LEASE, Compare.Relation.EQUAL, 3)),
            List.of(
                new Step.Put(key, Step.KEEP_LEASE, Bytes.utf8(value), /* previous= */ true),
                new Step.Read(KeyRange.ALL, 5, 0)),
            List.of(new Step.Delete(KeyRange.startingWith(key), /* previous= */ false))));
  }

  @Test
  void opensFormat3SnapshotFollowedByNestedTransaction() throws Exception {
    Recovered kept = open(holding(kept("table-3.db")));
    assertThat(kept.store().format()).isEqualTo(3);
    assertThat(kept.store().past().oldestRevision()).isEqualTo(6);
    assertThat(kept.store().get(Bytes.utf8("k")))
        .isEqualTo(new Item(Bytes.utf8("w"), 5, 4, 2, /* lease= */ 3));
    assertThat(kept.entries()).contains(entry(7, nested("x")));
  }

  @Test
  void aTableOfFormat4IsOpenedWithItsLeaseIdsAndHistory() throws Exception {
    Recovered kept = open(holding(kept("table-4.db")));
    DStore store = kept.store();
    assertThat(store.format()).isEqualTo(4);
    assertThat(store.stateHash()).isEqualTo(-2513241500722941537L);
    assertThat(store.revision()).isEqualTo(store.appliedIndex()).isEqualTo(8);
    assertThat(store.leases()).containsExactly(new LeaseItem(RANDOM_LEASE, 5_000, 2));
    assertThat(store.get(K0)).isEqualTo(new Item(Bytes.utf8("w"), 7, 5, 2, RANDOM_LEASE));
    assertThat(store.past().changes(KeyRange.of(K0), 4, 1_000, 1_000, false)).isNotNull();
    assertThat(kept.entries()).contains(entry(9, new StoreCommand.LeaseGrant(Origin.NONE, 6_000)));
  }

  @Test
  void aTableOfFormat5IsOpenedWithItsRevisionAndALargeLease() throws Exception {
    Recovered kept = open(holding(kept("table-5.db")));
    DStore store = kept.store();
    assertThat(store.format()).isEqualTo(5);
    assertThat(store.stateHash()).isEqualTo(1997712804539671442L);
    assertThat(store.appliedIndex()).isEqualTo(1_007);
    assertThat(store.revision()).isEqualTo(1_006);
    assertThat(store.leases()).containsExactly(new LeaseItem(RANDOM_LEASE, 172_800_000, 1_001));
    assertThat(kept.entries())
        .contains(entry(1_008, new StoreCommand.LeaseGrant(Origin.NONE, 259_200_000)));
  }

  /**
   * The first release did not sync a new length before it wrote the batch that needed it. A power
   * loss then left this file, which ends inside its last batch.
   */
  @Test
  void S_05_aFileThatTheFirstReleaseLeftWhenThePowerFailedIsOpened() throws Exception {
    Recovered recovered = open(holding(kept("first-release-lost-power.db")));
    assertThat(recovered.cutBytes()).isPositive();
    assertThat(recovered.snapshot().index()).isEqualTo(7);
    assertThat(recovered.store().format()).as("a table without leases").isEqualTo(1);
    assertThat(recovered.entries()).last().extracting(Entry::index).isEqualTo(9L);
  }

  private static int version(VirtualStorage storage) throws Exception {
    return Header.readAnyones(storage.open(Layout.FILE, false), "f", 0).version();
  }
}
