package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.client.connection.Deadline;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.server.data.Volumes;
import org.rale.pg.server.session.Tools;

/** The commands of pgBackRest for one stanza in one repository, by default the first. */
public final class Repository implements ArchivedWal.Reader {
  /**
   * With the value "n", this variable makes pgBackRest 2.60 only warn of corrupt pages. Earlier
   * releases would reject an option.
   */
  public static final String FAILS_ON_BAD_PAGES = "PGBACKREST_CHECKSUM_PAGE_ERROR";

  static final long QUERY_SECONDS = 120;
  static final long UNLIMITED = 0;
  private static final int NOT_FOUND = 127;
  private static final int CONFIGURATION_ERROR = 27;
  private static final int LOCK_HELD = 50;
  private static final int NO_SERVER = 56;
  private static final int CLOCK_ERROR = 106;
  private static final String CHECKSUM_ERROR = "[026]";
  private static final Duration LOCK_RETRY = Duration.ofMillis(200);
  private static final int MAX_WARNINGS = 10;
  private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();
  private static final int MAX_PROCESSES = 16;
  private static final String ZSTD = "--compress-type=zst";

  private static final Pattern PERCENT = Pattern.compile(", (100|\\d{1,2})(\\.\\d+)?%\\)");
  private static final Pattern RELEASE = Pattern.compile(" (\\d{1,3})\\.(\\d{1,3})");
  private static final Pattern WARNING = Pattern.compile("WARN: (.*)");

  private final Tools tools;
  private final List<String> base;
  private final long number;

  /**
   * @param base the program, and the options by which it finds the stanza
   */
  Repository(Tools tools, List<String> base) {
    this(tools, base, 1);
  }

  private Repository(Tools tools, List<String> base, long number) {
    this.tools = tools;
    this.base = base;
    this.number = number;
  }

  public static Repository of(Tools tools, BackupPolicy policy) {
    return new Repository(
        tools, Stream.concat(Stream.of("pgbackrest"), policy.options().stream()).toList());
  }

  /** Returns all configured repositories. pgBackRest archives the WAL in each. */
  List<Repository> all() throws IOException, OperationException {
    String info = run(QUERY_SECONDS, "info", List.of("--output=json"), line -> {}).last();
    return Catalog.repositories(info).stream().map(this::numbered).toList();
  }

  Repository numbered(long other) {
    return new Repository(tools, base, other);
  }

  void requireNotCancelled() throws OperationException {
    if (tools.runner().cancelled()) {
      throw new OperationException("it was cancelled");
    }
  }

  /** Returns the major version of the local server. */
  long localVersion() {
    return tools.host().version();
  }

  Host host() {
    return tools.host();
  }

  /** Returns the options by which pgBackRest finds the stanza. */
  String identity() {
    return String.join(" ", base.subList(1, base.size()));
  }

  /** Returns the release of pgBackRest, such as 255 for 2.55.1. */
  int release() throws IOException, OperationException {
    Runner.Output output = attempt(QUERY_SECONDS, List.of(base.getFirst(), "version"), line -> {});
    Matcher release = RELEASE.matcher(output.last());
    if (!output.succeeded() || !release.find()) {
      throw failure("version", output);
    }
    return 100 * Integer.parseInt(release.group(1)) + Integer.parseInt(release.group(2));
  }

  boolean isFirst() {
    return number == 1;
  }

  String name() {
    return "repo" + number;
  }

  String repo() {
    return "--repo=" + number;
  }

  /** Tells an administrator how to take a backup into this repository. */
  String backupHint() {
    return isFirst()
        ? "run rale-pg backup take"
        : "as root, run " + printed().backup(number, tools.host().settings());
  }

  /** Tells an administrator how to read all of this repository. */
  String verifyHint() {
    return "as root, run %s to look for damage".formatted(printed().verify(number));
  }

  PgBackRestCommand printed() {
    return new PgBackRestCommand(Host.user(), base);
  }

  public Catalog catalog() throws IOException, OperationException {
    Catalog catalog =
        Catalog.parse(
            run(QUERY_SECONDS, "info", List.of(repo(), "--output=json"), line -> {}).last());
    return isFirst() ? new BackupNotes(this).addTo(catalog) : catalog;
  }

  /** Returns the original locations of a backup's tablespaces, by OID. */
  Map<String, Path> tablespaces(Catalog.Backup backup) throws IOException, OperationException {
    List<String> options = List.of("--set=" + backup.label(), repo(), "--output=json");
    Runner.Output output = attempt(QUERY_SECONDS, "info", options, line -> {});
    if (output.code() == CONFIGURATION_ERROR) {
      // Before release 2.41, --set needs text output, in which a database's name can imitate a
      // line.
      Manifest manifest = new Manifest();
      String path = "backup/%s/%s/backup.manifest".formatted(stanza(), backup.label());
      run(QUERY_SECONDS, "repo-get", List.of(repo(), path), manifest::add);
      return manifest.tablespaces();
    } else if (!output.succeeded()) {
      throw failure("info", output);
    }
    return Catalog.parse(output.last()).backups().stream()
        .filter(each -> each.label().equals(backup.label()))
        .findFirst()
        .orElseThrow(() ->
            new OperationException(
                "the backup " + backup.label() + " has just expired", "try again"))
        .tablespaces();
  }

  @Override
  public void listArchive(Catalog.Database database, Consumer<String> paths)
      throws IOException, OperationException {
    // pgBackRest looks up the owner of each file, and so takes twenty times as long as find.
    // If find fails, it is for pgBackRest to say whether that is an error.
    Optional<Path> local = directory().map(each -> each.resolve(archive(database)));
    if (local.isEmpty() || !find(local.get(), paths)) {
      run(5 * QUERY_SECONDS, "repo-ls", List.of(repo(), "--recurse", archive(database)), paths);
    }
  }

  /** Unlike a thread, a process can be given up if the file system hangs. */
  private boolean find(Path directory, Consumer<String> paths)
      throws IOException, OperationException {
    List<String> words =
        List.of(
            "find",
            "-H",
            directory.toString(),
            "-mindepth",
            "1",
            "-maxdepth",
            "2",
            "-printf",
            "%P\\n");
    boolean listed = attempt(5 * QUERY_SECONDS, words, paths).succeeded();
    requireNotCancelled();
    return listed;
  }

  /** Returns the repository's directory, if it is a plain one that the options alone describe. */
  Optional<Path> directory() {
    boolean plain =
        isFirst()
            && base.contains("--no-config")
            && base.stream().noneMatch(word -> word.matches("--repo1-(type|host)=.*"));
    return base.stream()
        .filter(option -> plain && option.startsWith("--repo1-path="))
        .map(option -> Path.of(option.split("=", 2)[1]))
        .findFirst();
  }

  @Override
  public String readArchived(Catalog.Database database, String path)
      throws IOException, OperationException {
    return String.join(
            "\n",
            run(
                    QUERY_SECONDS,
                    "repo-get",
                    List.of(repo(), archive(database) + "/" + path),
                    line -> {})
                .lines())
        + "\n";
  }

  @Override
  public long segmentSize(Catalog.Database database, List<String> segments)
      throws IOException, OperationException {
    try (FetchedSegments fetched =
        new FetchedSegments(tools, this, List.of("--no-archive-async"), database)) {
      return fetched.size(segments);
    }
  }

  /** Copies a WAL segment of the database whose control file is in this directory. */
  void fetch(Path directory, String segment, Path file, List<String> options)
      throws IOException, OperationException {
    List<String> words = new ArrayList<>(options);
    words.addAll(List.of("--pg1-path=" + directory, segment, file.toString()));
    run(5 * QUERY_SECONDS, "archive-get", words, line -> {});
  }

  /** Returns the lines of backup.info, which has more about each backup than {@link #catalog}. */
  List<String> backupInfo() throws IOException, OperationException {
    return run(
            QUERY_SECONDS,
            "repo-get",
            List.of(repo(), "backup/" + stanza() + "/backup.info"),
            line -> {})
        .lines();
  }

  private String archive(Catalog.Database database) {
    return "archive/" + stanza() + "/" + database.version() + "-" + database.id();
  }

  String stanza() {
    return base.stream()
        .filter(option -> option.startsWith("--stanza="))
        .findFirst()
        .orElseThrow()
        .substring("--stanza=".length());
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
   * Returns the retention in force.
   *
   * @param keep see {@link BackupPolicy#keep}
   */
  Retention retention(long keep) throws IOException, OperationException {
    return Retention.parse(optionsInForce(), keep);
  }

  /**
   * Returns the options of a backup, as one line. Only pgBackRest knows what its files, sections
   * and variables come to, and it shows all of that only when a command begins. This one gets no
   * further, since it has neither a lock nor a database.
   */
  String optionsInForce() throws IOException, OperationException {
    List<String> options =
        List.of(
            repo(),
            "--lock-path=/dev/null",
            "--pg1-path=/dev/null",
            "--no-online",
            "--log-level-file=off",
            "--log-level-console=info");
    Runner.Output output = attempt(QUERY_SECONDS, "backup", options, line -> {});
    return output.lines().stream()
        .filter(line -> line.contains(" --lock-path=/dev/null "))
        .findFirst()
        .orElseThrow(() -> failure("backup", output));
  }

  /** Returns whether pgBackRest can store annotations, as it does from release 2.41 on. */
  boolean canAnnotate() throws IOException {
    return attempt(QUERY_SECONDS, "help", List.of("backup", "annotation"), line -> {}).succeeded();
  }

  /** Takes the backup by which a restore or an upgrade can be undone; see {@link BackupSeries}. */
  public void takeWayBack(boolean full, Consumer<String> progress, Consumer<String> warn)
      throws IOException, OperationException {
    BackupLock.acquire(this, progress);
    try {
      boolean unfit = !full && !new BackupAudit(this, warn).hasSoundBase();
      backUp(full || unfit, BackupSeries.WAY_BACK, progress, warn);
    } finally {
      BackupLock.release(this);
    }
  }

  /**
   * Backs up the primary, and deletes nothing.
   *
   * @param annotations are stored with the backup if pgBackRest {@link #canAnnotate}
   */
  void backUp(
      boolean full,
      Map<String, String> annotations,
      Consumer<String> progress,
      Consumer<String> warn)
      throws IOException, OperationException {
    List<String> options = connection();
    if (!annotations.isEmpty() && canAnnotate()) {
      annotations.forEach((name, value) -> options.add("--annotation=" + name + "=" + value));
    }
    options.addAll(
        List.of(repo(), "--start-fast", "--no-expire-auto", full ? "--type=full" : "--type=diff"));
    // Otherwise pgBackRest would warn that there is no retention.
    options.addAll(Retention.EVERYTHING.options());
    options.addAll(processes("backup", PROCESSORS / 2));
    // pgBackRest's default, gzip, takes several times as long. A build may lack zstd.
    if (!isSet("backup", "compress-type")
        && !isSet("backup", "compress-level")
        && isSet("backup", "compress-type", ZSTD)) {
      options.addAll(List.of(ZSTD, "--compress-level=1"));
    }
    progress.accept("backing up");
    copy("backup", options, percent -> progress.accept("backing up, " + percent + "%")).stream()
        // Neither needs attention: a differential backup has its full one's compression, and
        // compares checksums after a failover.
        .filter(warning ->
            !warning.contains("cannot alter compress-type")
                && !warning.contains("a timeline switch has occurred"))
        .forEach(warn);
  }

  private List<String> processes(String command, int wanted) throws IOException {
    return wanted <= 1 || isSet(command, "process-max")
        ? List.of()
        : List.of("--process-max=" + Math.min(MAX_PROCESSES, wanted));
  }

  /**
   * Returns whether pgBackRest finds a valid value for an option in its files, the environment or
   * these arguments.
   */
  private boolean isSet(String command, String option, String... arguments) throws IOException {
    List<String> words = new ArrayList<>(List.of(command, option));
    words.addAll(List.of(arguments));
    return attempt(QUERY_SECONDS, "help", words, line -> {}).lines().stream()
        .anyMatch(line -> line.startsWith("current:"));
  }

  /**
   * Deletes the backups and the WAL that are not to be kept. It returns false if pgBackRest
   * refuses, as release 2.60 does if the oldest backup that would remain is damaged.
   */
  boolean tryExpire(Retention retention) throws IOException, OperationException {
    Runner.Output output = attempt(UNLIMITED, "expire", expiry(retention), line -> {});
    if (!output.succeeded() && !output.error().startsWith(CHECKSUM_ERROR)) {
      throw failure("expire", output);
    }
    return output.succeeded();
  }

  /** Like {@link #tryExpire}, whatever remains. */
  void expire(Retention retention, String... more) throws IOException, OperationException {
    acceptingDamage().run(UNLIMITED, "expire", expiry(retention, more), line -> {});
  }

  private Repository acceptingDamage() {
    return through("env", FAILS_ON_BAD_PAGES + "=n");
  }

  /** Returns the same repository, with each command as the arguments of another program. */
  Repository through(String... program) {
    return new Repository(tools, Stream.concat(Stream.of(program), base.stream()).toList(), number);
  }

  private List<String> expiry(Retention retention, String... more) {
    List<String> options = ownFiles();
    options.add(repo());
    options.addAll(retention.options());
    options.addAll(List.of(more));
    return options;
  }

  /** Deletes a backup and those that depend on it, but no WAL. */
  void delete(String label) throws IOException, OperationException {
    expire(Retention.EVERYTHING, "--set=" + label);
  }

  /**
   * Copies a backup into a directory, and each tablespace into the one given for its OID.
   *
   * @param delta false if they are empty. Otherwise only the files that differ are fetched, and all
   *     others are deleted
   */
  void restore(
      Catalog.Backup backup,
      Path directory,
      Map<String, Path> tablespaces,
      boolean delta,
      IntConsumer percent)
      throws IOException, OperationException {
    List<String> options = local(directory);
    // What pgbackrest.conf says for a restore in place would overwrite files of the running server.
    options.addAll(
        List.of(
            repo(),
            "--set=" + backup.label(),
            "--type=immediate",
            delta ? "--delta" : "--no-delta",
            "--no-link-all",
            "--reset-link-map",
            "--reset-recovery-option",
            "--reset-db-include",
            "--reset-db-exclude",
            "--spool-path=" + tools.host().state("spool")));
    tablespaces.forEach((oid, location) -> options.add("--tablespace-map=" + oid + "=" + location));
    // Only a restore in place has no database running beside it.
    options.addAll(processes("restore", delta ? PROCESSORS - 1 : PROCESSORS / 2));
    percent.accept(0);
    // A damaged backup may be all there is, and the plan has warned of it.
    (backup.damaged() ? acceptingDamage() : this).copy("restore", options, percent);
    if (delta) {
      // pgBackRest syncs only the files that it writes, and an earlier attempt may have been
      // killed.
      Volumes.flush(tools, directory);
    }
  }

  /** Returns the first warnings. */
  private List<String> copy(String command, List<String> options, IntConsumer percent)
      throws IOException, OperationException {

    options.add("--log-level-console=detail");
    List<String> warnings = new ArrayList<>();
    run(UNLIMITED, command, options, line -> readLog(line, percent, warnings));
    return warnings;
  }

  static void readLog(String line, IntConsumer percent, List<String> warnings) {
    PERCENT
        .matcher(line)
        .results()
        .forEach(found -> percent.accept(Integer.parseInt(found.group(1))));
    Matcher warning = WARNING.matcher(line);
    if (warnings.size() < MAX_WARNINGS && warning.find()) {
      warnings.add("pgBackRest: " + warning.group(1));
    }
  }

  private List<String> local(Path directory) {
    List<String> options = ownFiles();
    options.add("--pg1-path=" + directory);
    return options;
  }

  List<String> ownFiles() {
    List<String> options = ownLog();
    if (base.contains("--no-config")) {
      options.add("--lock-path=" + tools.host().state("pgbackrest"));
    }
    return options;
  }

  /** Like {@link #ownFiles}, for a command that takes no lock. */
  List<String> ownLog() {
    return new ArrayList<>(
        base.contains("--no-config") ? List.of("--log-level-file=off") : List.of());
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
    Deadline deadline = Deadline.in(Duration.ofSeconds(limitSeconds));
    Runner.Output output = attempt(limitSeconds, command, options, reader);
    // With archive-async, the archiver holds a lock that these need, even while it fails.
    while (output.code() == LOCK_HELD
        && command.startsWith("stanza-")
        && !deadline.isOver()
        && !tools.runner().cancelled()) {
      LockSupport.parkNanos(LOCK_RETRY.toNanos());
      output = attempt(limitSeconds, command, options, reader);
    }
    if (!output.succeeded()) {
      throw failure(command, output);
    }
    return output;
  }

  /** Runs a command, and leaves it to the caller to judge its exit code. */
  Runner.Output attempt(
      long limitSeconds, String command, List<String> options, Consumer<String> reader)
      throws IOException {
    List<String> words = new ArrayList<>(base);
    words.add(command);
    words.addAll(options);
    if (command.equals("info") || command.startsWith("repo-")) {
      words.addAll(List.of("--log-level-console=off", "--log-level-stderr=error"));
    }
    return attempt(limitSeconds, words, reader);
  }

  private Runner.Output attempt(long limitSeconds, List<String> words, Consumer<String> reader)
      throws IOException {
    return tools
        .runner()
        .run(
            limitSeconds,
            tools.process(words),
            line -> {
              reader.accept(line);
              return true;
            });
  }

  static OperationException failure(String command, Runner.Output output) {
    if (output.code() == NOT_FOUND) {
      return new OperationException(
          "pgBackRest is not installed", "install the package pgbackrest");
    }
    RepositoryError error = RepositoryError.of(output.error(), output.lines());
    String reason = "pgbackrest " + command + " failed: " + error.reason();
    String hint = "";
    if (error.remedy().isPresent()) {
      hint = error.remedy().get();
    } else if (output.code() == CLOCK_ERROR) {
      hint = RepositoryError.AFTER_WRONG_CLOCK;
    } else if (output.code() == LOCK_HELD) {
      hint =
          "another pgBackRest command, such as a backup, may be running; try again when it has"
              + " ended";
    } else if (output.code() == NO_SERVER) {
      // Only the last warning says why pgBackRest has passed over the server.
      reason +=
          WARNING
              .matcher(String.join("\n", output.lines()))
              .results()
              .map(warning -> " (" + warning.group(1) + ")")
              .reduce("", (earlier, later) -> later);
      hint =
          "check that PostgreSQL is running, and that this release of pgBackRest supports"
              + " its version";
    }
    return new OperationException(reason, hint, output.code());
  }
}
