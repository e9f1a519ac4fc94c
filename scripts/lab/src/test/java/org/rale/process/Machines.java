package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Nodes that ralectrl sets up, starts and moves. Node {@code a} has the configuration {@code
 * a.conf} and the directory {@code a}. Loopback addresses stand for those of machines.
 */
final class Machines implements AutoCloseable {
  /** A UDP and a TCP port. */
  record PortPair(int rale, int dstore) {}

  private final Path directory;
  private final Map<String, PortPair> ports = new HashMap<>();

  Machines(Path directory) {
    this.directory = directory;
  }

  Path config(String node) {
    return directory.resolve(node + ".conf");
  }

  Path file(String node, String name) {
    return directory.resolve(node).resolve(name);
  }

  PortPair ports(String node) {
    return ports.computeIfAbsent(node, unused -> new PortPair(Ports.free(), Ports.free()));
  }

  /** Runs ralectrl for the node. INIT and JOIN also get its name and ports. */
  Cli.Ended run(String node, String command) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>();
    if (!command.contains("--config")) {
      words.add("--config=" + config(node));
    }
    if (!command.contains("--timeout")) {
      words.add("--timeout=120");
    }
    words.addAll(List.of(command.split(" ")));
    PortPair own = ports(node);
    if (command.matches("(INIT|JOIN)\\b.*")) {
      words.addAll(List.of("--name=" + node, "--rale-port=" + own.rale()));
      if (!command.contains("--dstore-port")) {
        words.add("--dstore-port=" + own.dstore());
      }
    }
    return Cli.run(words.toArray(String[]::new));
  }

  /** Returns the output of a command that must succeed. */
  String done(String node, String command) throws IOException, InterruptedException {
    Cli.Ended ended = run(node, command);
    assertThat(ended.exitCode()).as("%s: %s", command, ended.err()).isZero();
    return ended.out();
  }

  /** Returns the error of a command that must fail. */
  String refused(String node, String command) throws IOException, InterruptedException {
    Cli.Ended ended = run(node, command);
    assertThat(ended.exitCode()).as("%s: %s", command, ended.out()).isNotZero();
    return ended.err();
  }

  /** Returns the part of a message that the pattern's group matches. */
  static String advice(String message, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(message);
    assertThat(found.find()).as("%s in %s", pattern, message).isTrue();
    return found.group(1);
  }

  String token(String member) throws IOException {
    return advice(ask(member, "TOKEN"), "(rale[0-9][0-9a-z]{40,})");
  }

  Client connect(String node) throws IOException {
    return Client.unix(file(node, "raled.sock"));
  }

  String ask(String node, String line) throws IOException {
    try (Client client = connect(node)) {
      return client.ask(line);
    }
  }

  /** Runs raled in the node's directory until it detaches or ends, which must be a success. */
  void raled(String node, String options) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Checkout.ROOT.resolve("scripts/raled").toString(),
                "--config=" + config(node),
                "--pid-file",
                file(node, "raled.pid").toString()));
    command.addAll(List.of(options.split(" ")));
    ports(node);
    Path said = file(node, "said");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(file(node, "").toFile())
            .redirectErrorStream(true)
            .redirectOutput(said.toFile());
    SmallJvm.environment(builder);
    int exitCode = builder.start().waitFor();
    assertThat(exitCode).as(Files.readString(said)).isZero();
  }

  /** Replaces text in the node's configuration, as its administrator would. */
  void edit(String node, String regex, String replacement) throws IOException {
    Files.writeString(config(node), Files.readString(config(node)).replaceAll(regex, replacement));
  }

  /** Kills the node if it runs. */
  void kill(String node) throws IOException {
    Path pidFile = file(node, "raled.pid");
    if (Files.exists(pidFile)) {
      ProcessHandle.of(Long.parseLong(Files.readString(pidFile).strip()))
          .ifPresent(ProcessHandle::destroyForcibly);
      Until.holds("the end of " + node, () -> !answers(node));
      Files.delete(pidFile);
    }
  }

  boolean answers(String node) {
    try {
      return ask(node, "PING") != null;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() throws IOException {
    for (String node : ports.keySet()) {
      kill(node);
    }
  }
}
