package org.rale.ralectrl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.bytes.Bytes.utf8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.MalformedException;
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
import org.rale.replica.requests.Responses;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;

/** Checks what IMPORT leaves in a real table, which other clients may change meanwhile. */
@Timeout(120)
final class ImportTest {
  private static final String SYNC = "pg/main/sync";

  private final DStore table = new DStore();

  /** The number of transactions that have tried to write. */
  private int writes;

  /** Runs between the import's read and each of its writes. */
  private Runnable beforeWrite = () -> {};

  private Predicate<Request> forbidden = _ -> false;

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

  /** Returns the items of a file in which these keys have the value "v". */
  private static String items(String... keys) {
    return List.of(keys).stream()
        .map("{'key':'%s','value':'v'}"::formatted)
        .collect(Collectors.joining(","));
  }

  private Program.Run load(String items, String... options) throws IOException {
    byte[] file = ("{'items':[" + items + "]}").replace('\'', '"').getBytes(UTF_8);
    try (FakeServer server = FakeServer.concurrent(this::serve)) {
      List<String> words = new ArrayList<>(List.of("--server", server.address(), "IMPORT", "-"));
      words.addAll(List.of(options));
      return new Program().reading(file).run(words.toArray(String[]::new));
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
    if (forbidden.test(request)) {
      return Response.Failed.of(ErrorCode.FORBIDDEN, "no right");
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
