package org.rale.process.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.rale.process.lab.Unchecked.unchecked;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.process.Checkout;

/** Directories that are expensive to make, and are shared by all threads, JVMs and runs. */
final class Cache {
  private static final String NAMED = System.getProperty("rale.lab.cache", "");
  private static final Duration UNUSED = Duration.ofHours(3);
  private static final Map<String, Object> LOCKS = new java.util.concurrent.ConcurrentHashMap<>();

  private Cache() {}

  /** Whether the user has named a cache, whose templates outlast a rebuild. */
  static boolean isNamed() {
    return !NAMED.isEmpty();
  }

  /** Returns the directory for a key. It appears only once the maker has filled it. */
  static Path get(String kind, String key, Consumer<Path> maker) {
    String name = kind + "-" + UUID.nameUUIDFromBytes(key.getBytes(UTF_8));
    // A file lock excludes only other processes.
    synchronized (LOCKS.computeIfAbsent(name, unused -> new Object())) {
      return unchecked(() -> {
        Path entry = root().resolve(name);
        try (RandomAccessFile lock = new RandomAccessFile(entry + ".lock", "rw")) {
          lock.getChannel().lock();
          if (!Files.exists(entry)) {
            removeUnused(entry.getParent(), kind);
            Path draft = Path.of(entry + ".new");
            remove(draft);
            maker.accept(Files.createDirectory(draft));
            Files.move(draft, entry);
          }
          return Files.setLastModifiedTime(entry, FileTime.from(Instant.now()));
        }
      });
    }
  }

  private static Path root() throws IOException {
    Path root =
        Files.createDirectories(isNamed() ? Path.of(NAMED) : Checkout.TARGET.resolve("lab/cache"))
            .toRealPath();
    // Root runs the programs in it.
    if ((int) Files.getAttribute(root, "unix:uid") != 0
        || ((int) Files.getAttribute(root, "unix:mode") & 022) != 0) {
      throw new IOException(
          "the cache " + root + " must be owned by root, and writable by nobody else");
    }
    return root;
  }

  private static void removeUnused(Path root, String kind)
      throws IOException, InterruptedException {
    for (File entry : root.toFile().listFiles()) {
      if (entry.getName().matches(kind + "-[-0-9a-f]{36}")
          && entry.lastModified() < System.currentTimeMillis() - UNUSED.toMillis()) {
        remove(entry.toPath());
      }
    }
  }

  private static void remove(Path directory) throws IOException, InterruptedException {
    new ProcessBuilder("rm", "-rf", directory.toString()).start().waitFor();
  }

  /** Returns a text that changes with any file at or below the path. */
  static String fingerprint(Path path) {
    return unchecked(() -> {
      try (Stream<Path> files = Files.walk(path)) {
        return files
            .sorted()
            .map(Path::toFile)
            .filter(File::isFile)
            .map(file -> file + " " + file.length() + " " + file.lastModified() + "\n")
            .collect(Collectors.joining());
      }
    });
  }
}
