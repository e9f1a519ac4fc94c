package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Processes;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.settings.FileStamp;

/**
 * The state of the files that a start needs besides those of a {@link Snapshot}. It may have files
 * that don't exist or don't matter, since a change only leads to a trial.
 */
record StartFiles(Map<Path, FileStamp> stamps) {
  private static final int MAX_FILES = 1000;
  private static final int PG_CONFIG_SECONDS = 5;

  /** Files that change when the system's libraries or locales are installed or removed. */
  private static final List<Path> OF_SYSTEM =
      List.of(Path.of("/etc/ld.so.cache"), Path.of("/usr/lib/locale/locale-archive"));

  /** A list of names, as in {@code @admins}, or an include directive of PostgreSQL 16. */
  private static final Pattern INCLUDED =
      Pattern.compile("(?m)(?:[\\s,]@|^@|^[ \\t]*include\\w*[ \\t]+)(\"[^\"\\n]+\"|[^\\s,#]+)");

  /** A private mapping in /proc/PID/maps. The others are shared memory. */
  private static final Pattern MAPPED =
      Pattern.compile("(?m)^\\S+ r..p [^/\\n]*(/.*?)(?: \\(deleted\\))?$");

  private static StartFiles of(Collection<Path> files) {
    List<Path> paths = files.stream().distinct().limit(MAX_FILES).toList();
    List<FileStamp> found = FileStamp.of(paths);
    Map<Path, FileStamp> stamps = new HashMap<>();
    for (int index = 0; index < paths.size(); index++) {
      stamps.put(paths.get(index), found.get(index));
    }
    return new StartFiles(Map.copyOf(stamps));
  }

  /** Returns the present state of the same files. */
  StartFiles now() {
    return of(stamps.keySet());
  }

  boolean isCurrent() {
    return equals(now());
  }

  /** Adds other files. Those that are in both keep the state that they have here. */
  StartFiles and(StartFiles later) {
    Map<Path, FileStamp> all = new HashMap<>(later.stamps);
    all.putAll(stamps);
    return new StartFiles(Map.copyOf(all));
  }

  /** Returns the files for TLS, and those that the access rules include. It starts no process. */
  static StartFiles configured(Host host, ServerConfiguration configuration) {
    Path data = host.data().path();
    Set<Path> files = new HashSet<>();
    if (host.settings().serverTls() != null
        || ServerConfiguration.isOn(configuration.value("ssl"))) {
      Map<String, String> tls = SharedEffect.byName(Isolation.tls(host, configuration, data));
      tls.remove("ssl");
      tls.values().stream()
          .flatMap(name -> resolve(data, name))
          .flatMap(StartFiles::withEntries)
          .forEach(files::add);
    }
    Snapshot.accessFiles(host.data(), configuration).forEach(file -> addIncluded(file, files));
    return of(files);
  }

  private static void addIncluded(Path rules, Set<Path> files) {
    String text = Files.isRegularFile(rules) ? Disk.read(rules) : "";
    Matcher name = INCLUDED.matcher(text.replaceAll("(?m)^[ \\t]*#.*", ""));
    while (name.find() && files.size() < MAX_FILES) {
      for (Path file :
          resolve(Disk.parent(rules), name.group(1)).flatMap(StartFiles::withEntries).toList()) {
        if (files.add(file)) {
          addIncluded(file, files);
        }
      }
    }
  }

  /** Returns the program, and each place where it may find its libraries and time zones. */
  static StartFiles installed(Host host, ServerConfiguration configuration) {
    List<Path> files = new ArrayList<>(OF_SYSTEM);
    files.add(Path.of(host.program("postgres")));
    libraries(configuration, directory(host, "--pkglibdir", "lib").toString())
        .flatMap(name -> Stream.of(name, name + ".so"))
        .flatMap(name -> resolve(host.data().path(), name))
        .forEach(files::add);
    Path share = directory(host, "--sharedir", "share");
    for (Path zones : List.of(share.resolve("timezone"), Path.of("/usr/share/zoneinfo"))) {
      resolve(zones, configuration.value("timezone")).forEach(files::add);
      resolve(zones, configuration.value("log_timezone")).forEach(files::add);
    }
    String abbreviations =
        configuration.settings().getOrDefault("timezone_abbreviations", "Default");
    resolve(share.resolve("timezonesets"), abbreviations).forEach(files::add);
    // A library may keep its data in a directory of the same name.
    files.removeIf(Files::isDirectory);
    return of(files);
  }

  private static Stream<String> libraries(ServerConfiguration configuration, String libdir) {
    String searched = configuration.settings().getOrDefault("dynamic_library_path", "$libdir");
    return Stream.of(
            candidates(configuration.unescaped("shared_preload_libraries"), searched),
            candidates(configuration.unescaped("session_preload_libraries"), searched),
            candidates(configuration.unescaped("local_preload_libraries"), "$libdir/plugins"))
        .flatMap(names -> names)
        .map(name -> name.replace("$libdir", libdir));
  }

  private static Stream<String> candidates(String libraries, String searched) {
    return Stream.of(libraries.split(","))
        .map(String::strip)
        .filter(name -> !name.isEmpty())
        .flatMap(name ->
            name.contains("/")
                ? Stream.of(name)
                : Stream.of(searched.split(":")).map(directory -> directory + "/" + name));
  }

  private static Path directory(Host host, String option, String usual) {
    try {
      Runner.Output output =
          new Runner(host).run(PG_CONFIG_SECONDS, host.program("pg_config"), option);
      if (output.succeeded()) {
        return Path.of(output.last());
      }
    } catch (IOException | InvalidPathException e) {
      // Some distributions have pg_config in a package for developers.
    }
    return host.programs().resolveSibling(usual);
  }

  /** Returns the libraries and locales that a postmaster has loaded, even indirectly. */
  static StartFiles loadedBy(long postmaster) {
    return of(
        MAPPED
            .matcher(Processes.read(postmaster, "maps"))
            .results()
            .flatMap(line -> resolve(Path.of("/"), line.group(1)))
            .toList());
  }

  /**
   * Returns the files that ssl_passphrase_command may name. The command may write to them, so call
   * this after it has run.
   */
  static StartFiles ofPassphraseCommand(Host host, ServerConfiguration configuration) {
    String command = configuration.unescaped("ssl_passphrase_command");
    return of(
        Stream.of(command.replaceAll(">\\s*\\S+", "").split("[\\s'\"<|;&()=]+"))
            .flatMap(word -> resolve(host.data().path(), word))
            .filter(file -> Files.isRegularFile(file) || !Files.exists(file))
            .toList());
  }

  private static Stream<Path> withEntries(Path path) {
    try {
      return Files.isDirectory(path)
          ? Stream.concat(Stream.of(path), Disk.list(path).stream())
          : Stream.of(path);
    } catch (IOException e) {
      return Stream.of(path);
    }
  }

  private static Stream<Path> resolve(Path directory, String quoted) {
    String name = quoted.replace("\"", "");
    try {
      return name.isEmpty() ? Stream.empty() : Stream.of(directory.resolve(name).normalize());
    } catch (InvalidPathException e) {
      return Stream.empty();
    }
  }
}
