package org.rale.ralectrl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What IMPORT, DELETE --prefix, PUT --ttl and the lasting commands refuse, and how they fail. */
@Timeout(120)
class ScriptCommandsTest {
  private static final String KEPT = "{'status':'ok','lease':7,'ttl_ms':1000}";
  private static final String WRITTEN =
      "{'status':'ok','succeeded':true,'revision':8,'results':[]}";
  private static final String NO_KEYS = "{'status':'ok','count':0,'revision':7,'items':[]}";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "DELETE --prefix=|the prefix is empty",
        "DELETE --prefix= --force|the prefix is empty",
        "DELETE --prefix|--prefix",
        "DELETE --prefix --force|--prefix",
        "DELETE --prefix a b|exclude each other",
        "DELETE --force a|applies only to --prefix",
        "PUT --ttl 5 --lease 7 k v|exclude each other",
        "PUT --ttl 0 k v|invalid value for --ttl",
        "LEASE grant 5 --forever|applies only to keepalive",
        "WATCH --key k true|put -- before a command",
        "WATCH --missing --key k|applies only to a command",
        "WATCH --key k --|COMMAND is missing",
        "WATCH --key= -- true|the key is empty",
        "WATCH --key k --from 3 -- true|--from does not apply",
        "IMPORT|expected 1 FILE",
        "IMPORT /nonexistent|could not read /nonexistent"
      })
  void wrongCommandLineSendsNothing(String line, String message) throws IOException {
    try (FakeServer server = server()) {
      Program.Run run = program(server).run(line.split(" "));
      assertThat(run.err()).contains(message);
      assertThat(run.exit()).isEqualTo(2);
      assertThat(server.requests()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        ",",
        "]",
        "]}{'items':[]}",
        "],'keys':[]}",
        ",7]}",
        ",{'key':'b'}]}",
        ",{'key':'','value':''}]}",
        ",{'key_base64':'AA==','value':''}]}",
        ",{'key':'b','value':7}]}",
        ",{'key':'b','value_base64':'*'}]}",
        ",{'key':'b','value':'\\ud800'}]}",
        ",{'key':'b','value':'','value_base64':''}]}",
        ",{'key':'b','value':''},{'key':'a','value':''}]}"
      })
  void importChecksTheWholeFileFirst(String end) throws IOException {
    try (FakeServer server = server()) {
      Program.Run run = load(server, "{'items':[{'key':'a','value':'v'}" + end);
      assertThat(run.err()).contains("could not import standard input", "Nothing was written");
      assertThat(run.exit()).isEqualTo(2);
      assertThat(server.requests()).isEmpty();
    }
  }

  @Test
  void importKeepsAValueThatArrivesAfterItsRead() throws IOException {
    String failed = "{'status':'ok','succeeded':false,'revision':8,'results':[]}";
    String theirs =
        "{'status':'ok','count':1,'revision':8,'items':[{'key':'a','value':'theirs','revision':8,"
            + "'created_revision':8,'version':1}]}";
    try (FakeServer server = server(failed, NO_KEYS, failed, theirs)) {
      Program.Run run = load(server, "{'items':[{'key':'a','value':'v'}]}");
      assertThat(run.out()).isEqualTo("written 0, unchanged 0, kept 1, skipped 0\n");
      assertThat(run.exit()).isEqualTo(5);
      assertThat(server.requests())
          .filteredOn(request -> request.contains("PUT"))
          .singleElement()
          .asString()
          .contains("\"compare\":[{\"key\":\"a\",\"op\":\"=\",\"revision\":0}]");
    }
  }

  @Test
  void importOfMissingKeysReadsOnceAndKeepsItsConnections() throws IOException {
    AtomicInteger connections = new AtomicInteger();
    FakeServer.Conduct replies = replying(WRITTEN, NO_KEYS, WRITTEN);
    try (FakeServer server =
        FakeServer.concurrent(peer -> {
          connections.incrementAndGet();
          replies.serve(peer);
        })) {
      load(server, export(300)).printed("written 300, unchanged 0, kept 0, skipped 0\n");
      assertThat(server.requests()).filteredOn(line -> line.contains("\"RANGE\"")).hasSize(1);
      assertThat(connections).hasValue(2);
    }
  }

  @Test
  void importRetriesABatchWhoseKeptConnectionBreaks() throws IOException {
    AtomicInteger writes = new AtomicInteger();
    try (FakeServer server =
        FakeServer.concurrent(peer -> {
          for (String line = peer.read(); line != null; line = peer.read()) {
            if (line.contains("\"PUT\"") && writes.incrementAndGet() == 2) {
              return;
            }
            String reply = line.contains("\"RANGE\"") ? NO_KEYS : WRITTEN;
            reply = line.contains("\"STATUS\"") ? FakeServer.STATUS : reply;
            peer.write(reply.replace('\'', '"') + "\n");
          }
        })) {
      load(server, export(129)).printed("written 129, unchanged 0, kept 0, skipped 0\n");
      assertThat(server.requests()).filteredOn(line -> line.contains("\"retry\"")).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'status':'ok','succeeded':false,'revision':8,'results':[]}",
        "{'status':'error','code':'FORBIDDEN','message':'no'}",
        "{'status':'error','code':'STORE_FULL','message':'no'}"
      })
  void importKeepsAValueThatFollowsMissingKeys(String refusal) throws IOException {
    String theirs =
        "{'status':'ok','count':1,'revision':8,'items':[{'key':'1128','value':'theirs',"
            + "'revision':8,'created_revision':8,'version':1}]}";
    try (FakeServer server = server(WRITTEN, NO_KEYS, WRITTEN, refusal, theirs)) {
      Program.Run run = load(server, export(129));
      assertThat(run.out()).isEqualTo("written 128, unchanged 0, kept 1, skipped 0\n");
      assertThat(server.requests())
          .filteredOn(request -> request.contains("PUT") && request.contains("1128"))
          .last()
          .asString()
          .contains("\"compare\":[{\"key\":\"1128\",\"op\":\"=\",\"revision\":0}]");
    }
  }

  @Test
  void importLeavesAClusterThatIsSetUpMeanwhile() throws IOException {
    String theirs =
        "{'status':'ok','count':1,'revision':8,'items':[{'key':'pg/main/sync','value':'pg1 -',"
            + "'revision':8,'created_revision':8,'version':1}]}";
    try (FakeServer server = server(NO_KEYS, NO_KEYS, WRITTEN, theirs)) {
      String file = "{'items':[{'key':'pg/main/a','value':''},{'key':'pg/main/z','value':''}]}";
      assertThat(load(server, file).exit()).isEqualTo(5);
      assertThat(server.requests()).noneMatch(request -> request.contains("PUT"));
    }
  }

  /** An export of the keys 1000, 1001 and so on. */
  private static String export(int keys) {
    return IntStream.range(1000, 1000 + keys)
        .mapToObj(key -> "{'key':'" + key + "','value':'v'}")
        .collect(Collectors.joining(",", "{'items':[", "]}"));
  }

  @Test
  void importNamesTheKeysWhoseOutcomeIsUnknown() throws IOException {
    String probed = "{'status':'ok','succeeded':false,'revision':8,'results':[]}";
    try (FakeServer server = server(probed, NO_KEYS, error("UNKNOWN_OUTCOME"))) {
      Program.Run run = load(server, "{'items':[{'key':'a','value':''},{'key':'b','value':''}]}");
      assertThat(run.err()).contains("from \"a\" to \"b\" may have been").doesNotContain("Nothing");
      assertThat(run.exit()).isEqualTo(6);
    }
  }

  @Test
  void keepaliveOutlastsAnOutageAndFailsOnceTheLeaseIsLost() throws IOException {
    String down = error("NO_LEADER");
    try (FakeServer server = server(KEPT, down, down, KEPT, error("LEASE_NOT_FOUND"))) {
      Program.Run run = program(server).run("LEASE", "keepalive", "--forever", "7");
      assertThat(run.out()).isEqualTo("lease 7 lasts 1 s\n");
      assertThat(run.err()).contains("; trying again\n").endsWith("error: LEASE_NOT_FOUND\n");
      assertThat(run.exit()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"LEASE keepalive --forever 7", "WATCH --key k -- true"})
  void timeoutLimitsAnOutage(String line) throws IOException {
    Program program = new Program().with("RALE_SERVER", FakeServer.closedAddress());
    assertThat(program.run(("--timeout 0.5 " + line).split(" ")).exit()).isEqualTo(3);
  }

  @Test
  void watchOfAKeyIgnoresLongerKeys() throws IOException {
    String events =
        "{'status':'ok','events':[{'event':'DELETE','key':'k2','revision':8},"
            + "{'event':'DELETE','key':'k','revision':9}],'revision':9}";
    try (FakeServer server = server(events)) {
      program(server).run("WATCH", "--key", "k", "--count", "1").printed("delete 9 \"k\"\n");
    }
  }

  // BESIDE-0.9: scripts that follow its manual run this before an upgrade.
  @Test
  void doctorStillAcceptsUpgrade() throws IOException {
    try (FakeServer server = server()) {
      program(server).run("DOCTOR", "--upgrade", "-o", "json").printed("{\"status\":\"ok\"}\n");
    }
  }

  private static FakeServer server(String... replies) throws IOException {
    return FakeServer.concurrent(replying(replies));
  }

  /** Gives these replies in turn, and then repeats the last. */
  private static FakeServer.Conduct replying(String... replies) {
    Deque<String> left = new ArrayDeque<>(List.of(replies));
    return peer -> {
      for (String line = peer.read(); line != null; line = peer.read()) {
        String reply = FakeServer.STATUS;
        synchronized (left) {
          if (!line.contains("\"STATUS\"")) {
            reply = left.size() > 1 ? left.remove() : left.element();
          }
        }
        peer.write(reply.replace('\'', '"') + "\n");
      }
    };
  }

  private static String error(String code) {
    return "{'status':'error','code':'%s','message':'%s'}".formatted(code, code);
  }

  private static Program program(FakeServer server) {
    return new Program().with("RALE_SERVER", server.address());
  }

  private static Program.Run load(FakeServer server, String file) {
    return program(server).reading(file.replace('\'', '"').getBytes(UTF_8)).run("IMPORT", "-");
  }
}
