package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.host.PlainFiles.SEGMENT_BYTES;
import static org.rale.pg.host.PlainFiles.SYSTEM;
import static org.rale.pg.host.PlainFiles.write;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Roster;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.ControlFile.State;
import org.rale.pg.rules.model.Data;

/** In each test, the agent last saw the server with a checkpoint in segment 3. */
final class ResetTraceTest {
  private DataDirectory data;
  private ResetTrace trace;
  private Path statuses;
  private Path bait;

  @BeforeEach
  void runServer(@TempDir Path home) throws Exception {
    data = PlainFiles.host(home).data();
    statuses = Files.createDirectory(data.file("pg_wal/archive_status"));
    bait = statuses.resolve("000000000000000000000000.done");
    trace = data.resetTrace();
    trace.arm(shutDownIn(3));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          case                       | segment | written as | remainder | length | previous | found
          a reset                    | 4       | 4          | 0         | 114    | 0        | true
          a reset, then more WAL     | 6       | 6          | 0         | 114    | 0        | true
          an adopted reset           | 3       | 3          | 0         | 114    | 0        | false
          a record with predecessor  | 4       | 4          | 0         | 114    | 4000000  | false
          the rest of a record       | 4       | 4          | 900       | 114    | 0        | false
          a page without a record    | 4       | 4          | 0         | 0      | 0        | false
          initdb's segment, recycled | 4       | 1          | 0         | 114    | 0        | false
          fetched, never replayed    | 9       | 9          | 0         | 114    | 0        | false
          """)
  void p25RecordWithoutPredecessorCountsOnlyIfItIsNew(
      String name,
      long segment,
      long writtenAs,
      int remainder,
      int length,
      long previous,
      boolean found)
      throws IOException {
    ByteBuffer page = firstPage(writtenAs).putInt(16, remainder).putInt(40, length);
    Files.write(segment(1, segment), page.putLong(48, previous).array());

    assertThat(trace.isFound(shutDownIn(8))).as(name).isEqualTo(found);
  }

  @Test
  void p25ResetOfAnotherServerThatTheArchiveHasBroughtDoesNotCount() throws IOException {
    Files.write(segment(1, 5), firstPage(5).array());
    ControlFile promoted = control(SYSTEM, State.SHUT_DOWN, 2, 8, /* minimal= */ false);

    write(data.file("pg_wal/00000002.history"), "1\t0/400100\tno recovery target\n");
    assertThat(trace.isFound(promoted)).isFalse();

    write(data.file("pg_wal/00000002.history"), "1\t0/600100\tpromoted after the reset\n");
    assertThat(trace.isFound(promoted)).isTrue();
  }

  @Test
  void p25UpgradedDatabaseIsNoResetEvenWithTheNoteOfTheFormer() throws IOException {
    Files.write(segment(1, 5), firstPage(5).array());

    assertThat(trace.isFound(control("43", State.SHUT_DOWN, 1, 5, /* minimal= */ false))).isFalse();
  }

  @Test
  void p25MissingBaitCountsOnlyBesideItsWitnessAndInAPrimarysData() throws IOException {
    assertThat(trace.isFound(shutDownIn(8))).isFalse();

    Files.delete(bait);
    assertThat(trace.isFound(shutDownIn(8))).isTrue();
    assertThat(trace.isFound(control(SYSTEM, State.SHUT_DOWN_IN_RECOVERY, 1, 8, false))).isFalse();

    for (Path status : Disk.list(statuses)) {
      Files.delete(status);
    }
    assertThat(trace.isFound(shutDownIn(8))).isFalse();
  }

  @Test
  void p25DataOfAnEarlierReleaseCountOnlyIfTheyAreTheClustersAndWereJustReset() throws IOException {
    trace.forget();
    ControlFile reset = control(SYSTEM, State.SHUT_DOWN, 1, 5, /* minimal= */ true);
    Files.write(segment(1, 5), firstPage(5).array());
    assertThat(trace.isFound(reset)).as("a database that is being adopted").isFalse();

    write(data.beside(Sibling.SERVERS), new Roster(SYSTEM, Map.of()).encode());
    assertThat(trace.isFound(reset)).isTrue();
    assertThat(trace.isFound(shutDownIn(5))).as("the result of pg_upgrade").isFalse();
    assertThat(trace.isFound(control(SYSTEM, State.SHUT_DOWN, 1, 6, /* minimal= */ true)))
        .as("a later run with wal_level minimal")
        .isFalse();
  }

  @Test
  void p25FindingLastsWhileTheServerRunsAndEndsWithItsPromotion() throws IOException {
    Files.delete(bait);
    Files.write(segment(1, 5), firstPage(5).array());
    trace.record(shutDownIn(5));
    trace.arm(shutDownIn(5));
    data.markStarting(shutDownIn(5));
    assertThat(data.role(shutDownIn(5))).isEqualTo(Data.Role.RESET);

    data.markPrimary();
    assertThat(trace.isFound(shutDownIn(8))).isFalse();
    assertThat(data.role(shutDownIn(8))).isEqualTo(Data.Role.PRIMARY);

    Files.write(segment(1, 7), firstPage(7).array());
    assertThat(trace.isFound(shutDownIn(8))).as("another reset").isTrue();
  }

  @Test
  void p25OnlyDataFromBeforeAnAcceptedResetMayHaveWhatItHasLost(@TempDir Path home)
      throws Exception {
    DataDirectory other = PlainFiles.host(home).data();
    assertThat(trace.isResetSince(other.resetTrace())).isFalse();

    trace.record(shutDownIn(5));
    data.markPrimary();
    assertThat(trace.isResetSince(other.resetTrace())).isTrue();

    Files.copy(data.file("rale-pg.wal"), other.file("rale-pg.wal"));
    assertThat(trace.isResetSince(other.resetTrace())).isFalse();
  }

  @Test
  void p25OrdinaryPromotionKeepsTheTraceArmed() throws IOException {
    data.markPrimary();
    Files.delete(bait);

    assertThat(trace.isFound(shutDownIn(8))).isTrue();
  }

  @Test
  void p25CopyWithOnlyTheWitnessIsNoReset() throws Exception {
    // The control file of another version is read without pg_controldata.
    write(data.file("PG_VERSION"), "14");
    Files.delete(bait);

    data.markCopied();

    assertThat(trace.isFound(shutDownIn(8))).isFalse();
  }

  private Path segment(long timeline, long number) {
    return data.file("pg_wal")
        .resolve(WalDirectory.segmentAt(timeline, number * SEGMENT_BYTES, SEGMENT_BYTES));
  }

  /** Returns a page as pg_resetwal writes it. */
  private static ByteBuffer firstPage(long segment) {
    return ByteBuffer.allocate(8192)
        .order(ByteOrder.nativeOrder())
        .putLong(8, segment * SEGMENT_BYTES)
        .putInt(40, 114);
  }

  private static ControlFile shutDownIn(long segment) {
    return control(SYSTEM, State.SHUT_DOWN, 1, segment, /* minimal= */ false);
  }

  private static ControlFile control(
      String system, State state, long timeline, long segment, boolean minimal) {
    long checkpoint = segment * SEGMENT_BYTES + 40;
    return new ControlFile(
        system,
        state,
        checkpoint,
        0,
        timeline,
        new ControlFile.Counters(checkpoint, 0, 0, 0),
        false,
        minimal,
        Map.of(),
        SEGMENT_BYTES,
        8192,
        8192);
  }
}
