package org.rale.client.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.settings.BadValueException;
import org.rale.settings.ConfigText;
import org.rale.settings.ConfigText.Line;
import org.rale.settings.EditorText;
import org.rale.settings.Expansion;
import org.rale.settings.Problem;

/**
 * A configuration file of a node or of ralectrl. Only the requested settings are checked.
 *
 * @param environment its RALE_KEY variables override the file, as in raled
 */
public record ConfigFile(Path file, Map<String, String> environment, List<Line> lines) {

  public static ConfigFile read(Path file, Map<String, String> environment) throws Failure {
    List<Problem> problems = new ArrayList<>();
    String text = EditorText.read(file, problems).orElse("");
    List<Line> lines = ConfigText.parse(file.toString(), text, problems);
    if (!problems.isEmpty()) {
      throw invalid(problems.get(0));
    }
    return new ConfigFile(file, environment, lines);
  }

  /**
   * Returns the setting; null if it is missing.
   *
   * @param names the setting's name and aliases
   */
  public @Nullable String setting(List<String> names) throws Failure {
    for (String name : names) {
      String value = ClientDefaults.variable(name, environment);
      if (!value.isEmpty()) {
        return value;
      }
    }
    return written(names);
  }

  /** Returns the address at which peers reach the node; null if it has the default. */
  public @Nullable String nodeIp() throws Failure {
    String own = setting(List.of("node_ip"));
    String address = own != null || !honorsExternalIp() ? own : setting(List.of("external_ip"));
    return address == null || address.isEmpty() ? null : address;
  }

  /** raled ignores external_ip unless bind_ip says where to listen. */
  boolean honorsExternalIp() throws Failure {
    return setting(List.of("bind_ip")) != null;
  }

  /** Like {@link #setting}, but no variable overrides the file. */
  @Nullable String written(List<String> names) throws Failure {
    for (Line line : lines) {
      if (names.contains(line.key().toLowerCase(Locale.ROOT))) {
        return expanded(line);
      }
    }
    return null;
  }

  private String expanded(Line line) throws Failure {
    if (line.value().indexOf('$') < 0) {
      // Compiling the first regular expression takes milliseconds.
      return line.value();
    }
    try {
      return Expansion.expand(line.value(), environment);
    } catch (BadValueException e) {
      boolean secret = line.key().equalsIgnoreCase(ClientDefaults.API_KEY);
      String reason = secret ? "Write $${ for a literal ${." : e.reason();
      throw Failure.of(
          ExitCode.USAGE,
          ErrorCode.BAD_REQUEST,
          "%s: could not expand the value of %s".formatted(line.place(), line.key()),
          reason == null ? List.of() : List.of(reason),
          null);
    }
  }

  /** Returns the usage error for a problem in a file. */
  public static Failure invalid(Problem problem) {
    String detail = problem.detail();
    return Failure.of(
        ExitCode.USAGE,
        ErrorCode.BAD_REQUEST,
        problem.place() + ": " + problem.message(),
        detail == null ? List.of() : List.of(detail),
        problem.hint());
  }
}
