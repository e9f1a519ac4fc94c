package org.rale.pg.managers;

import static org.rale.pg.managers.ForeignFiles.list;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.agentkeys.Age;
import org.rale.pg.host.Disk;

/**
 * A cluster of Debian's postgresql-common, or one that rale-pg has withdrawn from those tools.
 *
 * <p>They know a cluster by its postgresql.conf, so that is renamed first. The directory then makes
 * way for a plain file, on which any edit fails. So does pg_createcluster, which would otherwise
 * take over the data at its default location.
 *
 * <p>An empty cluster that only held the port stays known, and disabled. {@code rale-pg check}
 * warns if its files are edited.
 *
 * @param root the root directory of the machine
 * @param directory such as /etc/postgresql/15/main
 */
public record DebianCluster(Path root, Path directory) {
  private static final String MAIN_FILE = "postgresql.conf";
  private static final String SUFFIX = ".adopted";

  private static final String NOTICE =
      """
      rale-pg runs this database, and its configuration is in %s.
      Keep this file: it stops pg_createcluster from claiming the data.
      Debian's former configuration is in %s, and has no effect.
      """;

  /** A command that the owner of {@code directory} must run. */
  public record Step(Path directory, List<String> command) {}

  public static List<DebianCluster> all() {
    return all(Path.of("/"));
  }

  static List<DebianCluster> all(Path root) {
    return list(root.resolve("etc/postgresql"), "*").stream()
        .flatMap(version -> list(version, "*").stream())
        .map(entry ->
            entry.resolveSibling(Disk.name(entry).replaceFirst("^\\.(.+)\\" + SUFFIX + "$", "$1")))
        .distinct()
        .map(directory -> new DebianCluster(root, directory))
        .filter(cluster -> Files.exists(cluster.mainFile()))
        .toList();
  }

  public String version() {
    return Disk.name(Disk.parent(directory));
  }

  public String name() {
    return Disk.name(directory);
  }

  public String unit() {
    return "postgresql@" + version() + "-" + name() + ".service";
  }

  /** Returns the place of the directory after the withdrawal. */
  public Path kept() {
    return directory.resolveSibling("." + name() + SUFFIX);
  }

  private Path mainFile() {
    return isKnown()
        ? directory.resolve(MAIN_FILE)
        : (Files.isDirectory(directory) ? directory : kept()).resolve(MAIN_FILE + SUFFIX);
  }

  private ServerConfiguration configuration() {
    return ServerConfiguration.of(List.of(mainFile()));
  }

  /** Returns whether Debian's tools list it, and would delete its data. */
  public boolean isKnown() {
    return Files.exists(directory.resolve(MAIN_FILE));
  }

  public Path data() {
    String named = configuration().value("data_directory");
    Path link = directory.resolve("pgdata");
    return Disk.real(named.isEmpty() && Files.exists(link) ? link : directory.resolve(named));
  }

  public boolean has(Path data) {
    return ForeignFiles.isSame(data(), data);
  }

  public String port() {
    return ServerConfiguration.of(List.of(mainFile(), data().resolve("postgresql.auto.conf")))
        .settings()
        .getOrDefault("port", "5432");
  }

  /** Returns auto, manual or disabled. */
  public String start() {
    String word = ForeignFiles.text(directory.resolve("start.conf")).replaceAll("#.*|\\s", "");
    return !isKnown() ? "disabled" : word.matches("manual|disabled") ? word : "auto";
  }

  public boolean startsAtBoot() {
    return start().equals("auto") || (start().equals("manual") && isUnitEnabled());
  }

  public boolean isUnitEnabled() {
    return new Units(root).enabled().contains(unit());
  }

  /** Returns the enabled units that back the cluster up through Debian's tools. */
  public List<String> backupUnits() {
    return list(root.resolve("etc/systemd/system"), "*.wants").stream()
        .flatMap(target -> list(target, "pg_*@" + version() + "-" + name() + ".*").stream())
        .map(Disk::name)
        .distinct()
        .toList();
  }

  /**
   * Returns a file that was edited after the cluster had been disabled, and that the server in
   * {@code data} does not read.
   */
  public Optional<Path> ignoredEdit(Path data) {
    long disabled = directory.resolve("start.conf").toFile().lastModified();
    return disabled == 0 || !Files.isDirectory(directory) || !start().equals("disabled")
        ? Optional.empty()
        : Stream.concat(
                configuration().files().stream(), list(directory, "pg_{hba,ident}.conf").stream())
            .filter(file -> Files.isRegularFile(file) && file.toFile().lastModified() > disabled)
            // Such a time does not tell whether the edit came before the adoption.
            .filter(
                file -> !Age.ofEpochMilli(file.toFile().lastModified(), Instant.now()).isInFuture())
            .filter(file -> !ServerConfiguration.ofData(data).files().contains(file))
            .findFirst();
  }

  /** Returns the settings and files, of the server or its agent, that depend on this directory. */
  private List<String> directoryDependents(Path agentSettings) {
    return Stream.concat(
            dependents(directory).stream(),
            Stream.of(agentSettings, data().resolve("pg_hba.conf"), data().resolve("pg_ident.conf"))
                .filter(file ->
                    Disk.real(file).startsWith(Disk.real(directory))
                        || ForeignFiles.text(file).contains(directory + "/"))
                .map(Disk::name))
        .distinct()
        .toList();
  }

  private List<String> dependents(Path place) {
    Path data = data();
    if (!Files.exists(data.resolve(MAIN_FILE))) {
      return List.of(MAIN_FILE);
    }
    ServerConfiguration own = ServerConfiguration.ofData(data);
    return Stream.concat(
            Stream.concat(own.files().stream(), list(data, "*").stream())
                .filter(file -> Disk.real(file).startsWith(Disk.real(place)))
                .map(Disk::name),
            own.settings().keySet().stream().filter(name -> own.value(name).contains(place + "/")))
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns the remaining steps that withdraw the cluster from Debian's tools. They delete nothing,
   * and spare what the server's own configuration or rale-pg.conf depends on.
   */
  public List<Step> withdrawal(Path agentSettings) {
    Path main = directory.resolve(MAIN_FILE);
    Stream.Builder<Step> steps = Stream.builder();
    if (isKnown() && dependents(main).isEmpty()) {
      steps.add(
          step(directory, "mv -T --backup=numbered \"$1\" \"$2\"", main.toString(), main + SUFFIX));
    }
    if (!Files.isRegularFile(directory) && directoryDependents(agentSettings).isEmpty()) {
      steps.add(
          step(
              Disk.parent(directory),
              "[ ! -e \"$1\" ] || mv -T --backup=numbered \"$1\" \"$2\"; umask 022; printf %s"
                  + " \"$3\" >\"$1\"; sync \"$1\"",
              directory.toString(),
              kept().toString(),
              NOTICE.formatted(data(), kept())));
    }
    return steps.build().toList();
  }

  private static Step step(Path directory, String script, String... arguments) {
    return new Step(
        directory,
        Stream.concat(
                Stream.of("sh", "-ec", script + "; sync \"${1%/*}\"", "sh"), Stream.of(arguments))
            .toList());
  }

  /** Says what is left to do, if rale-pg runs these data and the withdrawal is incomplete. */
  public Optional<String> warning(Path agentSettings) {
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    List<String> dependents = directoryDependents(agentSettings);
    return Optional.of(
        (isKnown()
                ? "pg_dropcluster %s %s would delete the database".formatted(version(), name())
                : "edits in " + directory + " may have no effect")
            + ": "
            + (dependents.isEmpty()
                ? ""
                : "move the files of %s out of %s, then "
                    .formatted(String.join(", ", dependents), directory))
            + "run rale-pg setup as root");
  }

  @Override
  public String toString() {
    return "Debian's cluster " + version() + "/" + name();
  }
}
