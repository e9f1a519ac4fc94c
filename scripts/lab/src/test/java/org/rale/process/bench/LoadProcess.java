package org.rale.process.bench;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.databind.ObjectMapper;

/**
 * Runs workloads in a {@link LoadClient}, which has its own JVM so that clients don't share garbage
 * collections or libraries. The {@link Workspace} ends the process.
 */
final class LoadProcess {
  /** The client's reply when a workload without a time limit has warmed up. */
  static final String RUNNING = "{}";

  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path errors;
  private final Process process;

  /**
   * @param libraries a class path that precedes the harness's own; may be empty
   */
  LoadProcess(Workspace workspace, String libraries) throws IOException {
    errors = Files.createTempFile(workspace.home, "client", ".stderr");
    String harness = System.getProperty("java.class.path");
    List<String> command =
        Contender.java(
            libraries.isEmpty() ? harness : libraries + File.pathSeparator + harness,
            "-XX:+UseSerialGC",
            "-Xmx512m",
            "-Dslf4j.internal.verbosity=ERROR",
            "-Dio.netty.leakDetection.level=disabled",
            LoadClient.class.getName());
    process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
  }

  Measurement measure(Workload workload) throws IOException {
    return JSON.readValue(ask(JSON.writeValueAsString(workload)), Measurement.class);
  }

  /** Starts a workload that lasts {@link Workload#UNTIL_STOPPED}, and waits for its warm-up. */
  void start(Workload workload) throws IOException {
    ask(JSON.writeValueAsString(workload));
  }

  Measurement stop() throws IOException {
    return JSON.readValue(ask(""), Measurement.class);
  }

  private String ask(String request) throws IOException {
    process.outputWriter().append(request).append('\n').flush();
    String line;
    // Some client libraries log to standard output.
    do {
      line = process.inputReader().readLine();
    } while (line != null && !line.startsWith("{"));
    if (line == null) {
      throw new IOException(
          "the client exited during " + request + "\n" + Files.readString(errors));
    }
    return line;
  }
}
