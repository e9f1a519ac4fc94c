package org.rale.ralectrl.manual;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates bash completion: a function that reads the words on the line, and two tables of
 * candidates, one for the arguments after a command and one for option values.
 */
final class BashCompletion {
  private static final String SCRIPT =
      """
      # Completion of NAME for bash, written by scripts/packaging/manual.

      # Sets the candidates for an option's value. Fails if the option takes none.
      _ID_value() {
        case "$1 $2" in
      VALUES    *) return 1 ;;
        esac
      }

      _ID() {
        local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]}
        local command='' place=0 words='' files='' options index word
        # Readline treats = and : as separate words, as in --port=1 and a:1.
        if [[ $current == = ]]; then
          current=''
        elif [[ $previous == = ]]; then
          previous=${COMP_WORDS[COMP_CWORD - 2]}
        fi
        for ((index = 1; index < COMP_CWORD; index++)); do
          word=${COMP_WORDS[index]}
          case $word in
            --)
              # The rest is another command, or plain values.
              if [[ $command == @(OTHERS) ]]; then
                if declare -F _command_offset >/dev/null; then
                  _command_offset $((index + 1))
                else
                  mapfile -t COMPREPLY < <(compgen -c -- "$current")
                fi
              fi
              return
              ;;
            :* | =*) index=$((index + 1)) ;;
            -*) if _ID_value "$command" "$word"; then
                [[ ${COMP_WORDS[index + 1]} == = ]] && index=$((index + 1))
                index=$((index + 1))
              fi ;;
            *) if [[ -z $command ]]; then
                command=UPPER
              else
                place=$((place + 1))
              fi ;;
          esac
        done
        words='' files=''
        if ! _ID_value "$command" "$previous"; then
          case $command in
      AFTER_COMMAND    esac
          if [[ $current == -* ]]; then
            words="$options GLOBAL" files=''
          elif ((place > 0)); then
            words=''
          fi
        fi
        # Commands are case-insensitive, so keep the case that was typed.
        [[ $current == [a-z]* ]] && words=${words,,}
        mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
        if [[ -n $files && ${#COMPREPLY[@]} == 0 ]]; then
          compopt -o default
        fi
      }

      complete -F _ID NAME
      """;

  private BashCompletion() {}

  static String of(CommandSpec program) {
    List<CommandSpec> commands =
        program.subcommands().values().stream().map(CommandLine::getCommandSpec).toList();
    StringBuilder afterCommand = new StringBuilder();
    List<String> others = new ArrayList<>();
    // A command's own options come first: they win over a global option with the same name.
    Map<Candidates, List<String>> commandValues = new LinkedHashMap<>();
    afterCommand.append(
        row("''", "", new Candidates(List.copyOf(program.subcommands().keySet()), false)));
    for (CommandSpec command : commands) {
      command.options().forEach(option -> addValue(commandValues, command.name(), option));
      afterCommand.append(
          row(command.name(), names(command.options()), Candidates.afterCommand(program, command)));
      if (Candidates.runsAnother(command)) {
        others.add(command.name());
      }
    }
    Map<Candidates, List<String>> globalValues = new LinkedHashMap<>();
    program.options().forEach(option -> addValue(globalValues, "", option));
    boolean upper = commands.stream().anyMatch(command -> command.name().matches("[A-Z-]+"));
    return SCRIPT
        .replace("VALUES", rows(commandValues) + rows(globalValues))
        .replace("AFTER_COMMAND", afterCommand)
        .replace("OTHERS", others.isEmpty() ? "-" : String.join("|", others))
        .replace("UPPER", upper ? "${word^^}" : "$word")
        .replace("GLOBAL", names(program.options()))
        .replace("ID", program.name().replace('-', '_'))
        .replace("NAME", program.name());
  }

  /** Adds the patterns for an option to those with the same candidates, if it takes a value. */
  private static void addValue(
      Map<Candidates, List<String>> values, String command, OptionSpec option) {
    if (Candidates.takesValue(option)) {
      List<String> patterns =
          values.computeIfAbsent(Candidates.ofValue(option), key -> new ArrayList<>());
      for (String name : option.names()) {
        patterns.add(command.isEmpty() ? "*' " + name + "'" : "'" + command + " " + name + "'");
      }
    }
  }

  private static String rows(Map<Candidates, List<String>> values) {
    StringBuilder rows = new StringBuilder();
    values.forEach((candidates, patterns) ->
        rows.append("    ")
            .append(String.join(" | ", patterns))
            .append(") ")
            .append(offer(candidates))
            .append(" ;;\n"));
    return rows.toString();
  }

  private static String row(String command, String options, Candidates candidates) {
    return "      %s) options='%s' %s ;;%n".formatted(command, options, offer(candidates));
  }

  private static String offer(Candidates candidates) {
    return "words='%s' files=%s"
        .formatted(String.join(" ", candidates.words()), candidates.files() ? "yes" : "''");
  }

  private static String names(List<OptionSpec> options) {
    return String.join(" ", options.stream().flatMap(each -> Stream.of(each.names())).toList());
  }
}
