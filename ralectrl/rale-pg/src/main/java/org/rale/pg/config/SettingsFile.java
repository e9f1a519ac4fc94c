package org.rale.pg.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.ConfigFile;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ProgramSyntax;
import org.rale.client.syntax.ValueParser;
import org.rale.owner.Owner;
import org.rale.settings.BadValueException;
import org.rale.settings.ConfigProblem;
import org.rale.settings.ConfigText;
import org.rale.settings.EditorText;
import org.rale.settings.Place;

/**
 * The text of each setting in rale-pg.conf, or its default. Every failure has exit code 2, and
 * names the line at fault.
 */
public final class SettingsFile {
  private static final String MANUAL = "reference/POSTGRESQL.md lists all settings.";

  private final Path file;
  private final Map<String, String> values = new HashMap<>(Setting.defaults());
  private final Map<String, Place> places = new HashMap<>();

  private SettingsFile(Path file) {
    this.file = file;
  }

  /** Returns what a file with these settings would contain. */
  public static SettingsFile of(Path file, Map<String, String> given) {
    SettingsFile settings = new SettingsFile(file);
    settings.values.putAll(given);
    return settings;
  }

  /**
   * Reads a file. If a key is repeated, its last value counts.
   *
   * @throws Failure if it can't be read, or has bad syntax or an unknown key
   */
  public static SettingsFile read(Path file) throws Failure {
    List<ConfigProblem> problems = new ArrayList<>();
    List<ConfigText.Line> lines = ConfigText.parse(file.toString(), content(file), problems);
    if (!problems.isEmpty()) {
      throw ConfigFile.invalid(problems.getFirst());
    }
    if (lines.isEmpty()) {
      throw Failure.usage(file + ": the file contains no settings", MANUAL);
    }
    SettingsFile settings = new SettingsFile(file);
    for (ConfigText.Line line : lines) {
      String key = line.key().toLowerCase(Locale.ROOT);
      if (settings.values.put(key, line.value()) == null) {
        throw Failure.usage(
            line.place() + ": there is no setting \"" + key + "\"",
            ProgramSyntax.suggestion(key, Setting.defaults().keySet()) + MANUAL);
      }
      for (char each : line.value().toCharArray()) {
        if ((each < ' ' && each != '\t') || each == 0x7f) {
          throw Failure.usage(
              line.place() + ": " + key + " contains a control character", "Remove it.");
        }
      }
      settings.places.put(key, line.place());
    }
    return settings;
  }

  /** Returns whether a file sets synchronous_mode, be it to the default. */
  public static boolean hasMode(Path file) throws Failure {
    return read(file).sets(Setting.SYNCHRONOUS_MODE.name());
  }

  private static String content(Path file) throws Failure {
    List<ConfigProblem> problems = new ArrayList<>();
    return EditorText.readLeniently(file, SettingsFile::isIntactOutsideComments, problems)
        .orElseThrow(() -> ConfigFile.invalid(problems.getFirst()));
  }

  /** A comment in a legacy encoding, such as Latin-1, must not keep the agent from starting. */
  private static boolean isIntactOutsideComments(String text) {
    List<ConfigProblem> malformed = new ArrayList<>();
    return text.indexOf('\0') < 0
        && ConfigText.parse("", text, malformed).stream()
            .allMatch(line -> EditorText.isIntact(line.key() + line.value()))
        && malformed.stream().map(ConfigProblem::message).allMatch(EditorText::isIntact);
  }

  /** Returns a copy in which the setting has this text. */
  SettingsFile with(Setting<?> setting, String text) {
    SettingsFile copy = of(file, values);
    copy.places.putAll(places);
    copy.values.put(setting.name(), text);
    return copy;
  }

  /** Returns a copy with these values from elsewhere, for which no line is to blame. */
  SettingsFile with(Map<String, String> others) {
    SettingsFile copy = of(file, values);
    copy.values.putAll(others);
    copy.places.putAll(places);
    copy.places.keySet().removeAll(others.keySet());
    return copy;
  }

  /** Returns whether a line of the file has this setting, be it with the default. */
  boolean sets(String name) {
    return places.containsKey(name);
  }

  /** Returns a copy in which the setting has this text if it has none. */
  SettingsFile orElse(Setting<?> setting, String text) {
    return text(setting).isEmpty() ? with(setting, text) : this;
  }

  /** Returns a copy without the files for the login at raled. */
  public SettingsFile withoutStoreCredentials() {
    SettingsFile copy = with(Setting.RALE_LOGIN_FILE, "");
    for (Setting<Path> setting : Setting.RALE_FILES.all()) {
      copy = copy.with(setting, "");
    }
    return copy;
  }

  Path file() {
    return file;
  }

  /** Returns the text of every setting, unchecked. */
  public Map<String, String> values() {
    return Map.copyOf(values);
  }

  String text(Setting<?> setting) {
    return Objects.requireNonNull(values.get(setting.name()));
  }

  <T> T get(Setting<T> setting) throws Failure {
    String text = text(setting);
    try {
      return setting.kind().parse(text);
    } catch (BadValueException e) {
      throw invalid(
          setting,
          text.isEmpty()
              ? setting.name() + " needs a value"
              : "invalid value for " + setting.name() + ": " + ValueParser.quoted(text),
          setting.kind().explain(e));
    }
  }

  /** Returns null if the setting is empty. */
  <T> @Nullable T optional(Setting<T> setting) throws Failure {
    return text(setting).isEmpty() ? null : get(setting);
  }

  /** Like {@link #optional}, for a file that this process must be able to read. */
  @Nullable Path readable(Setting<Path> setting) throws Failure {
    Path path = optional(setting);
    if (path == null) {
      return null;
    }
    if (!Files.isReadable(path)) {
      throw invalid(
          setting,
          "%s: %s can't read %s".formatted(setting.name(), System.getProperty("user.name"), path),
          Files.notExists(path)
              ? "Create the file, or correct the path."
              : "Grant that user access, or run commands as root.");
    }
    try {
      // A service that can edit this file must not make root send it one of root's secrets.
      Optional<Owner> author = Owner.serviceOf(file);
      if (author.isPresent() && !author.get().canRead(path)) {
        throw invalid(
            setting,
            "%s: user %s owns these settings, but can't read %s"
                .formatted(setting.name(), author.get().name(), path),
            "Grant that user access, or give the settings to root.");
      }
    } catch (IOException e) {
      throw invalid(
          setting, setting.name() + ": " + e.getMessage(), "Check the path and its permissions.");
    }
    return path;
  }

  /** Returns a failure at the line of a setting. */
  Failure invalid(Setting<?> setting, String message, String hint) {
    return Failure.usage(
        places.getOrDefault(setting.name(), new Place(file.toString(), 0)) + ": " + message, hint);
  }

  /** Fails if the first setting has a value, but the second has none. */
  void requireWith(Setting<?> given, Setting<?> needed) throws Failure {
    if (!text(given).isEmpty() && text(needed).isEmpty()) {
      throw invalid(given, given.name() + " needs " + needed.name(), "Set both, or neither.");
    }
  }
}
