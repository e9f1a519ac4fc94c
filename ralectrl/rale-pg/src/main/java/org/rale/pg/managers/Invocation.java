package org.rale.pg.managers;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.pg.host.Disk;

/**
 * A command that runs, or that a unit or a script would run.
 *
 * @param words the program and its arguments; not empty
 * @param root the command's root directory, which differs from ours in a container
 * @param directory its working directory
 */
record Invocation(List<String> words, Map<String, String> environment, Path root, Path directory) {
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{?(\\w+)}?");
  private static final int MAX_LINE = 4096;

  /** Returns the command of a directory in /proc; empty if the process has ended. */
  static Optional<Invocation> ofProcess(Path process, Path ownRoot) {
    List<String> words = List.of(Disk.read(process.resolve("cmdline")).split("\0"));
    if (words.size() == 1) {
      // A process that sets its title leaves a single word.
      words = List.of(words.getFirst().split(" "));
    }
    words =
        words.stream()
            .dropWhile(word -> word.matches("(.*/)?(python[\\d.]*|(ba|da)?sh)|-.*"))
            .toList();
    if (words.isEmpty()) {
      return Optional.empty();
    }
    Map<String, String> environment = new HashMap<>();
    Invocation command =
        new Invocation(words, environment, rootOf(process, ownRoot), process.resolve("cwd"));
    if (Program.of(command).isPresent()) {
      for (String entry : Disk.read(process.resolve("environ")).split("\0")) {
        assign(entry, environment);
      }
    }
    return Optional.of(command);
  }

  private static Path rootOf(Path process, Path ownRoot) {
    Path root = process.resolve("root");
    return Files.isDirectory(root)
            && !ForeignFiles.isSame(
                process.resolve("ns/mnt"), process.resolveSibling("self/ns/mnt"))
        ? root
        : ownRoot;
  }

  /**
   * Returns what lines of a shell script may run, also through the scripts that they call. Any word
   * may be the program, because of wrappers such as su, env and sh -c. Nothing is evaluated but
   * plain variables.
   */
  static List<Invocation> inScript(String script, Path root) {
    return inScript(script, new HashMap<>(), root, /* nested= */ false);
  }

  private static List<Invocation> inScript(
      String script, Map<String, String> environment, Path root, boolean nested) {
    List<Invocation> found = new ArrayList<>();
    Path directory = root;
    for (String line : script.replaceAll("[ \\t]#.*", "").replace("\\\n", " ").split("[\\n;&|]")) {
      String expanded =
          VARIABLE
              .matcher(line)
              .replaceAll(
                  name -> Matcher.quoteReplacement(environment.getOrDefault(name.group(1), "")));
      if (expanded.length() > MAX_LINE) {
        continue;
      }
      List<String> words = List.of(ForeignFiles.unquoted(expanded).strip().split("\\s+"));
      for (int index = 0; index < words.size(); index++) {
        String word = words.get(index);
        assign(word, environment);
        Invocation command =
            new Invocation(words.subList(index, words.size()), environment, root, directory);
        if (word.equals("cd") && !command.arguments().isEmpty()) {
          directory = command.path(command.arguments().getFirst());
        } else if (Program.of(command).isPresent()) {
          if (!command.isNameAfter(index == 0 ? "exec" : words.get(index - 1))) {
            found.add(new Invocation(command.words, Map.copyOf(environment), root, directory));
          }
        } else if (!nested
            && word.startsWith("/")
            && ForeignFiles.isShellScript(command.path(word))) {
          found.addAll(
              inScript(
                  ForeignFiles.text(command.path(word)),
                  new HashMap<>(environment),
                  root,
                  /* nested= */ true));
        }
      }
    }
    return found;
  }

  /** The word postgres is more often a user or a database than the program. */
  private boolean isNameAfter(String previous) {
    return words.getFirst().equals("postgres")
        && !previous.equals("exec")
        && (previous.matches("-[Ud]") || !String.join(" ", arguments()).startsWith("-D"));
  }

  private static void assign(String word, Map<String, String> environment) {
    int equals = word.indexOf('=');
    if (equals > 0) {
      environment.put(word.substring(0, equals), word.substring(equals + 1));
    }
  }

  String name() {
    return words.getFirst().substring(words.getFirst().lastIndexOf('/') + 1);
  }

  List<String> arguments() {
    return words.subList(1, words.size());
  }

  Optional<String> variable(String name) {
    return Optional.ofNullable(environment.get(name)).filter(value -> !value.isEmpty());
  }

  /** Returns the value of an option, given as -D VALUE, -DVALUE or --pgdata=VALUE. */
  Optional<String> option(String... names) {
    for (int index = 1; index < words.size(); index++) {
      for (String name : names) {
        String joined = name.startsWith("--") ? name + "=" : name;
        if (words.get(index).equals(name)) {
          return words.stream().skip(index + 1L).findFirst();
        } else if (words.get(index).startsWith(joined)) {
          return Optional.of(words.get(index).substring(joined.length()));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the file that this command means by a name. */
  Path path(String name) {
    return ForeignFiles.resolve(
        name.startsWith("/") ? root : directory, name.replaceFirst("^/+", ""));
  }
}
