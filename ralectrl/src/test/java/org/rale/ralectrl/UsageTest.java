package org.rale.ralectrl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.ralectrl.commands.Catalog;

/** Help and usage errors. */
class UsageTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ADD",
        "BACKUP",
        "BENCH",
        "CAS",
        "DB",
        "DELETE",
        "DOCTOR",
        "GET",
        "HELP",
        "IMPORT",
        "KEYS",
        "LEADER",
        "LEASE",
        "LIST",
        "LOCK",
        "PING",
        "PUT",
        "REMOVE",
        "ROLE",
        "ROTATE",
        "MOVE",
        "START",
        "STATUS",
        "STOP",
        "TRANSFER",
        "TXN",
        "BATCH",
        "USER",
        "INIT",
        "JOIN",
        "TOKEN",
        "WAIT",
        "WATCH",
        "WATCH-LEADER"
      })
  void printsHelpForEachCommand(String name) throws IOException {
    String expected = resource("help/" + name + ".txt");
    new Program().run("HELP", name).printed(expected);
    new Program().run("help", name.toLowerCase(Locale.ROOT)).printed(expected);
    new Program().run(name, "--help").printed(expected);
    new Program().run("-h", name).printed(expected);
  }

  @Test
  void printsGeneralHelp() throws IOException {
    String expected = resource("help/ralectrl.txt");
    new Program().run("HELP").printed(expected);
    new Program().run("--help").printed(expected);
    new Program().run("-h").printed(expected);
  }

  @Test
  void versionIsOneLine() {
    assertThat(new Program().run("--version").out())
        .matches("ralectrl [^\n]+\n")
        .endsWith(" (Java " + Runtime.version() + ")\n");
    assertThat(new Program().run("PING", "-V").exit()).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "GET|GET: --key is missing|Try \"ralectrl HELP GET\".",
        "GET a b|GET: expected 1 value, got 2|Try \"ralectrl HELP GET\".",
        "GET --key a b|GET: values are given both by position and by option"
            + "|Try \"ralectrl HELP GET\".",
        "PUT a|PUT: expected 2 values, got 1|Try \"ralectrl HELP PUT\".",
        "PUT a b c|PUT: expected 2 values, got 3|Try \"ralectrl HELP PUT\".",
        "SET|PUT: --key, --value is missing|Try \"ralectrl HELP PUT\".",
        "PUT =v|the key is empty|A key must be 1 to 1024 bytes long.",
        "CAS k x v|invalid value for REVISION: \"x\"|Use an integer of at least 0.",
        "CAS k 9223372036854775808 v|invalid value for REVISION: \"9223372036854775808\"|Use"
            + " an integer of at least 0.",
        "KEYS a b|KEYS: expected at most 1 value, got 2|Try \"ralectrl HELP KEYS\".",
        "KEYS --limit 10001|invalid value for --limit: \"10001\"|Use an integer from 1 to 10000.",
        "REMOVE 0|invalid value for --node-id: \"0\"|Use an integer from 1 to 10000.",
        "REMOVE -i 10001|invalid value for --node-id: \"10001\"|Use an integer from 1 to 10000.",
        "ADD 1 n h 0 7401|invalid value for --rale-port: \"0\"|Use an integer from 1 to 65535.",
        "ADD -i 1 -n n|ADD: --node-ip, --rale-port, --dstore-port is missing"
            + "|Try \"ralectrl HELP ADD\".",
        "PING --timeout 0|invalid value for --timeout: \"0\"|Use a number of seconds from"
            + " 0.001 to 3600, for example 2 or 0.5.",
        "PING --timeout 1e3|invalid value for --timeout: \"1e3\"|Use a number of seconds from"
            + " 0.001 to 3600, for example 2 or 0.5.",
        "PING --output xml|invalid value for --output: \"xml\"|Use text or json.",
        "PING --port 65536|invalid value for --port: \"65536\"|Use an integer from 1 to 65535.",
        "PING extra|PING: unexpected argument \"extra\"|Try \"ralectrl HELP PING\".",
        "PUT k v --lease 0|invalid value for --lease: \"0\"|Use an integer of at least 1.",
        "CAS k 1 v --lease x|invalid value for --lease: \"x\"|Use an integer of at least 1.",
        "LEASE|LEASE: grant, keepalive, time, revoke or list is missing|Try \"ralectrl HELP"
            + " LEASE\".",
        "LEASE sell 1|LEASE: unknown subcommand \"sell\": expected grant, keepalive, time,"
            + " revoke or list|Try \"ralectrl HELP LEASE\".",
        "LEASE grant|LEASE: expected 1 TTL after grant, got 0|Try \"ralectrl HELP LEASE\".",
        "LEASE grant 0.9|invalid value for TTL: \"0.9\"|Use a number of seconds from 1 to"
            + " 9000000000, for example 2 or 1.5.",
        "LOCK k --ttl 86401 -- true|invalid value for --ttl: \"86401\"|Use a number of seconds from"
            + " 1 to 86400, for example 2 or 1.5.",
        "LEASE revoke x|invalid value for LEASE: \"x\"|Use an integer of at least 1.",
        "LEASE keepalive 1 2|LEASE: expected 1 LEASE after keepalive, got 2|Try \"ralectrl"
            + " HELP LEASE\".",
        "LEASE list 1|LEASE: expected nothing after list, got 1|Try \"ralectrl HELP LEASE\".",
        "LEADER 2|LEADER: unexpected argument \"2\"|Try \"ralectrl HELP LEADER\".",
        "TXN|TXN: expected 1 DOCUMENT, got 0|Try \"ralectrl HELP TXN\".",
        "TXN {} {}|TXN: expected 1 DOCUMENT, got 2|Try \"ralectrl HELP TXN\".",
        "TXN {}|TXN: the transaction has no steps|specify 'then', 'else' or both",
        "WATCH-LEADER --count 0|invalid value for --count: \"0\"|Use an integer from 1 to"
            + " 2147483647.",
        "WATCH-LEADER 2|WATCH-LEADER: unexpected argument \"2\""
            + "|Try \"ralectrl HELP WATCH-LEADER\".",
        "BENCH|BENCH: OPERATION is missing|Try \"ralectrl HELP BENCH\".",
        "BENCH fly|BENCH: unknown operation \"fly\": expected put, get, local, mix or"
            + " clean|Try \"ralectrl HELP BENCH\".",
        "BENCH put 5|BENCH: expected 1 value, got 2|Try \"ralectrl HELP BENCH\".",
        "BENCH put --reads 5|BENCH: --reads applies only to mix|Try \"ralectrl HELP BENCH\".",
        "BENCH mix --reads 101|invalid value for --reads: \"101\"|Use an integer from 0 to 100.",
        "BENCH put --connections 65|BENCH: 65 connections need at least as many outstanding"
            + " requests|Try \"ralectrl HELP BENCH\".",
        "BENCH put --value-size 1572865|invalid value for --value-size: \"1572865\"|Use an"
            + " integer from 1 to 1572864.",
        "BENCH put --keys 0|invalid value for --keys: \"0\"|Use an integer from 1 to 100000000.",
        "BENCH put --warm-up x|invalid value for --warm-up: \"x\"|Use a number of seconds"
            + " from 0.001 to 3600, for example 2 or 0.5.",
        "BENCH put --prefix=|invalid value for --prefix: \"\"|Use 1 to 1015 bytes without"
            + " spaces, for example bench/.",
        "START|START: --config FILE is missing|Try \"ralectrl HELP START\".",
        "STOP|STOP: --config FILE is missing|Try \"ralectrl HELP STOP\".",
        "STOP --server a|STOP: --config FILE is missing|Try \"ralectrl HELP STOP\".",
        "DB|DB: missing subcommand (check, dump or keys) and FILE|Try \"ralectrl HELP DB\".",
        "DB mend f|DB: unknown subcommand \"mend\": expected check, dump or keys|Try"
            + " \"ralectrl HELP DB\".",
        "DB check|DB: expected 1 FILE after check, got 0|Try \"ralectrl HELP DB\".",
        "db dump a b|DB: expected 1 FILE after dump, got 2|Try \"ralectrl HELP DB\".",
        "DB check --values f|DB: --values applies only to dump and keys|Try \"ralectrl HELP DB\".",
        "DB dump --snapshot f|DB: --snapshot applies only to keys|Try \"ralectrl HELP DB\".",
        "--frob PING|unknown option --frob|Try \"ralectrl HELP\".",
        "--host|missing required parameter for option '--host' (HOST)|Try \"ralectrl HELP\"."
      })
  void wrongUsageGivesExitCode2WithAnErrorAndAHint(String line, String message, String hint) {
    new Program()
        .run(line.split(" "))
        .failed(2, "ralectrl: error: %s\nralectrl: hint: %s\n".formatted(message, hint));
  }

  @Test
  void unknownOptionIsAUsageError() {
    new Program()
        .run("PUT", "k", "-x")
        .failed(
            2,
            "ralectrl: error: PUT: unknown option -x\n"
                + "ralectrl: hint: Try \"ralectrl HELP PUT\". Put -- before a key or value that"
                + " begins with a hyphen.\n");
  }

  static Stream<List<String>> withoutACommand() {
    return Stream.of(List.of(), List.of("GTE"), List.of("HELP", "GTE"));
  }

  @ParameterizedTest
  @MethodSource("withoutACommand")
  void missingOrUnknownCommandListsTheCommands(List<String> arguments) {
    String message = arguments.isEmpty() ? "no command specified" : "unknown command \"GTE\"";
    new Program()
        .run(arguments.toArray(String[]::new))
        .failed(
            2,
            "ralectrl: error: %s\n".formatted(message)
                + "ralectrl: hint: Commands: ADD, BACKUP, BATCH, BENCH, CAS, DB, DELETE, DOCTOR,"
                + " GET, HELP, IMPORT, INIT, JOIN, KEYS, LEADER, LEASE, LIST, LOCK, MOVE, PING,"
                + " PUT, REMOVE, ROLE, ROTATE, START, STATUS, STOP, TOKEN, TRANSFER, TXN, USER,"
                + " WAIT, WATCH, WATCH-LEADER.\n");
  }

  @Test
  void argumentInvalidInTheLocaleEncodingIsRefusedBeforeSending() throws IOException {
    Program.Run run;
    try (FakeServer server = FakeServer.tcp(FakeServer.replying("{}"))) {
      run = new Program().run("-s", server.address(), "PUT", "k", "caf\uFFFD");
      assertThat(server.requests()).isEmpty();
    }
    assertThat(run.exit()).isEqualTo(2);
    assertThat(run.err())
        .isEqualTo(
            "ralectrl: error: an argument is not valid text in the locale's"
                + " encoding\nralectrl: hint: Set LC_ALL=C.UTF-8, and pass binary values on"
                + " standard input: PUT KEY -.\n");
  }

  private static String resource(String name) throws IOException {
    try (InputStream in = UsageTest.class.getResourceAsStream(name)) {
      assertThat(in).as(name).isNotNull();
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "LIST, -p, --pretty",
    "LIST, -p -p 7411, --pretty -p 7411",
    "START, -o out -o JSON, --stdout out -o JSON",
    "START, -oout -o=text, --stdout=out -o=text"
  })
  void ambiguousShortOptionIsResolvedByItsValue(String command, String typed, String meant) {
    assertThat(Catalog.find(command).expandShortOptions(List.of(typed.split(" "))))
        .containsExactly(meant.split(" "));
  }

  @Test
  void configCommandPointsToRaledConf() {
    assertThat(new Program().run("CONFIG").err()).contains("raled.conf");
  }
}
