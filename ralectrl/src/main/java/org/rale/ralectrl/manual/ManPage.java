package org.rale.ralectrl.manual;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Writes a manual page with the macros of man(7). */
final class ManPage {
  /** A term followed by its definition. */
  private static final Pattern ITEM = Pattern.compile("(\\d+) {2,}(\\S.*)|([a-z]+:) +(\\S.*)");

  private static final String EXIT_CODES = "Exit codes:";

  private final StringBuilder page = new StringBuilder(8192);

  private ManPage() {}

  /** Returns the page of a program, which refers to those of all the others. */
  static String of(CommandSpec program, List<CommandSpec> all, String version) {
    ManPage page = new ManPage();
    page.write(program, all, version);
    return page.page.toString();
  }

  /** Returns 1 for a user command and 8 for an administration command. */
  static int section(CommandSpec program) {
    return program.name().equals("ralectrl") ? 1 : 8;
  }

  private void write(CommandSpec program, List<CommandSpec> all, String version) {
    String name = program.name();
    int section = section(program);
    // Without a date: the same version gives the same page.
    macro("TH", name.toUpperCase(Locale.ROOT), Integer.toString(section), "", "RALE " + version);
    macro("SH", "NAME");
    line(name + " - " + String.join(" ", program.usageMessage().header()));
    macro("SH", "SYNOPSIS");
    String[] synopsis = program.usageMessage().customSynopsis();
    line(synopsis.length == 0 ? name + " [OPTIONS]" : String.join(" ", synopsis));
    if (program.usageMessage().description().length > 0) {
      macro("SH", "DESCRIPTION");
      text(List.of(program.usageMessage().description()));
    }
    if (!program.options().isEmpty()) {
      macro("SH", "OPTIONS");
      program.options().forEach(this::option);
    }
    if (!program.subcommands().isEmpty()) {
      macro("SH", "COMMANDS");
      program.subcommands().values().forEach(command -> command(command.getCommandSpec()));
    }
    List<String> footer = List.of(program.usageMessage().footer());
    if (!footer.isEmpty() && !footer.getFirst().equals(EXIT_CODES)) {
      macro("SH", "NOTES");
    }
    text(footer);
    macro("SH", "SEE ALSO");
    line(
        all.stream()
            .filter(other -> !other.name().equals(name))
            .map(other -> other.name() + "(" + section(other) + ")")
            .collect(Collectors.joining(", ")));
    macro("PP");
    line(
        "The manual is in /usr/share/doc/rale, or in share/doc/rale under another installation's"
            + " prefix. Its index is README.md.");
  }

  private void command(CommandSpec command) {
    List<String> synopsis = List.of(command.usageMessage().customSynopsis());
    List<String> description = List.of(command.usageMessage().description());
    if (command.usageMessage().header().length == 0) {
      // The text of a command from HelpText explains its options.
      item(String.join(" ", synopsis), String.join(" ", description));
      return;
    }
    macro("SS", command.name());
    macro("nf");
    synopsis.forEach(
        line -> line(line.strip().replaceFirst("^ralectrl (\\[GLOBAL OPTIONS] )?", "")));
    macro("fi");
    for (String paragraph : description) {
      macro("PP");
      text(List.of(paragraph));
    }
    for (PositionalParamSpec position : command.positionalParameters()) {
      item(position.paramLabel(), String.join(" ", position.description()));
    }
    command.options().forEach(this::option);
  }

  private void option(OptionSpec option) {
    String names = String.join(", ", option.names());
    item(
        Candidates.takesValue(option) ? names + " " + option.paramLabel() : names,
        String.join(" ", option.description()));
  }

  /** Writes lines of text as paragraphs, with an item for each line that explains a word. */
  private void text(List<String> lines) {
    boolean inItem = false;
    for (String each : lines) {
      String line = each.strip();
      Matcher item = ITEM.matcher(line);
      if (line.equals(EXIT_CODES)) {
        macro("SH", "EXIT STATUS");
      } else if (line.isEmpty()) {
        macro("PP");
      } else if (item.matches()) {
        boolean number = item.group(1) != null;
        item(item.group(number ? 1 : 3), item.group(number ? 2 : 4));
      } else {
        if (inItem) {
          macro("PP");
        }
        line(line);
      }
      inItem = item.matches();
    }
  }

  private void item(String name, String text) {
    macro("TP");
    page.append("\\fB").append(escaped(name)).append("\\fR\n");
    line(text);
  }

  private void macro(String name, String... arguments) {
    page.append('.').append(name);
    for (String argument : arguments) {
      page.append(" \"").append(escaped(argument).replace("\"", "\\(dq")).append('"');
    }
    page.append('\n');
  }

  private void line(String text) {
    String escaped = escaped(text);
    // A line that begins with one of these would be taken for a macro.
    boolean control = escaped.startsWith(".") || escaped.startsWith("'");
    page.append(control ? "\\&" : "").append(escaped).append('\n');
  }

  private static String escaped(String text) {
    return text.replace("\\", "\\e").replace("-", "\\-");
  }
}
