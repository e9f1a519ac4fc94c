package org.rale.process.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A system that scripts/bench/compare measures: three nodes on this machine, with their default
 * configuration. The {@link Workspace} ends their processes.
 */
interface Contender {
  int NODES = 3;
  String LOG = "log";

  /** Its name in JSON. */
  String key();

  /** Its name in the table, with its version. */
  String label() throws Exception;

  /** The protocol of its client: "rale", or the name of a directory in scripts/bench/peers. */
  String protocol();

  void start() throws Exception;

  /** The leader's host and port; waits until there is a leader. */
  String address() throws Exception;

  /** The file with the CA certificate; empty without TLS. */
  default String authority() {
    return "";
  }

  List<ProcessHandle> nodes();

  /** Starts a node that logs to a file in its directory. */
  static ProcessHandle launch(Path directory, List<String> command) throws IOException {
    ProcessBuilder builder = command(command).redirectErrorStream(true);
    return builder.redirectOutput(directory.resolve(LOG).toFile()).start().toHandle();
  }

  /** A command that the caller's settings for etcd do not reach. */
  static ProcessBuilder command(List<String> words) {
    ProcessBuilder builder = new ProcessBuilder(words);
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
    builder.environment().put("ETCDCTL_API", "3");
    return builder;
  }

  /** The command that starts another JVM. */
  static List<String> java(String classPath, String... arguments) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command = new ArrayList<>(List.of(java, "-XX:-UsePerfData", "-cp", classPath));
    command.addAll(List.of(arguments));
    return command;
  }

  /** The class path that scripts/bench/compare has fetched for a protocol. */
  static String libraries(String protocol) throws IOException {
    return protocol.equals("rale")
        ? ""
        : "target/peers/classes:" + Files.readString(Path.of("target/peers", protocol)).strip();
  }
}
