package org.rale.pg.managers;

import static org.rale.pg.managers.ForeignFiles.list;
import static org.rale.pg.managers.ForeignFiles.text;
import static org.rale.pg.managers.ForeignFiles.valuesAfter;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;

/** The programs that start or promote PostgreSQL, and how each names its data directory. */
public enum Program {
  PATRONI(
      "Patroni",
      "Use rale-pg setup --from-patroni FILE. Or run patronictl pause --wait, which keeps"
          + " PostgreSQL running, and then stop and disable Patroni on every server."),
  REPMGRD("repmgrd", "Stop and disable repmgrd on every server, the standbys first."),
  PG_AUTOCTL("pg_autoctl", "Stop and disable pg_autoctl on every server, the standbys first."),
  PACEMAKER("Pacemaker", "Remove PostgreSQL's resource from Pacemaker."),
  SUPERVISORD(
      "supervisord", "Remove the program from its configuration, and run supervisorctl update."),
  RALE_PG("another rale-pg", "Stop and disable that agent, or name its settings with --config."),
  POSTGRES("PostgreSQL", "Disable it, and stop PostgreSQL.");

  public final String title;
  public final String remedy;

  Program(String title, String remedy) {
    this.title = title;
    this.remedy = remedy;
  }

  static Optional<Program> of(Invocation command) {
    List<String> arguments = command.arguments();
    return Optional.ofNullable(
        switch (command.name()) {
          case "patroni", "patroni.py" -> PATRONI;
          case "repmgrd" -> REPMGRD;
          case "pg_autoctl" ->
              arguments.contains("run") || arguments.contains("--run") ? PG_AUTOCTL : null;
          case "pacemakerd", "pacemaker-execd" -> PACEMAKER;
          case "supervisord" -> SUPERVISORD;
          case "rale-pg" -> arguments.stream().anyMatch("run"::equalsIgnoreCase) ? RALE_PG : null;
          case "java" ->
              arguments.contains("org.rale.pg.Main")
                      && arguments.stream().anyMatch("run"::equalsIgnoreCase)
                  ? RALE_PG
                  : null;
          case "pg_ctl" ->
              arguments.contains("start") || arguments.contains("restart") ? POSTGRES : null;
          case "postgres", "postmaster" -> arguments.contains("-C") ? null : POSTGRES;
          default -> null;
        });
  }

  /** Returns the data directories that a command manages; none if they can't be determined. */
  List<Path> directories(Invocation command) {
    return switch (this) {
      case PATRONI -> patroni(command).map(command::path).toList();
      case REPMGRD -> repmgrFiles(command).flatMap(file -> dataIn(file, command)).toList();
      case RALE_PG -> dataIn(agentSettings(command), command).toList();
      case PACEMAKER -> pacemaker(command);
      case SUPERVISORD -> supervised(command);
      case POSTGRES, PG_AUTOCTL -> postgres(command);
    };
  }

  /** Returns whether this program has managed a data directory at some time. */
  public boolean hasUsed(Path data) {
    return switch (this) {
      case PATRONI -> Files.exists(data.resolve("patroni.dynamic.json"));
      case PG_AUTOCTL -> Files.exists(data.resolve("postgresql-auto-failover.conf"));
      case REPMGRD ->
          ServerConfiguration.ofData(data).value("shared_preload_libraries").contains("repmgr");
      case PACEMAKER, SUPERVISORD, RALE_PG, POSTGRES -> false;
    };
  }

  static Path agentSettings(Invocation command) {
    String file = command.variable("RALE_PG_CONFIG").orElse(Settings.DEFAULT_FILE);
    List<String> words = command.arguments();
    // Java's own options, such as -cp, precede the main class.
    for (int index = words.indexOf("org.rale.pg.Main") + 1; index < words.size(); index++) {
      String value = words.get(index).replaceFirst("^(--config|-c)=?", "");
      if (!value.equals(words.get(index))) {
        file = value.isEmpty() && index + 1 < words.size() ? words.get(++index) : value;
      }
    }
    return command.path(file);
  }

  private static Stream<Path> dataIn(Path file, Invocation command) {
    return valuesAfter(text(file), "(?i)^[ \\t]*data_directory[ \\t=]+").stream()
        .map(command::path);
  }

  /** The option -D may name a directory that has only the configuration. */
  private static List<Path> postgres(Invocation command) {
    Optional<Path> named =
        command.option("-D", "--pgdata").or(() -> command.variable("PGDATA")).map(command::path);
    Optional<Path> file =
        valuesAfter(String.join(" ", command.words()), "config[-_]file=").stream()
            .findFirst()
            .map(command::path)
            .or(() -> named.map(directory -> directory.resolve("postgresql.conf")));
    return Stream.concat(named.stream(), file.stream().flatMap(each -> dataIn(each, command)))
        .toList();
  }

  private static Stream<String> patroni(Invocation command) {
    Optional<String> override = command.variable("PATRONI_POSTGRESQL_DATA_DIR");
    if (override.isPresent()) {
      return override.stream();
    }
    Stream<String> files =
        command.arguments().stream()
            .map(command::path)
            .flatMap(path ->
                Files.isDirectory(path) ? list(path, "*.{yml,yaml}").stream() : Stream.of(path))
            .map(ForeignFiles::text);
    List<String> named =
        Stream.concat(files, command.variable("PATRONI_CONFIGURATION").stream())
            .flatMap(yaml ->
                valuesAfter(yaml, "\\bdata_dir[\"']?\\s*:\\s*(?:(?:&\\S+|[>|]-?)\\s+)?").stream())
            .toList();
    // An alias of YAML could stand for any directory.
    return named.stream().anyMatch(value -> value.startsWith("*"))
        ? Stream.empty()
        : named.stream();
  }

  private static Stream<Path> repmgrFiles(Invocation command) {
    return command
        .option("-f", "--config-file")
        .map(name -> Stream.of(command.path(name)))
        .orElseGet(() ->
            Stream.concat(
                    Stream.of(command.directory(), command.path("/etc")),
                    list(command.path("/etc/repmgr"), "*").stream())
                .map(directory -> directory.resolve("repmgr.conf")));
  }

  /** Covers the resource agents pgsql and pgsqlms, and resources that are Debian's units. */
  private static List<Path> pacemaker(Invocation command) {
    List<Path> found = new ArrayList<>();
    for (String part :
        text(command.path("/var/lib/pacemaker/cib/cib.xml")).split("<primitive\\b")) {
      String resource = part.split("</primitive>", 2)[0];
      String type = valuesAfter(resource, "\\btype=").stream().findFirst().orElse("");
      if (type.startsWith("pgsql")) {
        List<String> named =
            valuesAfter(resource, "<nvpair(?=[^>]*name=.(?:pgdata|datadir)\\b)[^>]*value=");
        (named.isEmpty() ? List.of("/var/lib/pgsql/data") : named)
            .forEach(name -> found.add(command.path(name)));
      }
      for (DebianCluster cluster : DebianCluster.all(command.root())) {
        if (cluster.unit().equals(type) || cluster.unit().equals(type + ".service")) {
          found.add(cluster.data());
        }
      }
    }
    return found;
  }

  /** Returns supervisord's main file, which is the first that exists, and those it includes. */
  private static List<Path> supervisordFiles(Invocation command) {
    Path main =
        command
            .option("-c", "--configuration")
            .map(command::path)
            .or(() ->
                Stream.of("supervisord.conf", "etc/supervisord.conf", "/etc/supervisord.conf")
                    .map(command::path)
                    .filter(Files::exists)
                    .findFirst())
            .orElse(command.path("/etc/supervisor/supervisord.conf"));
    List<Path> files = new ArrayList<>(List.of(main));
    for (String glob :
        Units.script(iniText(main), "files", "").replace("%(here)s", ".").split("\\s+")) {
      Path included =
          glob.startsWith("/")
              ? command.path(glob)
              : ForeignFiles.resolve(main.resolveSibling(""), glob);
      if (included.getParent() != null) {
        files.addAll(list(Disk.parent(included), Disk.name(included)));
      }
    }
    return files;
  }

  /** Removes comments, and joins indented lines to the value that they continue. */
  private static String iniText(Path file) {
    return text(file)
        .replaceAll("[ \\t][;#].*", "")
        .replaceAll("\\n+[ \\t]++(?![a-z_]+[ \\t]*=)", " ");
  }

  private static List<Path> supervised(Invocation command) {
    List<Path> found = new ArrayList<>();
    for (Path file : supervisordFiles(command)) {
      for (String section : iniText(file).split("(?m)^\\[")) {
        if (Units.script(section, "autostart", "").strip().matches("(?i)false|no|off|0")) {
          continue; // If it was started by hand, its own process is found.
        }
        String script =
            Units.script(section, "environment", "").replace(',', ' ')
                + Units.script(section, "directory", "cd ")
                + Units.script(section, "command", "");
        for (Invocation child : Invocation.inScript(script, command.root())) {
          of(child)
              .filter(program -> program != SUPERVISORD && program != RALE_PG)
              .ifPresent(program -> found.addAll(program.directories(child)));
        }
      }
    }
    return found;
  }
}
