package org.rale.proc;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * What this program was given by its caller, before the launcher and Java changed it. The launcher
 * reports that in system properties. Without them, nothing is restored.
 */
public final class CallerEnvironment {
  private static final String PROPERTY = "rale.caller.";
  private static final String LC_ALL = "LC_ALL";
  private static final int SIGPIPE = 13;
  private static final int SIGCHLD = 17;

  /** Java leaves ignored real-time signals as they are, and not every env knows them. */
  private static final long STANDARD_SIGNALS = bit(32) - 1;

  /** The C library uses signals 32 and 33 itself, and env refuses them. */
  private static final long RESERVED_SIGNALS = bit(32) | bit(33);

  private CallerEnvironment() {}

  /** Returns the caller's LC_ALL; null if it was not set. */
  public static @Nullable String locale() {
    // Empty, or the value after an equals sign.
    String given = System.getProperty(PROPERTY + "locale");
    if (given == null) {
      return System.getenv(LC_ALL);
    }
    return given.isEmpty() ? null : given.substring(1);
  }

  /** Puts the caller's LC_ALL into the environment of a child. */
  public static void restoreLocale(Map<String, String> environment) {
    String locale = locale();
    if (locale == null) {
      environment.remove(LC_ALL);
    } else {
      environment.put(LC_ALL, locale);
    }
  }

  /** Returns the descriptors that the caller has left open, without the standard streams. */
  public static List<Integer> descriptors() {
    List<Integer> numbers = new ArrayList<>();
    for (String number : System.getProperty(PROPERTY + "descriptors", "").split(",", -1)) {
      if (!number.isEmpty()) {
        numbers.add(Integer.valueOf(number));
      }
    }
    return numbers;
  }

  /**
   * Returns words to put before a command, so that it has the caller's signal mask, ignored signals
   * and limit on open files. They start no further process. The name of the command must not
   * contain an equals sign.
   *
   * <p>The words unblock no signal, so the process must begin with none blocked. ProcessBuilder
   * sees to that.
   */
  public static List<String> commandPrefix() {
    return prefix(0);
  }

  /**
   * Like {@link #commandPrefix}, but SIGPIPE is not ignored. systemd ignores it for every service,
   * and a shell's pipelines depend on it.
   */
  public static List<String> hookPrefix() {
    return prefix(bit(SIGPIPE));
  }

  /** Returns the caller's signal mask, whose lowest bit stands for signal 1. */
  public static long blockedSignals() {
    return signals("blocked");
  }

  /** Returns whether the prefixes restore that mask. Not every env can block signals. */
  public static boolean prefixRestoresMask() {
    return blockedSignals() == 0 || envCan("block");
  }

  /** The launcher has tried whether env can "block" and ignore signals, or only "ignore" them. */
  private static boolean envCan(String ability) {
    return ability.equals(System.getProperty(PROPERTY + "env"));
  }

  private static long signals(String property) {
    return Long.parseUnsignedLong(System.getProperty(PROPERTY + property, "0"), 16);
  }

  private static List<String> prefix(long neverIgnored) {
    List<String> words = new ArrayList<>();
    // The launcher's shell decides about CHLD, whatever its caller has done.
    long ignored = signals("ignored") & STANDARD_SIGNALS & ~neverIgnored & ~bit(SIGCHLD);
    if (envCan("block")) {
      // A shell ignores QUIT for what it starts in the background, as the guard does with a hook.
      words.addAll(List.of("env", "--default-signal=QUIT"));
      addSignals(words, "--ignore-signal=", ignored);
      addSignals(words, "--block-signal=", blockedSignals());
    } else if (envCan("ignore") && ignored != 0) {
      words.add("env");
      addSignals(words, "--ignore-signal=", ignored);
    }
    String files = System.getProperty(PROPERTY + "files");
    if (files != null) {
      words.addAll(List.of("prlimit", "--nofile=" + files + ":", "--"));
    }
    return words;
  }

  private static void addSignals(List<String> words, String option, long mask) {
    StringJoiner numbers = new StringJoiner(",");
    for (int signal = 1; signal <= Long.SIZE; signal++) {
      if ((mask & ~RESERVED_SIGNALS & bit(signal)) != 0) {
        numbers.add(Integer.toString(signal));
      }
    }
    if (numbers.length() > 0) {
      words.add(option + numbers);
    }
  }

  private static long bit(int signal) {
    return 1L << (signal - 1);
  }
}
