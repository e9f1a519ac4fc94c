package org.rale.pg.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Text;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.session.Tools;

/**
 * The backups and the WAL of all repositories that can be read. Like pgBackRest, a restore takes
 * each from wherever it is.
 */
public final class Stanza implements ArchivedWal.Reader {
  /** How many repositories to try if pgBackRest does not list them. */
  private static final int GUESSED = 4;

  private final Map<Repository, Catalog> catalogs = new LinkedHashMap<>();
  private final Map<Catalog.Backup, Repository> holders = new LinkedHashMap<>();

  /** The times by which the backups of all repositories are sorted. */
  private final Map<Catalog.Backup, Instant> order = new HashMap<>();

  private final List<Catalog.Database> databases = new ArrayList<>();

  /**
   * @throws OperationException if no repository can be read
   */
  public Stanza(Tools tools, BackupPolicy policy, Consumer<String> warn)
      throws IOException, OperationException {
    List<Repository> all = List.of(Repository.of(tools, policy));
    List<String> faults = new ArrayList<>();
    try {
      all = policy.location() == BackupPolicy.Location.DIRECTORY ? all : all.getFirst().all();
    } catch (OperationException e) {
      faults.add(e.text());
      // A repository that hangs must not hide the others.
      all = LongStream.rangeClosed(1, GUESSED).mapToObj(all.getFirst()::numbered).toList();
    }
    for (Repository each : all) {
      try {
        add(each, each.catalog());
      } catch (OperationException e) {
        faults.add(all.size() == 1 ? e.text() : each.name() + ": " + e.text());
      }
    }
    if (catalogs.isEmpty()) {
      throw new OperationException(faults.getFirst());
    }
    faults.forEach(warn);
    databases.sort(Comparator.comparingLong(each -> Text.number(each.version())));
  }

  /** Each repository has its own numbers for the databases. Those of the first are used. */
  private void add(Repository repository, Catalog catalog) {
    catalogs.put(repository, catalog);
    for (Catalog.Database each : catalog.databases()) {
      if (catalogs.size() == 1 || find(each, databases).isEmpty()) {
        databases.add(each);
      }
    }
    List<Catalog.Backup> backups =
        catalog.backups().stream()
            .map(each -> each.of(find(each.database(), databases).orElseThrow()))
            .toList();
    backups.forEach(each -> holders.putIfAbsent(each, repository));
    // Whatever the clock said, no backup has ended after its successor.
    Instant ended = Instant.MAX;
    for (int index = backups.size() - 1; index >= 0; index--) {
      ended = Collections.min(List.of(ended, backups.get(index).ended()));
      order.putIfAbsent(backups.get(index), ended);
    }
  }

  private static Optional<Catalog.Database> find(
      Catalog.Database wanted, List<Catalog.Database> among) {
    return among.contains(wanted)
        ? Optional.of(wanted)
        : among.stream()
            .filter(each ->
                each.system().equals(wanted.system()) && each.version().equals(wanted.version()))
            .reduce((earlier, later) -> later);
  }

  public Catalog catalog() {
    List<Catalog.Backup> backups =
        holders.keySet().stream()
            .sorted(Comparator.comparing(each -> order.getOrDefault(each, each.ended())))
            .toList();
    NavigableMap<String, Instant> ends = new TreeMap<>();
    catalogs.values().forEach(each -> ends.putAll(each.ends()));
    Map<String, Map<String, String>> annotations = new TreeMap<>();
    catalogs.values().forEach(each -> annotations.putAll(each.annotations()));
    return new Catalog(databases, backups, ends, annotations);
  }

  Repository holding(Catalog.Backup backup) {
    return Objects.requireNonNull(holders.get(backup));
  }

  /**
   * Returns the options for archive-get. Each call would wait again for a repository that is
   * unreachable.
   */
  List<String> fetchOptions() {
    return catalogs.size() == 1
        ? List.of("--no-archive-async", first().repo())
        : List.of("--no-archive-async");
  }

  Repository first() {
    return catalogs.keySet().iterator().next();
  }

  @Override
  public void listArchive(Catalog.Database database, Consumer<String> paths)
      throws IOException, OperationException {
    for (Map.Entry<Repository, Catalog> each : catalogs.entrySet()) {
      Optional<Catalog.Database> own = find(database, each.getValue().databases());
      if (own.isPresent()) {
        each.getKey().listArchive(own.get(), paths);
      }
    }
  }

  @Override
  public long segmentSize(Catalog.Database database, List<String> segments)
      throws IOException, OperationException {
    return first().segmentSize(database, segments);
  }

  @Override
  public String readArchived(Catalog.Database database, String path)
      throws IOException, OperationException {
    List<String> faults = new ArrayList<>();
    for (Map.Entry<Repository, Catalog> each : catalogs.entrySet()) {
      Optional<Catalog.Database> own = find(database, each.getValue().databases());
      try {
        if (own.isPresent()) {
          return each.getKey().readArchived(own.get(), path);
        }
      } catch (OperationException e) {
        faults.add(e.text());
      }
    }
    throw new OperationException(String.join("; ", faults));
  }
}
