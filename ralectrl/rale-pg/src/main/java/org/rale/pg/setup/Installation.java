package org.rale.pg.setup;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.client.os.Subprocess;
import org.rale.client.output.Failure;
import org.rale.pg.host.Disk;
import org.rale.pg.server.session.SessionSettings;

/**
 * PostgreSQL's programs in one directory.
 *
 * @param version the major version
 */
record Installation(Path bin, int version) {
  /** Stands for the newest version that is installed. */
  static final int NEWEST = 0;

  static final int OLDEST_SUPPORTED = 14;

  private static final Pattern VERSION = Pattern.compile("\\(PostgreSQL\\) (\\d{1,4})");

  /** Returns the installation in a directory; null if there is none. */
  static @Nullable Installation in(Path bin, Account postgres) throws Failure {
    Path program = bin.resolve("postgres");
    if (!Files.isExecutable(program)) {
      return null;
    }
    Matcher version = VERSION.matcher(postgres.run(program.toString(), "-V").out());
    return version.find() ? new Installation(bin, Integer.parseInt(version.group(1))) : null;
  }

  /** Returns those of Debian's and PGDG's packages, and then those in PATH. */
  static List<Installation> all(Account postgres) throws Failure {
    Set<Path> places = new LinkedHashSet<>();
    entries("/usr/lib/postgresql", "").forEach(each -> places.add(each.resolve("bin")));
    entries("/usr", "pgsql-").forEach(each -> places.add(each.resolve("bin")));
    for (String directory : System.getenv().getOrDefault("PATH", "").split(":", -1)) {
      if (directory.startsWith("/")) {
        places.add(Disk.parent(Disk.real(Path.of(directory, "postgres"))).normalize());
      }
    }
    List<Installation> found = new ArrayList<>();
    for (Path place : places) {
      Installation installation = in(place, postgres);
      if (installation != null) {
        found.add(installation);
      }
    }
    return found;
  }

  /** Returns the entries of a directory that have a prefix; none if it can't be read. */
  static List<Path> entries(String directory, String prefix) {
    File[] files = new File(directory).listFiles((_, name) -> name.startsWith(prefix));
    return files == null ? List.of() : Stream.of(files).map(File::toPath).sorted().toList();
  }

  /**
   * Chooses a version that rale-pg supports.
   *
   * @param wanted a major version, or {@link #NEWEST}
   */
  static Installation choose(List<Installation> available, int wanted) throws Failure {
    if (wanted != NEWEST && wanted < OLDEST_SUPPORTED) {
      throw Failure.failed(
          "the database has PostgreSQL %d, and rale-pg needs 14 or later".formatted(wanted),
          "Upgrade it first, or make a new database beside it with --port and a free port.");
    }
    Optional<Installation> best =
        available.stream()
            .filter(each ->
                wanted == NEWEST ? each.version >= OLDEST_SUPPORTED : each.version == wanted)
            .max(Comparator.comparingInt(Installation::version));
    if (best.isEmpty()) {
      String missing =
          wanted == NEWEST
              ? "PostgreSQL 14 or later was not found"
              : "the database has PostgreSQL %d, which was not found".formatted(wanted);
      String others =
          available.stream()
              .map(each -> "; %s has %d".formatted(each.bin, each.version))
              .collect(Collectors.joining());
      throw Failure.failed(
          missing + others,
          "Install the package postgresql%s, or name its programs with --bin-directory."
              .formatted(wanted == NEWEST ? "" : "-" + wanted));
    }
    return best.get();
  }

  String program(String name) {
    return bin.resolve(name).toString();
  }

  /** Runs SQL, which is not visible among the arguments of a process. */
  Subprocess.Result psql(Account postgres, String conninfo, String sql) throws Failure {
    return psql(postgres, conninfo, "", sql);
  }

  /** The same with a password, which is not among the arguments either. */
  Subprocess.Result psql(Account postgres, String conninfo, String password, String sql)
      throws Failure {
    SessionSettings settings = SessionSettings.ofAnyRole(version);
    Subprocess.Result result = psql(postgres, conninfo, password, sql, settings);
    return !result.succeeded() && settings.areTooNew(result.error())
        ? psql(postgres, conninfo, password, sql, settings.forAnyVersion())
        : result;
  }

  private Subprocess.Result psql(
      Account postgres, String conninfo, String password, String sql, SessionSettings settings)
      throws Failure {
    String options = "connect_timeout=5 " + SessionSettings.parameter(settings.loginOptions());
    return postgres.pipe(
        password + "\n" + settings.statements() + "\n" + sql,
        "sh",
        "-c",
        "IFS= read -r PGPASSWORD; export PGPASSWORD; exec \"$@\"",
        "sh",
        program("psql"),
        "-XwqAt",
        "-v",
        "ON_ERROR_STOP=1",
        "-d",
        options + " " + conninfo);
  }

  /** Returns the installations that a server may use. At least one is recent enough. */
  static List<Installation> usableBy(DraftSettings draft, boolean namedByOption, Account postgres)
      throws Failure {
    List<Installation> found;
    if (draft.fresh && !namedByOption) {
      found = all(postgres);
    } else {
      Installation named = in(draft.path("bin_directory"), postgres);
      if (named == null) {
        throw Failure.usage(
            "there is no PostgreSQL that %s can run in %s"
                .formatted(postgres.name(), draft.get("bin_directory")),
            draft.fresh
                ? "Correct --bin-directory."
                : "Correct bin_directory in " + draft.file + ".");
      }
      found = List.of(named);
    }
    var _ = choose(found, NEWEST);
    return found;
  }
}
