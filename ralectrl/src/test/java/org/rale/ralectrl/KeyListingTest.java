package org.rale.ralectrl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;
import org.rale.client.output.Quoted;
import org.rale.protocol.JsonLine;

/** KEYS with long replies, several pages and broken connections. */
@Timeout(120)
class KeyListingTest {
  private static final String TOO_OLD = error("REVISION_TOO_OLD");

  private FakeServer server;

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  @Test
  void keysComeWithoutValuesInOneRequest() throws IOException {
    serve(replies(whole("keys", 2, "\"a1\",\"a2\"")));
    run("KEYS", "a").printed("a1\na2\n");
    run("KEYS", "--prefix", "a").printed("a1\na2\n");
    assertThat(requests())
        .hasSize(2)
        .containsOnly("{\"command\":\"RANGE\",\"start\":\"a\",\"end\":\"b\",\"keys_only\":true}");
  }

  @Test
  void laterPagesAreRequestedAtTheRevisionOfTheFirstPage() throws IOException {
    serve(replies(whole("keys", 3, "\"a1\",\"a2\""), whole("keys", 1, "\"a3\"")));
    run("KEYS", "a", "-o", "json")
        .printed(
            "{\"status\":\"ok\",\"keys\":[\"a1\",\"a2\",\"a3\"],\"count\":3,"
                + "\"truncated\":false,\"revision\":7}\n");
    assertThat(requests().get(1)).isEqualTo(after("a2", "\"keys_only\":true,\"at\":7"));
  }

  @Test
  void forgottenRevisionIsNoObstacleIfNoListedKeyHasChanged() throws IOException {
    String rest = item("a2", 8, 8) + "," + item("a3", 7, 2);
    serve(replies(page(2, item("a1", 3, 3)), TOO_OLD, page(2, rest)));
    run("KEYS", "a", "--values").printed("\"a1\" = \"v\"\n\"a3\" = \"v\"\n");
    assertThat(requests().get(2)).isEqualTo(after("a1", "\"whole\":true"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"overwritten", "deleted", "created again", "another connection"})
  void listingThatWouldMixTwoStatesFailsAndStaysUnclosed(String change) throws IOException {
    String first = page(2, item("a1", 3, 3));
    String present =
        switch (change) {
          case "overwritten" -> page(1, item("a2", 8, 2));
          case "deleted" -> page(0, "");
          case "created again" -> page(1, item("a2", 8, 8));
          default -> "";
        };
    serve(replies(first, TOO_OLD, present), replies(page(1, item("a2", 2, 2))));
    Program.Run run = run("KEYS", "a", "--values", "-o", "json");
    assertThat(run.out()).isEqualTo("{\"status\":\"ok\",\"items\":[" + item("a1", 3, 3));
    assertThat(run.err()).contains("REVISION_TOO_OLD", "it ends after 1 keys");
    assertThat(run.exit()).isEqualTo(5);
  }

  @Test
  void brokenReplyIsContinuedAfterItsLastWholeKey() throws IOException {
    String broken = "{\"status\":\"ok\",\"count\":3,\"revision\":7,\"keys\":[\"a1\",\"a";
    serve(replies(broken), replies(whole("keys", 2, "\"a2\",\"a3\"")));
    run("KEYS", "a").printed("a1\na2\na3\n");
    assertThat(requests().get(1)).isEqualTo(after("a1", "\"keys_only\":true,\"at\":7"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "1", "\"a1", "{\"key\":\"a1\"", "\"a1\"\"a2\""})
  void malformedListFails(String list) throws IOException {
    serve(
        FakeServer.replying(
            "{\"status\":\"ok\",\"count\":5,\"revision\":7,\"keys\":[" + list + "]"));
    Program.Run run = run("KEYS", "a", "--limit", "5");
    assertThat(run.exit()).isNotZero();
    assertThat(run.err()).contains("could not parse the reply");
  }

  @Test
  void nodeThatIsShortOfMemoryIsAskedForFewerKeys() throws IOException {
    String full = error("OVERLOADED");
    serve(replies(full), replies(full), replies(whole("items", 1, item("a1", 3, 3))));
    run("KEYS", "a", "--values").printed("\"a1\" = \"v\"\n");
    assertThat(requests().get(2)).contains("\"limit\":1000,");
  }

  @Test
  void rangeEndIsClampedToThePrefix() throws IOException {
    serve(replies(whole("items", 0, "")));
    run("KEYS", "a", "--values", "--start", "a3", "--end", "c", "--revision", "5").printed("");
    assertThat(requests())
        .containsExactly(
            "{\"command\":\"RANGE\",\"start\":\"a3\",\"end\":\"b\",\"whole\":true,\"at\":5}");
  }

  @Test
  void emptyRangeSendsNoRequest() throws IOException {
    serve(replies());
    run("KEYS", "--start", "b", "--end", "a").printed("");
    assertThat(server.requests()).isEmpty();
  }

  /** The elements straddle the receive buffer at random places, and some exceed it. */
  @Test
  void anyBytesArePrintedExactly() throws IOException {
    Random random = new Random(1);
    List<String> items = new ArrayList<>();
    StringBuilder text = new StringBuilder();
    for (int index = 0; index < 20_000; index++) {
      Bytes key = awkward(random, 1 + random.nextInt(12));
      Bytes value = awkward(random, index % 4_000 == 7 ? 400_000 : random.nextInt(100));
      JsonLine item = JsonLine.object().field("key", key).field("value", value);
      item.field("revision", 3).field("created_revision", 3).field("version", 1);
      items.add(item.name("later").raw("{\"a\":[\"}\\\"\"]}").end());
      text.append(Quoted.of(key)).append(" = ").append(Quoted.of(value)).append('\n');
    }
    String list = String.join(",", items);
    serve(replies(whole("items", items.size(), list)));
    assertThat(run("KEYS", "--values").out().contentEquals(text)).isTrue();
    String end = "],\"count\":20000,\"truncated\":false,\"revision\":7}\n";
    Bytes json = Bytes.utf8("{\"status\":\"ok\",\"items\":[" + list + end);
    assertThat(run("KEYS", "--values", "-o", "json").bytes().compareTo(json)).isZero();
  }

  private static Bytes awkward(Random random, int length) {
    String alphabet = List.of("ab", "a\"\\{}[],", "a\n\0\177é\u2028\\", "").get(random.nextInt(4));
    if (alphabet.isEmpty()) {
      byte[] bytes = new byte[length];
      random.nextBytes(bytes);
      return Bytes.wrap(bytes);
    }
    return Bytes.utf8(
        random
            .ints(length, 0, alphabet.length())
            .mapToObj(at -> alphabet.substring(at, at + 1))
            .collect(Collectors.joining()));
  }

  /** The reader takes nothing until the server has sent far more than memory and sockets hold. */
  @Test
  void slowReaderDoesNotHoldUpTheServer(@TempDir Path directory) throws IOException {
    CompletableFuture<Void> sent = new CompletableFuture<>();
    String expected = serveLongListing(sent);
    ByteArrayOutputStream slow =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int from, int length) {
            sent.join();
            assertThat(directory).isEmptyDirectory();
            super.write(bytes, from, length);
          }
        };
    assertThat(list(slow, directory, OutputStream.nullOutputStream())).isZero();
    assertThat(slow.toString(UTF_8).equals(expected)).isTrue();
  }

  @Test
  void listingNeedsNoTemporaryDirectory(@TempDir Path directory) throws IOException {
    String expected = serveLongListing(new CompletableFuture<>());
    Thread lister = Thread.currentThread();
    ByteArrayOutputStream slow =
        new ByteArrayOutputStream() {
          @Override
          public synchronized void write(byte[] bytes, int from, int length) {
            while (size() == 0 && lister.getState() != Thread.State.WAITING) {
              Thread.yield();
            }
            super.write(bytes, from, length);
          }
        };
    assertThat(list(slow, directory.resolve("missing"), OutputStream.nullOutputStream())).isZero();
    assertThat(slow.toString(UTF_8).equals(expected)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"No space left", "out of memory", "internal error"})
  void ownTroubleEndsWithAMessage(String trouble, @TempDir Path directory) throws IOException {
    if (trouble.equals("No space left")) {
      serveLongListing(new CompletableFuture<>());
    } else {
      serve(replies(whole("keys", 1, "\"a\"")));
    }
    OutputStream failing =
        new OutputStream() {
          @Override
          public void write(int value) throws IOException {
            switch (trouble) {
              case "out of memory" -> throw new OutOfMemoryError("Java heap space");
              case "internal error" -> throw new IllegalStateException();
              default -> throw new IOException(trouble);
            }
          }
        };
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    assertThat(list(failing, directory, err)).isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains(trouble).doesNotContain("\tat ");
  }

  /** Returns the text of the listing, 40 MB. */
  private String serveLongListing(CompletableFuture<Void> sent) throws IOException {
    List<String> keys = new ArrayList<>();
    for (int index = 0; index < 40_000; index++) {
      keys.add(index + "k".repeat(1_000));
    }
    String reply = whole("keys", keys.size(), "\"" + String.join("\",\"", keys) + "\"");
    serve(peer -> {
      replies(reply).serve(peer);
      sent.complete(null);
    });
    return String.join("\n", keys) + "\n";
  }

  private int list(OutputStream out, Path temporary, OutputStream err) {
    Map<String, String> environment =
        Map.of("RALE_SERVER", server.address(), "TMPDIR", temporary.toString());
    return new Ralectrl(environment, InputStream.nullInputStream(), out, err, false)
        .run("KEYS", "--timeout", "60");
  }

  /** Answers one request with each reply, and then closes the connection. */
  private static FakeServer.Conduct replies(String... replies) {
    return peer -> {
      for (String reply : replies) {
        if (peer.read() != null) {
          peer.write(reply);
        }
      }
    };
  }

  private void serve(FakeServer.Conduct... connections) throws IOException {
    server = FakeServer.tcp(connections);
  }

  private Program.Run run(String... arguments) {
    return new Program().with("RALE_SERVER", server.address()).run(arguments);
  }

  private List<String> requests() {
    return server.requests().stream()
        .map(request -> request.replaceFirst(",\"timeout_ms\":[0-9]+", ""))
        .toList();
  }

  private static String error(String code) {
    return "{\"status\":\"error\",\"code\":\"%s\",\"message\":\"no\"}\n".formatted(code);
  }

  private static String whole(String name, int count, String list) {
    return "{\"status\":\"ok\",\"count\":%d,\"revision\":7,\"%s\":[%s]}\n"
        .formatted(count, name, list);
  }

  private static String page(int count, String list) {
    return whole("items", count, list);
  }

  private static String item(String key, int revision, int created) {
    return "{\"key\":\"%s\",\"value\":\"v\",\"revision\":%d,\"created_revision\":%d,\"version\":1}"
        .formatted(key, revision, created);
  }

  /** The request for the keys with the prefix a that follow this one. */
  private static String after(String key, String members) {
    return "{\"command\":\"RANGE\",\"start_base64\":\"%s\",\"end\":\"b\",%s}"
        .formatted(Base64.getEncoder().encodeToString((key + '\0').getBytes(UTF_8)), members);
  }
}
