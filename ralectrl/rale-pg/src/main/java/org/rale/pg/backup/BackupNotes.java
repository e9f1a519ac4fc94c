package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;

/**
 * Stores what the agent knows about a backup; see {@link Soundness}. A note is an annotation of
 * pgBackRest, so that it lasts as long as the backup, whatever becomes of the servers and the
 * store. Where none can be written, as before release 2.41, it goes into a file of this server.
 */
record BackupNotes(Repository repository) {
  private static final String FILE = "rale-pg.backup-notes";

  /** Adds a note to a backup, unless that has expired meanwhile. */
  void put(String label, Map<String, String> notes) throws IOException, OperationException {
    BackupLock.acquire(repository, progress -> {});
    try {
      List<String> options = repository.ownFiles();
      options.addAll(List.of(repository.repo(), "--set=" + label));
      notes.forEach((name, value) -> options.add("--annotation=" + name + "=" + value));
      if (!repository
          .attempt(Repository.QUERY_SECONDS, "annotate", options, line -> {})
          .succeeded()) {
        repository.requireNotCancelled();
        putLocally(label, notes);
      }
    } finally {
      BackupLock.release(repository);
    }
  }

  private void putLocally(String label, Map<String, String> notes)
      throws IOException, OperationException {
    Map<String, Map<String, String>> all = local();
    all.computeIfAbsent(label, absent -> new TreeMap<>()).putAll(notes);
    all.keySet().retainAll(repository.catalog().ends().keySet());
    List<String> lines = new ArrayList<>(List.of(header()));
    all.forEach((backup, own) ->
        own.forEach((name, value) -> lines.add(backup + " " + name + " " + value)));
    Disk.replace(file(), String.join("\n", lines) + "\n");
  }

  /** Returns the catalog with the notes of this server's file among its annotations. */
  Catalog addTo(Catalog catalog) {
    Map<String, Map<String, String>> all = local();
    all.keySet().retainAll(catalog.ends().keySet());
    catalog
        .annotations()
        .forEach((label, own) -> all.computeIfAbsent(label, absent -> new TreeMap<>()).putAll(own));
    return new Catalog(catalog.databases(), catalog.backups(), catalog.ends(), all);
  }

  private Map<String, Map<String, String>> local() {
    Map<String, Map<String, String>> all = new TreeMap<>();
    List<String> lines = Disk.read(file()).lines().toList();
    if (!lines.isEmpty() && lines.getFirst().equals(header())) {
      for (String line : lines.subList(1, lines.size())) {
        String[] words = line.split(" ", 3);
        if (words.length == 3) {
          all.computeIfAbsent(words[0], absent -> new TreeMap<>()).put(words[1], words[2]);
        }
      }
    }
    return all;
  }

  /** The file is about one stanza of one repository. */
  private String header() {
    return "version=1 " + repository.identity();
  }

  private Path file() {
    return repository.host().data().file(FILE);
  }
}
