package org.rale.pg.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.SharedSettings;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;

/** Turns the operands of {@code config set} and {@code config reset} into shared settings. */
public final class SharedEdit {
  private static final String ACCEPTED = Inventory.ACCEPTED_WARNINGS;

  /** The keys of rale-pg.conf that PostgreSQL has too. */
  private static final Set<String> HOMONYMS =
      Set.of(
          "port",
          "listen_addresses",
          "data_directory",
          "hba_file",
          "ssl_ca_file",
          "ssl_cert_file",
          "ssl_key_file");

  private SharedEdit() {}

  /** Returns the setting that {@code NAME}, {@code NAME=VALUE} or {@code NAME+=VALUE} names. */
  public static String nameIn(String operand) {
    return operand.split("[+-]?=", 2)[0].strip().toLowerCase(Locale.ROOT);
  }

  /** Returns whether an operand names a key of rale-pg.conf, and no setting of PostgreSQL. */
  public static boolean isAgents(String operand) {
    return Setting.defaults().containsKey(nameIn(operand)) && !HOMONYMS.contains(nameIn(operand));
  }

  /**
   * Returns the values after these operands, each in its usual spelling. An operand without a value
   * resets its setting.
   *
   * @throws Failure with exit code 2 if a setting cannot be shared, or a value is invalid
   */
  public static Map<String, String> apply(Map<String, String> present, List<String> operands)
      throws Failure {
    Map<String, String> values = new TreeMap<>(present);
    for (String operand : operands) {
      String name = requireShareable(operand);
      int equals = operand.indexOf('=');
      if (equals < 0) {
        values.remove(name);
        continue;
      }
      String value = spelling(name, unquoted(operand.substring(equals + 1).strip()));
      char operator = operand.charAt(equals - 1);
      if (operator == '+' || operator == '-') {
        if (!name.equals(ACCEPTED)) {
          throw Failure.usage(
              "only accepted_warnings takes += and -=", "Write " + name + "=VALUE.");
        }
        Set<String> entries = entries(values.getOrDefault(name, ""));
        var _ =
            operator == '+' ? entries.addAll(entries(value)) : entries.removeAll(entries(value));
        value = String.join(", ", entries);
      }
      if (!SharedSettings.isStorable(value)) {
        throw Failure.usage(
            "%s may have at most %d characters, and no control characters"
                .formatted(name, SharedSettings.MAX_VALUE_CHARS),
            "Shorten the value.");
      }
      values.put(name, value);
    }
    values.values().removeIf(String::isEmpty);
    return values;
  }

  /** Returns the entries of accepted_warnings in its usual spelling. */
  public static Set<String> entries(String accepted) {
    return accepted.isEmpty() ? new TreeSet<>() : new TreeSet<>(List.of(accepted.split(", ")));
  }

  private static String requireShareable(String operand) throws Failure {
    String name = nameIn(operand);
    if (!isAgents(operand)) {
      throw Failure.usage(
          "one command cannot change both the agents' settings and PostgreSQL's "
              + ValueParser.quoted(name),
          "Use a command for each kind.");
    } else if (!SharedSettings.NAMES.contains(name)) {
      throw Failure.usage(
          name + " is never shared",
          "Change it in rale-pg.conf of each server that needs it. These of the agents' settings can be shared: %s."
              .formatted(String.join(", ", SharedSettings.NAMES)));
    }
    return name;
  }

  private static String unquoted(String text) {
    return text.matches("'[^']*'|\"[^\"]*\"") ? text.substring(1, text.length() - 1).strip() : text;
  }

  private static String spelling(String name, String text) throws Failure {
    ClusterSettings parsed;
    try {
      parsed = ClusterSettings.of(SettingsFile.of(Path.of(name), Map.of(name, text)));
    } catch (Failure e) {
      throw Failure.usage(
          String.valueOf(e.getMessage()).substring((name + ": ").length()),
          String.valueOf(e.hint()));
    }
    String value = parsed.values().getOrDefault(name, "");
    if (!parsed.warnings().isEmpty()) {
      throw Failure.usage(
          ValueParser.quoted(text) + " has the code of no warning that can be accepted",
          "See \"Warnings that can be accepted\" in repair/DIAGNOSIS.md.");
    } else if (value.isEmpty()) {
      throw Failure.usage(
          name + " needs a value", "To remove it, run rale-pg config reset " + name + ".");
    }
    return value;
  }
}
