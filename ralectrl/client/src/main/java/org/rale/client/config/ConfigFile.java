package org.rale.client.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.settings.BadValueException;
import org.rale.settings.ConfigProblem;
import org.rale.settings.ConfigText;
import org.rale.settings.ConfigText.Line;
import org.rale.settings.EditorText;
import org.rale.settings.Expansion;
import org.rale.settings.RaledConf;

/**
 * A configuration file of a node or of ralectrl. Only the requested settings are checked.
 *
 * @param environment its RALE_KEY variables override the file, as in raled
 */
public record ConfigFile(Path file, Map<String, String> environment, List<Line> lines) {

  public static ConfigFile read(Path file, Map<String, String> environment) throws Failure {
    List<ConfigProblem> problems = new ArrayList<>();
    String text = EditorText.read(file, problems).orElse("");
    List<Line> lines = ConfigText.parse(file.toString(), text, problems);
    if (!problems.isEmpty()) {
      throw invalid(problems.getFirst());
    }
    return new ConfigFile(file, environment, lines);
  }

  /** Returns the setting, under its name or its alias; null if it is missing. */
  public @Nullable String setting(String key) throws Failure {
    List<String> variables = rules().overriding(key);
    return variables.isEmpty() ? written(key) : environment.get(variables.getFirst());
  }

  /** Returns the setting, or raled's default if it is missing. */
  public String settingOrDefault(String key) throws Failure {
    return Objects.requireNonNullElse(setting(key), RaledConf.defaultOf(key));
  }

  /** Returns the address at which peers reach the node. */
  public String nodeIp() throws Failure {
    String address = setting(rules().addressKey());
    return address == null || address.isEmpty() ? RaledConf.defaultOf("node_ip") : address;
  }

  /** Like {@link #setting}, but no variable overrides the file. */
  @Nullable String written(String key) throws Failure {
    Line line = rules().line(key);
    return line == null ? null : expanded(line);
  }

  private RaledConf rules() {
    return new RaledConf(lines, environment);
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
  public static Failure invalid(ConfigProblem problem) {
    String detail = problem.detail();
    return Failure.of(
        ExitCode.USAGE,
        ErrorCode.BAD_REQUEST,
        problem.place() + ": " + problem.message(),
        detail == null ? List.of() : List.of(detail),
        problem.hint());
  }
}
