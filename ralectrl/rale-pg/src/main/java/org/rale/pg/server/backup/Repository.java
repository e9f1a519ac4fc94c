package org.rale.pg.server.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.pg.config.Settings;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;
import org.rale.postgres.BackupPolicy;

/** The commands of pgBackRest for one stanza. Of several repositories, the first is used. */
public final class Repository implements ArchivedWal.Reader {
  private static final long QUERY_SECONDS = 120;
  private static final long UNLIMITED = 0;
  private static final int NOT_FOUND = 127;

  private static final Pattern PERCENT = Pattern.compile(", (\\d{1,3})(\\.\\d+)?%\\)");
  private static final Pattern MODIFIED = Pattern.compile("\"time\":(\\d{1,12})");

  private final Tools tools;
  private final List<String> base;

  /**
   * @param base the program, and the options by which it finds the stanza
   */
  Repository(Tools tools, List<String> base) {
    this.tools = tools;
    this.base = base;
  }

  public static Repository of(Tools tools, BackupPolicy policy) {
    return new Repository(
        tools, Stream.concat(Stream.of("pgbackrest"), policy.options().stream()).toList());
  }

  public Catalog catalog() throws IOException, OperationException {
    return info(List.of());
  }

  Map<String, Path> tablespaces(Catalog.Backup backup) throws IOException, OperationException {
    return info(List.of("--set=" + backup.label())).backups().stream()
        .filter(each -> each.label().equals(backup.label()))
        .findFirst()
        .orElseThrow(
            () ->
                new OperationException(
                    "the backup " + backup.label() + " has just expired: try again"))
        .tablespaces();
  }

  private Catalog info(List<String> options) throws IOException, OperationException {
    List<String> all = new ArrayList<>(options);
    all.addAll(List.of("--repo=1", "--output=json"));
    return Catalog.parse(run(QUERY_SECONDS, "info", all, line -> {}).last());
  }

  @Override
  public void listArchive(Catalog.Database database, Consumer<String> paths)
      throws IOException, OperationException {
    run(5 * QUERY_SECONDS, "repo-ls", List.of("--repo=1", "--recurse", archive(database)), paths);
  }

  @Override
  public String readArchived(Catalog.Database database, String path)
      throws IOException, OperationException {
    return String.join(
            "\n",
            run(
                    QUERY_SECONDS,
                    "repo-get",
                    List.of("--repo=1", archive(database) + "/" + path),
                    line -> {})
                .lines())
        + "\n";
  }

  @Override
  public Optional<Instant> archivedAt(Catalog.Database database, String segment)
      throws IOException, OperationException {
    String listing =
        run(
                QUERY_SECONDS,
                "repo-ls",
                List.of(
                    "--repo=1",
                    "--output=json",
                    "--filter=^" + segment + "-",
                    archive(database) + "/" + segment.substring(0, 16)),
                line -> {})
            .last();
    return MODIFIED
        .matcher(listing)
        .results()
        .findFirst()
        .map(time -> Instant.ofEpochSecond(Long.parseLong(time.group(1))));
  }

  private String archive(Catalog.Database database) {
    String stanza =
        base.stream()
            .filter(option -> option.startsWith("--stanza="))
            .findFirst()
            .orElseThrow()
            .substring("--stanza=".length());
    return "archive/" + stanza + "/" + database.version() + "-" + database.id();
  }

  /**
   * Runs stanza-create, stanza-upgrade or check on the primary. The last archives the current WAL
   * segment.
   */
  void administer(String command) throws IOException, OperationException {
    List<String> options = connection();
    options.removeIf(option -> command.equals("check") && option.startsWith("--lock-path"));
    run(QUERY_SECONDS, command, options, line -> {});
  }

  /** Fails unless pgBackRest can make a stanza for this stopped database. */
  public void createOffline(Path database) throws IOException, OperationException {
    List<String> options = local(database);
    options.add("--no-online");
    run(QUERY_SECONDS, "stanza-create", options, line -> {});
  }

  /**
   * Backs up the primary: in full once a week, and otherwise what differs from the last full
   * backup.
   *
   * @param keep see {@link BackupPolicy#keep}
   */
  Catalog.Backup backUp(boolean full, long keep, Consumer<String> progress)
      throws IOException, OperationException {
    Catalog before = catalog();
    List<String> options = connection();
    options.addAll(List.of("--repo=1", "--start-fast"));
    options.addAll(BackupSchedule.options(before, full, keep, Instant.now()));
    copy("backup", options, "backing up", progress);
    return catalog().backups().stream()
        .filter(each -> !before.backups().contains(each))
        .reduce((earlier, later) -> later)
        .orElseThrow(
            () ->
                new OperationException(
                    "the repository does not list the new backup: rale-pg needs pgBackRest 2.38 or"
                        + " later"));
  }

  /**
   * Copies a backup into an empty directory, and each tablespace into the one given for its OID.
   */
  void restore(
      Catalog.Backup backup,
      Path directory,
      Map<String, Path> tablespaces,
      Consumer<String> progress)
      throws IOException, OperationException {
    List<String> options = local(directory);
    // What pgbackrest.conf says for a restore in place would overwrite files of the running server.
    options.addAll(
        List.of(
            "--repo=1",
            "--set=" + backup.label(),
            "--type=immediate",
            "--no-delta",
            "--no-link-all",
            "--reset-link-map",
            "--reset-recovery-option",
            "--reset-db-include",
            "--reset-db-exclude",
            "--spool-path=" + directory.resolveSibling("spool")));
    tablespaces.forEach((oid, location) -> options.add("--tablespace-map=" + oid + "=" + location));
    copy("restore", options, "copying the backup " + backup.label(), progress);
  }

  private void copy(
      String command, List<String> options, String activity, Consumer<String> progress)
      throws IOException, OperationException {
    progress.accept(activity);
    options.add("--log-level-console=detail");
    run(
        UNLIMITED,
        command,
        options,
        line ->
            PERCENT
                .matcher(line)
                .results()
                .forEach(found -> progress.accept(activity + ", " + found.group(1) + "%")));
  }

  private List<String> local(Path directory) {
    List<String> options = new ArrayList<>(List.of("--pg1-path=" + directory));
    if (base.contains("--no-config")) {
      options.addAll(
          List.of("--log-level-file=off", "--lock-path=" + tools.host().state("pgbackrest")));
    }
    return options;
  }

  private List<String> connection() {
    Settings settings = tools.host().settings();
    List<String> options = local(settings.dataDirectory());
    options.addAll(
        List.of(
            "--pg1-socket-path=" + settings.socketDirectory(),
            "--pg1-port=" + settings.address().port(),
            "--pg1-user=" + settings.superuser()));
    return options;
  }

  private Runner.Output run(
      long limitSeconds, String command, List<String> options, Consumer<String> reader)
      throws IOException, OperationException {
    List<String> words = new ArrayList<>(base);
    words.add(command);
    words.addAll(options);
    if (command.equals("info") || command.startsWith("repo-")) {
      words.addAll(List.of("--log-level-console=off", "--log-level-stderr=error"));
    }
    Runner.Output output =
        tools
            .runner()
            .run(
                limitSeconds,
                tools.process(words),
                line -> {
                  reader.accept(line);
                  return true;
                });
    if (output.code() == NOT_FOUND) {
      throw new OperationException("pgBackRest is not installed: install the package pgbackrest");
    } else if (!output.succeeded()) {
      throw new OperationException("pgbackrest " + command + " failed: " + output.error());
    }
    return output;
  }
}
