package org.rale.pg.rejoin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OidRange;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.session.Source;

/**
 * The names of the files of a server's tables and indexes.
 *
 * @param directories the names in each directory, by its path below the data directory. The
 *     directory of a tablespace is included, without names
 */
record RelationFiles(Map<String, List<String>> directories) {
  /**
   * The forks that decide a relation's contents, unless it is temporary. PostgreSQL reads this
   * expression too.
   */
  private static final String NAME = "([0-9]{1,10})(_init)?([.][0-9]+)?";

  private static final Pattern FILE = Pattern.compile(NAME);
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,10}");
  private static final Pattern DIRECTORY =
      Pattern.compile("global|(base|pg_tblspc/[0-9]{1,10}/PG_[0-9]+_[0-9]+)(/[0-9]{1,10})?");

  private static final String LISTING =
      """
      (with spaces(path) as (
          select 'base' union all
          select concat_ws('/', 'pg_tblspc', t, v) from pg_ls_dir('pg_tblspc', true, false) t,
              pg_ls_dir('pg_tblspc/' || t, true, false) v
            where t ~ '^[0-9]+$' and v ~ '^PG_%s_[0-9]+$'),
        databases(path) as (
          select 'global' union all
          select path || '/' || d from spaces, pg_ls_dir(path, true, false) d where d ~ '^[0-9]+$')
        select string_agg(line, ',') from (
          select path from spaces union all
          select concat_ws(' ', path,
              (select string_agg(f, ' ') from pg_ls_dir(path, true, false) f
                where f ~ '^%s$'))
            from databases) lines(line))
      """;

  /**
   * One file.
   *
   * @param parents the OIDs of its database and its tablespace, as far as its path has them
   * @param number the file number, which all forks and segments of a relation share
   */
  record File(String directory, List<Long> parents, String name, long number) {
    /** Returns whether it marks its relation as unlogged, so that recovery empties the relation. */
    boolean isInitFork() {
      return name.contains("_init");
    }

    Stream<Long> oids() {
      return Stream.concat(parents.stream(), Stream.of(number));
    }

    boolean isIn(OidRange range) {
      return oids().anyMatch(range::contains);
    }

    Path in(DataDirectory data) {
      return data.file(directory).resolve(name);
    }

    /** A dropped relation keeps an empty file until the next checkpoint. Replay would reuse it. */
    boolean hasEffect(DataDirectory data) throws IOException {
      try {
        return isInitFork() || Files.size(in(data)) > 0;
      } catch (NoSuchFileException e) {
        return false;
      }
    }
  }

  /** Returns the paths of the tablespaces below the data directory. */
  private static List<String> spaces(DataDirectory data) throws IOException {
    List<String> spaces = new ArrayList<>(List.of("base"));
    for (Path link : numbered(data.file("pg_tblspc"))) {
      for (Path entry : Disk.list(link)) {
        if (DataLayout.isTablespace(entry, data.version())) {
          spaces.add(data.path().relativize(entry).toString());
        }
      }
    }
    return spaces;
  }

  /** Returns the OIDs of the databases that have a directory, even if a replay has emptied it. */
  static Set<Long> databaseDirectories(DataDirectory data) throws IOException {
    Set<Long> oids = new HashSet<>();
    for (String space : spaces(data)) {
      numbered(data.file(space)).forEach(database -> oids.add(Long.valueOf(Disk.name(database))));
    }
    return oids;
  }

  static RelationFiles of(DataDirectory data) throws IOException {
    Map<String, List<String>> directories = new TreeMap<>();
    directories.put("global", names(data.file("global")));
    for (String space : spaces(data)) {
      directories.put(space, List.of());
      for (Path database : numbered(data.file(space))) {
        directories.put(space + "/" + Disk.name(database), names(database));
      }
    }
    return new RelationFiles(directories);
  }

  /**
   * @param version the server's major version
   */
  static RelationFiles of(Source source, long version) throws IOException, OperationException {
    Map<String, List<String>> directories = new TreeMap<>();
    for (String line : source.value(LISTING.formatted(version, NAME)).split(",")) {
      List<String> words = Arrays.asList(line.split(" "));
      if (words.isEmpty() || !DIRECTORY.matcher(words.getFirst()).matches()) {
        throw source.unexpected();
      }
      directories.put(words.getFirst(), words.subList(1, words.size()));
    }
    return new RelationFiles(directories);
  }

  /** Returns the files in a directory; none if there is no such directory. */
  List<File> in(String directory) {
    List<Long> parents = oidsIn(directory);
    List<File> files = new ArrayList<>();
    for (String name : directories.getOrDefault(directory, List.of())) {
      Matcher parts = FILE.matcher(name);
      if (parts.matches()) {
        files.add(new File(directory, parents, name, Long.parseLong(parts.group(1))));
      }
    }
    return files;
  }

  /** Returns the OIDs of the databases that have files. */
  Set<Long> databases() {
    return directories.keySet().stream()
        .filter(path -> !path.equals("global") && !in(path).isEmpty())
        .map(path -> Long.valueOf(Disk.name(Path.of(path))))
        .collect(Collectors.toSet());
  }

  /** Returns the OIDs of the tablespaces. */
  List<Long> tablespaces() {
    return directories.keySet().stream()
        .filter(path -> DataLayout.isTablespace(Path.of(path)))
        .flatMap(path -> oidsIn(path).stream())
        .toList();
  }

  private static List<Long> oidsIn(String directory) {
    return Stream.of(directory.split("/"))
        .filter(NUMBER.asMatchPredicate())
        .map(Long::valueOf)
        .toList();
  }

  private static List<Path> numbered(Path directory) throws IOException {
    return Disk.list(directory).stream()
        .filter(entry -> NUMBER.matcher(Disk.name(entry)).matches() && Files.isDirectory(entry))
        .toList();
  }

  private static List<String> names(Path directory) throws IOException {
    return Disk.list(directory).stream().map(Disk::name).toList();
  }
}
