package org.rale.clusterdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.clusterdb.Samples.CLUSTER;
import static org.rale.clusterdb.Samples.NODE;

import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.dstore.DStore;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.wire.Identity;

/** Which nodes may force a new cluster, and what sets that cluster apart from the old one. */
final class NewClusterRulesTest {
  private static final Member SELF = member(NODE, true);

  private final VirtualStorage storage = new VirtualStorage(new Random(1));

  private static Member member(int id, boolean voter) {
    return new Member(id, "node" + id, "10.0.0." + id, 7400, 7401, 99 + id, voter);
  }

  private Identity join(boolean founder, Member... members) throws Exception {
    ClusterDb.Opened opened = ClusterDb.open(storage, NODE, new Random(2));
    Identity empty = opened.recovered().identity();
    long cluster = founder ? Founding.drawClusterId(empty, new Random(3)) : CLUSTER;
    Entry first = new Entry(1, 1, new Payload.Members(new Membership(List.of(members))));
    try (ClusterDb db = opened.db()) {
      db.perform(new DiskTask.Join(0, cluster, new Batch(new HardState(1, 0), List.of(first), 0)));
    }
    return new Identity(cluster, NODE, empty.incarnation());
  }

  private Identity forced() throws Exception {
    return NewCluster.ofLostMajority(storage, NODE, Opening.WHOLE).identity();
  }

  private void assertIsMajorityByItself() {
    assertThatThrownBy(this::forced).hasMessageContaining("is the only voting member");
  }

  private static NewCluster.Source source(long term, long currentTerm) {
    DStore table = new DStore();
    table.skip(40);
    return new NewCluster.Source(
        new Identity(CLUSTER, NODE, 99), 40, term, currentTerm, Membership.NONE, table);
  }

  @Test
  void onlyVoterHasNoMajorityToLoseEvenBesideLearners() throws Exception {
    join(/* founder= */ true, SELF, member(8, false));
    assertIsMajorityByItself();
  }

  @Test
  void learnerMayReplaceTheOnlyVoter() throws Exception {
    Identity old = join(/* founder= */ false, member(NODE, false), member(8, true));
    assertThat(forced()).isEqualTo(old);
  }

  @Test
  void S_22_contestedFounderMayKeepItsDataInANewCluster() throws Exception {
    Identity old = join(/* founder= */ true, SELF);
    Founding.markContested(storage);
    assertThat(forced()).isEqualTo(old);
  }

  @Test
  void S_22_markerOfAnEarlierFounderDoesNotCount() throws Exception {
    join(/* founder= */ false, SELF);
    Founding.markContested(storage);
    assertIsMajorityByItself();
  }

  @Test
  void S_24_onlyVoterMayForceANewClusterOnceItsDiskIsSuperseded() throws Exception {
    Identity old = join(/* founder= */ false, SELF);
    MovesFile.NONE.write(storage, old);
    assertIsMajorityByItself();

    new MovesFile(List.of(), new MovesFile.Verdict(1, new HardState(1, 0), "a copy"))
        .write(storage, old);
    assertThat(forced()).isEqualTo(old);
  }

  @Test
  void S_06_newIdsAreNeitherZeroNorTheOldOnes() throws Exception {
    var draws = LongStream.of(CLUSTER, 0, CLUSTER, 5, 0, 99, 6, 1234).iterator();
    assertThat(NewCluster.write(storage, source(3, 4), SELF, draws::nextLong))
        .isEqualTo(new Identity(5, NODE, 6));
  }

  @ParameterizedTest
  @CsvSource({"3, 8", "8, 3"})
  void newTermIsAboveEveryTermOfTheSource(long ofEntry, long current) throws Exception {
    NewCluster.write(storage, source(ofEntry, current), SELF, new Random(6));
    ClusterDb.Opened opened = ClusterDb.open(storage, NODE, new Random(5));
    opened.db().close();
    assertThat(Contents.of(opened.recovered()).hardState()).isEqualTo(new HardState(9, 0));
  }

  /** The operator must repeat this text to confirm a forced cluster. */
  @ParameterizedTest
  @CsvSource({"193, 00000000000000c1", "-2, fffffffffffffffe"})
  void clusterIdIsShownAsSixteenHexDigits(long id, String shown) {
    assertThat(NewCluster.hex(id)).isEqualTo(shown);
  }
}
