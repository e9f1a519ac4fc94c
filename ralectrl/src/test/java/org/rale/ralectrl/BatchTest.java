package org.rale.ralectrl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.request.Limits;

@Timeout(60)
class BatchTest {
  @TempDir Path directory;
  private EmbeddedStore store;

  @BeforeEach
  void start() throws Exception {
    store = new EmbeddedStore(directory.resolve("data"));
  }

  @AfterEach
  void stop() throws IOException {
    store.close();
  }

  /** Single quotes stand for double ones. */
  private static Program.Run batch(Program program, String input, String... options) {
    String line = ("BATCH " + String.join(" ", options)).strip();
    return program.reading(input.replace('\'', '"').getBytes(UTF_8)).run(line.split(" "));
  }

  private Program.Run batch(String input, String... options) {
    return batch(store.program(), input, options);
  }

  private static Program at(FakeServer... servers) {
    List<String> addresses = List.of(servers).stream().map(FakeServer::address).toList();
    return new Program().with("RALE_SERVER", String.join(",", addresses));
  }

  @Test
  void repliesAreThoseOfTheNode() throws Exception {
    List<String> lines =
        """
        PUT a one two
        PUT b=2
        GET a
        GET a LOCAL
        GET missing
        CAS a 1 x
        CAS new 0 x
        DELETE b
        KEYS
        WATCH a FROM 1
        WAIT a
        WAIT missing 0 1
        LEASE LIST
        LEASE TIME 7
        LEASE KEEPALIVE 7
        LEASE PUT 7 k v
        LEASE REVOKE 7
        WATCH-LEADER
        LIST
        PING
        KEEP_ALIVE
        HELP
        PUT
        NONSENSE
        ADD 1 n1 127.0.0.1 5001 6001
        REMOVE 9
        TRANSFER 1
        {'command':'PUT','key':'lines','value':'1\\n2','id':{'a':[1,'}']}}
        GET lines
        {'command':'GET','key':'lines','id':7}
        {'command':'GET','key':'missing','id':'x'}
        {'command':'PUT','key_base64':'/w==','value_base64':'AP8='}
        {'command':'CAS','key':'a','revision':1,'value':'x','id':1}
        {'command':'RANGE','start':'a','limit':2}
        {'command':'RANGE','whole':true}
        {'command':'RANGE','keys_only':true}
        {'command':'TXN','compare':[{'key':'a','exists':false}],'else':[{'command':'GET','key':'a'}]}
        {'command':'DELETE','prefix':'n','id':null}
        {'command':'KEEP_ALIVE','id':2}
        {'command':'PING','colour':1,'id':3}
        {'command':
        COMPACT 3
        GET a AT 2
        """
            .replace('\'', '"')
            .lines()
            .toList();
    List<String> replies = batch(String.join("\n", lines), "--keep-going").out().lines().toList();

    assertThat(replies).hasSameSizeAs(lines);
    try (EmbeddedStore twin = new EmbeddedStore(directory.resolve("twin"))) {
      for (int i = 0; i < lines.size(); i++) {
        assertThat(replies.get(i)).as(lines.get(i)).isEqualTo(twin.ask(lines.get(i)));
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "GET missing|4",
        "CAS a 0 x|5",
        "NONSENSE|1",
        "GET lines|1",
        "{'command':'GET','key':'missing'}|4"
      })
  void firstErrorEndsTheBatchWithItsCode(String line, int exit) throws IOException {
    String first = "{'command':'PUT','key':'lines','value':'1\\n2'}\nPUT a 1\n";
    Program.Run run = batch(first + line + "\nPUT later 1\n");

    assertThat(run.out().lines()).hasSize(3);
    assertThat(run.err()).contains("That was line 3. No later line was sent.");
    assertThat(run.exit()).isEqualTo(exit);
    assertThat(store.requests()).noneMatch(request -> request.contains("later"));
  }

  @Test
  void batchThatKeepsGoingExitsWithTheFirstError() {
    Program.Run run = batch("PUT a 1\nGET missing\nCAS a 0 x\nGET a\n", "--keep-going");

    assertThat(run.out()).endsWith("\nOK: 1\n");
    assertThat(run.err()).contains("That was line 2.", "Lines with an error: 2 of 4.");
    assertThat(run.exit()).isEqualTo(4);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "AUTH bob secret",
        "{'command':'AUTH','user':'bob','password':'secret'}",
        "{'command':'PUT','key':'a','value':'1','auth':'bob:secret'}",
        "BACKUP",
        "BACKUP 1 0",
        "STOP",
        "RESERVE"
      })
  void refusedLineIsNotSent(String line) {
    Program.Run run = batch(line);

    assertThat(run.out()).contains("BATCH does not send").hasLineCount(1);
    assertThat(run.out() + run.err()).doesNotContain("secret");
    assertThat(run.exit()).isOne();
    assertThat(store.requests()).isEmpty();
  }

  @Test
  void deletionOfAPrefixSparesTheKeysOfRalePg() throws IOException {
    store.require("PUT pg/main/system 7728554955324095161");
    assertThat(batch("{'command':'DELETE','prefix':'p'}").out()).contains("keys of rale-pg");
    store.require("GET pg/main/system");
  }

  @Test
  void fileMayBeAsAnEditorSavesIt() throws IOException {
    Path file = Files.writeString(directory.resolve("f"), "\uFEFFput a 1\r\n \t\r\n\r\nGET a");
    batch("", file.toString()).printed("OK: 1\n\n\nOK: 1\n");
    batch("GET a\nQUIT\nNONSENSE\n", "-").printed("OK: 1\n");
    batch("").printed("");
  }

  @Test
  void fileThatCannotBeReadIsAUsageError() {
    assertThat(batch("", directory.toString()).exit()).isEqualTo(2);
    assertThat(batch("", directory + "/missing").exit()).isEqualTo(2);
    assertThat(batch("", "a", "b").exit()).isEqualTo(2);
  }

  @Test
  void restOfALongLineIsNoRequest() throws IOException {
    String line = "x".repeat(Limits.MAX_LINE_BYTES + 1) + "PUT rest 1\n";
    Program.Run run = batch(line + "PUT next 1\n", "--keep-going");

    assertThat(run.out()).isEqualTo("ERROR: the line has more than 2097152 bytes\nOK: 1\n");
    assertThat(store.ask("GET rest")).startsWith("ERROR");
  }

  private int run(InputStream input, OutputStream output) {
    Map<String, String> environment = Map.of("RALE_SERVER", store.address());
    return new Ralectrl(environment, input, output, new ByteArrayOutputStream(), false)
        .run("BATCH");
  }

  @Test
  void endlessLineIsRefused() throws IOException {
    assertThat(run(Files.newInputStream(Path.of("/dev/zero")), new ByteArrayOutputStream()))
        .isOne();
  }

  @Test
  void replyArrivesBeforeTheNextLineIsRead() throws Exception {
    Pipe requests = Pipe.open();
    Pipe replies = Pipe.open();
    CompletableFuture<Integer> exit =
        CompletableFuture.supplyAsync(() ->
            run(
                Channels.newInputStream(requests.source()),
                Channels.newOutputStream(replies.sink())));
    try (OutputStream script = Channels.newOutputStream(requests.sink());
        BufferedReader reader =
            new BufferedReader(
                new InputStreamReader(Channels.newInputStream(replies.source()), UTF_8))) {
      for (String value : List.of("1", "2")) {
        script.write(("PUT a " + value + "\n").getBytes(UTF_8));
        assertThat(reader.readLine()).isEqualTo("OK: " + value);
      }
    }
    assertThat(exit.get()).isZero();
  }

  @Test
  void S_15_changeWhoseReplyIsLostIsAppliedOnce() throws IOException {
    AtomicInteger connections = new AtomicInteger();
    AtomicInteger changes = new AtomicInteger();
    try (FakeServer server =
        FakeServer.tcp(peer -> {
          connections.incrementAndGet();
          for (String line = peer.read(); line != null; line = peer.read()) {
            String reply = store.ask(line);
            if (line.contains("\"PUT\"") && changes.incrementAndGet() == 2) {
              return;
            }
            peer.write(reply + "\n");
          }
        })) {
      String lines = "PUT a 1\nPUT a 2\nGET b\nCAS a 0 x\nPUT a 3\n{'command':'GET','key':'a'}";
      assertThat(batch(at(server), lines, "--keep-going").out()).endsWith("\"version\":3}\n");
      assertThat(changes).hasValue(4);
      assertThat(connections).hasValue(2);
      assertThat(server.requests())
          .filteredOn(line -> line.contains("\"retry\":true"))
          .singleElement()
          .asString()
          .contains("\"sequence\":2", "\"acknowledged\":1", "\"since\":");
    }
  }

  @Test
  void S_15_lineKeepsItsOwnClientId() throws IOException {
    String line =
        "{'command':'PUT','key':'a','value':'1','client_id':'%s','sequence':5}"
            .formatted("ab".repeat(16));
    String first = batch(line).out();
    batch(line).printed(first);
  }

  @Test
  void unknownOutcomeHasTheProtocolsWordsAndItsExitCode() throws IOException {
    try (FakeServer server = FakeServer.tcp(FakeServer.closingAfter(2))) {
      Program.Run run = batch(at(server), "PUT a 1\nPUT later 1");
      assertThat(run.out()).startsWith("ERROR: outcome unknown: ").hasLineCount(1);
      assertThat(run.exit()).isEqualTo(6);
      assertThat(batch(at(server), "{'command':'DELETE','key':'a','id':4}").out())
          .startsWith("{\"status\":\"error\",\"id\":4,\"code\":\"UNKNOWN_OUTCOME\"");
    }
  }

  /** Gives these replies in turn, whatever is asked. */
  private static FakeServer answering(String... replies) throws IOException {
    AtomicInteger next = new AtomicInteger();
    return FakeServer.tcp(peer -> {
      while (peer.read() != null) {
        peer.write(replies[next.getAndIncrement()].replace('\'', '"') + "\n");
      }
    });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          WATCH a FROM 1 50000|{'status':'ok','events':[],'revision':9}|'from':9|{'status':'ok','events':[{'event':'DELETE','key':'a','revision':10}],'revision':10}|DELETE
          WAIT a 0 50000|{'status':'error','code':'TIMEOUT','message':'no'}|'revision':0|{'status':'ok','key':'a','value':'v','revision':3,'created_revision':3,'version':1}|OK: v
          WATCH-LEADER 1 2 50000|{'status':'ok','leader_id':1,'term':2}|'term':2|{'status':'ok','leader_id':1,'term':3}|term=3
          WATCH-LEADER 1 2 50000|{'status':'ok','leader_id':1,'term':2}|'term':2|{'status':'ok','leader_id':-1,'term':2}|leader_id=-1
          """)
  void longWaitIsMadeOfShortPollsAtOneServer(
      String line, String nothing, String continued, String news, String printed)
      throws IOException {
    try (FakeServer first = answering(nothing, news);
        FakeServer second = FakeServer.tcp(FakeServer.silent())) {
      assertThat(batch(at(first, second), line).out()).contains(printed).hasLineCount(1);
      assertThat(first.requests()).hasSize(2).allMatch(sent -> sent.contains("_ms\":2000}"));
      assertThat(first.requests().getLast()).contains(continued.replace('\'', '"'));
      assertThat(second.requests()).isEmpty();
    }
  }

  @Test
  void waitGoesOnAtAnotherServerIfOneHangsOrCannotTell() throws IOException {
    store.require("PUT a 1");
    String undecided = "{'status':'error','code':'TIMEOUT','message':'not yet','revision':4}";
    try (FakeServer hung = FakeServer.tcp(FakeServer.silent());
        FakeServer unsure = answering(undecided)) {
      String servers = String.join(",", hung.address(), unsure.address(), store.address());
      batch(new Program().with("RALE_SERVER", servers), "WAIT a 0 50000").printed("OK: 1\n");
    }
  }

  @Test
  void watchWithoutARevisionDoesNotWait() {
    assertThat(batch("WATCH a\nWATCH-LEADER").out()).hasLineCount(2);
    assertThat(store.requests()).hasSize(2);
  }

  @Test
  void timeoutOfALineIsTheServersAndLeavesTimeToFindOne() throws IOException {
    String servers = FakeServer.closedAddress() + "," + store.address();
    Program.Run run =
        batch(new Program().with("RALE_SERVER", servers), "{'command':'PING','timeout_ms':1}");
    assertThat(run.exit()).isZero();
    assertThat(store.requests()).singleElement().asString().contains("\"timeout_ms\":1}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16BE", "UTF-16LE"})
  void inputInUtf16IsNamed(String charset) throws IOException {
    Program.Run run = store.program().reading("\uFEFFGET a\n".getBytes(charset)).run("BATCH");
    assertThat(run.out()).isEqualTo("ERROR: the input is in UTF-16; save it as UTF-8\n");
  }

  @Test
  void errorInJsonNamesTheLine() {
    assertThat(batch("PING\nGET missing", "--output", "json").err())
        .contains("\"code\":\"KEY_NOT_FOUND\"", "That was line 2.");
  }

  @Test
  void nodeThatAwaitsItsAddNeitherAnswersForTheClusterNorFoundsOne() throws IOException {
    String alone = "{\"status\":\"ok\",\"node_id\":1,\"cluster_size\":0}";
    try (FakeServer empty =
        FakeServer.tcp(peer -> {
          while (peer.read() != null) {
            peer.write(alone + "\n");
          }
        })) {
      Program both = new Program().with("RALE_SERVER", empty.address() + "," + store.address());
      assertThat(batch(both, "STATUS\nLIST\nADD 1 n1 127.0.0.1 5001 6001").out())
          .contains("role=leader", "\"n1\"", "already a member");
      assertThat(empty.requests()).allMatch(line -> line.contains("STATUS"));
    }
  }

  @Test
  void requestsAboutUsersAreSentToo() throws IOException {
    String done = "{\"status\":\"ok\",\"message\":\"role app added\"}";
    try (FakeServer server = FakeServer.tcp(FakeServer.replying(done))) {
      batch(at(server), "ROLE ADD app\n{'command':'ROLE ADD','role':'app','id':1}")
          .printed(
              "OK: role app added\n{\"status\":\"ok\",\"id\":1,\"message\":\"role app added\"}\n");
    }
  }
}
