package org.rale.pg.server.configuration;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.SharedConfiguration;

/**
 * Recognizes the settings and access rules that may contain a password or a key. No pattern finds
 * every secret in a command or a connection string, so all of those count, except RALE's own.
 */
public final class Secrets {
  /** Finds the names of secret settings. PostgreSQL can evaluate it too. */
  public static final String NAMES =
      "_command$|[.].*(pass|pwd|secret|token|credential|key|salt|conninfo|dsn)"
          + "|[.](.*_)?((.*command|.*cmd|script|program|.*url|uri)s?"
          + "|conn(ect|ection)?(_?(str|string|options|params))?)$";

  /** A switch or a small number, which is no secret. PostgreSQL can evaluate it too. */
  public static final String HARMLESS =
      "(on|off|true|false|yes|no|accept-new|-?[0-9]{1,3}(ms|s|min|h|d)?)";

  private static final Pattern HARMLESS_ASSIGNMENT =
      Pattern.compile("(?i)=" + HARMLESS + "(?=[\"']?(\\s|$))");

  private static final String WORD =
      "(?:pass|pwd|secret|token|credential|key|sig|authorization)[\\w-]{0,40}";

  /** An assignment, an option, a login in a URL, or the short option of a well-known program. */
  private static final Pattern VALUE =
      Pattern.compile(
          "(?i)"
              + WORD
              + "[\"']?\\s*[=:]|-"
              + WORD
              + "\\s|://[^\\s/:]*:\\S*@|\\s(?:-u|--user)[\\s=]*+[^\\s:,%]++[:,%]"
              + "|\\bsshpass\\b|\\bopenssl\\b.*\\s-k\\s");

  /** A URL, or a parameter of libpq or ODBC. */
  private static final Pattern CONNECTION =
      Pattern.compile("(?i)://|\\b(host|hostaddr|dbname|service|user|server|dsn|uid)\\s*=");

  /** The word with which a rule's options or its comment begin. */
  private static final Pattern OPTIONS = Pattern.compile("(?<!\\S)[^\\s=#]*+[=#]");

  private Secrets() {}

  /** Returns whether a version has any that are not encrypted. */
  public static boolean areIn(SharedConfiguration shared) {
    return !in(shared).isEmpty();
  }

  /** Returns the texts that {@link #replace} would replace. */
  public static Set<String> in(SharedConfiguration shared) {
    Set<String> found = new HashSet<>();
    var _ =
        replace(
            shared,
            secret -> {
              found.add(secret);
              return secret;
            });
    return found;
  }

  /**
   * Replaces the whole value, or all options of a rule, so that no quoting can leave a part behind.
   */
  static SharedConfiguration replace(
      SharedConfiguration shared, UnaryOperator<String> replacement) {
    return shared.map(part -> replaceIn(part, replacement));
  }

  private static SharedConfiguration replaceIn(
      SharedConfiguration shared, UnaryOperator<String> replacement) {
    Map<String, String> settings = new TreeMap<>(shared.settings());
    settings.replaceAll((name, value) -> isSecret(name, value) ? replacement.apply(value) : value);
    List<String> rules = new ArrayList<>();
    for (String rule : shared.rules()) {
      Matcher word = OPTIONS.matcher(rule);
      int start = word.find() ? word.start() : rule.length();
      String options = rule.substring(start);
      rules.add(
          isSecret("", options) ? rule.substring(0, start) + replacement.apply(options) : rule);
    }
    return shared.with(settings, rules);
  }

  public static boolean isSecret(String name, String value) {
    // The options of a rule, which have no name, contain passwords but no such switches.
    String rest = name.isEmpty() ? value : HARMLESS_ASSIGNMENT.matcher(value).replaceAll(";");
    return !SharedConfiguration.ENCRYPTED.matcher(value).matches()
        && !BackupPolicy.composes(ArchiveCommand.shared(value))
        && (isSecretByName(name, value)
            || VALUE.matcher(rest).find()
            // PostgreSQL's own log_line_prefix may look like one.
            || (name.contains(".") && CONNECTION.matcher(value).find()));
  }

  private static boolean isSecretByName(String name, String value) {
    return name.toLowerCase(Locale.ROOT).matches(".*(" + NAMES + ").*")
        && !value.matches("(?i)" + HARMLESS + "?");
  }

  /** Returns a message of PostgreSQL without the secrets that it quotes, whole or in part. */
  static String redact(String message, SharedConfiguration files) {
    Set<String> secrets = in(files);
    String rest = message;
    for (String secret : secrets) {
      rest = rest.replace('"' + secret + '"', "\"...\"");
    }
    // PostgreSQL quotes a value, or ends the line with it.
    return Pattern.compile("(?m)(?<=\")[^\"\\n]{2,}(?=\")|(?<=: )[^\\s\"]+$")
        .matcher(rest)
        .replaceAll(part ->
            secrets.stream().anyMatch(secret -> secret.contains(part.group())) ? "..." : "$0");
  }
}
