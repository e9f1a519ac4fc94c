package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.RestoredBackups;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;
import org.rale.pg.host.Segments;
import org.rale.pg.host.WalDirectory;

/**
 * Examines the files of full backups in the first repository, and stores the results as {@link
 * BackupNotes}. An examination that could not run finds no damage.
 *
 * @param warn gets each new finding
 */
public record BackupAudit(Repository repository, Consumer<String> warn) {
  /** How many of the latest full backups are examined. */
  private static final int MAX_BACKUPS = 10;

  private static final int REPORTS_BRIEFLY = 239;
  private static final int MISREADS_BLOCKS = 246;
  private static final int READS_ONE_BACKUP = 255;

  /** pgBackRest's codes for a file that can't be decoded. */
  private static final Set<Integer> UNDECODABLE = Set.of(29, 95);

  /** Its codes for a wrong checksum and for a missing file. */
  private static final Set<Integer> ALTERED = Set.of(26, 55);

  /** archive-get has one exit code for all failures, and names their types. */
  private static final Pattern UNDECODABLE_SEGMENT = Pattern.compile("\\[(Format|Crypto)Error]");

  private static final long LISTING_SECONDS = 600;
  private static final String LISTED = "listed";

  /** The listing is one line of JSON, which could be larger than the agent's memory. */
  private static final String BY_ENTRY = "{ \"$@\" && echo " + LISTED + "; } | tr '}' '\\n'";

  /** Returns why new backups are not read, as a clause; empty if they are. */
  public static Optional<String> whyUnread(Repository repository, BackupPolicy policy)
      throws IOException, OperationException {
    if (policy.reading() == BackupPolicy.Reading.NO) {
      return Optional.of("backup enable was given --read no");
    }
    int release = repository.release();
    if (release >= READS_ONE_BACKUP || policy.location() == BackupPolicy.Location.DIRECTORY) {
      return Optional.empty();
    }
    String options = repository.optionsInForce() + " ";
    if (release == MISREADS_BLOCKS && options.contains(" --repo1-block ")) {
      return Optional.of("pgBackRest 2.46 can't read a backup that has repo1-block");
    }
    return policy.reading() == BackupPolicy.Reading.YES
            || !options.matches(".* --repo1-type=(?!posix |cifs ).*")
        ? Optional.empty()
        : Optional.of(
            "pgBackRest before 2.55 would download the whole repository each time; upgrade it, or"
                + " run rale-pg backup enable --read yes");
  }

  /** Returns whether pgBackRest has failed to restore a backup because of that backup's files. */
  static boolean showsDamage(OperationException failure) {
    return UNDECODABLE.contains(failure.exitCode()) || ALTERED.contains(failure.exitCode());
  }

  /**
   * Notes the damage that restores on any server have found.
   *
   * @return the catalog with those notes
   */
  Catalog noteFailedRestores(Catalog catalog, ClusterState cluster)
      throws IOException, OperationException {
    List<String> labels =
        RestoredBackups.failed(cluster).stream()
            .filter(label -> isUnjudged(catalog, label))
            .toList();
    for (String label : labels) {
      if (!label.endsWith("F")) {
        // The damaged file may belong to the full backup, so the full backup must be read again.
        new BackupNotes(repository).put(Soundness.fullOf(label), Map.of(Soundness.READ, ""));
      }
      record(label, "a restore has found a file missing or altered");
    }
    return labels.isEmpty() ? catalog : repository.catalog();
  }

  /** Returns whether there is a full backup on which a differential one may be built. */
  boolean hasSoundBase() throws IOException, OperationException {
    Soundness before = new Soundness(repository.catalog());
    checkSizes(before.base().filter(label -> !before.isBroken(label)).stream().toList());
    Soundness after = new Soundness(repository.catalog());
    return after.base().isPresent() && !after.hasBrokenBase();
  }

  /** Checks the full backups that {@link #hasSoundBase} has not checked for this new backup. */
  void checkOthers(Catalog catalog, Catalog.Backup backup) throws IOException, OperationException {
    Soundness soundness = new Soundness(catalog);
    checkSizes(
        soundness
            .fulls()
            .limit(MAX_BACKUPS)
            .filter(label -> !soundness.isBroken(label) && !backup.label().startsWith(label + "_"))
            .toList());
  }

  /** Checks that the files of these full backups are there, with their sizes. */
  private void checkSizes(List<String> labels) throws IOException, OperationException {
    for (String label : labels) {
      Optional<String> damage = Optional.empty();
      try {
        // A second opinion costs little, and a file server may have been out of sorts.
        if (compare(label).isPresent()) {
          damage = compare(label);
        }
      } catch (OperationException e) {
        repository.requireNotCancelled();
        warn.accept("could not check the files of the backup %s: %s".formatted(label, e.text()));
      }
      if (damage.isPresent()) {
        record(label, damage.get());
      }
    }
  }

  private Optional<String> compare(String label) throws IOException, OperationException {
    String path = "backup/" + repository.stanza() + "/" + label;
    StoredFiles files = new StoredFiles();
    Runner.Output listing =
        repository
            .through("sh", "-c", BY_ENTRY, "sh")
            .attempt(
                LISTING_SECONDS,
                "repo-ls",
                List.of(repository.repo(), "--recurse", "--output=json", path),
                files::list);
    if (!listing.last().equals(LISTED)) {
      throw Repository.failure("repo-ls", listing);
    } else if (files.endListing()) {
      List<String> options = List.of(repository.repo(), path + "/" + StoredFiles.MANIFEST);
      Runner.Output manifest =
          repository.attempt(LISTING_SECONDS, "repo-get", options, files::expect);
      if (!manifest.succeeded() && !UNDECODABLE.contains(manifest.code())) {
        throw Repository.failure("repo-get", manifest);
      }
    }
    if (!files.isUnderstood()) {
      throw new OperationException("this release of pgBackRest stores them in an unknown way");
    }
    return files.damage();
  }

  /**
   * Reads a full backup against its checksums, in one process of the lowest priority. It holds no
   * lock meanwhile. Before release 2.55, pgBackRest reads all other backups and the WAL too.
   *
   * @param limitSeconds 0 for no limit
   * @throws OperationException if the backup was found neither sound nor damaged
   */
  void read(String label, long limitSeconds) throws IOException, OperationException {
    int release = repository.release();
    List<String> options = repository.ownLog();
    options.addAll(
        List.of(repository.repo(), "--process-max=1", "--job-retry=1", "--log-level-console=info"));
    if (release >= REPORTS_BRIEFLY) {
      options.addAll(List.of("--verbose", "--output=none"));
    }
    if (release >= READS_ONE_BACKUP) {
      options.add("--set=" + label);
    }
    VerifyLog log = new VerifyLog();
    Runner.Output output =
        repository
            .through("nice", "-n", "39", "ionice", "-t", "-c", "2", "-n", "7")
            .attempt(limitSeconds, "verify", options, log::add);
    repository.requireNotCancelled();
    Catalog catalog = repository.catalog();
    // Earlier backups may have had repo1-block.
    List<String> examined =
        release == MISREADS_BLOCKS
            ? List.of(label)
            : new Soundness(catalog).fulls().limit(MAX_BACKUPS).toList();
    for (Catalog.Backup backup : catalog.backups()) {
      if (examined.contains(backup.label())) {
        Optional<String> damage = log.damage(backup);
        if (damage.isPresent()) {
          record(backup.label(), damage.get());
        } else if (log.isValid(backup.label())) {
          String now = Long.toString(Instant.now().getEpochSecond());
          new BackupNotes(repository).put(backup.label(), Map.of(Soundness.READ, now));
        }
      }
    }
    if (log.isValid(label)) {
      return;
    } else if (isUnjudged(label)) {
      // pgBackRest passes over a backup without a manifest. It gives up altogether if the head of
      // the first segment is unreadable.
      checkSizes(List.of(label));
      for (Catalog.Backup backup : catalog.backups()) {
        if (!output.succeeded() && examined.contains(backup.label())) {
          checkFirstSegment(backup);
        }
      }
    }
    if (isUnjudged(label)) {
      throw output.succeeded()
          ? new OperationException(
              "pgbackrest verify could not read all files", repository.verifyHint())
          : Repository.failure("verify", output);
    }
  }

  private void checkFirstSegment(Catalog.Backup backup) throws IOException, OperationException {
    DataDirectory data = repository.host().data();
    long size = data.control().segmentSize();
    String segment = WalDirectory.segmentAt(backup.end().timeline(), backup.begin(), size);
    Path scratch = Files.createTempDirectory("rale-pg-wal");
    try {
      Path copy = scratch.resolve(segment);
      List<String> options =
          List.of(
              repository.repo(),
              "--no-archive-async",
              "--pg1-path=" + data.path(),
              segment,
              copy.toString());
      Runner.Output output = repository.attempt(LISTING_SECONDS, "archive-get", options, _ -> {});
      if (backup.database().system().equals(data.control().system())
          && (output.succeeded()
              ? Segments.sizeOf(copy).isEmpty()
              : output.lines().stream().anyMatch(UNDECODABLE_SEGMENT.asPredicate()))) {
        record(backup.label(), "its WAL segment " + segment + " is unreadable");
      }
    } finally {
      Disk.delete(scratch);
    }
  }

  private boolean isUnjudged(String label) throws IOException, OperationException {
    return isUnjudged(repository.catalog(), label);
  }

  private static boolean isUnjudged(Catalog catalog, String label) {
    return catalog.ends().containsKey(label) && !new Soundness(catalog).isBroken(label);
  }

  private void record(String label, String damage) throws IOException, OperationException {
    BackupLock.acquire(repository, progress -> {});
    try {
      // The files are also gone if the backup has just expired, or the storage is not mounted.
      if (isUnjudged(label)) {
        warn.accept("the backup %s is damaged in the repository (%s)".formatted(label, damage));
        new BackupNotes(repository)
            .put(label, new Soundness(repository.catalog()).noteOfDamage(damage));
      }
    } finally {
      BackupLock.release(repository);
    }
  }
}
