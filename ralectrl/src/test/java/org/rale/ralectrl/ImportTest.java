package org.rale.ralectrl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.rale.bytes.Bytes.utf8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.MalformedException;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.RangePages;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.dstore.DStore;
import org.rale.dstore.Item;
import org.rale.dstore.Origin;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.protocol.CommandParser;
import org.rale.protocol.ParsedLine;
import org.rale.protocol.ReplyRenderer;
import org.rale.ralectrl.keys.ExportFile;
import org.rale.ralectrl.keys.Import;
import org.rale.replica.requests.Responses;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;

/** Checks what IMPORT leaves in a real table, which other clients may change meanwhile. */
@Timeout(120)
final class ImportTest {
  private static final String SYNC = "pg/main/sync";
  private static final int SIGTERM = 15;

  private final DStore table = new DStore();

  /** The number of transactions that have tried to write. */
  private int writes;

  /** Runs between the import's read and each of its writes. */
  private Runnable beforeWrite = () -> {};

  private volatile Runnable onRequest = () -> {};

  private Predicate<Request> forbidden = _ -> false;

  /** The reply to a request that is {@link #forbidden}. */
  private Response refusal = Response.Failed.of(ErrorCode.FORBIDDEN, "no right");

  /** All requests but STATUS. */
  private final List<Request> requests = new CopyOnWriteArrayList<>();

  @Test
  void overwriteReplacesOtherValuesAndLeavesEqualOnesAlone() throws IOException {
    put("a", "old", 0);
    put("b", "v", 0);

    load(items("a", "b", "c"), "--overwrite")
        .printed("written 2, unchanged 1, kept 0, skipped 0\n");

    assertThat(List.of("a", "b", "c")).allMatch(key -> "v".equals(value(key)));
    assertThat(item("b").version()).isEqualTo(1);
  }

  @Test
  void otherValueIsKeptWithoutOverwrite() throws IOException {
    put("a", "old", 0);

    Program.Run run = load(items("a", "b"));

    assertThat(run.out()).isEqualTo("written 1, unchanged 0, kept 1, skipped 0\n");
    assertThat(run.err()).contains("Use --overwrite");
    assertThat(value("a")).isEqualTo("old");
  }

  @Test
  void overwriteSparesALockThatIsTakenAfterItsRead() throws IOException {
    long lease = grant();
    put("lock/job", "old", 0);
    beforeWrite = () -> put("lock/job", "holder", lease);

    Program.Run run = load(items("lock/job"), "--overwrite");

    assertThat(value("lock/job")).isEqualTo("holder");
    assertThat(item("lock/job").lease()).isEqualTo(lease);
    assertThat(run.err()).contains("the store has locks in place of 1 key");
    assertThat(run.exit()).isEqualTo(5);
  }

  @Test
  void overwriteTriesAgainAfterAnotherClientsWrite() throws IOException {
    put("a", "old", 0);
    beforeWrite =
        () -> {
          put("a", "theirs", 0);
          beforeWrite = () -> {};
        };

    load(items("a"), "--overwrite").printed("written 1, unchanged 0, kept 0, skipped 0\n");

    assertThat(value("a")).isEqualTo("v");
    assertThat(writes).isEqualTo(2);
  }

  @Test
  void overwriteGivesUpOnAKeyThatKeepsChanging() throws IOException {
    put("a", "old", 0);
    beforeWrite = () -> put("a", "theirs", 0);

    Program.Run run = load(items("a", "b"), "--overwrite");

    assertThat(run.err()).contains("other clients keep changing the keys", "Nothing was written.");
    assertThat(run.exit()).isEqualTo(5);
    assertThat(value("a")).isEqualTo("theirs");
    assertThat(value("b")).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"v", "other"})
  void overwriteMakesAKeyOnALeasePermanent(String stored) throws IOException {
    put("a", stored, grant());

    load(items("a"), "--overwrite").printed("written 1, unchanged 0, kept 0, skipped 0\n");

    assertThat(value("a")).isEqualTo("v");
    assertThat(item("a").lease()).isZero();
  }

  @Test
  void permanentKeyIsNoLockWhateverItsName() throws IOException {
    put("lock/job", "old", 0);

    load(items("lock/job"), "--overwrite").printed("written 1, unchanged 0, kept 0, skipped 0\n");
  }

  @Test
  void evenForceSparesAKeyThatAnAgentHoldsOnALease() throws IOException {
    put(SYNC, "pg1 -", grant());
    put("pg/main/mine", "old", grant());

    Program.Run run = load(items("pg/main/mine", SYNC), "--overwrite", "--force");

    assertThat(run.out()).isEqualTo("written 1, unchanged 0, kept 1, skipped 0\n");
    assertThat(value(SYNC)).isEqualTo("pg1 -");
    assertThat(value("pg/main/mine")).isEqualTo("v");
  }

  @Test
  void keyThatWasOnALeaseIsNotImported() throws IOException {
    Program.Run run = load("{'key':'a','value':'v','lease':7}");

    assertThat(run.out()).isEqualTo("written 0, unchanged 0, kept 0, skipped 1\n");
    assertThat(table.size()).isZero();
  }

  @Test
  void keysOfAgentsAreImportedOnlyWithForce() throws IOException {
    String file = "{'key':'" + SYNC + "','value':'pg1 -'}";

    assertThat(load(file).err()).contains("skipped 1 key of rale-pg");
    assertThat(value(SYNC)).isNull();

    load(file, "--force").printed("written 1, unchanged 0, kept 0, skipped 0\n");
  }

  @Test
  void directoryOfAStoredClusterIsWrittenOnlyWithForce() throws IOException {
    put(SYNC, "pg1 -", 0);

    assertThat(load(items("pg/main/a", "z"), "--overwrite").err()).contains("left out 1 key below");
    assertThat(value("pg/main/a")).isNull();
    assertThat(value("z")).isEqualTo("v");

    load(items("pg/main/a"), "--force").printed("written 1, unchanged 0, kept 0, skipped 0\n");
  }

  @Test
  void keysThatLieFarApartAreComparedOneByOne() throws IOException {
    IntStream.range(0, 10).forEach(number -> put("m" + number, "between", 0));
    put("z", "v", 0);

    load(items("a", "z")).printed("written 1, unchanged 1, kept 0, skipped 0\n");
  }

  @Test
  void userNeedsNoRightOnTheKeysBetweenThoseOfTheFile() throws IOException {
    put("z", "v", 0);
    forbidden = Request::coversRange;

    load(items("a", "z")).printed("written 1, unchanged 1, kept 0, skipped 0\n");
  }

  @Test
  void failureOfALaterBatchSaysWhatWasWritten() throws IOException {
    int batch = StoreLimits.MAX_TXN_PARTS;
    String[] keys =
        IntStream.rangeClosed(1, batch + 1).mapToObj("%04d"::formatted).toArray(String[]::new);
    forbidden = _ -> writes > 0;

    Program.Run run = load(items(keys));

    assertThat(table.size()).isEqualTo(batch);
    assertThat(run.err())
        .contains("Keys written: " + batch, "including the key \"" + keys[batch - 1] + "\"")
        .doesNotContain("Nothing was written", "may have been written");
  }

  @Test
  void signalDuringTheCheckOfTheFileSendsNothing(@TempDir Path directory) throws Exception {
    Failure failure = interrupted(items("a"), /* afterRequests= */ 0, directory);

    assertThat(failure.exitCode()).isEqualTo(128 + SIGTERM);
    assertThat(failure.details()).containsExactly("Nothing was written.");
    assertThat(requests).isEmpty();
  }

  @Test
  void signalEndsTheSearchForClusters(@TempDir Path directory) throws Exception {
    interrupted(items("pg/a/x", "pg/b/x"), /* afterRequests= */ 1, directory);

    assertThat(requests).as("the two directories of the first cluster").hasSize(2);
  }

  @Test
  void signalLetsTheBatchEndAndPreventsTheNext(@TempDir Path directory) throws Exception {
    // The requests are the probe of the longest value, a read, and the first write.
    Failure failure =
        interrupted(fullBatch() + "," + items("z"), /* afterRequests= */ 3, directory);

    assertThat(table.size()).isEqualTo(StoreLimits.MAX_TXN_PARTS);
    assertThat(failure.details()).singleElement().asString().startsWith("Keys written: 128.");
    assertThat(failure.hint()).startsWith("Repeat the command");
  }

  /** Each key has two bytes, and counts twice, since it is in a condition too. */
  @ParameterizedTest
  @CsvSource({
    "262140 262140, 1",
    "262140 262141, 2",
    "200000 200000 200000 200000, 2",
    "0 600000 0, 3"
  })
  void batchHoldsHalfAMegabyteOrOneLongerItem(String lengths, int batches) throws IOException {
    List<String> items = new ArrayList<>();
    for (String length : lengths.split(" ")) {
      items.add(entry("k" + items.size(), "v".repeat(Integer.parseInt(length))));
    }

    assertThat(load(String.join(",", items)).exit()).isZero();

    assertThat(table.size()).isEqualTo(items.size());
    assertThat(writes).isEqualTo(batches);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a a", "a a b", "a b a", "b a b c"})
  void keyThatOccursTwiceIsRefusedWhereverItIs(String keys) throws IOException {
    assertThat(load(items(keys.split(" "))).err()).contains("twice", "Nothing was written.");
    assertThat(requests).isEmpty();
  }

  @Test
  void unsortedFileIsComparedWithTheStoreLikeASortedOne() throws IOException {
    put("a", "v", 0);
    put("c", "old", 0);

    load(items("c", "a", "b"), "--overwrite")
        .printed("written 2, unchanged 1, kept 0, skipped 0\n");
  }

  @Test
  void batchIsReadFirstUnlessAllKeysOfThePreviousOneWereMissing() throws IOException {
    put("0000", "v", 0);
    put("z", "v", 0);

    load(fullBatch() + "," + items("z")).printed("written 127, unchanged 2, kept 0, skipped 0\n");

    assertThat(writes).isEqualTo(1);
  }

  @Test
  void equalKeyOfAStoredClusterIsNoErrorAfterABatchOfMissingKeys() throws IOException {
    put(SYNC, "pg1 -", 0);
    put("pg/main/a", "v", 0);

    load(fullBatch() + "," + items("pg/main/a"))
        .printed("written 128, unchanged 1, kept 0, skipped 0\n");
  }

  @ParameterizedTest
  @CsvSource({"INTERNAL, Ask the operator., false", "UNKNOWN_OUTCOME, Repeat the command, true"})
  void otherFailureOfAWriteWithoutAReadEndsTheImport(ErrorCode code, String hint, boolean unknown)
      throws IOException {
    refusal = new Response.Failed(code, "failed", null, "Ask the operator.", 0);
    forbidden = request -> writes > 0 && !request.isRead();

    Program.Run run = load(fullBatch() + "," + items("y", "z"));

    assertThat(run.err()).contains("Keys written: 128.", hint);
    assertThat(run.err().contains("from \"y\" to \"z\" may have been written")).isEqualTo(unknown);
    assertThat(requests).filteredOn(Request.Read.class::isInstance).hasSize(1);
  }

  @Test
  void unknownOutcomeOfTheProbeHasWrittenNothing() throws IOException {
    refusal = Response.Failed.of(ErrorCode.UNKNOWN_OUTCOME, "failed");
    forbidden = _ -> true;

    assertThat(load(items("a")).err()).contains("Nothing was written.");
  }

  @Test
  void onlyALackOfRightsLeadsToReadsOfSingleKeys() throws IOException {
    refusal = Response.Failed.of(ErrorCode.INTERNAL, "failed");
    forbidden = Request::coversRange;

    assertThat(load(items("a", "z")).err()).contains("Nothing was written.");
    assertThat(table.size()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"pg1 -, 0", "pg1 pg2, 2"})
  void keyThatAppearsDuringTheImportClosesItsDirectoryOnlyIfItIsCertainlyAnAgents(
      String sync, int written) throws IOException {
    put("pg/main/a", "old", 0);
    beforeWrite =
        () -> {
          put("pg/main/a", "theirs", 0);
          put(SYNC, sync, 0);
          beforeWrite = () -> {};
        };

    assertThat(load(items("pg/main/a", "pg/main/z"), "--overwrite").out())
        .startsWith("written " + written + ",");
  }

  @Test
  void directoryIsLookedUpOnceAndOnlyForKeysThatMightBeWritten() throws IOException {
    String skipped = entry("pg/a/sync", "pg1 -") + ",{'key':'pg/b/x','value':'v','lease':7}";

    load(skipped + "," + items("pg/c/x", "pg/c/y"));

    assertThat(requests)
        .as("the two directories of c, and the batch")
        .filteredOn(Request.Read.class::isInstance)
        .hasSize(3);
  }

  @Test
  void searchOfADirectoryEndsAtTheFirstProof() throws IOException {
    put(SYNC, "pg1 -", 0);
    put("pg/main/z", "v", 0);
    // The next request must not take the unread rest of this reply for its own.
    put("pg/main/zz", "v".repeat(500_000), 0);

    load(items("pg/main/z")).printed("written 0, unchanged 1, kept 0, skipped 0\n");

    assertThat(requests).as("pg/main/, and the batch").hasSize(2);
  }

  @Test
  void valueThatWasOnALeaseIsNotProbed() throws IOException {
    load("{'key':'a','value':'v','lease':7}");

    assertThat(requests).isEmpty();
  }

  /** Returns the items of as many keys as a batch holds. They sort before all letters. */
  private static String fullBatch() {
    return items(
        IntStream.range(0, StoreLimits.MAX_TXN_PARTS)
            .mapToObj("%04d"::formatted)
            .toArray(String[]::new));
  }

  private static String entry(String key, String value) {
    return "{'key':'%s','value':'%s'}".formatted(key, value);
  }

  private static byte[] file(String items) {
    return ("{'items':[" + items + "]}").replace('\'', '"').getBytes(UTF_8);
  }

  /** Runs an import that gets a signal once the server has received so many requests. */
  private Failure interrupted(String items, int afterRequests, Path directory) throws Exception {
    Duration timeout = Duration.ofSeconds(60);
    try (FakeServer server = FakeServer.concurrent(this::serve);
        ExportFile file =
            ExportFile.copyOf("it", new ByteArrayInputStream(file(items)), directory)) {
      List<ServerAddress> servers = ServerAddress.parseList(server.address(), "the test");
      try (RangePages pages = new RangePages(servers, ConnectionSecurity.OPEN, timeout)) {
        ClusterClient client = new ClusterClient(servers, ConnectionSecurity.OPEN, timeout);
        Import job = new Import(client, pages, /* overwrite= */ false, /* force= */ false);
        onRequest =
            () -> {
              if (requests.size() == afterRequests) {
                job.interrupt(SIGTERM);
              }
            };
        onRequest.run();
        Failure failure = catchThrowableOfType(Failure.class, () -> job.run(file));
        assertThat(failure).hasMessage("the import was interrupted");
        return failure;
      }
    }
  }

  /** Returns the items of a file in which these keys have the value "v". */
  private static String items(String... keys) {
    return List.of(keys).stream()
        .map("{'key':'%s','value':'v'}"::formatted)
        .collect(Collectors.joining(","));
  }

  private Program.Run load(String items, String... options) throws IOException {
    try (FakeServer server = FakeServer.concurrent(this::serve)) {
      List<String> words = new ArrayList<>(List.of("--server", server.address(), "IMPORT", "-"));
      words.addAll(List.of(options));
      return new Program().reading(file(items)).run(words.toArray(String[]::new));
    }
  }

  private void serve(FakeServer.Peer peer) throws IOException {
    CommandParser parser = new CommandParser(Limits.MAX_VALUE_BYTES);
    for (String line = peer.read(); line != null; line = peer.read()) {
      ParsedLine.Parsed parsed = (ParsedLine.Parsed) parser.parse(line.getBytes(UTF_8));
      String reply =
          parsed.request() instanceof Request.Status
              ? FakeServer.STATUS
              : new String(ReplyRenderer.render(parsed.form(), answer(parsed.request())), UTF_8);
      peer.write(reply + "\n");
    }
  }

  private synchronized Response answer(Request request) {
    requests.add(request);
    onRequest.run();
    if (forbidden.test(request)) {
      return refusal;
    }
    if (request instanceof Request.Read read) {
      return Responses.of(request, table.read(read.txn()));
    }
    if (!request.isRead()) {
      writes++;
      beforeWrite.run();
    }
    return Responses.of(
        request, apply(((Request.Change) request).command().withOrigin(Origin.NONE)));
  }

  private synchronized Outcome apply(StoreCommand command) {
    try {
      return table.apply(table.appliedIndex() + 1, StoreCodec.encode(command));
    } catch (MalformedException e) {
      throw new AssertionError(e);
    }
  }

  private void put(String key, String value, long lease) {
    apply(new StoreCommand.Put(Origin.NONE, utf8(key), utf8(value), lease));
  }

  private long grant() {
    return ((Outcome.LeaseGranted) apply(new StoreCommand.LeaseGrant(Origin.NONE, 60_000))).lease();
  }

  private synchronized Item item(String key) {
    return Objects.requireNonNull(table.get(utf8(key)));
  }

  private synchronized @Nullable String value(String key) {
    Item item = table.get(utf8(key));
    return item == null ? null : item.value().toText();
  }
}
