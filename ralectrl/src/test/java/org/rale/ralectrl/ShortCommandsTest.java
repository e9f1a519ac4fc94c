package org.rale.ralectrl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the short commands link no switch over types, because the first one of a process
 * takes 7 to 14 ms. All of them run in one new JVM, which logs the classes that it loads.
 */
@Timeout(120)
final class ShortCommandsTest {
  private static final String LINKER = "java.lang.runtime.SwitchBootstraps";
  private static final String CONTROL = "a switch on purpose";

  /** The exit code of each command, and its words. */
  private static final List<String> COMMANDS =
      List.of(
          "0 GET k",
          "4 GET missing",
          "0 PUT k v",
          "0 PUT --ttl 5 k v",
          "0 CAS k 1 v",
          "5 CAS changed 1 v",
          "0 DELETE k",
          "0 DELETE --prefix k",
          "0 KEYS",
          "0 WAIT k",
          "0 TXN"
              + " {\"compare\":[{\"key\":\"k\",\"exists\":true}],\"then\":[{\"command\":\"PUT\",\"key\":\"k\",\"value\":\"v\"}]}",
          "0 LEASE grant 5",
          "0 LEASE keepalive 7",
          "0 LEASE revoke 7",
          "0 LEASE list",
          "0 PING",
          "0 STATUS",
          "0 LIST",
          "0 LEADER",
          "0 ADD 2 n2 127.0.0.1 1 2",
          "0 REMOVE 2",
          "0 TRANSFER",
          "0 USER list",
          "0 ROLE add r");

  /** Has the members of the replies to all of these commands, except for the lists of keys. */
  private static final String REPLY =
      """
      {"status":"ok","message":"done","value":"v","revision":7,"created_revision":7,"version":1,\
      "deleted":1,"count":0,"lease":7,"ttl_ms":5000,"leases":[],"users":[],"succeeded":true,\
      "results":[{"command":"PUT","created_revision":7,"version":1}],\
      "node_id":2,"already_member":false,"leader_id":1,"term":1,\
      "name":"n1","ip":"127.0.0.1","rale_port":1,"dstore_port":2,\
      "nodes":[{"id":1,"name":"n1","ip":"127.0.0.1","rale_port":1,"dstore_port":2,\
      "role":"leader","state":"online"}]}\
      """;

  @TempDir Path directory;

  @Test
  void shortCommandsLinkNoTypeSwitch() throws Exception {
    Path socket = directory.resolve("s");
    FakeServer.Conduct conduct = ShortCommandsTest::serve;
    try (FakeServer tcp = FakeServer.concurrent(conduct);
        FakeServer _ = FakeServer.unix(socket, conduct)) {
      List<String> lines = new ArrayList<>();
      List<String> expected = new ArrayList<>();
      for (String command : COMMANDS) {
        for (String options :
            List.of(" --server " + tcp.address(), " -o json --socket " + socket)) {
          lines.add(command.substring(2) + options);
          expected.add(command + options);
        }
      }
      expected.addAll(List.of(LINKER, CONTROL));

      assertThat(runInNewJvm(lines))
          .as("a command links a switch if %s appears directly before it", LINKER)
          .containsExactlyElementsOf(expected);
    }
  }

  /** Returns the output of {@link Driver}, with a line where the JVM loaded the linker. */
  private static List<String> runInNewJvm(List<String> lines) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xlog:class+load:stdout:tags",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Driver.class.getName()));
    command.addAll(lines);
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    try {
      return new String(process.getInputStream().readAllBytes(), UTF_8)
          .lines()
          .map(line -> line.contains(" " + LINKER + " ") ? LINKER : line)
          .filter(line -> !line.startsWith("["))
          .toList();
    } finally {
      process.destroyForcibly();
    }
  }

  private static void serve(FakeServer.Peer peer) throws IOException {
    for (String line = peer.read(); line != null; line = peer.read()) {
      peer.write(reply(line) + "\n");
    }
  }

  private static String reply(String request) {
    if (request.contains("\"STATUS\"")) {
      return FakeServer.STATUS;
    } else if (request.contains("\"RANGE\"")) {
      String list = request.contains("keys_only") ? "keys" : "items";
      return "{\"status\":\"ok\",\"count\":0,\"revision\":7,\"" + list + "\":[]}";
    } else if (request.contains("\"missing\"")) {
      return "{\"status\":\"error\",\"code\":\"KEY_NOT_FOUND\",\"message\":\"key not found\"}";
    } else if (request.contains("\"changed\"")) {
      return "{\"status\":\"error\",\"code\":\"REVISION_MISMATCH\",\"message\":\"mismatch\"}";
    }
    return REPLY;
  }

  /** Runs each argument as a command line, and then prints it after its exit code. */
  static final class Driver {
    private Driver() {}

    static void main(String[] lines) {
      OutputStream nowhere = OutputStream.nullOutputStream();
      for (String line : lines) {
        Ralectrl program =
            new Ralectrl(Map.of(), InputStream.nullInputStream(), nowhere, nowhere, false);
        System.out.println(program.run(line.split(" ")) + " " + line);
      }
      // This proves that the log would have shown a switch.
      System.out.println(
          switch ((Object) lines) {
            case String[] _ -> CONTROL;
            default -> "";
          });
    }
  }
}
