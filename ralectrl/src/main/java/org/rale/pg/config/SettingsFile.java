package org.rale.pg.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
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
import org.rale.owner.Owner;
import org.rale.owner.Root;
import org.rale.postgres.Text;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.settings.ConfigText;
import org.rale.settings.EditorText;
import org.rale.settings.Problem;

/** The values in rale-pg.conf, with their defaults. Each getter checks the form of its value. */
public final class SettingsFile {
  private static final int MAX_BYTES = 1 << 20;

  private static final Map<String, String> DEFAULTS =
      Map.ofEntries(
          Map.entry("cluster", "main"),
          Map.entry("node", ""),
          Map.entry("data_directory", ""),
          Map.entry("bin_directory", "/usr/lib/postgresql/15/bin"),
          Map.entry("host", "127.0.0.1"),
          Map.entry("port", "5432"),
          Map.entry("listen_addresses", "*"),
          Map.entry("http_port", ""),
          Map.entry("socket_directory", "/var/run/postgresql"),
          Map.entry("state_directory", ""),
          Map.entry("rale", "unix:/tmp/rale_7400.sock"),
          Map.entry("rale_ca_file", ""),
          Map.entry("rale_cert_file", ""),
          Map.entry("rale_key_file", ""),
          Map.entry("rale_login_file", ""),
          Map.entry("rale_members_file", ""),
          Map.entry("ttl", "10"),
          Map.entry("fence_margin", "1500"),
          Map.entry("synchronous_mode", "off"),
          Map.entry(DurabilityExceptions.KEY, ""),
          Map.entry("health_timeout", ""),
          Map.entry("primary_start_timeout", "30"),
          Map.entry("maximum_lag", "1048576"),
          Map.entry("slot_size", "1GB"),
          Map.entry("slot_timeout", "30min"),
          Map.entry("superuser", "postgres"),
          Map.entry("replication_user", "replicator"),
          Map.entry("passfile", ""),
          Map.entry("replication_ca_file", ""),
          Map.entry("replication_cert_file", ""),
          Map.entry("replication_key_file", ""),
          Map.entry("ssl_ca_file", ""),
          Map.entry("ssl_cert_file", ""),
          Map.entry("ssl_key_file", ""),
          Map.entry("hba_file", ""),
          Map.entry("watchdog", "off"),
          Map.entry("on_promote", ""),
          Map.entry("on_demote", ""),
          Map.entry("may_lead", "on"),
          Map.entry("failover", "lease"),
          Map.entry("clone_command", ""));

  private final Path file;
  private final Map<String, String> values;

  private SettingsFile(Path file, Map<String, String> values) {
    this.file = file;
    this.values = values;
  }

  /** Returns what a file with these settings would contain. */
  public static SettingsFile of(Path file, Map<String, String> given) {
    Map<String, String> values = new HashMap<>(DEFAULTS);
    values.putAll(given);
    return new SettingsFile(file, values);
  }

  /**
   * Reads a file.
   *
   * @throws Failure with exit code 2 if it can't be read, or has bad syntax or an unknown key
   */
  public static SettingsFile read(Path file) throws Failure {
    SettingsFile settings = of(file, Map.of());
    List<Problem> problems = new ArrayList<>();
    List<ConfigText.Line> lines = ConfigText.parse(file.toString(), settings.content(), problems);
    if (!problems.isEmpty()) {
      Problem first = problems.get(0);
      throw settings.invalid("line " + first.place().line() + ": " + first.message());
    }
    if (lines.isEmpty()) {
      throw settings.invalid("there is no setting in it");
    }
    for (ConfigText.Line line : lines) {
      String key = line.key().toLowerCase(Locale.ROOT);
      if (settings.values.put(key, line.value()) == null) {
        throw settings.invalid("there is no setting \"" + key + "\"");
      }
      for (char each : line.value().toCharArray()) {
        if ((each < ' ' && each != '\t') || each == 0x7f) {
          throw settings.invalid(
              "line " + line.place().line() + ": " + key + " contains a control character");
        }
      }
    }
    return settings;
  }

  private String content() throws Failure {
    List<Problem> problems = new ArrayList<>();
    Optional<String> text = EditorText.read(file, problems);
    if (text.isPresent()) {
      return text.get();
    }
    try (InputStream in = Root.read(file)) {
      if (Files.size(file) > MAX_BYTES) {
        throw invalid(problems.get(0).message());
      }
      // A comment in a legacy encoding, such as Latin-1, must not keep the agent from starting.
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .replace("\r\n", "\n")
          .replace('\r', '\n');
    } catch (IOException e) {
      throw invalid("there is no such file, or it may not be read");
    }
  }

  /** Returns a copy in which the key has this value if it has none. */
  SettingsFile orElse(String key, String value) {
    Map<String, String> filled = new HashMap<>(values);
    filled.replace(key, "", value);
    return new SettingsFile(file, filled);
  }

  Path file() {
    return file;
  }

  /** Returns the value of every setting, unchecked. */
  public Map<String, String> values() {
    return Map.copyOf(values);
  }

  String text(String key) {
    return Objects.requireNonNull(values.get(key), key);
  }

  /** Returns a value that is safe in a key of the store, in SQL and as an application_name. */
  String name(String key) throws Failure {
    String value = text(key);
    if (!Text.consistsOf(value, "_-")) {
      throw wrong(key, "needs a value of letters, digits, _ and -");
    }
    if (!Text.isName(value)) {
      throw invalid(key + " has at most 40 characters");
    }
    return value;
  }

  long number(String key, long least, long most) throws Failure {
    String value = text(key);
    long number = Text.number(value);
    if (number < least || number > most || !value.equals(Long.toString(number))) {
      throw wrong(key, "is a number from " + least + " to " + most);
    }
    return number;
  }

  /** Returns an absolute, normalized path that needs no quoting. */
  Path path(String key) throws Failure {
    String value = text(key);
    if (!value.startsWith("/")) {
      throw wrong(key, "needs an absolute path");
    }
    if (!Text.consistsOf(value, "_./-")) {
      throw wrong(key, "needs a path of letters, digits, _ . / and -");
    }
    Path path = Path.of(value).normalize();
    if (value.endsWith("/") || !path.toString().equals(value)) {
      throw wrong(key, "needs a path without a trailing /, and without //, /./ or /../");
    }
    return path;
  }

  @Nullable Path optionalPath(String key) throws Failure {
    return text(key).isEmpty() ? null : path(key);
  }

  /** Like {@link #optionalPath}, for a file that this process must be able to read. */
  @Nullable Path readable(String key) throws Failure {
    Path path = optionalPath(key);
    if (path != null && !Files.isReadable(path)) {
      throw invalid(
          key
              + ": "
              + System.getProperty("user.name")
              + " can't read "
              + path
              + (Files.notExists(path) ? "" : "; grant that user access, or run commands as root"));
    }
    if (path != null) {
      requireReadableByAuthor(key, path);
    }
    return path;
  }

  /** A service that can edit this file must not make root send it one of root's secrets. */
  private void requireReadableByAuthor(String key, Path path) throws Failure {
    try {
      Optional<Owner> author = Owner.serviceOf(file);
      if (author.isPresent() && !author.get().canRead(path)) {
        throw invalid(
            "%s: user %s owns these settings, but can't read %s; grant that user access, or give the settings to root"
                .formatted(key, author.get().name(), path));
      }
    } catch (IOException e) {
      throw invalid(key + ": " + e.getMessage());
    }
  }

  Failure wrong(String key, String expected) {
    return invalid(key + " " + expected + ", not \"" + text(key) + "\"");
  }

  Failure invalid(String problem) {
    return Failure.of(
        ExitCode.USAGE, ErrorCode.BAD_REQUEST, file + ": " + problem, List.of(), null);
  }
}
