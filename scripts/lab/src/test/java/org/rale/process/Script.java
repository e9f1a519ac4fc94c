package org.rale.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A shell script that runs in the background, with a ralectrl that asks one node. */
final class Script implements AutoCloseable {
  private final Process shell;
  private final Path output;

  /**
   * @param directory the working directory
   */
  Script(Daemon node, Path directory, String text) throws IOException {
    output = Files.createTempFile(directory, "output", "");
    // The default timeout is too short for a busy machine, but two commands have none.
    String function =
        """
        ralectrl() {
          case $* in WATCH* | *--forever*) ;; *) set -- --timeout 60 "$@" ;; esac
          "$RALECTRL" "$@"
        }
        """;
    ProcessBuilder builder = new ProcessBuilder("sh", "-c", function + text);
    builder.directory(directory.toFile()).redirectErrorStream(true).redirectOutput(output.toFile());
    SmallJvm.environment(builder);
    builder.environment().put("RALECTRL", Cli.RALECTRL.toString());
    builder.environment().put("RALE_SERVER", "127.0.0.1:" + node.dstorePort);
    shell = builder.start();
    shell.getOutputStream().close();
  }

  /** Returns standard output and standard error so far. */
  String output() throws IOException {
    return new String(Files.readAllBytes(output), StandardCharsets.UTF_8);
  }

  void awaitOutput(String text) {
    Until.holds("the output " + text, () -> output().contains(text));
  }

  int exitCode() throws InterruptedException {
    return shell.waitFor();
  }

  /** Sends TERM. */
  void terminate() {
    shell.destroy();
  }

  @Override
  public void close() {
    List<ProcessHandle> descendants = shell.descendants().toList();
    shell.destroyForcibly();
    descendants.forEach(ProcessHandle::destroyForcibly);
  }
}
