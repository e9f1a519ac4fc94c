package org.rale.client.config;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.text.Assignments;

/**
 * What Linux shows of a running raled, of any release.
 *
 * @param directory its entry in /proc
 * @param arguments raled's arguments, without Java's
 */
public record NodeProcess(Path directory, List<String> arguments) {

  /** Returns null if no raled is visible under this ID, as when it runs in a container. */
  public static @Nullable NodeProcess find(long pid) {
    Path directory = Path.of("/proc/" + pid);
    try {
      byte[] line = Files.readAllBytes(directory.resolve("cmdline"));
      List<String> words = List.of(new String(line, StandardCharsets.UTF_8).split("\0"));
      int main = words.indexOf("org.rale.raled.Main");
      return main < 0 ? null : new NodeProcess(directory, words.subList(main + 1, words.size()));
    } catch (IOException _) {
      return null;
    }
  }

  /** Returns the variables that it was started with; null if this user may not see them. */
  public @Nullable Map<String, String> environment() {
    try {
      byte[] all = Files.readAllBytes(directory.resolve("environ"));
      return Assignments.firstWins(
          List.of(new String(all, StandardCharsets.UTF_8).split("\0", -1)));
    } catch (IOException _) {
      return null;
    }
  }

  /** Returns the file that it was started with; null if this user can't reach that. */
  @Nullable Path configuration(Map<String, String> environment) {
    try {
      Path file = directory.resolve("cwd").resolve(configurationName(environment));
      return Files.isRegularFile(file) ? file.toRealPath() : null;
    } catch (IOException | InvalidPathException _) {
      return null;
    }
  }

  private String configurationName(Map<String, String> environment) {
    String named = option("--config", 'c');
    if (named != null) {
      return named;
    }
    File searched = DefaultNode.file(environment);
    return searched == null ? "raled.conf" : searched.getPath();
  }

  /** Returns the value of an option with this long and short name; null if it was not given. */
  public @Nullable String option(String name, char letter) {
    for (int i = 0; i < arguments.size(); i++) {
      String word = arguments.get(i);
      // Short flags may precede the letter in the same word.
      String value = word.replaceFirst("^(" + name + "|-[dfv]*" + letter + ")=?", "");
      if (!value.equals(word)) {
        return value.isEmpty() && i + 1 < arguments.size() ? arguments.get(i + 1) : value;
      }
    }
    return null;
  }

  /** Whether it was started with {@code --daemon}. */
  public boolean isDetached() {
    return arguments.stream().anyMatch(word -> word.matches("--daemon|-[fv]*d.*"));
  }

  /**
   * Returns whether it is known not to have this file open. A relative path that does not exist
   * here is taken from the process's working directory.
   */
  boolean lacks(Path file) {
    Path wanted = Files.exists(file) ? file : directory.resolve("cwd").resolve(file);
    File[] descriptors = directory.resolve("fd").toFile().listFiles();
    if (descriptors == null || !Files.exists(directory.resolve("cwd"))) {
      return Files.notExists(wanted);
    }
    for (File descriptor : descriptors) {
      if (isSameFile(descriptor.toPath(), wanted)) {
        return false;
      }
    }
    return true;
  }

  /** Returns false if either file is missing. */
  static boolean isSameFile(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException _) {
      return false;
    }
  }
}
