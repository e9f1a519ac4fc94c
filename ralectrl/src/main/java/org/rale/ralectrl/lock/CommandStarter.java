package org.rale.ralectrl.lock;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.proc.CallerEnvironment;
import org.rale.text.Assignments;

/**
 * Starts the command in a new session, with the arguments, environment and descriptors that this
 * program was given.
 *
 * <p>ProcessBuilder closes descriptors, unblocks all signals, and takes only text. {@link
 * PosixSpawn} has none of these limits, but linking it slows a short LOCK down, so it is used only
 * where necessary.
 *
 * <p>A "raw" string has one character for each byte.
 */
final class CommandStarter {
  /**
   * scripts/ralectrl exports a copy of its environment in Base64, in parts that count down to 1.
   */
  private static final String COPY = "RALE_CALLER_";

  private static final Charset LOCALE_CHARSET =
      Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));

  private final List<String> rawWords;

  /** Empty if the launcher has made no copy, or if the copy can't be passed on. */
  private final Map<String, String> rawEnvironment;

  private final @Nullable PosixSpawn spawn;

  /** The command's standard input; null if it inherits that of this program. */
  private @Nullable Bytes input;

  private CommandStarter(
      List<String> rawWords, Map<String, String> rawEnvironment, @Nullable PosixSpawn spawn) {
    this.rawWords = rawWords;
    this.rawEnvironment = rawEnvironment;
    this.spawn = spawn;
  }

  /**
   * Does what takes time, so call it before asking for the lock.
   *
   * @param command the last arguments of this program
   * @throws IOException if an argument can't be passed on
   */
  static CommandStarter of(List<String> command, Consumer<String> warnings) throws IOException {
    List<String> words = new ArrayList<>(CallerEnvironment.commandPrefix());
    // The new process does not lead a process group yet, so setsid does not fork: the pid of this
    // process is that of the command, and the id of its group and its session.
    words.addAll(List.of("setsid", "--"));
    words.addAll(rawArguments(command));
    Map<String, String> environment = copiedEnvironment();
    boolean wordsAreText = isText(String.join(" ", words));
    boolean environmentIsText = isText(environment.toString());
    if (wordsAreText
        && environmentIsText
        && CallerEnvironment.descriptors().isEmpty()
        && CallerEnvironment.prefixRestoresMask()) {
      return new CommandStarter(words, environment, null);
    }
    try {
      return new CommandStarter(words, environment, PosixSpawn.load());
    } catch (IOException e) {
      if (!wordsAreText) {
        throw e;
      }
      if (!CallerEnvironment.descriptors().isEmpty()) {
        warnings.accept(
            "the command does not inherit the descriptors %s: %s"
                .formatted(CallerEnvironment.descriptors(), e.getMessage()));
      }
      return new CommandStarter(words, environmentIsText ? environment : Map.of(), null);
    }
  }

  /** Returns a starter whose command finds these bytes on its standard input, which is a pipe. */
  CommandStarter reading(Bytes bytes) {
    CommandStarter starter = new CommandStarter(rawWords, rawEnvironment, spawn);
    starter.input = bytes;
    return starter;
  }

  /**
   * @param variables added to the environment
   */
  Process start(Map<String, String> variables) throws IOException {
    Bytes bytes = input;
    Process process = create(variables, bytes != null);
    if (bytes != null) {
      Thread.ofPlatform().name("ralectrl-input").daemon().start(() -> feed(process, bytes));
    }
    return process;
  }

  private static void feed(Process process, Bytes bytes) {
    try (OutputStream pipe = process.getOutputStream()) {
      pipe.write(bytes.shared());
    } catch (IOException _) {
      // The command need not read its input.
    }
  }

  private Process create(Map<String, String> variables, boolean piped) throws IOException {
    if (spawn != null) {
      Map<String, String> environment = new LinkedHashMap<>(rawEnvironment);
      Map<String, String> more = new HashMap<>();
      if (environment.isEmpty()) {
        more.putAll(System.getenv());
        undoLauncher(more);
      }
      more.putAll(variables);
      more.forEach((name, value) -> environment.put(raw(name), raw(value)));
      return spawn.start(rawWords, environment, CallerEnvironment.descriptors(), piped);
    }
    List<String> words = new ArrayList<>();
    for (String word : rawWords) {
      words.add(text(word));
    }
    ProcessBuilder builder = new ProcessBuilder(words).inheritIO();
    if (piped) {
      builder.redirectInput(ProcessBuilder.Redirect.PIPE);
    }
    Map<String, String> environment = builder.environment();
    if (rawEnvironment.isEmpty()) {
      undoLauncher(environment);
    } else {
      environment.clear();
      for (Map.Entry<String, String> variable : rawEnvironment.entrySet()) {
        environment.put(text(variable.getKey()), text(variable.getValue()));
      }
    }
    environment.putAll(variables);
    return builder.start();
  }

  /** Without the copy, this program's own environment is the nearest to the caller's. */
  private static void undoLauncher(Map<String, String> environment) {
    environment.keySet().removeIf(name -> name.startsWith(COPY));
    CallerEnvironment.restoreLocale(environment);
  }

  /** Java has replaced the bytes that it could not decode, but the kernel still has them. */
  private static List<String> rawArguments(List<String> command) throws IOException {
    List<String> words = new ArrayList<>();
    if (String.join("", command).indexOf('\uFFFD') >= 0) {
      List<String> all = split(Files.readAllBytes(Path.of("/proc/self/cmdline")));
      return all.subList(all.size() - command.size(), all.size());
    }
    for (String word : command) {
      words.add(raw(word));
    }
    return words;
  }

  private static Map<String, String> copiedEnvironment() {
    StringBuilder copy = new StringBuilder();
    int parts = Integer.parseInt(System.getenv().getOrDefault(COPY + "PARTS", "0"));
    for (int part = parts; part > 0; part--) {
      copy.append(System.getenv(COPY + part));
    }
    return Assignments.firstWins(split(Base64.getDecoder().decode(copy.toString())));
  }

  /** Returns the raw strings, each of which ends with a zero byte. */
  private static List<String> split(byte[] bytes) {
    List<String> strings = List.of(new String(bytes, ISO_8859_1).split("\0", -1));
    return strings.subList(0, strings.size() - 1);
  }

  /** ProcessBuilder encodes with the locale's charset. */
  private static boolean isText(String raw) {
    byte[] bytes = raw.getBytes(ISO_8859_1);
    return Arrays.equals(text(raw).getBytes(LOCALE_CHARSET), bytes);
  }

  private static String text(String raw) {
    return new String(raw.getBytes(ISO_8859_1), LOCALE_CHARSET);
  }

  private static String raw(String text) {
    return new String(text.getBytes(LOCALE_CHARSET), ISO_8859_1);
  }
}
