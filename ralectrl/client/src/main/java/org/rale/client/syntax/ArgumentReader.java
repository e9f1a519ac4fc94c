package org.rale.client.syntax;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;

/**
 * Splits command lines into options and positional arguments.
 *
 * <p>This class reads only simple command lines, in which each option appears once, under one of
 * its full names, and no option value begins with a hyphen. It leaves all others, including every
 * invalid one, to picocli, which accepts more spellings. Loading picocli takes half the time of a
 * whole run, and most command lines are simple.
 */
public final class ArgumentReader {
  private static final String END_OF_OPTIONS = "--";

  private final List<Option> options;
  private final List<String> words;
  private final Map<String, String> found = new HashMap<>();
  private int next;

  private ArgumentReader(List<Option> options, List<String> words) {
    this.options = options;
    this.words = words;
  }

  /**
   * Reads the global options before the command. The command and everything after it become
   * positional arguments.
   */
  public static ParsedArguments global(ProgramSyntax program, List<String> words) throws Failure {
    ParsedArguments simple = simpleGlobal(program, words);
    ParsedArguments parsed = simple == null ? Picocli.global(program, words) : simple;
    String command = parsed.positions().isEmpty() ? "" : parsed.positions().getFirst();
    if (command.startsWith("-")) {
      throw Failure.usage(
          "unknown option " + command,
          Option.suggestion(command, program.options()) + program.helpHint(""));
    }
    return parsed;
  }

  /** Reads the words after the command: its own options, global options and values. */
  public static ParsedArguments command(ProgramSyntax program, Syntax syntax, List<String> words)
      throws Failure {
    ParsedArguments simple = simpleCommand(program, syntax, words);
    return simple == null ? Picocli.command(program, syntax, words) : simple;
  }

  /** Returns null if picocli must read these words. */
  static @Nullable ParsedArguments simpleGlobal(ProgramSyntax program, List<String> words) {
    ArgumentReader reader = new ArgumentReader(program.options(), words);
    while (reader.isAtOption()) {
      if (!reader.takeOption()) {
        return null;
      }
    }
    return new ParsedArguments(words, reader.found, words.subList(reader.next, words.size()));
  }

  /** Returns null if picocli must read these words. */
  static @Nullable ParsedArguments simpleCommand(
      ProgramSyntax program, Syntax syntax, List<String> words) {
    // The command's own options come first: they win if a global one has the same name, such as -p
    // of ADD.
    List<Option> options = new ArrayList<>(syntax.options());
    options.addAll(program.options());
    ArgumentReader reader = new ArgumentReader(options, words);
    List<String> positions = new ArrayList<>();
    while (reader.next < words.size()) {
      if (!reader.isAtOption()) {
        positions.add(words.get(reader.next++));
      } else if (words.get(reader.next).equals(END_OF_OPTIONS)) {
        positions.addAll(words.subList(reader.next + 1, words.size()));
        reader.next = words.size();
      } else if (!reader.takeOption()) {
        return null;
      }
    }
    boolean tooMany = syntax.positions() == null && !positions.isEmpty();
    return tooMany ? null : new ParsedArguments(words, reader.found, positions);
  }

  /** A single hyphen is a value: it means standard input. */
  private boolean isAtOption() {
    return next < words.size() && words.get(next).length() > 1 && words.get(next).startsWith("-");
  }

  /**
   * Reads {@code --name VALUE}, {@code --name=VALUE} or a flag. Returns false if it is none of
   * these.
   */
  private boolean takeOption() {
    String word = words.get(next++);
    int equals = word.indexOf('=');
    Option option = option(equals < 0 ? word : word.substring(0, equals));
    if (option == null || found.containsKey(option.name())) {
      return false;
    }
    if (option.isFlag()) {
      found.put(option.name(), "true");
      return equals < 0;
    }
    if (equals < 0 && next == words.size()) {
      return false;
    }
    String value = equals < 0 ? words.get(next++) : word.substring(equals + 1);
    found.put(option.name(), value);
    return !value.startsWith("-");
  }

  private @Nullable Option option(String name) {
    for (Option option : options) {
      if (option.names().contains(name)) {
        return option;
      }
    }
    return null;
  }
}
