package org.rale.ralectrl.manual;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Parses the {@code --help} output of a program that does not use picocli: a line {@code Usage:
 * ...}, paragraphs, and commands and options, indented by two spaces and followed by their
 * descriptions.
 */
final class HelpText {
  private static final Pattern ENTRY = Pattern.compile(" {2}(\\S+)(.*?)(?: {2,}(.*))?");
  private static final Pattern OPTION = Pattern.compile("(--[a-z-]+)(?: ([A-Za-z]+))?");

  private HelpText() {}

  static CommandSpec parse(String name, String summary, String text) {
    CommandSpec program = CommandSpec.create().name(name);
    program.usageMessage().header(summary);
    // These programs take an option's value only from the next word.
    program.parser().separator(" ");
    List<String> paragraphs = new ArrayList<>();
    List<String> lines = text.lines().toList();
    for (int index = 0; index < lines.size(); index++) {
      String line = lines.get(index);
      Matcher entry = ENTRY.matcher(line);
      if (line.startsWith("Usage: ")) {
        // In a checkout a script may have another name.
        program.usageMessage().customSynopsis(line.replaceFirst("Usage: \\S+", name));
      } else if (entry.matches()) {
        String introduction = String.join("\n", paragraphs).strip();
        if (!introduction.isEmpty()
            && program.options().isEmpty()
            && program.subcommands().isEmpty()) {
          program.usageMessage().description(introduction.split("\n"));
          paragraphs.clear();
        }
        StringBuilder what = new StringBuilder(entry.group(3) == null ? "" : entry.group(3));
        while (index + 1 < lines.size() && lines.get(index + 1).startsWith("    ")) {
          what.append(what.isEmpty() ? "" : " ").append(lines.get(++index).strip());
        }
        add(program, entry.group(1), entry.group(2), what.toString());
      } else {
        paragraphs.add(line);
      }
    }
    program.usageMessage().footer(paragraphs.toArray(String[]::new));
    return program;
  }

  private static void add(CommandSpec program, String name, String rest, String what) {
    if (name.startsWith("-")) {
      addOptions(program, name + rest, what);
      return;
    }
    CommandSpec command = CommandSpec.create().name(name);
    command.usageMessage().customSynopsis(name + rest).description(what);
    addOptions(command, rest, "");
    program.addSubcommand(name, command);
  }

  private static void addOptions(CommandSpec command, String text, String what) {
    Matcher option = OPTION.matcher(text);
    while (option.find()) {
      OptionSpec.Builder builder = OptionSpec.builder(option.group(1)).description(what);
      command.addOption(
          option.group(2) == null
              ? builder.type(boolean.class).build()
              : builder.type(String.class).paramLabel(option.group(2)).build());
    }
  }
}
