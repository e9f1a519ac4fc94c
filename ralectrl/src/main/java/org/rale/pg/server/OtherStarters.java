package org.rale.pg.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.pg.cluster.ClusterState;
import org.rale.pg.cluster.Key;
import org.rale.pg.server.host.DataDirectory;
import org.rale.pg.server.host.Disk;
import org.rale.pg.server.host.Host;
import org.rale.pg.server.host.Problem;
import org.rale.pg.server.host.Processes;
import org.rale.pg.server.host.Runner;

/**
 * Finds anything else that starts PostgreSQL on the data directory. Such a server would accept
 * writes beside the primary, at the next boot if not now.
 */
public final class OtherStarters {
  private static final List<Path> UNIT_DIRECTORIES =
      Stream.of("/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib")
          .map(prefix -> Path.of(prefix, "systemd/system"))
          .toList();

  private static final Pattern UNIT_DATA =
      Pattern.compile(
          "(?m)^(?:Environment=.*PGDATA=([^\" \\n]*)"
              + "|Exec.*(?:postgres|postmaster|pg_ctl) (?:.* )?-D *[\"']*(/[^\"' \\n]*))");

  private final Host host;
  private final Path data;

  OtherStarters(Host host) {
    this.host = host;
    this.data = host.data().path();
  }

  /**
   * Fails if there is one. What starts PostgreSQL is reported before a running server, because
   * stopping that would help only until the next boot.
   */
  void requireNone(Supplier<@Nullable ClusterState> cluster) throws IOException, Problem {
    stopSecondPrimary(cluster);
    Set<String> enabled = enabledUnits();
    for (Path version : list(Path.of("/etc/postgresql"))) {
      for (Path directory : list(version)) {
        checkDebianCluster(directory, enabled);
      }
    }
    List<String> units = unitsStarting(data);
    if (!units.isEmpty()) {
      throw new Problem(
          ("%s starts PostgreSQL on %s at boot, and it would accept writes beside the primary."
                  + " Run as root: systemctl disable --now %s")
              .formatted(units.get(0), data, units.get(0)));
    }
    long pid = otherPostmaster();
    if (pid > 0) {
      Matcher unit =
          Pattern.compile("(?m)/(postgres[^/]*\\.service)$").matcher(Processes.read(pid, "cgroup"));
      String stop =
          unit.find()
              ? "systemctl stop " + unit.group(1)
              : host.program("pg_ctl") + " -D " + data + " -m fast stop";
      throw new Problem(
          ("PostgreSQL runs in %s already, process %s, and rale-pg did not start it."
                  + " End it, and rale-pg starts it: %s")
              .formatted(data, pid, stop));
    }
  }

  /** Returns the enabled units of systemd that start PostgreSQL on this data directory. */
  public static List<String> unitsStarting(Path data) {
    return enabledUnits().stream().filter(unit -> isData(dataOf(unit), data)).toList();
  }

  /** Returns the ID of a running postmaster that no rale-pg has started; 0 if there is none. */
  private long otherPostmaster() {
    long pid = Disk.readNumber(data.resolve("postmaster.pid"));
    return Processes.isPostgres(pid, data)
            && !Processes.commandLine(pid).contains(" " + Starter.SIGNATURE + " ")
        ? pid
        : 0;
  }

  private void stopSecondPrimary(Supplier<@Nullable ClusterState> cluster) throws IOException {
    long pid = otherPostmaster();
    if (pid == 0 || Files.exists(data.resolve("standby.signal"))) {
      return;
    }
    ClusterState state = cluster.get();
    if (state != null
        && state.has(Key.PRIMARY)
        && !state.holder().equals(host.settings().node())
        && state.get(Key.SYSTEM).value().equals(DataDirectory.system(data))) {
      host.log(
          ("a PostgreSQL that rale-pg did not start, process %s, accepts writes in %s beside the"
                  + " primary, %s: it is stopped")
              .formatted(pid, data, state.holder()));
      Processes.killPostgres(data);
    }
  }

  private void checkDebianCluster(Path directory, Set<String> enabled) throws IOException, Problem {
    if (!Files.exists(directory.resolve("postgresql.conf"))) {
      return;
    }
    String version = Disk.name(Disk.parent(directory));
    String name = Disk.name(directory);
    Path startConf = directory.resolve("start.conf");
    String start =
        Files.exists(startConf) ? Disk.read(startConf).replaceAll("#.*|\\s", "") : "auto";
    if (start.equals("disabled")) {
      return;
    }
    String postgres = "/usr/lib/postgresql/" + version + "/bin/postgres";
    Runner.Output output =
        new Runner(host).run(30, postgres, "-C", "data_directory", "-D", directory.toString());
    // PostgreSQL can't start with a configuration that it can't read.
    if (!output.succeeded() || !isData(output.last(), data)) {
      return;
    }
    if (start.equals("manual")
        && !enabled.contains("postgresql@" + version + "-" + name + ".service")) {
      host.log(
          ("Debian's cluster %s/%s can be started by hand on %s, beside the primary:"
                  + " echo disabled >%s")
              .formatted(version, name, data, startConf));
      return;
    }
    throw new Problem(
        ("Debian starts its cluster %s/%s on %s at boot (%s says %s), and it would accept writes"
                + " beside the primary. Run as root: pg_ctlcluster %s %s stop; echo disabled >%s")
            .formatted(version, name, data, startConf, start, version, name, startConf));
  }

  private static boolean isData(String path, Path data) {
    return path.startsWith("/") && Disk.real(Path.of(path)).equals(Disk.real(data));
  }

  private static Set<String> enabledUnits() {
    Set<String> units = new TreeSet<>();
    for (Path directory : UNIT_DIRECTORIES) {
      for (Path entry : list(directory)) {
        if (Disk.name(entry).endsWith(".wants") || Disk.name(entry).endsWith(".requires")) {
          list(entry).forEach(link -> units.add(Disk.name(link)));
        }
      }
    }
    units.removeIf(unit -> !unit.endsWith(".service"));
    return units;
  }

  /** Returns the directory that a unit has in PGDATA or after -D; empty if it has none. */
  private static String dataOf(String unit) {
    String template = unit.replaceFirst("@.*", "@.service");
    String instance = unit.replaceFirst("^[^@]*@?", "").replaceFirst("\\.service$", "");
    List<Path> files = new ArrayList<>();
    UNIT_DIRECTORIES.stream()
        .flatMap(directory -> Stream.of(directory.resolve(unit), directory.resolve(template)))
        .filter(Files::exists)
        .findFirst()
        .ifPresent(files::add);
    // The last assignment wins, and /etc takes precedence.
    for (int index = UNIT_DIRECTORIES.size() - 1; index >= 0 && !files.isEmpty(); index--) {
      for (String name : List.of(template, unit)) {
        list(UNIT_DIRECTORIES.get(index).resolve(name + ".d")).stream()
            .filter(file -> Disk.name(file).endsWith(".conf"))
            .forEach(files::add);
      }
    }
    String found = "";
    for (Path file : files) {
      for (Matcher line = UNIT_DATA.matcher(Disk.read(file)); line.find(); ) {
        found = Objects.requireNonNullElse(line.group(1), line.group(2));
      }
    }
    return found.replace("%i", instance).replace("%I", instance);
  }

  private static List<Path> list(Path directory) {
    try {
      return Disk.list(directory);
    } catch (IOException e) {
      return List.of();
    }
  }
}
