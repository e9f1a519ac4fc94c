package org.rale.client.config;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.settings.ConfigText.Line;
import org.rale.settings.RaledConf;

/**
 * The defaults that save users from repeating options: the servers, TLS and the login. RALE_KEY
 * environment variables override ralectrl.conf.
 *
 * @param file null if there is none
 */
public record ClientDefaults(@Nullable ConfigFile file, Map<String, String> environment) {
  public static final String SERVER = "server";
  public static final String API_KEY = "api_key";
  public static final String ENABLE_TLS = "enable_tls";
  public static final String CA_FILE = "tls_ca_file";
  public static final String CERT_FILE = "tls_cert_file";
  public static final String KEY_FILE = "tls_key_file";

  private static final List<String> KEYS =
      List.of(SERVER, API_KEY, ENABLE_TLS, CA_FILE, CERT_FILE, KEY_FILE);

  /**
   * Reads the user's file, or else the system-wide file.
   *
   * @throws Failure if the file is invalid, or contains a password that other users can read
   */
  public static ClientDefaults find(Map<String, String> environment) throws Failure {
    for (File place : DefaultNode.searchPath("ralectrl.conf", environment)) {
      if (place.exists()) {
        ConfigFile file = ConfigFile.read(place.toPath(), environment);
        check(file);
        return new ClientDefaults(file, environment);
      }
    }
    return new ClientDefaults(null, environment);
  }

  private static void check(ConfigFile file) throws Failure {
    for (Line line : file.lines()) {
      String key = line.key().toLowerCase(Locale.ROOT);
      if (!KEYS.contains(key)) {
        throw Failure.usage(
            "%s: unknown setting \"%s\"".formatted(line.place(), line.key()),
            "Settings: " + String.join(", ", KEYS) + ".");
      }
      if (key.equals(API_KEY) && !line.value().startsWith("@")) {
        Passwords.requirePrivate(file.file());
      }
    }
  }

  /** Returns the setting; null if it is missing or blank. */
  public @Nullable String text(String key) throws Failure {
    String text = variable(key, environment);
    if (text.isBlank() && file != null) {
      text = file.setting(key);
    }
    return text == null || text.isBlank() ? null : text;
  }

  /** Returns the variable that overrides a setting; empty if there is none. */
  public static String variable(String key, Map<String, String> environment) {
    return environment.getOrDefault(RaledConf.variable(key), "");
  }

  /**
   * Returns the path in a setting; null if the setting is missing. A path in the file is relative
   * to the file's directory.
   */
  public @Nullable Path path(String key) throws Failure {
    String text = text(key);
    return text == null ? null : resolved(key, text);
  }

  /** Returns the path that a setting names. */
  public Path resolved(String key, String text) throws Failure {
    Path path = ValueParser.path(key, text);
    return file == null || !variable(key, environment).isBlank()
        ? path
        : file.file().resolveSibling(path);
  }
}
