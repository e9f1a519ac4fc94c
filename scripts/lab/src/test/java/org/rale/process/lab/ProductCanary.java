package org.rale.process.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.spi.ToolProvider;
import org.rale.canary.Patch;
import org.rale.process.Checkout;

/** A bug that the judges must catch: a patch to one of the agent's classes. */
enum ProductCanary {
  NO_FENCE("no-fence"),
  NO_SYNCHRONOUS_WAIT("no-synchronous-wait");

  private final String file;

  ProductCanary(String name) {
    file = "scripts/lab/src/test/resources/canary/" + name + ".patch";
  }

  Patch patch() throws IOException {
    return new Patch(file, Files.readString(Checkout.ROOT.resolve(file)));
  }

  /** Returns the new text of each file that the patch changes. */
  Map<Path, String> patchedSources() throws IOException {
    Patch patch = patch();
    Map<Path, String> sources = new HashMap<>();
    for (String changed : patch.files()) {
      Path path = Checkout.ROOT.resolve(changed);
      sources.put(path, patch.applyTo(changed, Files.readString(path)));
    }
    return sources;
  }

  /** Starts the cluster with a patched jar mounted over the checkout's, until a machine reboots. */
  void start(PgCluster cluster, Path scratch) throws IOException {
    Map<Path, Path> copies = build(scratch);
    cluster.start(server ->
        copies.forEach((original, copy) ->
            server.runAsRoot("mount", "--bind", copy.toString(), original.toString()).require()));
  }

  private Map<Path, Path> build(Path scratch) throws IOException {
    Path program = Release.CURRENT.jar("ralectrl");
    Map<Path, Path> copies = new HashMap<>();
    String classes = Files.createDirectory(scratch.resolve("classes")).toString();
    for (Map.Entry<Path, String> source : patchedSources().entrySet()) {
      Path copy = Files.writeString(copy(source.getKey(), scratch), source.getValue());
      run(
          "javac",
          "-proc:none",
          "-encoding",
          "UTF-8",
          "-cp",
          program.toString(),
          "-d",
          classes,
          copy.toString());
    }
    try (DirectoryStream<Path> jars =
        Files.newDirectoryStream(program.resolveSibling("lib"), "rale-pg-*.jar")) {
      for (Path jar : jars) {
        Path copy = copy(jar, scratch);
        run("jar", "--update", "--file", copy.toString(), "-C", classes, ".");
        copies.put(jar, Files.setPosixFilePermissions(copy, Files.getPosixFilePermissions(jar)));
      }
    }
    return copies;
  }

  private static Path copy(Path original, Path directory) throws IOException {
    return Files.copy(original, directory.resolve(original.getFileName()));
  }

  private static void run(String tool, String... arguments) {
    assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
        .as("the exit code of " + tool)
        .isZero();
  }
}
