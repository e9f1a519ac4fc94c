package org.rale.raled.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rale.raled.config.ConfigKey.Trait;
import org.rale.raled.config.Settings.Given;
import org.rale.raled.security.SecuritySettings;
import org.rale.settings.BadValueException;
import org.rale.settings.ConfigProblem;
import org.rale.settings.ConfigText;
import org.rale.settings.ConfigText.Line;
import org.rale.settings.EditorText;
import org.rale.settings.Expansion;
import org.rale.settings.Invisible;
import org.rale.settings.Place;
import org.rale.settings.RaledConf;
import org.rale.typo.Nearest;

/**
 * Reads the configuration from the file and the environment, which takes precedence. It reports all
 * problems at once.
 */
public final class ConfigReader {
  private static final int MAX_SHOWN_CHARS = 80;

  private final Map<String, String> environment;
  private final List<ConfigProblem> problems = new ArrayList<>();
  private final Map<String, Given> given = new LinkedHashMap<>();

  private RaledConf conf;

  /** The line that reveals the shared secret to whoever reads the file. */
  private Optional<Place> writtenSecret = Optional.empty();

  private int unknownKeys;

  private ConfigReader(Map<String, String> environment) {
    this.environment = environment;
    this.conf = new RaledConf(List.of(), environment);
  }

  /**
   * Reads a file.
   *
   * @param environment the environment of the process, for overrides and {@code ${...}}
   */
  public static Loaded read(Path file, Map<String, String> environment) {
    ConfigReader reader = new ConfigReader(environment);
    EditorText.read(file, reader.problems)
        .ifPresent(text -> reader.readLines(file.toString(), text));
    return reader.finish(file.toString());
  }

  /** Reads the given text as if it were in a file called {@code source}. */
  static Loaded parse(String source, String text, Map<String, String> environment) {
    ConfigReader reader = new ConfigReader(environment);
    reader.readLines(source, text);
    return reader.finish(source);
  }

  private Loaded finish(String source) {
    readEnvironment();
    applyExternalIp();
    Settings settings = new Settings(given);
    if (given.isEmpty() && !ConfigProblem.anyError(problems)) {
      // The file may be meant for another node, or be entirely commented out.
      problems.add(
          ConfigProblem.warning(
              new Place(source, 0),
              "the configuration is empty: this is node "
                  + settings.text(ConfigKeys.NODE_ID)
                  + ", with its data in "
                  + settings.text(ConfigKeys.PATH),
              "All keys have their defaults; conf/raled.conf.sample lists them."));
    }
    // Cross-check only if all values are valid: a missing value would cause spurious errors.
    if (!ConfigProblem.anyError(problems)) {
      CrossChecks.check(settings, problems);
      writtenSecret.ifPresent(
          place -> WrittenSecret.check(place, settings.get(ConfigKeys.PATH), problems));
    }
    Optional<SecuritySettings> security =
        ConfigProblem.anyError(problems)
            ? Optional.empty()
            : Optional.of(SecurityReader.read(settings, problems));
    return security.isEmpty() || ConfigProblem.anyError(problems)
        ? new Loaded(Optional.empty(), problems)
        : new Loaded(Optional.of(NodeConfig.of(settings, security.get())), problems);
  }

  private void applyExternalIp() {
    Given external = given.get(ConfigKeys.EXTERNAL_IP.name());
    if (external == null || external.text().isEmpty()) {
      return;
    }
    Given own = given.get(ConfigKeys.NODE_IP.name());
    if (conf.addressKey().equals(ConfigKeys.EXTERNAL_IP.name())) {
      given.put(ConfigKeys.NODE_IP.name(), external);
    } else if (own == null && !given.containsKey(ConfigKeys.BIND_IP.name())) {
      problems.add(
          ConfigProblem.warning(
              external.place(),
              "external_ip has no effect without bind_ip",
              "Set bind_ip to an address of this machine, or to 0.0.0.0 for all."));
    } else if (own != null && !own.value().equals(external.value())) {
      problems.add(
          ConfigProblem.warning(
              external.place(),
              "external_ip has no effect, because node_ip is set",
              "Peers use %s. Remove one of the two keys; the address to listen on is bind_ip."
                  .formatted(own.value())));
    }
  }

  private void readLines(String source, String text) {
    conf = new RaledConf(ConfigText.parse(source, text, problems), environment);
    for (Line line : conf.lines()) {
      String name = line.key().toLowerCase(Locale.ROOT);
      Optional<ConfigKey<?>> key = ConfigKeys.find(name);
      if (key.isPresent()) {
        readLine(key.get(), line);
      } else {
        reportUnknown(line);
      }
    }
    problems.sort(Comparator.comparing(ConfigProblem::place));
    warnAboutIgnoredVariables(source);
  }

  /** A variable does have an effect if the file expands it, or if it led to this file. */
  private void warnAboutIgnoredVariables(String source) {
    new TreeMap<>(IgnoredKeys.VARIABLES)
        .forEach((variable, advice) -> {
          String value = environment.getOrDefault(variable, "");
          if (!value.isEmpty() && !conf.expands(variable) && !source.startsWith(value)) {
            problems.add(
                ConfigProblem.warning(
                    Place.variable(variable), "this variable has no effect", advice));
          }
        });
  }

  private void readLine(ConfigKey<?> key, Line line) {
    Given earlier = given.get(key.name());
    if (earlier != null) {
      fail(
          line.place(),
          key.name() + " is set twice" + alias(key, line.key()),
          "It was already set at " + earlier.place() + ".",
          "Remove one of the two.");
      return;
    }
    if (key.equals(ConfigKeys.SHARED_SECRET) && WrittenSecret.isIn(line)) {
      writtenSecret = Optional.of(line.place());
    }
    try {
      set(key, Expansion.expand(line.value(), environment), line.place());
    } catch (BadValueException e) {
      fail(
          line.place(),
          "could not expand the value of " + key.name(),
          key.isSecret() ? "Write $${ for a literal ${." : e.reason(),
          null);
    }
  }

  private static String alias(ConfigKey<?> key, String written) {
    return key.name().equalsIgnoreCase(written) ? "" : " (" + written + " is an alias of it)";
  }

  private void reportUnknown(Line line) {
    // The search is slow, and its result would not be shown.
    Optional<String> nearest =
        ++unknownKeys > Loaded.MAX_SHOWN_ERRORS
            ? Optional.empty()
            : Nearest.to(ConfigKeys.spelled(line.key()), ConfigKeys.names());
    String hint =
        nearest
            .map(name -> "Did you mean " + name + "?")
            .orElse("store/CONFIGURATION.md lists all keys.");
    fail(line.place(), "unknown key " + quote(line.key()), null, hint);
  }

  /** Applies the environment variables, which override the file. */
  private void readEnvironment() {
    for (ConfigKey<?> key : ConfigKeys.ALL) {
      Place earlier = null;
      for (String variable : conf.overriding(key.name())) {
        String value = environment.getOrDefault(variable, "");
        if (!isMeantFor(key, variable, value)) {
          continue;
        }
        Place place = Place.variable(variable);
        if (earlier != null) {
          fail(place, key.name() + " is set twice", "It is also set by " + earlier + ".", null);
        }
        earlier = place;
        Given inFile = given.get(key.name());
        if (inFile != null
            && !key.isSecret()
            && !inFile.text().equals(value)
            && (conf.expands(variable) || RaledConf.LATER_VARIABLES.contains(variable))) {
          problems.add(
              ConfigProblem.warning(
                  place,
                  "this variable overrides " + key.name() + " at " + inFile.place(),
                  "To use " + quote(inFile.text()) + ", give the variable another name."));
        }
        set(key, value, place);
      }
    }
    warnAboutMisspelledVariables();
  }

  /** Returns false if the variable evidently has another purpose than to set its key. */
  private boolean isMeantFor(ConfigKey<?> key, String variable, String value) {
    if (!RaledConf.LATER_VARIABLES.contains(variable)) {
      return !key.is(Trait.IGNORED) || !conf.expands(variable);
    }
    try {
      var _ = key.kind().parse(value);
      return true;
    } catch (BadValueException e) {
      problems.add(
          ConfigProblem.warning(
              Place.variable(variable),
              "this variable does not set " + key.name(),
              key.kind().explain(e)));
      return false;
    }
  }

  /**
   * Other programs may also use variables that begin with RALE_, so only a near miss causes a
   * warning.
   */
  private void warnAboutMisspelledVariables() {
    for (String variable : new TreeSet<>(environment.keySet())) {
      if (!variable.startsWith("RALE_")) {
        continue;
      }
      String name = variable.substring("RALE_".length()).toLowerCase(Locale.ROOT);
      if (ConfigKeys.find(name).isPresent() || variable.equals("RALE_SERVER")) {
        continue;
      }
      Nearest.to(name, ConfigKeys.names())
          .filter(close -> Nearest.edits(name, close) <= 2)
          .ifPresent(close ->
              problems.add(
                  ConfigProblem.warning(
                      Place.variable(variable),
                      "this variable has no effect",
                      "Did you mean " + RaledConf.variable(close) + "?")));
    }
  }

  private void set(ConfigKey<?> key, String text, Place place) {
    if (text.chars().anyMatch(c -> c < ' ' || c == 0x7f)) {
      fail(place, "the value of " + key.name() + " contains a control character", null, null);
      return;
    }
    Invisible.in(text)
        .ifPresent(character ->
            problems.add(
                ConfigProblem.warning(
                    place,
                    "the value of " + key.name() + " contains " + character,
                    "It is part of the value. Before you remove it, "
                        + (key.isSecret()
                            ? "check whether the other nodes have it too."
                            : "rename any file that has it in its name."))));
    try {
      Object value = key.kind().parse(text);
      given.put(key.name(), new Given(value, key.isSecret() ? value.toString() : text, place));
      if (key.is(Trait.IGNORED)) {
        problems.add(ConfigProblem.warning(place, key.name() + " has no effect yet", key.help()));
      }
    } catch (BadValueException e) {
      String detail = key.kind().explain(e);
      String message =
          text.isEmpty()
              ? key.name() + " has no value"
              : "invalid value for " + key.name() + (key.isSecret() ? "" : ": " + quote(text));
      fail(place, message, detail, null);
    }
  }

  private void fail(Place place, String message, @Nullable String detail, @Nullable String hint) {
    problems.add(ConfigProblem.error(place, message, detail, hint));
  }

  private static String quote(String text) {
    return text.length() <= MAX_SHOWN_CHARS
        ? "\"" + text + "\""
        : "\"" + text.substring(0, MAX_SHOWN_CHARS) + "...\"";
  }
}
