package org.rale.pg.setup;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rale.client.os.Subprocess;
import org.rale.client.os.Subprocess.Result;
import org.rale.client.os.Systemd;
import org.rale.client.output.Failure;
import org.rale.owner.Owner;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.settings.AtomicFile;

/**
 * A user of the operating system. Root touches a service's files only through programs that run as
 * the service's user, so that a link which that user has planted gains nothing.
 *
 * @param group the number of the primary group; empty for the user of this process
 */
record Account(String name, String group, String home) {
  static final Account SELF = new Account(Host.user(), "", System.getProperty("user.home", "/"));

  static final Systemd SYSTEMD = new Systemd(command -> SELF.run(command.toArray(String[]::new)));

  /** As long as the unit allows for a shutdown checkpoint, which is the longest step. */
  private static final Duration LIMIT = Duration.ofHours(1);

  /** Comes first, because the caller's PATH may lack usermod, or have another "install". */
  private static final String SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin";

  private static final Set<String> INHERITED =
      Set.of("LD_LIBRARY_PATH", "RALE_PG_JAVA_OPTS", "RALE_CERTIFICATE_DAYS", "TZ");

  static boolean isRoot() {
    return SELF.name.equals("root");
  }

  /** Returns the user with this name if root can become it, and otherwise {@link #SELF}. */
  static Account named(String name) throws Failure {
    if (!isRoot() || name.equals(SELF.name)) {
      return SELF;
    }
    String[] entry = SELF.run("getent", "passwd", name).out().split(":", -1);
    if (entry.length < 6) {
      throw Failure.failed("there is no user " + name, "Install PostgreSQL, then run this again.");
    }
    return new Account(entry[0], entry[3], entry[5]);
  }

  /** Returns the service user who owns a path, and otherwise {@link #SELF}. */
  static Account owning(Path path) throws Failure {
    try {
      return named(Owner.serviceOf(path).map(Owner::name).orElse(SELF.name));
    } catch (IOException e) {
      throw Failure.failed("could not examine " + path + ": " + e, "Run this again.");
    }
  }

  /** Prepares a process without a terminal, and without the caller's settings for libpq. */
  ProcessBuilder process(List<String> command) {
    List<String> words =
        new ArrayList<>(group.isEmpty() ? List.of("setsid") : Owner.commandPrefix(name, group));
    words.addAll(command);
    ProcessBuilder builder = new ProcessBuilder(words).directory(new File("/"));
    Map<String, String> environment = builder.environment();
    String path = SYSTEM_PATH + ":" + environment.getOrDefault("PATH", "/usr/local/bin");
    environment.keySet().retainAll(INHERITED);
    environment.putAll(Map.of("PATH", path, "HOME", home, "USER", name, "LC_ALL", "C"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    return builder;
  }

  Result run(String... command) throws Failure {
    return pipe("", command);
  }

  /**
   * Runs a program whose input and output have a byte for each character, since files may have any
   * encoding.
   */
  Result pipe(String input, String... command) throws Failure {
    try {
      return Subprocess.run(process(List.of(command)), input, StandardCharsets.ISO_8859_1, LIMIT);
    } catch (IOException e) {
      throw Failure.failed(
          "could not run " + command[0] + ": " + e.getMessage(), "Install util-linux.");
    }
  }

  /** Returns a text in UTF-8, in the form that {@link #pipe} takes. */
  static String bytesOf(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  /** Runs a program that must succeed, and returns its output. */
  String require(String... command) throws Failure {
    return requirePiped("", command);
  }

  String requirePiped(String input, String... command) throws Failure {
    Result result = pipe(input, command);
    if (!result.succeeded()) {
      throw Failure.failed(
          "\"%s\" failed as user %s: %s".formatted(String.join(" ", command), name, result.error()),
          "Correct that, and run rale-pg setup again.");
    }
    return result.out();
  }

  /** Runs a program that creates a directory or changes its entries, and makes that durable. */
  void change(Path directory, String... command) throws Failure {
    require(command);
    sync(directory);
  }

  /** Renames a file durably. One that has the new name already is kept as a numbered copy. */
  void rename(Path file, Path target) throws Failure {
    change(
        Disk.parent(target), "mv", "-T", "--backup=numbered", file.toString(), target.toString());
  }

  /** Deletes a file durably, if it exists. */
  void delete(Path file) throws Failure {
    change(Disk.parent(file), "rm", "-f", file.toString());
  }

  /** Syncs a directory and those above it. That reads and changes nothing, so root may do it. */
  static void sync(Path directory) throws Failure {
    try {
      AtomicFile.syncWithParents(directory);
    } catch (IOException e) {
      throw Failure.failed(
          "could not sync " + directory + ": " + e.getMessage(),
          "Check the disk, and repeat the command.");
    }
  }

  /** Applies a condition of test(1), such as {@code -r}. */
  boolean test(String condition, Path file) throws Failure {
    return run("test", condition, file.toString()).succeeded();
  }

  String read(Path file) throws Failure {
    return require("cat", "--", file.toString());
  }

  /** Returns the text of a file; empty if it can't be read. */
  String readIfPresent(Path file) throws Failure {
    return Disk.exists(file) ? run("cat", "--", file.toString()).out() : "";
  }

  /**
   * Creates or replaces a file atomically and durably.
   *
   * @param secret whether only the owner may read it
   */
  void write(Path file, String text, boolean secret) throws Failure {
    write(file, text, secret ? "077" : "022");
  }

  void write(Path file, String text, String umask) throws Failure {
    String next = file + ".new";
    String create = "rm -f \"$1\" && umask \"$2\" && dd of=\"$1\" conv=excl,fsync status=none";
    requirePiped(text, "sh", "-c", create, "sh", next, umask);
    // In a step of its own, because the first one also succeeds if this process dies meanwhile.
    String rename = "mv -T \"$1\" \"$2\" && sync \"${2%/*}/\"";
    require("sh", "-c", rename, "sh", next, file.toString());
  }

  /** Makes a private directory for this user, and returns whether it was missing. */
  boolean createDirectory(Path directory) throws Failure {
    boolean missing = !Files.isDirectory(directory);
    if (missing
        && !run("install", "-d", "-m", "700", directory.toString()).succeeded()
        && isRoot()
        && onlyRootControls(directory)) {
      SELF.require("install", "-d", "-m", "700", "-o", name, "-g", group, directory.toString());
    }
    if (!test("-w", directory)) {
      throw Failure.failed(
          "the user %s can't write in %s".formatted(name, directory),
          "Run as root: install -d -o %s -m 700 %s".formatted(name, directory));
    }
    sync(directory);
    return missing;
  }

  private static boolean onlyRootControls(Path directory) {
    try {
      return Owner.along(directory).isEmpty();
    } catch (IOException e) {
      return false;
    }
  }
}
