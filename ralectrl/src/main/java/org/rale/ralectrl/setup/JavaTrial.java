package org.rale.ralectrl.setup;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.rale.client.os.Subprocess;
import org.rale.client.os.Systemd;
import org.rale.client.output.Failure;
import org.rale.proc.TrialOptions;

/**
 * Tries whether a service's program starts with that service's options for Java. An upgrade may
 * bring a Java that refuses one, and an agent that can't start leaves PostgreSQL to the guard.
 */
public final class JavaTrial {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int MAX_SHOWN_LINES = 10;

  /**
   * Runs its arguments as the user $1, with the group $2 and the further groups $3, as systemd
   * does.
   */
  private static final String AS_USER =
      """
      user=$1 group=$2 further=$3
      shift 3
      [ -n "$user" ] && [ "$(id -u)" = 0 ] || exec "$@"
      number() { getent group "$1" | cut -d : -f 3 | grep . || echo "$1"; }
      group=$(number "${group:-$(id -g "$user")}")
      groups=$({ echo "$group"; id -G "$user"; for each in $further; do number "$each"; done; } | xargs | tr ' ' ,)
      exec setsid setpriv --reuid "$user" --regid "$group" --groups "$groups" "$@"
      """;

  private final Systemd systemd;
  private final String unit;

  public JavaTrial(String unit) {
    this(new Systemd(command -> run(new ProcessBuilder(command))), unit);
  }

  JavaTrial(Systemd systemd, String unit) {
    this.systemd = systemd;
    this.unit = unit;
  }

  /**
   * Lets the program print its version, unless the service has no settings for Java.
   *
   * @param program the absolute path of its launcher
   * @throws Failure if the program does not start
   */
  public void require(String program) throws Failure, IOException {
    Map<String, String> given = UnitEnvironment.of(systemd, unit);
    Map<String, String> variables = new TreeMap<>(given);
    variables
        .keySet()
        .removeIf(name -> !TrialOptions.hasOptions(name) && !name.equals("JAVA_HOME"));
    if (variables.isEmpty()) {
      return;
    }
    String names = String.join(" and ", variables.keySet());
    ProcessBuilder service = asService(given.getOrDefault("PATH", ""));
    List<String> prefix = service.command();
    // Root must not read a file for the service, whose user may have made it a link.
    TrialOptions options =
        new TrialOptions(path -> read(service.command(with(prefix, "cat", "--", path))));
    variables.replaceAll(
        (name, value) -> TrialOptions.hasOptions(name) ? options.of(name, value) : value);
    service.environment().putAll(variables);
    Subprocess.Result result = run(service.command(with(prefix, program, "--version")));
    if (!result.succeeded()) {
      List<String> said = new ArrayList<>(result.errorLines());
      said.addAll(result.out().lines().toList());
      throw Failure.failed(
              "%s would not start with its %s".formatted(unit, names),
              "Correct that with \"systemctl edit %s\", or in the unit's EnvironmentFile."
                  .formatted(unit))
          .with(
              said.stream()
                  // Java repeats its own variables, which may have passwords.
                  .filter(line -> !line.isBlank() && !line.contains("Picked up "))
                  .limit(MAX_SHOWN_LINES)
                  .toList());
    }
  }

  /** Prepares a process of the service's user, without the variables of this one. */
  private ProcessBuilder asService(String path) throws Failure {
    List<String> words = new ArrayList<>(List.of("sh", "-c", AS_USER, "sh"));
    for (String property : List.of("User", "Group", "SupplementaryGroups")) {
      words.add(systemd.property(unit, property));
    }
    // The prefixes say whether the directory is optional.
    File directory = new File(systemd.property(unit, "WorkingDirectory").replaceFirst("^[!-]", ""));
    ProcessBuilder builder =
        new ProcessBuilder(words)
            .directory(
                directory.isAbsolute() && directory.isDirectory() ? directory : new File("/"));
    builder.environment().keySet().retainAll(List.of("PATH"));
    if (!path.isEmpty()) {
      // The service's own PATH decides which Java runs, but may lack setpriv.
      builder.environment().merge("PATH", path, (own, first) -> first + ":" + own);
    }
    return builder;
  }

  private static List<String> with(List<String> prefix, String... command) {
    List<String> words = new ArrayList<>(prefix);
    words.addAll(List.of(command));
    return words;
  }

  private static Optional<String> read(ProcessBuilder cat) {
    try {
      return Optional.of(run(cat)).filter(Subprocess.Result::succeeded).map(Subprocess.Result::out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Subprocess.Result run(ProcessBuilder builder) throws IOException {
    return Subprocess.run(builder, "", StandardCharsets.UTF_8, LIMIT);
  }
}
