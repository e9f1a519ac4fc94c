package org.rale.process.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * One of those that scripts/bench/compare measures: three nodes on this machine, with their own
 * defaults. Whoever starts them ends their processes.
 */
interface Contender {
  int NODES = 3;
  String LOG = "log";

  /** What JSON calls it. */
  String key();

  /** What people call it, with its version. */
  String label() throws Exception;

  /** The protocol that its client speaks: the name of a directory of scripts/bench/load. */
  String protocol();

  void start() throws Exception;

  /** Where its client connects, for scripts/bench/load; waits until there is a leader. */
  String address() throws Exception;

  /** The certificate that its own is checked against; empty without TLS. */
  default String authority() {
    return "";
  }

  List<ProcessHandle> nodes();

  /** Starts a node that has this directory and logs to a file there. */
  static ProcessHandle launch(Path directory, List<String> command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
    return builder.redirectOutput(directory.resolve(LOG).toFile()).start().toHandle();
  }

  /** Runs a class of scripts/bench/load, or of a Java server, with the libraries of a protocol. */
  static List<String> java(String protocol) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    return List.of(java, "-XX:-UsePerfData", "@" + classPath(protocol));
  }

  /** The script has made it, in the form that Java reads. */
  private static Path classPath(String protocol) {
    return Path.of("target/load", protocol);
  }

  /** The version in the name of a jar of that class path. */
  static String version(String protocol, String jar) throws IOException {
    String after = Files.readString(classPath(protocol)).split("/" + jar + "-(?=[0-9])", 2)[1];
    return after.substring(0, after.indexOf(".jar"));
  }
}
