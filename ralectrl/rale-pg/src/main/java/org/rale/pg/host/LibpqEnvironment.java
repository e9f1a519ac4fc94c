package org.rale.pg.host;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rale.text.Assignments;

/**
 * Keeps the variables and the connection service that were meant for a user's own psql from
 * redirecting or changing the agent's connections. Credentials and TLS files keep working.
 */
public final class LibpqEnvironment {
  private static final String SERVICE = "PGSERVICE";

  /** These choose the server, the session's settings, a time limit, or the form of messages. */
  private static final Set<String> DISTURBING =
      Set.of(
          "PGHOST",
          "PGHOSTADDR",
          "PGPORT",
          "PGPORTOLD",
          "PGPORTNEW",
          "PGDATABASE",
          "PGUSER",
          "PGTARGETSESSIONATTRS",
          "PGLOADBALANCEHOSTS",
          "PGOPTIONS",
          "PGTZ",
          "PGDATESTYLE",
          "PGGEQO",
          "PGCLIENTENCODING",
          "PGCONNECT_TIMEOUT",
          "PGCTLTIMEOUT",
          "PG_COLOR");

  /** A login over the Unix socket can't meet these demands, and needs no service. */
  private static final Set<String> FOR_THE_NETWORK =
      Set.of(
          SERVICE,
          "PGCHANNELBINDING",
          "PGREQUIREAUTH",
          "PGREQUIREPEER",
          "PGGSSENCMODE",
          "PGSSLCERTMODE");

  /** The parameters for credentials and encryption. The variable of each is PG and its letters. */
  private static final String SECURITY =
      "pass(word|file)|ssl.*|gss.*|krbsrvname|channel_binding|require_auth";

  /** No variable can stand for these, or for a lookup in LDAP. */
  private static final String WITHOUT_VARIABLE = "sslpassword|scram_.*|oauth_.*|ldap.*";

  private final Supplier<Optional<Path>> systemDirectory;
  private volatile @Nullable Path knownSystemDirectory;

  /**
   * @param systemDirectory where libpq looks for pg_service.conf by default; empty if that is
   *     unknown
   */
  LibpqEnvironment(Supplier<Optional<Path>> systemDirectory) {
    this.systemDirectory = systemDirectory;
  }

  /** Adjusts the environment of one of the agent's own programs. */
  void adjustForProgram(Map<String, String> environment) {
    environment.keySet().removeAll(DISTURBING);
    service(environment).ifPresent(parameters -> replaceService(environment, parameters));
  }

  /** Further adjusts the environment of a program that connects over a Unix socket. */
  public static void adjustForSocket(Map<String, String> environment) {
    environment.keySet().removeAll(FOR_THE_NETWORK);
  }

  /** Further adjusts the environment of a program that must use the passfile that it is given. */
  public static void removePasswords(Map<String, String> environment) {
    environment.remove("PGPASSWORD");
    environment.remove(SERVICE);
  }

  /**
   * Adjusts the environment of PostgreSQL, which passes it on to the user's commands. It loses only
   * a service that no parameter of {@link #receiverParameters} can make harmless: one that is not
   * defined, or that would replace the name under which a standby streams.
   */
  void adjustForServer(Map<String, String> environment) {
    service(environment)
        .filter(parameters -> parameters.isEmpty() || parameters.containsKey("application_name"))
        .ifPresent(parameters -> replaceService(environment, parameters));
  }

  /**
   * Returns what primary_conninfo needs in this environment. It is usually empty, because a change
   * of that setting makes the standby reconnect.
   */
  static String receiverParameters(Map<String, String> environment) {
    for (String name : List.of(SERVICE, "PGHOSTADDR", "PGTARGETSESSIONATTRS", "PGOPTIONS")) {
      if (environment.containsKey(name)) {
        return " hostaddr='' target_session_attrs=any options=''";
      }
    }
    return "";
  }

  private static void replaceService(
      Map<String, String> environment, Map<String, String> parameters) {
    if (parameters.keySet().stream().noneMatch(name -> name.matches(WITHOUT_VARIABLE))) {
      environment.remove(SERVICE);
      parameters.forEach((name, value) -> {
        if (name.matches(SECURITY)) {
          environment.put("PG" + name.replace("_", "").toUpperCase(Locale.ROOT), value);
        }
      });
    }
  }

  /**
   * Returns the parameters of the service that PGSERVICE names; none if it is not defined. The
   * result is empty if there is no such variable, or if the definition may be in a file that can't
   * be found.
   */
  private Optional<Map<String, String>> service(Map<String, String> environment) {
    String name = environment.get(SERVICE);
    if (name == null) {
      return Optional.empty();
    }
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    Map<String, String> own =
        section(
            Path.of(environment.getOrDefault("PGSERVICEFILE", home + "/.pg_service.conf")), name);
    if (!own.isEmpty()) {
      return Optional.of(own);
    }
    return Optional.ofNullable(environment.get("PGSYSCONFDIR"))
        .map(Path::of)
        .or(this::findSystemDirectory)
        .map(directory -> section(directory.resolve("pg_service.conf"), name));
  }

  private Optional<Path> findSystemDirectory() {
    if (knownSystemDirectory == null) {
      knownSystemDirectory = systemDirectory.get().orElse(null);
    }
    return Optional.ofNullable(knownSystemDirectory);
  }

  /** As in libpq, the first section of a name and the first value of a parameter count. */
  private static Map<String, String> section(Path file, String name) {
    return Assignments.firstWins(
        Disk.read(file)
            .lines()
            .map(String::strip)
            .dropWhile(line -> !line.startsWith("[" + name + "]"))
            .skip(1)
            .takeWhile(line -> !line.startsWith("["))
            .filter(line -> !line.startsWith("#") && !line.contains("\0"))
            .toList());
  }
}
