package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.bytes.ByteWriter;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.SampleFiles;
import org.rale.dstore.DStore;
import org.rale.dstore.ImageChecksum;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.protocol.Form;
import org.rale.protocol.ReplyRenderer;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.SnapshotMeta;
import org.rale.request.Response;
import org.rale.wire.EntryCodec;

/** BACKUP from servers that work, disconnect or corrupt the data, and DB on the resulting file. */
class BackupTest {
  private static final int KEYS = 40;
  private static final SnapshotMeta META =
      new SnapshotMeta(
          KEYS, 3, new Membership(List.of(new Member(2, "two", "::1", 7400, 7401, 99, true))));
  private static final String OK = "/backup: 40 keys of cluster 0000000000000abc as of index 40, ";

  @TempDir Path directory;
  private Path file;
  private DStore table;
  private final List<String> pieces = new ArrayList<>();

  @BeforeEach
  void aTable() throws Exception {
    file = directory.resolve("backup");
    table = new DStore();
    for (int index = 1; index <= KEYS; index++) {
      Bytes value = Bytes.utf8("v".repeat(index * 1_000));
      table.apply(
          index,
          StoreCodec.encode(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k" + index), value)));
    }
    ImageChecksum checksum = new ImageChecksum();
    var image = table.freeze().pieces(100_000);
    while (image.hasNext()) {
      Bytes piece = image.next();
      checksum.add(piece);
      pieces.add(
          line(new Response.BackupPart(pieces.size(), !image.hasNext(), checksum.value(), piece)));
    }
    assertThat(pieces).hasSizeGreaterThan(8);
  }

  private static String line(Response response) {
    return new String(
            ReplyRenderer.render(new Form.Json(null, null), response), StandardCharsets.UTF_8)
        + "\n";
  }

  private String begun() {
    ByteWriter meta = new ByteWriter();
    EntryCodec.writeSnapshotMeta(meta, META);
    return line(
        new Response.BackupBegun(7, 0xabc, KEYS, 4, KEYS, table.liveBytes(), meta.toBytes()));
  }

  /** Serves the requested pieces until the client disconnects. */
  private FakeServer.Conduct servingBackup() {
    return disconnectingAt(Integer.MAX_VALUE);
  }

  /** Reads this many requests, and disconnects instead of answering the last. */
  private FakeServer.Conduct disconnectingAt(int requests) {
    return peer -> {
      int number = 0;
      for (String line = peer.read(); line != null; line = peer.read()) {
        number++;
        if (number == requests) {
          return;
        }
        peer.write(answer(line));
      }
    };
  }

  private String answer(String request) {
    if (!request.contains("backup_id")) {
      return begun();
    }
    assertThat(request).contains("\"backup_id\":7,");
    return pieces.get(Integer.parseInt(request.replaceFirst(".*\"piece\":([0-9]+).*", "$1")));
  }

  private Program.Run backup(FakeServer server, String... more) {
    return backup(new Program(), server.address(), more);
  }

  private Program.Run backup(Program program, String servers, String... more) {
    List<String> words = new ArrayList<>(List.of("BACKUP", "-s", servers, file.toString()));
    words.addAll(List.of(more));
    return program.run(words.toArray(String[]::new));
  }

  private void assertComplete(Program.Run run) throws Exception {
    assertThat(run.exit()).as(run.err()).isZero();
    assertThat(run.out()).isEqualTo(directory + OK + Files.size(file) + " bytes\n");
    try (ClusterDbFile opened = ClusterDbFile.open(file)) {
      var held = opened.survey(true).held();
      assertThat(held.table().stateHash()).isEqualTo(table.stateHash());
      assertThat(held.snapshot()).isEqualTo(META);
      assertThat(held.hardState().term()).isEqualTo(4);
    }
    assertThat(directory.toFile().list()).containsExactly("backup");
  }

  private void assertFailsWithoutFile(Program.Run run, int exit, String error) {
    assertThat(run.exit()).isEqualTo(exit);
    assertThat(run.err()).contains(error);
    assertThat(run.out()).isEmpty();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void backupIsFetchedOverOneConnection() throws Exception {
    // Any further connection would be left without an answer.
    try (FakeServer server = FakeServer.tcp(servingBackup(), FakeServer.silent())) {
      Program.Run run = backup(server);
      assertComplete(run);
      assertThat(run.err()).isEmpty();
      assertThat(server.requests()).hasSize(pieces.size() + 1);
      assertThat(server.requests().get(0)).startsWith("{\"command\":\"BACKUP\",\"timeout_ms\":");
    }
  }

  @Test
  void piecesMayBeSpelledInAnyValidWay() throws Exception {
    pieces.set(0, pieces.get(0).replace("\"}", "\",\"later\":\"x\"}"));
    pieces.set(1, pieces.get(1).replace("A", "\\u0041"));
    pieces.set(2, pieces.get(2).replace("\":", "\": "));
    pieces.set(3, pieces.get(3).replace("\"}", "\"} "));
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      assertComplete(backup(server));
    }
  }

  @Test
  void localBackupPrintsJsonSummary() throws Exception {
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      Program.Run run = backup(server, "--local", "-o", "json");
      assertThat(run.out())
          .isEqualTo(
              "{\"status\":\"ok\",\"file\":\"%s\",\"size\":%d,\"cluster_id\":\"0000000000000abc\",\"index\":40,\"keys\":40}\n"
                  .formatted(file, Files.size(file)));
      assertThat(server.requests().get(0)).startsWith("{\"command\":\"BACKUP\",\"local\":true,");
    }
  }

  @Test
  void pieceIsRequestedAgainAfterLostReply() throws Exception {
    try (FakeServer server =
        FakeServer.tcp(disconnectingAt(4), disconnectingAt(3), servingBackup())) {
      assertComplete(backup(server));
      assertThat(server.requests()).filteredOn(line -> line.contains("\"piece\":2,")).hasSize(2);
      assertThat(server.requests()).filteredOn(line -> line.contains("\"piece\":4,")).hasSize(2);
      assertThat(server.requests()).hasSize(pieces.size() + 3);
    }
  }

  @Test
  void givesUpOnServerThatKeepsDisconnecting() throws Exception {
    try (FakeServer server = FakeServer.tcp(disconnectingAt(3), disconnectingAt(1))) {
      assertFailsWithoutFile(backup(server), 3, "no server could be reached");
    }
  }

  @Test
  void backupRestartsOnTheNextServerIfOneIsUnreachableOverloadedOrDisconnects() throws Exception {
    try (FakeServer full = FakeServer.tcp(FakeServer.failing("OVERLOADED", "too many"));
        FakeServer dying = FakeServer.tcp(disconnectingAt(3), disconnectingAt(1));
        FakeServer server = FakeServer.tcp(servingBackup())) {
      String all =
          String.join(
              ",", FakeServer.closedAddress(), full.address(), dying.address(), server.address());
      Program.Run run = backup(new Program(), all);
      assertComplete(run);
      assertThat(run.err())
          .contains("warning: " + full.address() + ": too many\n")
          .contains("warning: " + dying.address() + ": no server could be reached\n");
    }
  }

  @Test
  void damagedPieceFailsTheBackup() throws Exception {
    String piece = pieces.get(3);
    int at = piece.indexOf("data_base64") + 500;
    char other = piece.charAt(at) == 'A' ? 'B' : 'A';
    pieces.set(3, piece.substring(0, at) + other + piece.substring(at + 1));
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      assertFailsWithoutFile(
          backup(server), 1, "error: piece 3 of the backup was damaged in transit\n");
    }
  }

  @Test
  void unknownBackupOrWrongPieceFailsTheBackup() throws Exception {
    pieces.set(
        3, "{\"status\":\"error\",\"code\":\"BAD_REQUEST\",\"message\":\"has no backup 7\"}\n");
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      assertFailsWithoutFile(backup(server), 1, "error: has no backup 7\n");
    }
    pieces.set(3, pieces.get(4));
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      assertFailsWithoutFile(backup(server), 1, "BACKUP: expected piece 3, got another\n");
    }
  }

  @Test
  void existingFileIsOverwrittenOnlyWithForce() throws Exception {
    Files.writeString(file, "mine");
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      backup(server)
          .failed(
              1,
              """
              ralectrl: error: could not create file "%s": It exists already
              ralectrl: hint: Specify another file, or use --force to overwrite it.
              """
                  .formatted(file));
      assertThat(server.requests()).isEmpty();
      assertThat(file).hasContent("mine");
      assertComplete(backup(server, "--force"));
    }
  }

  @Test
  void linkIsFollowedOnlyToABackup() throws Exception {
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      assertComplete(backup(server));
      Path shared = Files.createDirectory(directory.resolve("share")).resolve("store");
      Path old = Files.move(file, directory.resolve("old"));
      Files.createSymbolicLink(file, Path.of("share/store"));

      assertThat(backup(server, "--force").err()).contains("does not lead to a backup");
      assertThat(shared).doesNotExist();
      Files.writeString(shared, "mine");
      assertThat(backup(server, "--force").err()).contains("does not lead to a backup");
      assertThat(shared).hasContent("mine");

      Files.delete(shared);
      Files.createLink(shared, old);
      assertThat(backup(server).err()).contains("It exists already");
      assertThat(backup(server, "--force").exit()).isZero();
      assertThat(file).isSymbolicLink();
      assertThat(Files.isSameFile(shared, old)).isFalse();
    }
  }

  @Test
  void clusterDbIsNotOverwrittenEvenWithForce() throws Exception {
    byte[] node = SampleFiles.whole();
    Files.write(file, node);
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      backup(server, "--force")
          .failed(
              1,
              """
              ralectrl: error: file "%s" is the cluster.db of a node, and cannot be replaced by a backup
              ralectrl: hint: Specify another file.
              """
                  .formatted(file));
      assertThat(server.requests()).isEmpty();
    }
    assertThat(file).hasBinaryContent(node);
  }

  @Test
  void dbCheckReportsDamagedBackupAsUnusable() throws Exception {
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      assertComplete(backup(server));
    }
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2]++;
    Files.write(file, bytes);
    Program.Run check = new Program().run("DB", "check", file.toString());
    assertThat(check.exit()).isEqualTo(7);
    assertThat(check.out()).contains("backup          yes, but unusable\n");
  }

  @Test
  void progressBarIsShownOnATerminal() throws Exception {
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      Program.Run run = backup(new Program().onTerminal(), server.address());
      assertComplete(run);
      assertThat(run.err())
          .startsWith("\r\033[K[" + "-".repeat(30) + "]  0%, 0.0 of about 0.8 MiB\r\033[K")
          .endsWith("\r\033[K");
    }
  }

  @Test
  void dbCommandRecognizesABackupFile() throws Exception {
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      assertComplete(backup(server));
    }
    String note =
        "ralectrl: note: this is a backup of cluster 0000000000000abc, not a node's data file\n";
    Program.Run check = new Program().run("DB", "check", file.toString());
    assertThat(check.exit()).isZero();
    assertThat(check.out())
        .startsWith("verdict         sound\n")
        .contains("cluster id      0000000000000abc\n")
        .contains("backup          yes: raled --restore starts a new cluster from it\n")
        .contains("snapshot        index 40, term 3, 40 keys")
        .contains("  member        2:two:[::1]:7400:7401\n")
        .doesNotContain("node id", "incarnation");
    assertThat(new Program().run("DB", "check", "-o", "json", file.toString()).out())
        .contains("\"backup\":true");
    Program.Run keys = new Program().run("DB", "keys", file.toString());
    assertThat(keys.out().lines()).hasSize(KEYS + 1);
    assertThat(keys.err()).isEqualTo(note);
    Program.Run dump = new Program().run("DB", "dump", file.toString());
    assertThat(dump.exit()).isZero();
    assertThat(dump.err()).isEqualTo(note);

    byte[] bytes = Files.readAllBytes(file);
    bytes[9_000] ^= 1;
    Files.write(file, bytes);
    for (String word : List.of("check", "dump", "keys")) {
      Program.Run damaged = new Program().run("DB", word, file.toString());
      assertThat(damaged.exit()).isEqualTo(7);
      assertThat(damaged.err()).contains("hint: It is a backup: use another one");
    }
  }

  @Test
  void requiresExactlyOneFileArgument() throws IOException {
    for (String[] words : new String[][] {{"BACKUP"}, {"BACKUP", "a", "b"}}) {
      assertThat(new Program().run(words).exit()).isEqualTo(2);
    }
  }

  @Test
  void dashStreamsOnlyTheBackupAndDbReadsItBack() throws Exception {
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      for (String format : List.of("text", "json")) {
        Program.Run run =
            new Program()
                .run(
                    "BACKUP",
                    "-s",
                    FakeServer.closedAddress() + "," + server.address(),
                    "-o",
                    format,
                    "-");
        assertThat(run.exit()).as(run.err()).isZero();
        assertThat(run.err()).contains("0000000000000abc", Integer.toString(run.bytes().length()));
        Program reader =
            new Program().with("TMPDIR", directory.toString()).reading(run.bytes().toByteArray());
        assertThat(reader.run("DB", "check", "-").out()).startsWith("verdict         sound\n");
        assertThat(reader.run("DB", "keys", "-").out().lines()).hasSize(KEYS + 1);
        assertThat(reader.run("DB", "dump", "-").exit()).isZero();
        assertThat(directory).isEmptyDirectory();
      }
    }
  }

  @Test
  void pipeGetsTheBackupAndStaysAPipe() throws Exception {
    assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor()).isZero();
    Path copy = directory.resolve("copy");
    Process reader =
        new ProcessBuilder("cat", file.toString()).redirectOutput(copy.toFile()).start();
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      Program.Run run = backup(new Program(), FakeServer.closedAddress() + "," + server.address());
      assertThat(run.exit()).as(run.err()).isZero();
      assertThat(reader.waitFor()).isZero();
    } finally {
      reader.destroy();
    }
    assertThat(new Program().run("DB", "check", copy.toString()).exit()).isZero();
    assertThat(Files.isRegularFile(file)).isFalse();
  }

  @Test
  void deviceIsWrittenToAndNeverReplaced() throws Exception {
    Files.createSymbolicLink(file, Path.of("/dev/full"));
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      Program.Run run = backup(new Program(), server.address(), "--force");
      assertThat(run.exit()).isEqualTo(1);
      assertThat(run.err()).contains("could not write to", "The backup is incomplete");
    }
    assertThat(file).isSymbolicLink();
  }

  @Test
  void socketIsRefusedEvenWithForce() throws Exception {
    FakeServer.leaveBehind(file);
    Program.Run run = backup(new Program(), FakeServer.closedAddress(), "--force");
    assertThat(run.exit()).isEqualTo(2);
    assertThat(run.err()).contains("is a socket", "- for standard output");
  }

  @Test
  void descriptorIsWrittenToOnlyIfItsFileIsEmpty() throws Exception {
    Path target = Files.createFile(directory.resolve("target"));
    Process holder = new ProcessBuilder("cat").redirectOutput(target.toFile()).start();
    Files.createSymbolicLink(file, Path.of("/proc/" + holder.pid() + "/fd/1"));
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      assertThat(backup(new Program(), server.address()).exit()).isZero();
      assertThat(backup(new Program(), server.address(), "--force").err()).contains("not empty");
    } finally {
      holder.destroy();
    }
    assertThat(new Program().run("DB", "check", target.toString()).exit()).isZero();
  }

  @Test
  void streamThatBreaksOffIsNotContinuedByAnotherServerAndIsNoValidBackup() throws Exception {
    try (FakeServer dying = FakeServer.tcp(disconnectingAt(4), disconnectingAt(1));
        FakeServer next = FakeServer.tcp(servingBackup())) {
      Program.Run run =
          new Program().run("BACKUP", "-s", dying.address() + "," + next.address(), "-");
      assertThat(run.exit()).isEqualTo(3);
      assertThat(next.requests()).isEmpty();
      assertThat(new Program().reading(run.bytes().toByteArray()).run("DB", "check", "-").exit())
          .isEqualTo(7);
    }
    assertThat(new Program().run("DB", "check", "-").exit()).as("no input").isNotZero();
  }

  @Test
  void streamFailsIfStandardOutputCannotBeWritten() throws Exception {
    OutputStream closed = OutputStream.nullOutputStream();
    closed.close();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    try (FakeServer server = FakeServer.tcp(servingBackup())) {
      Ralectrl program = new Ralectrl(Map.of(), InputStream.nullInputStream(), closed, err, false);
      assertThat(program.run("BACKUP", "-s", server.address(), "-")).isEqualTo(1);
      assertThat(err.toString(StandardCharsets.UTF_8))
          .contains("output failed")
          .doesNotContain("40 keys");
    }
  }
}
