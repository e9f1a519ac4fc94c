package org.rale.raled.startup.rejoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.RaleConfig;
import org.rale.RaleConfig.Founder;
import org.rale.clusterdb.Batch;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.RewriteLimits;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raled.auth.Access;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.raled.security.SecuritySettings;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response.Failed;

/** Node 3 of three comes back; node 1 leads. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class RejoinTest {
  private static final SecuritySettings OPEN = SecuritySettings.OFF;

  private static final Rejoin.Timeouts SHORT =
      new Rejoin.Timeouts(Duration.ofMillis(50), Duration.ofMillis(50));

  @TempDir Path directory;
  private FakeMember leader;

  /** The offset of the second-to-last batch in the generated file. */
  private int middle;

  @BeforeEach
  void begin() throws IOException {
    leader = new FakeMember(1);
    leader.member(2, 0x102, "follower", true, false);
  }

  @AfterEach
  void end() throws IOException {
    leader.close();
  }

  private RaleConfig config(Founder... founders) {
    return new RaleConfig(
        3,
        "n3",
        "127.0.0.1",
        3,
        4,
        50,
        directory,
        0,
        1000,
        RewriteLimits.DEFAULT,
        150,
        300,
        50,
        1000,
        List.of(founders));
  }

  private Rejoin rejoin(MemberAddress... given) {
    return new Rejoin(config(), List.of(given), SHORT, OPEN);
  }

  private Path file() {
    return directory.resolve("cluster.db");
  }

  private Path note() {
    return directory.resolve(RejoinNote.FILE);
  }

  /** The file of node 3 in cluster c1 of these members; returns its incarnation. */
  private long make(Member... members) throws Exception {
    return make(3, members);
  }

  private long make(int id, Member... members) throws Exception {
    try (FileStorage storage = FileStorage.open(directory)) {
      ClusterDb db = ClusterDb.open(storage, id, new SplittableRandom(7)).db();
      if (members.length > 0) {
        Payload payload = new Payload.Members(new Membership(List.of(members)));
        Batch batch = new Batch(new HardState(1, 0), List.of(new Entry(1, 1, payload)), 0);
        db.perform(new DiskTask.Join(1, 0xc1, batch));
        middle = (int) db.bytes();
        for (long index = 2; index <= 3; index++) {
          Entry entry = new Entry(index, 1, new Payload.Empty());
          db.perform(new DiskTask.Write(index, new Batch(null, List.of(entry), 0)));
        }
      }
      long incarnation = db.identity().incarnation();
      db.close();
      return incarnation;
    }
  }

  private Member leaderAsMember() {
    return new Member(1, "n1", "127.0.0.1", 1, leader.server().port(), 0x101, true);
  }

  private Member self(long incarnation) {
    return new Member(3, "n3", "127.0.0.1", 3, 4, incarnation, true);
  }

  /** Node 3 is a member with the file that it has, and not running. */
  private long makeMember() throws Exception {
    long incarnation = make(leaderAsMember(), self(5));
    leader.member(3, incarnation, "unknown", false, false);
    return incarnation;
  }

  /** Flips a bit in the second-to-last batch. */
  private void damage() throws IOException {
    byte[] bytes = Files.readAllBytes(file());
    bytes[middle + 24] ^= 1;
    Files.write(file(), bytes);
  }

  private void refused(Rejoin rejoin, int exitCode, String... words) throws Exception {
    byte[] before = Files.exists(file()) ? Files.readAllBytes(file()) : new byte[0];
    assertThatThrownBy(rejoin::prepare)
        .isInstanceOfSatisfying(
            StartException.class, e -> assertThat(e.exitCode()).isEqualTo(exitCode))
        .satisfies(e -> assertThat(e.getMessage()).contains(words));
    byte[] after = Files.exists(file()) ? Files.readAllBytes(file()) : new byte[0];
    assertThat(after).isEqualTo(before);
    assertThat(note()).doesNotExist();
  }

  @Test
  void memberWithDamagedFileIsRemovedWipedAndAddedAgain() throws Exception {
    long incarnation = makeMember();
    damage();
    Rejoin rejoin = rejoin();
    assertThat(rejoin.prepare()).isTrue();
    assertThat(leader.asked(Request.Remove.class))
        .containsExactly(new Request.Remove(3, incarnation));
    assertThat(file()).doesNotExist();
    assertThat(Files.readString(note())).startsWith("00000000000000c1\n" + leader.server());

    rejoin.enter();
    assertThat(leader.asked(Request.Add.class))
        .containsExactly(new Request.Add(3, "n3", "127.0.0.1", 3, 4));
    assertThat(note()).doesNotExist();
  }

  @Test
  void dataFileWithoutHeaderIsDeletedOnlyIfServerOptionIsGiven() throws Exception {
    makeMember();
    Files.write(file(), new byte[0]);
    refused(rejoin(), ExitCode.USAGE, "no member of its cluster is known", "--server");
    assertThat(rejoin(leader.server()).prepare()).isTrue();
    assertThat(file()).doesNotExist();
  }

  @Test
  void wipedNodeFindsTheLeaderInItsConfigAndRemovesItsOldMembership() throws Exception {
    leader.member(3, 77, "unknown", false, false);
    MemberAddress server = leader.server();
    Founder first = new Founder(1, "n1", server.host(), 1, server.port());
    Founder own = new Founder(3, "n3", "127.0.0.1", 3, 4);
    assertThat(new Rejoin(config(first, own), List.of(), SHORT, OPEN).prepare()).isTrue();
    assertThat(leader.asked(Request.Remove.class)).containsExactly(new Request.Remove(3, 77));
  }

  @Test
  void S_06_wipedNodeDoesNotRemoveAnotherMemberWithItsId() throws Exception {
    NodeInfo own = new NodeInfo(3, "n3", "127.0.0.1", 3, 4, "unknown", false, 77, false);
    for (NodeInfo other :
        List.of(
            new NodeInfo(3, "other", "127.0.0.1", 3, 4, "unknown", false, 77, false),
            new NodeInfo(3, "n3", "127.0.0.2", 3, 4, "unknown", false, 77, false),
            new NodeInfo(3, "n3", "127.0.0.1", 5, 4, "unknown", false, 77, false),
            new NodeInfo(3, "n3", "127.0.0.1", 3, 5, "unknown", false, 77, false))) {
      leader.members.put(3, other);
      refused(rejoin(leader.server()), ExitCode.USAGE, "is not removed", "REMOVE 3");
    }
    assertThat(leader.asked(Request.Remove.class)).isEmpty();

    leader.members.put(3, own);
    assertThat(rejoin(leader.server()).prepare()).isTrue();
  }

  @Test
  void memberWithDamagedFileMayRejoinAfterItsAddressChanged() throws Exception {
    long incarnation = make(leaderAsMember(), self(5));
    leader.members.put(
        3, new NodeInfo(3, "n3", "127.0.0.2", 3, 4, "unknown", false, incarnation, false));
    damage();
    assertThat(rejoin().prepare()).isTrue();
  }

  @Test
  void leaderIsFoundThroughAFollower() throws Exception {
    makeMember();
    damage();
    try (FakeMember follower = new FakeMember(2)) {
      follower.follows(leader);
      assertThat(rejoin(follower.server()).prepare()).isTrue();
      assertThat(follower.asked(Request.Remove.class)).isEmpty();
    }
    assertThat(leader.asked(Request.Remove.class)).hasSize(1);
  }

  @Test
  void intactFileOfCurrentMemberIsKept() throws Exception {
    long incarnation = makeMember();
    byte[] before = Files.readAllBytes(file());
    assertThat(rejoin().prepare()).isFalse();
    assertThat(leader.asked(Request.Remove.class)).isEmpty();
    assertThat(Files.readAllBytes(file())).isEqualTo(before);

    // The same holds while the node runs elsewhere: the handshake decides which process stays.
    leader.member(3, incarnation, "follower", true, false);
    assertThat(rejoin().prepare()).isFalse();
    assertThat(leader.asked(Request.Remove.class)).isEmpty();
  }

  @Test
  void nodeWithIntactFileStartsIfNoMemberAnswers() throws Exception {
    makeMember();
    leader.close();
    assertThat(rejoin().prepare()).isFalse();
    assertThat(file()).exists();
  }

  @Test
  void soleMemberStartsWithIntactFileAndRefusesToDiscardADamagedOne() throws Exception {
    make(self(5));
    assertThat(rejoin().prepare()).isFalse();

    damage();
    refused(rejoin(), ExitCode.FAILED, "it is the only member of its cluster");
    assertThat(leader.asked).isEmpty();
  }

  @Test
  void intactFileIsDeletedIfTheLeaderReportsItAsStale() throws Exception {
    long incarnation = makeMember();
    leader.member(3, incarnation, "unknown", false, true);
    assertThat(rejoin().prepare()).isTrue();
    assertThat(leader.asked(Request.Remove.class)).hasSize(1);
    assertThat(file()).doesNotExist();
  }

  @Test
  void S_06_staleFileIsNotTakenForRepairedWhileTheLeaderStillHearsTheNode() throws Exception {
    leader.member(3, makeMember(), "follower", true, true);
    refused(rejoin(), ExitCode.FAILED, "when LIST shows this node offline");
  }

  @Test
  void onlineMemberWithTheSameIdIsNotRemoved() throws Exception {
    makeMember();
    leader.member(3, 77, "follower", true, false);
    assertThat(rejoin().prepare()).isFalse();
    damage();
    refused(rejoin(), ExitCode.FAILED, "node 3 is online there");
    assertThat(leader.asked(Request.Remove.class)).isEmpty();
  }

  @Test
  void damagedFileIsKeptIfNoLeaderAnswersOrTheRemovalFails() throws Exception {
    makeMember();
    damage();
    leader.noRead = Optional.of(Failed.of(ErrorCode.NO_LEADER, "no leader (1 of 3)"));
    refused(rejoin(), ExitCode.FAILED, "no leader (1 of 3)", "\"The majority is lost\"");
    assertThat(leader.asked(Request.Remove.class)).isEmpty();

    leader.noRead = Optional.empty();
    leader.noRemove = Optional.of(Failed.of(ErrorCode.MEMBERSHIP_REFUSED, "only 1 of 2"));
    refused(rejoin(), ExitCode.FAILED, "only 1 of 2", "Its data is unchanged");

    leader.noRemove = Optional.of(Failed.of(ErrorCode.UNKNOWN_OUTCOME, "who knows"));
    refused(rejoin(), ExitCode.FAILED, "who knows");

    leader.close();
    refused(rejoin(), ExitCode.FAILED, "connection refused");
  }

  @Test
  void rejoinIsRefusedIfTheServerBelongsToAnotherCluster() throws Exception {
    makeMember();
    damage();
    leader.clusterId = 0xc2;
    refused(
        rejoin(),
        ExitCode.USAGE,
        "is in cluster 00000000000000c2, and this node was in cluster 00000000000000c1");
  }

  private Rejoin replacing() {
    Rejoin rejoin = rejoin(leader.server());
    rejoin.allowOtherCluster();
    return rejoin;
  }

  @Test
  void withReplaceTheNodeJoinsAnotherClusterAndKeepsItsOldFile() throws Exception {
    make(leaderAsMember(), self(5));
    byte[] before = Files.readAllBytes(file());
    leader.clusterId = 0xc2;
    Rejoin rejoin = replacing();
    assertThat(rejoin.prepare()).isTrue();
    assertThat(file()).doesNotExist();
    try (var kept = Files.newDirectoryStream(directory, "cluster.db.old-*")) {
      assertThat(kept.iterator().next()).hasBinaryContent(before);
    }
    assertThat(rejoin.done()).isNotDone();
    rejoin.enter();
    assertThat(leader.asked(Request.Add.class)).hasSize(1);
    assertThat(rejoin.done()).isDone();
  }

  @Test
  void replaceKeepsTheFileOfAMemberAndFailsIfNoServerAnswers() throws Exception {
    makeMember();
    Rejoin rejoin = replacing();
    assertThat(rejoin.prepare()).isFalse();
    assertThat(rejoin.done()).isDone();
    leader.close();
    refused(replacing(), ExitCode.FAILED, "Its data is unchanged");
  }

  @Test
  void S_06_replaceDoesNotRemoveAnotherMemberWithTheSameId() throws Exception {
    makeMember();
    leader.clusterId = 0xc2;
    leader.members.put(3, new NodeInfo(3, "other", "127.0.0.1", 3, 4, "unknown", false, 77, false));
    refused(replacing(), ExitCode.USAGE, "is not removed");
  }

  @Test
  void serverOfAnotherClusterIsSkipped() throws Exception {
    makeMember();
    damage();
    try (FakeMember foreign = new FakeMember(2)) {
      foreign.clusterId = 0xc2;
      assertThat(rejoin(foreign.server(), leader.server()).prepare()).isTrue();
      assertThat(foreign.asked(Request.Remove.class)).isEmpty();
    }
  }

  @Test
  void nodeWithIntactFileStartsIfOnlyAnotherClusterAnswers() throws Exception {
    makeMember();
    leader.close();
    try (FakeMember foreign = new FakeMember(2)) {
      foreign.clusterId = 0xc2;
      assertThat(rejoin(foreign.server(), leader.server()).prepare()).isFalse();
    }
  }

  @Test
  void serverWithoutClusterIsRefused() throws Exception {
    leader.clusterId = 0;
    refused(rejoin(leader.server()), ExitCode.FAILED, "it is in no cluster");
  }

  @Test
  void serverThatRequiresLoginGivesHintAboutSharedSecret() throws Exception {
    leader.noStatus =
        Optional.of(Failed.of(ErrorCode.FORBIDDEN, "this request needs a login", "log in first"));
    refused(
        rejoin(leader.server()),
        ExitCode.FAILED,
        "this request needs a login) --rejoin needs the shared_secret");
  }

  private static AbstractStringAssert<?> assertRefusalOf(Rejoin rejoin) {
    return assertThatThrownBy(rejoin::prepare).isInstanceOf(StartException.class).message();
  }

  private Rejoin awaitingAgreement() {
    Rejoin rejoin = rejoin();
    rejoin.requireAgreement();
    return rejoin;
  }

  @Test
  void intactFileThatNoMemberHasConfirmedIsNoSuccessIfAgreementIsRequired() throws Exception {
    makeMember();
    assertThat(awaitingAgreement().prepare()).isFalse();

    leader.noRead = Optional.of(Failed.of(ErrorCode.NO_LEADER, "no leader"));
    assertRefusalOf(awaitingAgreement()).contains("without --rejoin").doesNotContain("majority");
    leader.noStatus = Optional.of(Failed.of(ErrorCode.FORBIDDEN, "this request needs a login"));
    refused(awaitingAgreement(), ExitCode.FAILED, "copy a member's secret");
    assertThat(rejoin().prepare()).isFalse();
    leader.close();
    refused(awaitingAgreement(), ExitCode.FAILED, "start it without --rejoin");
  }

  private static final Optional<Failed> UNTRUSTED =
      Optional.of(
          Failed.of(
              ErrorCode.FORBIDDEN,
              Access.NOT_LOGGED_IN.message() + ", because it is a stranger",
              "set trusted_networks"));

  @Test
  void onlyAClusterWithoutALeaderGetsTheHintOfALostMajority() throws Exception {
    makeMember();
    damage();
    leader.noStatus = UNTRUSTED;
    assertRefusalOf(rejoin())
        .endsWith("Change trusted_networks there as the refusal says, and repeat the command")
        .doesNotContain("force", "majority", "omit");
    try (FakeMember other = new FakeMember(2)) {
      other.noRead = Optional.of(Failed.of(ErrorCode.NO_LEADER, "no leader"));
      assertRefusalOf(rejoin(other.server(), leader.server())).doesNotContain("majority");
    }

    leader.noStatus = Optional.empty();
    leader.member(3, 77, "follower", true, false);
    assertRefusalOf(rejoin())
        .contains("keep that member")
        .doesNotContain("force", "majority", "omit");

    leader.close();
    assertRefusalOf(rejoin())
        .contains("can be reached")
        .doesNotContain("force", "majority", "omit");
  }

  @Test
  void S_22_plainStartIsAdvisedOnlyIfNothingShowsAnEarlierCluster() throws Exception {
    MemberAddress server = leader.server();
    RaleConfig listed =
        config(
            new Founder(1, "n1", server.host(), 1, server.port()),
            new Founder(3, "n3", "127.0.0.1", 3, 4));
    leader.noRead = Optional.of(Failed.of(ErrorCode.NO_LEADER, "no leader"));
    assertRefusalOf(new Rejoin(listed, List.of(), SHORT, OPEN)).doesNotContain("omit");

    leader.close();
    assertRefusalOf(new Rejoin(listed, List.of(), SHORT, OPEN)).endsWith("omit --rejoin");
    assertRefusalOf(rejoin(server)).doesNotContain("omit");

    Files.writeString(note(), "00000000000000c1\n" + server + "\n");
    assertRefusalOf(rejoin()).contains("can be reached").doesNotContain("omit");
    Files.delete(note());

    Files.write(file(), new byte[0]);
    assertRefusalOf(new Rejoin(listed, List.of(), SHORT, OPEN)).doesNotContain("omit");
  }

  @Test
  void S_06_onlineMemberWithThisNodesIdIsNotOfferedForRemoval() {
    leader.members.put(3, new NodeInfo(3, "other", "127.0.0.1", 5, 6, "follower", true, 77, false));
    assertRefusalOf(rejoin(leader.server())).contains("unused node_id").doesNotContain("REMOVE");
  }

  @Test
  void serverOfAnotherClusterGetsTheHintToReplaceOnlyIfTheOwnClusterDoesNotWork() throws Exception {
    makeMember();
    try (FakeMember foreign = new FakeMember(2)) {
      foreign.clusterId = 0xc2;
      assertRefusalOf(rejoin(foreign.server())).endsWith("use --server " + leader.server());
      leader.noRead = Optional.of(Failed.of(ErrorCode.NO_LEADER, "no leader"));
      assertRefusalOf(rejoin(foreign.server())).endsWith("add --replace");
    }
  }

  @Test
  void formerMemberReturnsThroughAFollowerIfOnlyThatTrustsItsAddress() throws Exception {
    leader.noStatus = UNTRUSTED;
    try (FakeMember follower = new FakeMember(2)) {
      follower.follows(leader);
      follower.member(3, 77, "unknown", false, false);
      refused(rejoin(follower.server()), ExitCode.FAILED, "trusted_networks");
      follower.members.remove(3);

      follower.noRead = Optional.of(Failed.of(ErrorCode.NO_LEADER, "its list may be stale"));
      refused(rejoin(follower.server()), ExitCode.FAILED, "may be stale");
      assertThat(follower.asked(Request.Remove.class)).isEmpty();

      follower.noRead = Optional.empty();
      assertThat(rejoin(follower.server()).prepare()).isTrue();
      assertThat(follower.asked(Request.Remove.class)).hasSize(1);
    }
  }

  @Test
  void fileOfAnotherNodeIsLeftUntouched() throws Exception {
    make(2, leaderAsMember());
    assertThat(rejoin(leader.server()).prepare()).isFalse();
    assertThat(leader.asked).isEmpty();
    assertThat(file()).exists();
  }

  @Test
  void fileInForeignFormatIsNotDeleted() throws Exception {
    Files.writeString(file(), "SQLite format 3");
    refused(rejoin(leader.server()), ExitCode.USAGE, "is not a cluster.db, and is not deleted");
    assertThat(leader.asked).isEmpty();
  }

  @Test
  void aDirectoryInUseIsRefused() throws Exception {
    makeMember();
    FileStorage held = FileStorage.open(directory);
    assertThatThrownBy(() -> rejoin().prepare()).hasMessageContaining("is in use");
    held.close();
  }

  @Test
  void stoppedRejoinExitsCleanlyWithoutWaitingForUnreachableMembers() throws Exception {
    makeMember();
    damage();
    leader.close();
    Duration hour = Duration.ofHours(1);
    Rejoin rejoin = new Rejoin(config(), List.of(), new Rejoin.Timeouts(hour, hour), OPEN);
    rejoin.stop();
    refused(rejoin, ExitCode.OK, "cluster.db is unchanged");
  }

  @Test
  void rejoinResumesAfterACrashAtAnyDiskOperationOfItsPreparation() throws Exception {
    boolean crashed = true;
    int steps = 0;
    for (; crashed; steps++) {
      makeMember();
      damage();
      crashed = prepareAndCrash(steps);
      // The same command, without --server: the members are in the old file, or in the note.
      Rejoin again = rejoin();
      assertThat(again.prepare()).as("after %d changes", steps).isTrue();
      assertThat(file()).doesNotExist();
      again.enter();
      assertThat(note()).doesNotExist();
    }
    assertThat(steps).isGreaterThan(4);
  }

  private boolean prepareAndCrash(int changes) throws Exception {
    try (FileStorage storage = FileStorage.open(directory)) {
      LocalData own = LocalData.read(storage, directory, 3);
      rejoin().prepare(new FailingStorage(storage, changes), own);
      return false;
    } catch (IOException e) {
      assertThat(e).hasMessage("crash");
      return true;
    }
  }

  @Test
  void rejoinResumesIfTheNodeCrashedBeforeItWasAdded() throws Exception {
    makeMember();
    damage();
    rejoin().prepare();
    // The node started with a new file that is in no cluster, and then crashed.
    make();
    Rejoin again = rejoin();
    assertThat(again.prepare()).isTrue();
    assertThat(file()).exists();

    // The node became a learner, so its new file is in the cluster, and then crashed.
    Files.delete(file());
    long fresh = make(leaderAsMember());
    leader.member(3, fresh, "unknown", false, false);
    Rejoin third = rejoin();
    assertThat(third.prepare()).isTrue();
    assertThat(file()).exists();
    third.enter();
    assertThat(leader.asked(Request.Add.class)).hasSize(1);
    assertThat(note()).doesNotExist();
  }

  @Test
  void malformedRejoinStateFileIsRefusedWithAHint() throws Exception {
    Files.writeString(note(), "hello\nworld\n");
    assertThatThrownBy(() -> rejoin().prepare())
        .isInstanceOf(StartException.class)
        .hasMessageContaining("Delete it, and name the members with --server");
  }

  @Test
  void refusedAddIsRetried() throws Exception {
    makeMember();
    damage();
    Rejoin rejoin = rejoin();
    rejoin.prepare();
    leader.noAdd = Optional.of(Failed.of(ErrorCode.MEMBERSHIP_REFUSED, "one at a time"));
    Thread heals =
        new Thread(() -> {
          while (leader.asked(Request.Add.class).size() < 2) {
            Thread.onSpinWait();
          }
          leader.noAdd = Optional.empty();
        });
    heals.start();
    rejoin.enter();
    heals.join();
    assertThat(leader.asked(Request.Add.class)).hasSizeGreaterThanOrEqualTo(3);
  }

  @Test
  void S_21_intactFileIsDiscardedIfTheDataLossMarkerExists() throws Exception {
    long incarnation = makeMember();
    Path marker = Files.createFile(directory.resolve("cluster.db.lost"));

    assertThat(rejoin().prepare()).isTrue();

    assertThat(leader.asked(Request.Remove.class))
        .containsExactly(new Request.Remove(3, incarnation));
    assertThat(file()).doesNotExist();
    assertThat(marker).doesNotExist();
  }

  @Test
  void S_21_refusedRejoinKeepsTheDataLossMarker() throws Exception {
    make(self(5));
    Path marker = Files.createFile(directory.resolve("cluster.db.lost"));

    refused(rejoin(), ExitCode.FAILED, "only member");

    assertThat(marker).exists();
  }

  @Test
  void S_21_rejoinIsRefusedIfASavedCopyLiesBesideClusterDb() throws Exception {
    makeMember();
    Files.copy(file(), directory.resolve("cluster.db.saved"));

    refused(rejoin(), ExitCode.BAD_DATA, "may lack acknowledged writes");
  }
}
