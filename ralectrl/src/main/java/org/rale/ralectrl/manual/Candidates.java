package org.rale.ralectrl.manual;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The completion candidates for an argument, derived from its definition: a label such as FILE
 * means a file, and lower-case words are literals.
 *
 * @param words the words to offer
 * @param files whether to offer files too
 */
record Candidates(List<String> words, boolean files) {
  private static final Pattern WORDS = Pattern.compile("[a-z]+(\\|[a-z]+)*");

  /** An item in the description of an ACTION, such as "list, verify [LABEL], or disable." */
  private static final Pattern ACTION = Pattern.compile("(?:^|, (?:or )?)([a-z][a-z-]*)");

  /** Returns the candidates for an option's value. */
  static Candidates ofValue(OptionSpec option) {
    String label = option.paramLabel();
    return WORDS.matcher(label).matches()
        ? new Candidates(List.of(label.split("\\|")), false)
        : new Candidates(List.of(), isFile(option));
  }

  /** Returns the candidates for the arguments after a command. */
  static Candidates afterCommand(CommandSpec program, CommandSpec command) {
    List<String> words = new ArrayList<>();
    Pattern first =
        Pattern.compile("\\b" + Pattern.quote(command.name()) + " (" + WORDS + ")( |$)");
    for (String line : command.usageMessage().customSynopsis()) {
      Matcher matcher = first.matcher(line);
      if (matcher.find()) {
        words.addAll(List.of(matcher.group(1).split("\\|")));
      }
    }
    for (ArgSpec position : command.positionalParameters()) {
      if (position.paramLabel().equals("ACTION")) {
        ACTION
            .matcher(position.description()[0])
            .results()
            .forEach(each -> words.add(each.group(1)));
      }
    }
    if (has(command, "COMMAND") && !runsAnother(command)) {
      words.addAll(program.subcommands().keySet());
    }
    return new Candidates(
        words.stream().distinct().toList(),
        command.positionalParameters().stream().anyMatch(Candidates::isFile));
  }

  /** Returns whether another program and its arguments follow {@code --}. */
  static boolean runsAnother(CommandSpec command) {
    return has(command, "-- COMMAND");
  }

  static boolean takesValue(OptionSpec option) {
    return option.arity().max() > 0;
  }

  private static boolean has(CommandSpec command, String label) {
    return command.positionalParameters().stream()
        .anyMatch(position -> position.paramLabel().contains(label));
  }

  private static boolean isFile(ArgSpec argument) {
    return argument.type() == Path.class
        || argument.paramLabel().contains("FILE")
        || argument.paramLabel().equals("DIRECTORY")
        || argument.paramLabel().equals("PATH");
  }
}
