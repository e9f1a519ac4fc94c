package org.rale.raled.startup;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.BackupFile;
import org.rale.clusterdb.Batch;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.NewCluster;
import org.rale.clusterdb.Survey;
import org.rale.dstore.DStore;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;
import org.rale.raft.SnapshotMeta;
import org.rale.raled.FakeNode;
import org.rale.raled.Main;
import org.rale.raled.OwnAddress;
import org.rale.raled.process.ExitCode;
import org.rale.raled.startup.rejoin.FakeMember;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.wire.Identity;

/** --restore and --force-new-cluster, up to the start of the node. */
class FreshStartTest {
  /** The least by which revisions jump, whatever the clock says. */
  private static final long GAP = 1_000_000_000;

  private static final long OLD = 0x0c1c2c3c4c5c6c7cL;
  private static final String OLD_ID = "0c1c2c3c4c5c6c7c";

  @TempDir Path dir;
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private Path data;
  private Path config;

  /** The members that a backup names. */
  private List<Member> backedUp = List.of(member(2, true));

  @BeforeEach
  void configure() throws Exception {
    data = dir.resolve("data");
    config = dir.resolve("n.conf");
    configure("");
  }

  private void configure(String more) throws Exception {
    Files.writeString(
        config,
        """
        node_id = 1
        node_name = one
        bind_ip = %2$s
        rale_port = 7400
        dstore_port = 7401
        path = %1$s/data
        log_directory = %1$s/log
        socket_path = %1$s/s
        """
                .formatted(dir, OwnAddress.TEXT)
            + more);
  }

  @AfterEach
  void forgetTheHandler() {
    Thread.setDefaultUncaughtExceptionHandler(null);
  }

  /**
   * @param typed the input at the terminal; null if there is no terminal
   */
  private int run(String typed, String... options) {
    err.reset();
    out.reset();
    List<String> args =
        new ArrayList<>(List.of("-c", config.toString(), "-p", dir.resolve("p") + ""));
    args.addAll(List.of(options));
    BufferedReader terminal = typed == null ? null : new BufferedReader(new StringReader(typed));
    return new Main(
            Map.of(),
            new ConfigSearch(List.of()),
            loaded -> {
              FakeNode node = new FakeNode(loaded);
              node.end(ExitCode.OK);
              return node;
            },
            terminal,
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8))
        .run(args.toArray(String[]::new));
  }

  private String err() {
    return err.toString(StandardCharsets.UTF_8);
  }

  private boolean started() {
    return out.toString(StandardCharsets.UTF_8).equals("raled: node 1 ready (fake)\n");
  }

  private static Member member(int id, boolean voter) {
    return new Member(id, "node" + id, "127.0.0.1", id, id, 90 + id, voter);
  }

  /** The file of node 1 of three, with one key at revision 2. */
  private void aNodeOfThree() throws Exception {
    aNodeBeside(member(2, true));
  }

  private void aNodeBeside(Member second) throws Exception {
    aFileOf(1, member(1, true), second, member(3, false), member(4, true));
  }

  private void aFileOf(int owner, Member... members) throws Exception {
    StoreCommand put = new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), Bytes.utf8("v"));
    try (FileStorage storage = FileStorage.open(data);
        ClusterDb db = ClusterDb.open(storage, owner, new SplittableRandom(1)).db()) {
      List<Entry> entries =
          List.of(
              new Entry(1, 1, new Payload.Members(new Membership(List.of(members)))),
              new Entry(2, 3, new Payload.Command(StoreCodec.encode(put))));
      db.perform(new DiskTask.Join(0, OLD, new Batch(new HardState(4, 2), entries, 0)));
    }
  }

  private Path backup(String... moreKeys) throws Exception {
    return backupOf(OLD, 5, moreKeys);
  }

  private Path backupOf(long cluster, long salt, String... moreKeys) throws Exception {
    DStore table = new DStore();
    for (String key : moreKeys) {
      Bytes value = Bytes.utf8(key.endsWith("/config") ? "{}" : "1");
      table.apply(
          table.appliedIndex() + 1,
          StoreCodec.encode(new StoreCommand.Put(Origin.NONE, Bytes.utf8(key), value)));
    }
    table.apply(
        9, StoreCodec.encode(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k"), Bytes.utf8("v"))));
    Path path = dir.resolve("backup");
    SnapshotMeta meta = new SnapshotMeta(9, 3, new Membership(backedUp));
    try (BackupFile file = BackupFile.begin(path, true, cluster, meta, 4, salt)) {
      table.freeze().pieces(100).forEachRemaining(piece -> write(file, piece));
      file.finish();
    }
    return path;
  }

  private static void write(BackupFile file, Bytes piece) {
    try {
      file.write(piece);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private byte[] bytes() throws Exception {
    return Files.readAllBytes(data.resolve("cluster.db"));
  }

  /** Asserts that the file belongs to a new cluster of this node, and returns its contents. */
  private Survey.Held newCluster() throws Exception {
    try (ClusterDbFile file = ClusterDbFile.open(data.resolve("cluster.db"))) {
      Identity identity = file.identity();
      assertThat(identity.nodeId()).isEqualTo(1);
      assertThat(identity.clusterId()).isNotIn(0L, OLD);
      Survey.Held held = file.survey(true).held();
      assertThat(held.membership().members())
          .containsExactly(
              new Member(1, "one", "127.0.0.1", 7400, 7401, identity.incarnation(), true));
      assertThat(err()).contains("node 1 now forms cluster %016x".formatted(identity.clusterId()));
      return held;
    }
  }

  @Test
  void forceNewClusterProceedsIfTheClusterIdIsTyped() throws Exception {
    aNodeOfThree();
    assertThat(run(OLD_ID.toUpperCase(Locale.ROOT) + " \n", "--force-new-cluster")).isZero();
    assertThat(started()).isTrue();
    assertThat(err())
        .contains("cluster     " + OLD_ID)
        .contains(
            "1:node1:127.0.0.1:1:1, 2:node2:127.0.0.1:2:2,"
                + " 3:node3:127.0.0.1:3:3 (learner), 4:node4")
        .contains("index 2 of term 3, and no key has a later revision; the highest term is 4")
        .contains("table       1 keys", "loses every change after index 2")
        .contains("Type the id of the cluster to continue");
    assertThat(newCluster().hardState()).isEqualTo(new HardState(5, 0));
    assertThat(run(null)).as("a later start").isZero();
    assertThat(started()).isTrue();
  }

  @Test
  void hintsOfADamagedFileLeadToARestoredBackup() throws Exception {
    aNodeOfThree();
    byte[] damaged = bytes();
    damaged[4096 + 30] ^= 4;
    Files.write(data.resolve("cluster.db"), damaged);
    assertThat(run(null, "--force-new-cluster")).isEqualTo(ExitCode.BAD_DATA);
    assertThat(err()).contains("only member, restore a backup", "--restore BACKUP");

    // Only this step can check that the backup's cluster does not work any more.
    String backup = backup().toString();
    assertThat(run(null, "--restore", backup)).isEqualTo(ExitCode.USAGE);
    assertThat(err()).contains("add --replace");
    assertThat(run(null, "--restore", backup, "--replace")).isZero();
    assertThat(newCluster().table().size()).isPositive();
  }

  @Test
  void forceNewClusterAbortsOnAnyOtherAnswer() throws Exception {
    aNodeOfThree();
    byte[] before = bytes();
    for (String typed : new String[] {"", "\n", "yes\n", "0c1c2c3c4c5c6c7d\n"}) {
      assertThat(run(typed, "--force-new-cluster")).isEqualTo(ExitCode.USAGE);
      assertThat(err()).endsWith("that is not the id of the cluster. Nothing was changed.\n");
      assertThat(started()).isFalse();
      assertThat(bytes()).isEqualTo(before);
    }
  }

  @Test
  void forceNewClusterNeedsConfirmOptionWithoutATerminal() throws Exception {
    aNodeOfThree();
    byte[] before = bytes();
    assertThat(run(null, "--force-new-cluster")).isEqualTo(ExitCode.USAGE);
    assertThat(err())
        .contains("loses every change after index 2", "there is no terminal to ask on")
        .contains("give --confirm " + OLD_ID);
    assertThat(bytes()).isEqualTo(before);
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isZero();
    assertThat(started()).isTrue();
    assertThat(newCluster().lastIndex()).isGreaterThan(GAP);
  }

  @Test
  void forceNewClusterLeftInTheStartCommandIsIgnoredAndAnyOtherRepetitionRefused()
      throws Exception {
    aNodeOfThree();
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isZero();
    byte[] once = bytes();
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isZero();
    assertThat(started()).isTrue();
    assertThat(err()).contains("is not repeated");
    assertThat(run(null)).isZero();
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isEqualTo(ExitCode.USAGE);
    assertThat(err())
        .contains("node 1 is the only voting member of its cluster")
        .contains("if the option was used before, remove it");
    assertThat(started()).isFalse();
    assertThat(bytes()).isEqualTo(once);
  }

  @Test
  void forceNewClusterIsRefusedIfConfirmOptionNamesAnotherClusterId() throws Exception {
    aNodeOfThree();
    byte[] before = bytes();
    assertThat(run(null, "--force-new-cluster", "--confirm", "0000000000000001"))
        .isEqualTo(ExitCode.USAGE);
    assertThat(err())
        .contains("--confirm names cluster 0000000000000001", "belongs to cluster " + OLD_ID)
        .contains("start without --force-new-cluster. Nothing was changed.");
    assertThat(bytes()).isEqualTo(before);
  }

  @Test
  void forceNewClusterFailsIfDirectoryIsInUseOrDataFileIsDamaged() throws Exception {
    aNodeOfThree();
    byte[] intact = bytes();
    try (FileStorage held = FileStorage.open(data)) {
      assertThat(held.exists("cluster.db")).isTrue();
      assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isEqualTo(ExitCode.FAILED);
      assertThat(err()).contains("is in use");
    }
    assertThat(bytes()).isEqualTo(intact);
    byte[] damaged = bytes();
    damaged[4096 + 30] ^= 4;
    Files.write(data.resolve("cluster.db"), damaged);
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isEqualTo(ExitCode.BAD_DATA);
    assertThat(err()).contains("is damaged at byte 4096");
    assertThat(bytes()).isEqualTo(damaged);
  }

  @Test
  void restoreAndForceNewClusterFailWithoutChangesIfThePortIsInUse() throws Exception {
    String backup = backup().toString();
    try (ServerSocket taken = new ServerSocket(7401, 1, InetAddress.getByName(OwnAddress.TEXT))) {
      assertThat(run(null, "--restore", backup)).isEqualTo(ExitCode.FAILED);
      assertThat(err()).contains("nothing was changed: dstore port " + OwnAddress.TEXT + ":7401");
      assertThat(data).doesNotExist();
      aNodeOfThree();
      byte[] before = bytes();
      assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isEqualTo(ExitCode.FAILED);
      assertThat(bytes()).isEqualTo(before);
      assertThat(taken.isBound()).isTrue();
    }
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isZero();
  }

  @Test
  void secondRestoreIntoTheSameDirectoryIsRefused() throws Exception {
    String backup = backup().toString();
    assertThat(run(null, "--restore", backup)).isZero();
    assertThat(started()).isTrue();
    Survey.Held held = newCluster();
    assertThat(held.lastIndex()).isGreaterThan(GAP);
    assertThat(held.hardState()).isEqualTo(new HardState(5, 0));
    assertThat(held.table().get(Bytes.utf8("k")).revision()).isEqualTo(9);
    byte[] once = bytes();
    assertThat(run(null, "--restore", backup)).isEqualTo(ExitCode.USAGE);
    assertThat(err()).contains("\" already exists", "start without --restore");
    assertThat(bytes()).isEqualTo(once);
    assertThat(run(null)).isZero();
  }

  @Test
  void restoreIsRefusedIfClusterMembersListsOtherNodes() throws Exception {
    String backup = backup().toString();
    configure("cluster_members = 1:one:127.0.0.1:7400:7401, 2:two:127.0.0.1:2:2\n");
    assertThat(run(null, "--restore", backup)).isEqualTo(ExitCode.USAGE);
    assertThat(err()).contains("cluster_members lists other nodes", "ADD the other nodes");
    assertThat(data).doesNotExist();
    configure("cluster_members = 1:one:127.0.0.1:7400:7401\n");
    assertThat(run(null, "--restore", backup)).isZero();
  }

  private static final Optional<Failed> NO_LEADER =
      Optional.of(Failed.of(ErrorCode.NO_LEADER, "no leader"));

  /** Makes the server node 2 of the old cluster, in this node's file and in backups. */
  private void aNodeBeside(FakeMember other) throws Exception {
    other.clusterId = OLD;
    Member second = new Member(2, "node2", "127.0.0.1", 2, other.server().port(), 92, true);
    backedUp = List.of(second);
    aNodeBeside(second);
  }

  private String refusalOf(String... options) {
    assertThat(run(null, options)).as(err()).isEqualTo(ExitCode.USAGE);
    return err();
  }

  @Test
  void restoreAdvisesReplaceOnlyIfTheListedNodesDoNotWork() throws Exception {
    String backup = backup().toString();
    try (FakeMember other = new FakeMember(2)) {
      configure(
          "cluster_members = 1:one:127.0.0.1:7400:7401, 2:two:127.0.0.1:2:%d\n"
              .formatted(other.server().port()));
      assertThat(refusalOf("--restore", backup))
          .contains("still works", "--rejoin --server " + other.server())
          .doesNotContain("--replace");
      other.noRead = NO_LEADER;
      assertThat(refusalOf("--restore", backup)).contains("add --replace");
    }
  }

  @Test
  void restoreOverAFileAdvisesReplaceOnlyIfItsClusterDoesNotWork() throws Exception {
    try (FakeMember other = new FakeMember(2)) {
      aNodeBeside(other);
      String backup = backup().toString();
      assertThat(refusalOf("--restore", backup))
          .contains("still works", "--rejoin --server " + other.server())
          .doesNotContain("--replace");
      other.clusterId = OLD + 1;
      assertThat(refusalOf("--restore", backup)).contains("--replace").doesNotContain("works");
      other.clusterId = OLD;
      other.noRead = NO_LEADER;
      assertThat(refusalOf("--restore", backup)).contains("--replace").doesNotContain("works");
    }
  }

  @Test
  void restoreOverAFileDoesNotAdviseRejoiningTheClusterOfAForeignBackup() throws Exception {
    try (FakeMember other = new FakeMember(2)) {
      aNodeBeside(other);
      other.clusterId = OLD + 1;
      assertThat(refusalOf("--restore", backupOf(OLD + 1, 5).toString()))
          .contains("already exists")
          .doesNotContain("--rejoin --server " + other.server());
    }
  }

  @Test
  void forceNewClusterAdvisesConfirmOnlyIfTheClusterDoesNotWork() throws Exception {
    try (FakeMember other = new FakeMember(2)) {
      aNodeBeside(other);
      assertThat(refusalOf("--force-new-cluster"))
          .contains("the majority is not lost", "--rejoin --server " + other.server())
          .doesNotContain("--confirm");
      other.noRead = NO_LEADER;
      assertThat(refusalOf("--force-new-cluster")).contains("--confirm " + OLD_ID);
    }
  }

  private String restoredWith(String settings) throws Exception {
    configure(settings);
    assertThat(run(null, "--restore", backup().toString(), "--replace", "--exit-when-done"))
        .as(err())
        .isZero();
    return err();
  }

  /** With --replace, a restore calls none of these addresses. */
  @Test
  void restorePrintsWhatTheFormerMembersNeedToBeLetIn() throws Exception {
    assertThat(restoredWith("")).doesNotContain("trusted_networks", "shared_secret");
    backedUp =
        List.of(
            new Member(1, "one", "192.0.2.1", 7400, 7401, 91, true),
            new Member(2, "two", "192.0.2.2", 7400, 7401, 92, true),
            new Member(3, "three", "2001:db8::3", 7400, 7401, 93, true));
    assertThat(restoredWith("")).contains(" trusted_networks = 192.0.2.2, 2001:db8::3\n");
    assertThat(restoredWith("trusted_networks = 192.0.2.0/24, 198.51.100.7\n"))
        .contains(" trusted_networks = 192.0.2.0/24, 198.51.100.7, 2001:db8::3\n");
    assertThat(
            restoredWith(
                "cluster_members = 1:one:127.0.0.1:7400:7401, 2:two:192.0.2.2:7400:7401\n"))
        .contains(" trusted_networks = 2001:db8::3\n");
    assertThat(restoredWith("require_auth = on\n"))
        .contains("the same shared_secret, and reload raled")
        .doesNotContain("trusted_networks");
    Files.setPosixFilePermissions(config, PosixFilePermissions.fromString("rw-------"));
    String secret = "shared_secret = a secret that is long enough for all\n";
    for (String settings : List.of(secret, secret + "require_auth = on\n")) {
      assertThat(restoredWith(settings))
          .doesNotContain("trusted_networks", "the same shared_secret");
    }
  }

  private List<Path> keptFiles() throws IOException {
    try (Stream<Path> files = Files.list(data)) {
      return files.filter(file -> file.toString().contains("cluster.db.old-")).sorted().toList();
    }
  }

  @Test
  void restoreWithReplaceKeepsEachOldDataFileAndExitWhenDoneStartsNoNode() throws Exception {
    String backup = backup().toString();
    configure("cluster_members = 1:one:127.0.0.1:7400:7401, 2:two:127.0.0.1:2:2\n");
    aNodeOfThree();
    byte[] before = bytes();
    assertThat(run(null, "--restore", backup, "--replace", "--exit-when-done")).isZero();
    assertThat(started()).isFalse();
    long first = newCluster().lastIndex();
    assertThat(err()).contains("revisions continue above " + first).doesNotContain("rale-pg");
    assertThat(err()).contains("is kept as " + keptFiles().get(0), "--rejoin --replace");
    assertThat(run(null, "--restore", backup, "--replace", "--exit-when-done")).isZero();
    assertThat(newCluster().lastIndex()).isGreaterThan(first);
    assertThat(keptFiles()).hasSize(2);
    assertThat(keptFiles().get(0)).hasBinaryContent(before);
  }

  @Test
  void forceNewClusterKeepsACopyOfTheOldDataFile() throws Exception {
    aNodeOfThree();
    byte[] before = bytes();
    assertThat(run(OLD_ID + "\n", "--force-new-cluster", "--exit-when-done")).isZero();
    assertThat(started()).isFalse();
    assertThat(keptFiles().get(0)).hasBinaryContent(before);
  }

  @Test
  void restoreOfTruncatedBackupFailsAndLeavesTheDataFileUnchanged() throws Exception {
    Path backup = backup();
    byte[] whole = Files.readAllBytes(backup);
    Files.write(backup, Arrays.copyOf(whole, 4096 + 40));
    aNodeOfThree();
    byte[] before = bytes();
    assertThat(run(null, "--restore", backup.toString(), "--replace")).isEqualTo(ExitCode.BAD_DATA);
    assertThat(bytes()).isEqualTo(before);
    assertThat(keptFiles()).isEmpty();
  }

  private void makePathRelative() throws IOException {
    Path relative = Path.of("").toAbsolutePath().relativize(data);
    Files.writeString(
        config, Files.readString(config).replace("path = " + data, "path = " + relative));
  }

  private void followThePrintedLine() throws IOException {
    String line = err().substring(err().lastIndexOf("path = ")).strip();
    Files.writeString(config, Files.readString(config).replaceFirst("(?m)^path = .*", line));
  }

  @Test
  void startThatWouldFormAClusterUnderARelativePathCreatesNothing() throws Exception {
    configure("cluster_members = 1:one:127.0.0.1:7400:7401\n");
    makePathRelative();
    assertThat(run(null, "--validate")).isZero();
    assertThat(run(null, "--check")).isEqualTo(ExitCode.FAILED);
    assertThat(out.toString(StandardCharsets.UTF_8)).contains("FAILED  data", "path = " + data);
    assertThat(run(null)).isEqualTo(ExitCode.USAGE);
    assertThat(started()).isFalse();
    assertThat(data).doesNotExist();

    followThePrintedLine();
    assertThat(run(null)).isZero();
    assertThat(started()).isTrue();
  }

  @Test
  void rejoinIsNotRefusedForARelativePath() throws Exception {
    configure("bootstrap_cluster = true\n");
    makePathRelative();
    assertThat(run(null, "--rejoin")).isEqualTo(ExitCode.USAGE);
    assertThat(err()).contains("no member of its cluster is known");
  }

  @Test
  void restoreUnderARelativePathNeedsDataThere() throws Exception {
    String backup = backup().toString();
    makePathRelative();
    assertThat(run(null, "--restore", backup, "--replace")).isEqualTo(ExitCode.USAGE);
    assertThat(run(null, "--restore", backup, "--exit-when-done")).isEqualTo(ExitCode.USAGE);
    assertThat(data).doesNotExist();

    followThePrintedLine();
    assertThat(run(null, "--restore", backup)).isZero();
    makePathRelative();
    assertThat(run(null, "--restore", backup, "--replace")).isZero();
    assertThat(newCluster().table().size()).isEqualTo(1);
  }

  @Test
  void restoreMarksEachRalePgClusterAsRestored() throws Exception {
    Path backup = backup("pg/a/system", "pg/b/system", "pg/c/node/system", "pg/d/other");
    assertThat(run(null, "--restore", backup.toString())).isZero();
    DStore table = newCluster().table();
    assertThat(table.size()).isEqualTo(9);
    assertThat(table.get(Bytes.utf8("pg/a/restored")).revision()).isGreaterThan(GAP);
    assertThat(table.get(Bytes.utf8("pg/b/restored")).revision()).isEqualTo(table.appliedIndex());
    assertThat(err()).contains("with 5 keys as of index 9", "see rale-pg list");
  }

  @Test
  void restoreDeletesPatronisLeaderFromTheNewFileAndSaysSo() throws Exception {
    Path backup = backup("/service/a/initialize", "/service/a/config", "/service/a/leader");
    assertThat(run(null, "--restore", backup.toString())).isZero();
    assertThat(newCluster().table().keys(Bytes.utf8("/"), 9))
        .map(Bytes::toText)
        .containsExactly("/service/a/config", "/service/a/initialize");
    assertThat(err())
        .contains("keys of Patroni", ": /service/a/leader\n")
        .doesNotContain("rale-pg");
  }

  @Test
  void b03RestoreDropsTheOrderAndHoldsTheBackupPolicy() throws Exception {
    Path backup =
        backup(
            "pg/a/system",
            "pg-config/a/backup",
            "pg-config/a/order",
            "pg/b/system",
            "pg/b/backup-hold");
    assertThat(run(null, "--restore", backup.toString())).isZero();
    DStore table = newCluster().table();
    assertThat(table.get(Bytes.utf8("pg-config/a/order"))).isNull();
    assertThat(table.get(Bytes.utf8("pg-config/a/backup"))).isNotNull();
    assertThat(table.get(Bytes.utf8("pg/a/backup-hold")).value().toText())
        .isEqualTo("version=1 state=unconfirmed");
    assertThat(table.get(Bytes.utf8("pg/b/backup-hold")).value().toText())
        .isEqualTo("version=1 state=confirmed");
  }

  @Test
  void replaceOrExitWhenDoneWithoutARecoveryOptionIsAUsageError() {
    assertThat(run(null, "--exit-when-done")).isEqualTo(ExitCode.USAGE);
    assertThat(run(null, "--replace")).isEqualTo(ExitCode.USAGE);
    assertThat(run(null, "--replace", "--rejoin")).isEqualTo(ExitCode.USAGE);
    assertThat(err()).contains("--rejoin with --server");
  }

  @Test
  void restoreFailsIfTheFileIsMissingOrNotABackup() throws Exception {
    assertThat(run(null, "--restore", dir.resolve("absent") + "")).isEqualTo(ExitCode.FAILED);
    assertThat(err()).contains("could not open file", "No such file or directory");
    assertThat(run(null, "--restore", config.toString())).isEqualTo(ExitCode.BAD_DATA);
    assertThat(err()).contains("is not a cluster.db");
    assertThat(data.resolve("cluster.db")).doesNotExist();
  }

  @Test
  void S_21_restoreAfterFileLossNeedsReplaceAndKeepsTheSalvagedCopy() throws Exception {
    String backup = backup().toString();
    aNodeOfThree();
    Files.writeString(data.resolve("cluster.db.saved"), "saved");
    Files.createFile(data.resolve("cluster.db.lost"));
    assertThat(run(null, "--restore", backup)).isEqualTo(ExitCode.USAGE);

    assertThat(run(null, "--restore", backup, "--replace")).isZero();

    FileStorage.open(data).close();
    assertThat(newCluster().lastIndex()).isGreaterThan(GAP);
    assertThat(data).isDirectoryContaining("glob:**/cluster.db.saved.old-*");
    assertThat(err()).contains("cluster.db.saved is kept as " + data);
  }

  /** Starts the node with --restore --replace, and returns whether that has replaced its data. */
  private boolean replaces(Path backup) throws Exception {
    byte[] before = bytes();
    assertThat(run(null, "--restore", backup.toString(), "--replace")).as(err()).isZero();
    assertThat(started()).isTrue();
    boolean kept = Arrays.equals(before, bytes());
    assertThat(err().contains("is not repeated")).isEqualTo(kept);
    return !kept;
  }

  @Test
  void restoreLeftInTheStartCommandKeepsTheDataEvenIfTheBackupIsCopiedRenewedOrDeleted()
      throws Exception {
    aNodeOfThree();
    Path backup = backup();
    assertThat(replaces(backup)).isTrue();
    assertThat(replaces(backup)).isFalse();
    assertThat(replaces(Files.copy(backup, dir.resolve("copy")))).isFalse();
    try (ClusterDbFile own = ClusterDbFile.open(data.resolve("cluster.db"))) {
      assertThat(replaces(backupOf(own.identity().clusterId(), 6))).isFalse();
    }
    Files.delete(backup);
    assertThat(replaces(backup)).isFalse();
  }

  @Test
  void daemonStartsDespiteALaterBackupAndPrintsTheCommandThatRestoresIt() throws Exception {
    configure("raled_log_file = own.log\n");
    aNodeOfThree();
    Path backup = Files.move(backup(), dir.resolve("Monday's backup"));
    assertThat(replaces(backup)).isTrue();
    byte[] restored = bytes();
    try (ClusterDbFile own = ClusterDbFile.open(data.resolve("cluster.db"))) {
      Files.move(backupOf(own.identity().clusterId(), 6), backup, REPLACE_EXISTING);
    }
    System.setProperty("rale.detached", "true");
    try {
      assertThat(run(null, "--daemon", "--restore", backup.toString(), "--replace")).isZero();
    } finally {
      System.clearProperty("rale.detached");
    }
    assertThat(started()).isTrue();
    assertThat(bytes()).isEqualTo(restored);
    assertThat(dir.resolve("log/own.log")).content().contains("is not repeated");

    String command = err().replaceFirst("(?s).*stop raled and run: raled ([^\n]*).*", "$1");
    Process shell = new ProcessBuilder("sh", "-c", "printf '%s\\n' " + command).start();
    List<String> words = shell.inputReader(StandardCharsets.UTF_8).lines().toList();
    assertThat(words).startsWith("--config", config.toString());
    assertThat(run(null, words.stream().skip(2).toArray(String[]::new))).as(err()).isZero();
    assertThat(bytes()).isNotEqualTo(restored);
  }

  @Test
  void restoreIsRepeatedWithExitWhenDoneAfterAPlainStartOrForAnotherBackup() throws Exception {
    aNodeOfThree();
    Path backup = backup();
    assertThat(replaces(backup)).isTrue();
    assertThat(run(null, "--restore", backup.toString(), "--replace", "--exit-when-done")).isZero();
    assertThat(keptFiles()).hasSize(2);
    assertThat(replaces(backup)).isFalse();
    assertThat(run(null)).isZero();
    assertThat(replaces(backup)).isTrue();
    assertThat(replaces(backupOf(OLD, 6))).isTrue();
    Files.delete(data.resolve("cluster.db"));
    assertThat(run(null, "--restore", backup.toString(), "--replace")).isZero();
    assertThat(newCluster().lastIndex()).isGreaterThan(GAP);
  }

  @Test
  void plainStartBesideTheRunningNodeDoesNotRearmTheRestore() throws Exception {
    aNodeOfThree();
    assertThat(replaces(backup())).isTrue();
    try (FileStorage running = FileStorage.open(data)) {
      run(null);
      assertThat(running.exists(OneTimeOption.FILE)).isTrue();
    }
  }

  @Test
  void restoreThatEndsBeforeItIsRecordedStartsNoNodeAndCanBeRepeated() throws Exception {
    FileStorage.open(data).close();
    Path obstacle = Files.createDirectory(data.resolve(OneTimeOption.FILE));
    assertThat(run(null, "--restore", backup().toString(), "--replace")).isEqualTo(ExitCode.FAILED);
    assertThat(started()).isFalse();
    Files.delete(obstacle);
    assertThat(replaces(backup())).isTrue();
  }

  @Test
  void recordOfVersion1IsHonoredAndAnUnknownOneKeepsTheData() throws Exception {
    aNodeOfThree();
    Path record = data.resolve("cluster.start");
    Files.writeString(record, "version=1\n0000000000000005\n--restore /gone\n");
    assertThat(replaces(backup())).isFalse();
    Files.writeString(record, "version=2\n");
    assertThat(run(null, "--restore", backup().toString(), "--replace")).isEqualTo(ExitCode.FAILED);
    assertThat(keptFiles()).isEmpty();
  }

  @Test
  void recordProtectsTheDataOnlyFromTheBackupThatItNames() throws Exception {
    aNodeOfThree();
    Path backup = backup();
    assertThat(replaces(backup)).isTrue();
    assertThat(run(null, "--restore", dir.resolve("absent").toString(), "--replace"))
        .isEqualTo(ExitCode.FAILED);
    assertThat(refusalOf("--restore", backup.toString())).contains("already exists");
    try (ClusterDbFile own = ClusterDbFile.open(data.resolve("cluster.db"))) {
      backupOf(own.identity().clusterId(), 6);
    }
    assertThat(replaces(Files.move(backup, dir.resolve("later")))).isTrue();
  }

  @Test
  void restoreLeftInTheStartCommandIsRecognizedUnderAnotherSpellingOfItsPath() throws Exception {
    aNodeOfThree();
    Path backup = backup();
    assertThat(replaces(backup)).isTrue();
    Files.delete(backup);
    assertThat(replaces(Path.of("").toAbsolutePath().relativize(backup))).isFalse();
  }

  @Test
  void restoreLeftInTheStartCommandDoesNotReplaceAnUnreadableFile() throws Exception {
    aNodeOfThree();
    assertThat(replaces(backup())).isTrue();
    Files.writeString(data.resolve("cluster.db"), "damaged");
    assertThat(replaces(backupOf(OLD, 6))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoreThatNoStartCouldRepeatIsNotRecorded(boolean exits) throws Exception {
    Path backup = backup();
    assertThat(
            exits
                ? run(null, "--restore", backup.toString(), "--replace", "--exit-when-done")
                : run(null, "--restore", backup.toString()))
        .isZero();
    assertThat(replaces(backup)).isTrue();
  }

  @Test
  void forceNewClusterWithExitWhenDoneIsNotRecorded() throws Exception {
    aNodeOfThree();
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID, "--exit-when-done")).isZero();
    assertThat(refusalOf("--force-new-cluster", "--confirm", OLD_ID)).contains("only voting");
  }

  @Test
  void recordOfAForcedClusterCoversOnlyAStartWithTheSameIdInAnyCase() throws Exception {
    aNodeOfThree();
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID.toUpperCase(Locale.ROOT)))
        .isZero();
    assertThat(run(null, "--force-new-cluster", "--confirm", OLD_ID)).isZero();
    assertThat(err()).contains("is not repeated");
    assertThat(refusalOf("--force-new-cluster", "--confirm", OLD_ID, "--exit-when-done"))
        .contains("only voting");
    assertThat(refusalOf("--force-new-cluster", "--confirm", "0000000000000001"))
        .contains("only voting");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void questionBeforeAForcedClusterWarnsOnlyALearner(boolean voter) throws Exception {
    try (FakeMember other = new FakeMember(2)) {
      other.clusterId = OLD;
      other.noRead = NO_LEADER;
      aFileOf(
          1,
          member(1, voter),
          new Member(2, "node2", "127.0.0.1", 2, other.server().port(), 92, true));
      String question = refusalOf("--force-new-cluster");
      assertThat(question).contains(data.resolve("cluster.db") + " of node 1 holds:");
      assertThat(question.contains("Node 1 is a learner")).isEqualTo(!voter);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void S_24_fileOfAnotherMemberIsCalledACopyAndLeftAlone(boolean restores) throws Exception {
    aFileOf(2, member(1, true), member(2, true));
    byte[] before = bytes();
    assertThat(
            restores
                ? run(null, "--restore", backup().toString(), "--replace")
                : run(null, "--force-new-cluster", "--confirm", OLD_ID))
        .isEqualTo(ExitCode.BAD_DATA);
    assertThat(err()).contains("belongs to node 2", "a copy of node 2's file");
    assertThat(bytes()).isEqualTo(before);
    assertThat(keptFiles()).isEmpty();
  }

  @Test
  void foreignFileWhoseHeaderAloneIsReadableIsStillRefused() throws Exception {
    aFileOf(2, member(1, true), member(2, true));
    byte[] damaged = bytes();
    damaged[4096 + 30] ^= 4;
    Files.write(data.resolve("cluster.db"), damaged);
    assertThat(run(null, "--restore", backup().toString(), "--replace"))
        .isEqualTo(ExitCode.BAD_DATA);
    assertThat(err()).contains("belongs to node 2", "Correct node_id");
  }

  @Test
  void S_21_fileThatMayLackWritesIsNotForcedIntoANewCluster() throws Exception {
    aNodeOfThree();
    Files.createFile(data.resolve("cluster.db.lost"));
    assertThat(refusalOf("--force-new-cluster", "--confirm", OLD_ID))
        .contains("was removed or changed while the node ran");
  }

  @Test
  void restoreEndsAnUnfinishedRejoin() throws Exception {
    FileStorage.open(data).close();
    Path note = Files.createFile(data.resolve("cluster.rejoin"));
    assertThat(run(null, "--restore", backup().toString(), "--exit-when-done")).isZero();
    assertThat(note).doesNotExist();
    assertThat(err()).doesNotContain("is kept as");
  }

  @Test
  void restoreThatCannotWriteLeavesTheOldFileUnderItsOwnNameAlone() throws Exception {
    String backup = backup().toString();
    aNodeOfThree();
    byte[] before = bytes();
    Files.createDirectories(data.resolve("cluster.db.new/obstacle"));
    assertThat(run(null, "--restore", backup, "--replace")).isEqualTo(ExitCode.FAILED);
    assertThat(bytes()).isEqualTo(before);
    assertThat(keptFiles()).isEmpty();

    Files.delete(data.resolve("cluster.db"));
    assertThat(run(null, "--restore", backup)).isEqualTo(ExitCode.FAILED);
    assertThat(err()).contains("cluster.db.new");
  }

  @Test
  void S_28_restoreWarnsIfTheReplacedFileIsAheadOfTheClock() throws Exception {
    assertThat(restoredWith("")).doesNotContain("clock");
    long ahead = 900_000_000_000_000L;
    DStore table = new DStore();
    table.skip(ahead);
    try (FileStorage storage = FileStorage.open(data)) {
      NewCluster.write(
          storage,
          new NewCluster.Source(new Identity(OLD, 1, 1), ahead, 1, 1, Membership.NONE, table),
          member(1, true),
          new SplittableRandom(1));
    }
    assertThat(restoredWith("")).contains("clock is wrong", "fencing tokens will repeat");
    assertThat(newCluster().lastIndex()).isGreaterThan(ahead + GAP);
  }

  @Test
  void eachRestoreHasAMarkOfItsOwn() throws Exception {
    String backup = backup("pg/a/system").toString();
    List<Bytes> marks = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      assertThat(run(null, "--restore", backup, "--replace", "--exit-when-done")).isZero();
      marks.add(newCluster().table().get(Bytes.utf8("pg/a/restored")).value());
    }
    assertThat(marks).doesNotHaveDuplicates();
    assertThat(err()).contains("--rejoin --replace --exit-when-done --server 127.0.0.1:7401\n");
  }
}
