package org.rale.process.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The client of scripts/bench/load for one protocol. Whoever starts it ends its process. */
final class LoadProcess {
  private final Path errors;
  private final Process process;

  LoadProcess(String protocol, Path home) throws IOException {
    errors = home.resolve(protocol + ".stderr");
    List<String> command = new ArrayList<>(Contender.java(protocol));
    command.addAll(List.of("-XX:+UseSerialGC", "-Xmx512m", "-Dprotocol=" + protocol, "Load"));
    process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
  }

  /**
   * @param settings each as NAME=VALUE
   */
  JsonNode measure(String... settings) throws IOException {
    process.outputWriter().append(String.join("\t", settings)).append('\n').flush();
    String line;
    // The libraries of some clients print there, too.
    do {
      line = process.inputReader().readLine();
    } while (line != null && !line.startsWith("{"));
    if (line == null) {
      throw new IOException(
          "the client has ended at " + List.of(settings) + "\n" + Files.readString(errors));
    }
    return new ObjectMapper().readTree(line);
  }
}
