package org.rale.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.process.Machines.advice;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.protocol.JsonObject;
import org.rale.tls.JoinToken;

/** INIT, TOKEN and JOIN, with real daemons. */
class JoinIT {
  @TempDir private Path directory;
  private final Map<String, List<String>> ports = new HashMap<>();

  @AfterEach
  void stopAll() throws IOException {
    for (String node : ports.keySet()) {
      kill(node);
    }
  }

  private void kill(String node) throws IOException {
    Path file = directory.resolve(node).resolve("raled.pid");
    if (Files.exists(file)) {
      ProcessHandle.of(Long.parseLong(Files.readString(file).strip()))
          .ifPresent(ProcessHandle::destroyForcibly);
      Files.delete(file);
    }
  }

  private Cli.Ended at(String node, String... words) throws Exception {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--config",
                directory.resolve(node + ".conf").toString(),
                "--output=json",
                "--timeout=120"));
    all.addAll(List.of(words));
    if (words[0].equals("INIT") || words[0].equals("JOIN")) {
      all.addAll(
          ports.computeIfAbsent(
              node,
              unused -> List.of("--rale-port=" + Ports.free(), "--dstore-port=" + Ports.free())));
    }
    return Cli.run(all.toArray(String[]::new));
  }

  private JsonObject done(String node, String... words) throws Exception {
    Cli.Ended ended = at(node, words);
    assertThat(ended.exitCode()).as(ended.err()).isZero();
    return JsonObject.parse(ended.out().getBytes(UTF_8));
  }

  @Test
  void threeMachinesMakeAClusterAndAFourthReplacesADeadOne() throws Exception {
    List<String> tokens = done("a", "INIT", "--address=127.0.0.1", "--name=a").texts("tokens");
    assertThat(done("a", "INIT", "--address=127.0.0.1", "--name=a").flag("changed")).isFalse();

    JoinToken first = JoinToken.parse(tokens.get(0));
    String ofAnotherAuthority =
        new JoinToken("00".repeat(20), first.secret(), first.servers()).text();
    assertThat(at("c", "JOIN", ofAnotherAuthority).err())
        .contains("does not present the certificate authority");

    // A directory in place of the key interrupts the JOIN after it has claimed the token.
    Path obstacle = Files.createDirectories(directory.resolve("b/tls/node.key"));
    assertThat(at("b", "JOIN", tokens.get(0), "--name=b").exitCode()).isEqualTo(1);
    Files.delete(obstacle);
    assertThat(at("c", "JOIN", tokens.get(0)).err()).contains("already been used, by b");
    // This one ends it before the ADD, after which the members no longer check a new name.
    Path pidFile = Files.createDirectories(directory.resolve("b/raled.pid"));
    assertThat(at("b", "JOIN", tokens.get(0), "--name=b").exitCode()).isEqualTo(1);
    Files.delete(pidFile);
    assertThat(at("b", "JOIN", tokens.get(0), "--name=a").err()).contains("already named a");
    assertThat(done("b", "JOIN", tokens.get(0), "--name=b").number("node_id")).isEqualTo(2);
    assertThat(done("b", "JOIN", tokens.get(0), "--name=b").flag("changed")).isFalse();
    assertThat(done("c", "JOIN", tokens.get(1), "--name=c").number("members")).isEqualTo(3);
    done("c", "PUT", "k", "v");

    String token = done("b", "TOKEN").text("token");
    String secretBefore = Files.readString(directory.resolve("b/tls/secret"));
    assertThat(secretBefore).as("a secret that signs login tokens").matches("rale2-[0-9a-f]{64}\n");
    assertThat(at("d", "JOIN", token, "--replace=a").err()).contains("is running");
    kill("a");
    ports.put("d", ports.get("a"));
    assertThat(at("d", "JOIN", token, "--name=d").err()).contains("--replace a");
    JsonObject replacement = done("d", "JOIN", token, "--name=d", "--replace=a");
    assertThat(replacement.text("replaced")).isEqualTo("a");
    assertThat(replacement.number("node_id")).isEqualTo(4);
    assertThat(replacement.number("members")).isEqualTo(3);
    assertThat(done("d", "GET", "k").text("value")).isEqualTo("v");
    assertThat(Files.readString(directory.resolve("d/tls/secret")))
        .doesNotContain(secretBefore)
        .isEqualTo(Files.readString(directory.resolve("b/tls/secret")));
  }

  @Test
  @Tag("release")
  void keyRotationLocksOutARemovedMachineButKeepsUsersAndUnusedTokensValid() throws Exception {
    List<String> tokens = done("a", "INIT", "--address=127.0.0.1", "--name=a").texts("tokens");
    done("b", "JOIN", tokens.get(0), "--name=b");
    done("a", "USER", "add", "alice", "--role=admin", "--no-password");
    issue("b");
    assertThat(asAlice("b").exitCode()).isZero();

    // The only certificate of a user is on the leaving machine, so a rotation would lock it out.
    assertThat(done("a", "STATUS").text("cluster_keys")).isEqualTo("current");
    assertThat(at("a", "REMOVE", "2").err()).contains("certificates of alice");
    assertThat(at("a", "DOCTOR").out()).contains("ralectrl ROTATE");
    issue("a");
    done("a", "ROTATE");
    assertThat(done("a", "STATUS").text("cluster_keys")).isEqualTo("current");
    assertThat(asAlice("b").exitCode()).isNotZero();
    List<String> ofB = ports.get("b");
    assertThat(
            at("a", "ADD", "-i", "2", "-n", "b", "-p", "127.0.0.1", ofB.get(0), ofB.get(1)).err())
        .contains("has rotated its keys", "ralectrl JOIN");
    assertThat(asAlice("a").err()).isEmpty();

    // An unused token and a client's ca.crt outlive rotations, but an interrupted JOIN does not.
    String later = done("a", "TOKEN").text("token");
    String claimed = done("a", "TOKEN").text("token");
    Path key = Files.createDirectories(directory.resolve("e/tls/node.key"));
    assertThat(at("e", "JOIN", claimed, "--name=e").exitCode()).isEqualTo(1);
    Files.delete(key);
    done("a", "ROTATE");
    assertThat(at("e", "JOIN", claimed, "--name=e").err()).contains("get a new one");
    done("c", "JOIN", tokens.get(1), "--name=c");
    done("d", "JOIN", later, "--name=d");
    assertThat(asAlice("a").err()).isEmpty();

    // The obstacle interrupts a rotation when only one member uses the new keys.
    Path chain = directory.resolve("c/tls/ca.chain");
    Path saved = Files.move(chain, directory.resolve("saved"));
    Files.createDirectories(chain.resolve("obstacle"));
    assertThat(at("d", "ROTATE").err()).contains("has stopped at c");
    assertThat(at("a", "DOCTOR").out()).contains("unfinished");
    done("c", "PUT", "k", "v");
    Files.delete(chain.resolve("obstacle"));
    Files.move(saved, chain, StandardCopyOption.REPLACE_EXISTING);
    done("c", "ROTATE");
    assertThat(Files.readAllLines(directory.resolve("a/tls/secret"))).hasSize(1);
    assertThat(asAlice("a").err()).isEmpty();

    kill("d");
    assertThat(at("a", "ROTATE").err()).contains("d does not answer");
  }

  @Test
  @Tag("release")
  void removedMachineRejoinsByFollowingTheHint() throws Exception {
    List<String> tokens = done("a", "INIT", "--address=127.0.0.1", "--name=a").texts("tokens");
    done("b", "JOIN", tokens.get(0), "--name=b");
    done("a", "REMOVE", "b");
    Path file = directory.resolve("b.conf");
    assertThat(at("a", "ADD", file.toString()).err())
        .contains("stop it, move its configuration, tls directory and data away", "ralectrl TOKEN");

    done("b", "STOP");
    Files.move(file, directory.resolve("b.conf.old"));
    Files.move(directory.resolve("b"), directory.resolve("b.old"));
    String token = done("a", "TOKEN").text("token");
    assertThat(done("b", "JOIN", token, "--name=b").number("members")).isEqualTo(2);
  }

  @Test
  @Tag("release")
  void joinWithANewTokenFinishesAnInterruptedReplacement() throws Exception {
    List<String> tokens = done("a", "INIT", "--address=127.0.0.1", "--name=a").texts("tokens");
    done("b", "JOIN", tokens.get(0), "--name=b");
    done("c", "JOIN", tokens.get(1), "--name=c");
    done("a", "PUT", "k", "v");

    kill("c");
    interruptReplacement("same");
    joinAsThird("same");
    rotateAsAdvised();

    // DOCTOR gives that advice at once, which makes the keys of the interrupted JOIN useless.
    kill("same");
    interruptReplacement("late");
    rotateAsAdvised();
    joinAsThird("late");
    assertThat(directory.resolve("late/tls/ca.crt"))
        .hasSameTextualContentAs(directory.resolve("a/tls/ca.crt"));

    kill("late");
    interruptReplacement("abandoned");
    joinAsThird("fresh", "--name=c");
    rotateAsAdvised();

    // Although it finds nothing to remove, --replace still rotates the keys.
    kill("fresh");
    interruptReplacement("abandoned-too");
    joinAsThird("last", "--name=c", "--replace=c");
    assertThat(done("a", "STATUS").text("cluster_keys")).isEqualTo("current");
  }

  /** Leaves two voters: c is removed, but its successor cannot start. */
  private void interruptReplacement(String node) throws Exception {
    Path obstacle = Files.createDirectories(directory.resolve(node + "/raled.pid"));
    String token = done("a", "TOKEN").text("token");
    assertThat(at(node, "JOIN", token, "--name=c", "--replace=c").exitCode()).isEqualTo(1);
    Files.delete(obstacle);
    assertThat(done("a", "STATUS").number("cluster_size")).isEqualTo(2);
  }

  private void joinAsThird(String node, String... options) throws Exception {
    List<String> words = new ArrayList<>(List.of("JOIN", done("a", "TOKEN").text("token")));
    words.addAll(List.of(options));
    assertThat(done(node, words.toArray(String[]::new)).number("members")).isEqualTo(3);
    assertThat(done(node, "STATUS").text("node_name")).isEqualTo("c");
    assertThat(done(node, "GET", "k").text("value")).isEqualTo("v");
  }

  private void rotateAsAdvised() throws Exception {
    done("a", advice(at("a", "DOCTOR").out(), "ralectrl (ROTATE)"));
  }

  private void issue(String node) throws Exception {
    Process tool =
        new ProcessBuilder(
                Checkout.ROOT + "/scripts/certificates",
                "user",
                directory.resolve(node + "/tls").toString(),
                "alice")
            .start();
    assertThat(tool.waitFor()).isZero();
  }

  /**
   * Asks node a, with the certificate in this node's directory and the cluster's first authority.
   */
  private Cli.Ended asAlice(String node) throws Exception {
    return Cli.run(
        "--server=127.0.0.1:" + ports.get("a").get(1).replace("--dstore-port=", ""),
        "--timeout=60",
        "--tls-ca-file=" + directory.resolve("b/tls/ca.crt"),
        "--tls-cert-file=" + directory.resolve(node + "/tls/alice.crt"),
        "--tls-key-file=" + directory.resolve(node + "/tls/alice.key"),
        "USER",
        "list");
  }
}
