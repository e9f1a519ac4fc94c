package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** KEYS where the keys need several requests, or an option that the request KEYS does not know. */
class KeyListingTest {
  private static final String FIRST =
      "{\"status\":\"ok\",\"keys\":[\"a1\",\"a2\"],\"count\":2,\"truncated\":true,\"revision\":7}";
  private static final String SECOND = page("a3", "v", 2);
  private static final String THIRD = page("a4", "w\\n", 1);

  private FakeServer server;

  @AfterEach
  void close() throws IOException {
    server.close();
  }

  @Test
  void laterPagesAreRequestedAtTheRevisionOfTheFirstPage() throws IOException {
    replying(FIRST, SECOND, THIRD);
    run("KEYS", "a").printed("a1\na2\na3\na4\n");
    assertThat(server.requests())
        .map(KeyListingTest::withoutTimeout)
        .containsExactly(
            "{\"command\":\"KEYS\",\"prefix\":\"a\",\"limit\":10000}",
            rangeAfter("a2", 7),
            rangeAfter("a3", 7));
  }

  @Test
  void jsonOutputMergesAllPagesIntoOneObject() throws IOException {
    replying(FIRST, SECOND, THIRD);
    run("KEYS", "a", "-o", "json")
        .printed(
            "{\"status\":\"ok\",\"keys\":[\"a1\",\"a2\",\"a3\",\"a4\"],\"count\":4,"
                + "\"truncated\":false,\"revision\":7}\n");
  }

  @Test
  void nodeWithoutRangeSupportListsFirstPageAndFails() throws IOException {
    replying(
        FIRST,
        "{\"status\":\"error\",\"code\":\"UNKNOWN_COMMAND\",\"message\":\"unknown command"
            + " RANGE\"}");
    Program.Run run = run("KEYS", "a");
    assertThat(run.out()).isEqualTo("a1\na2\n");
    assertThat(run.exit()).isEqualTo(1);
    assertThat(run.err()).contains("cannot list ranges or more than 10000 keys");
  }

  @Test
  void valuesAreQuotedAndTheRangeEndIsClampedToThePrefix() throws IOException {
    replying(SECOND, THIRD);
    run("KEYS", "a", "--values", "--start", "a3", "--end", "c", "--revision", "5")
        .printed("\"a3\" = \"v\"\n\"a4\" = \"w\\x0a\"\n");
    assertThat(server.requests())
        .map(KeyListingTest::withoutTimeout)
        .containsExactly(
            "{\"command\":\"RANGE\",\"start\":\"a3\",\"end\":\"b\",\"limit\":10000,\"at\":5}",
            rangeAfter("a3", 5));
  }

  @Test
  void limitTruncatesARangeListingWithAWarning() throws IOException {
    replying(SECOND);
    Program.Run run = run("KEYS", "--start", "a3", "--limit", "1");
    assertThat(run.out()).isEqualTo("a3\n");
    assertThat(run.err()).startsWith("ralectrl: warning: there are more keys than the 1 shown\n");
    assertThat(run.exit()).isZero();
  }

  @Test
  void emptyRangeSendsNoRequest() throws IOException {
    replying(SECOND);
    run("KEYS", "--start", "b", "--end", "a").printed("");
    assertThat(server.requests()).isEmpty();
  }

  /** Each connection gets the next reply. */
  private void replying(String... replies) throws IOException {
    FakeServer.Conduct[] conducts = new FakeServer.Conduct[replies.length];
    for (int index = 0; index < replies.length; index++) {
      conducts[index] = FakeServer.replying(replies[index]);
    }
    server = FakeServer.tcp(conducts);
  }

  private Program.Run run(String... arguments) {
    return new Program().with("RALE_SERVER", server.address()).run(arguments);
  }

  private static String page(String key, String value, int count) {
    return ("{\"status\":\"ok\",\"items\":[{\"key\":\"%s\",\"value\":\"%s\",\"revision\":3,"
            + "\"created_revision\":3,\"version\":1}],\"count\":%d,\"revision\":9}")
        .formatted(key, value, count);
  }

  /** The request for the keys with the prefix a that follow this one. */
  private static String rangeAfter(String key, int revision) {
    byte[] next = (key + '\0').getBytes(StandardCharsets.UTF_8);
    return "{\"command\":\"RANGE\",\"start_base64\":\"%s\",\"end\":\"b\",\"limit\":10000,\"at\":%d}"
        .formatted(Base64.getEncoder().encodeToString(next), revision);
  }

  private static String withoutTimeout(String request) {
    return request.replaceFirst(",\"timeout_ms\":[0-9]+", "");
  }
}
