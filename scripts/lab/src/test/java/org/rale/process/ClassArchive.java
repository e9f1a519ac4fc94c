package org.rale.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A class-data archive for the daemons of one test run. It takes a few seconds to make, and saves
 * each of several hundred starts a third of its processor time.
 */
final class ClassArchive {
  private static final Path JAR = Checkout.ROOT.resolve("raled/target/raled.jar");
  private static Path archive;

  private ClassArchive() {}

  /** The JVM option that names the archive. The first call makes it. */
  static synchronized String option() {
    if (archive == null) {
      try {
        Path directory = Files.createTempDirectory("rale-classes");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
        archive = dump(learn(directory), directory.resolve("raled.jsa"));
      } catch (IOException | InterruptedException e) {
        throw new AssertionError("no class archive can be made", e);
      }
    }
    return "-XX:SharedArchiveFile=" + archive;
  }

  /** Returns a file with the classes that the leader of a young cluster has loaded. */
  private static Path learn(Path directory) throws IOException, InterruptedException {
    Path list = directory.resolve("classes");
    try (Cluster cluster = Cluster.of(directory, List.of(Host.LOOPBACK, Host.LOOPBACK))) {
      Daemon leader = cluster.node(1).http().listClasses(list);
      cluster.node(2).listClasses(Path.of("/dev/null"));
      cluster.form().put("k", "v");
      leader.ask("GET k");
      leader.signal("TERM");
      leader.exitCode();
    }
    return list;
  }

  private static Path dump(Path list, Path file) throws IOException, InterruptedException {
    Process java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xshare:dump",
                "-XX:+UseG1GC",
                "-Xmx" + SmallJvm.HEAP_MB + "m",
                "-XX:SharedClassListFile=" + list,
                "-XX:SharedArchiveFile=" + file,
                "-cp",
                JAR.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (java.waitFor() != 0) {
      throw new IOException(output);
    }
    return file;
  }

  private static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
    } catch (IOException e) {
      System.err.println("could not delete " + directory + ": " + e);
    }
  }
}
