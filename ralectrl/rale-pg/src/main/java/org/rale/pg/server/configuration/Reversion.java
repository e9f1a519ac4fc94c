package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.settings.AtomicFile;

/**
 * Undoes the edits that keep a configuration from working, and no others. Each file that it changes
 * is saved durably first.
 */
final class Reversion {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

  /** A start is waiting. This is enough to find two faulty edits among a hundred. */
  private static final int MAX_CHECKS = 32;

  /** Decides whether the files work as they are at the moment. */
  interface Check {
    boolean passes() throws IOException, OperationException;
  }

  private final DataDirectory data;
  private final Snapshot edited;
  private final Part part;
  private final Check check;
  private final Path saved;

  /** The texts that the files have in place of the edited ones. */
  private final Map<Path, String> replaced = new HashMap<>();

  private Snapshot written;
  private int checks;

  /** The user's lines of postgresql.auto.conf, unless ALTER SYSTEM has changed them since. */
  private String alterations;

  Reversion(DataDirectory data, Snapshot edited, Part part, Check check) {
    this.data = data;
    this.edited = edited;
    this.part = part;
    this.check = check;
    this.saved = rejected(data).resolve(TIME.format(Instant.now()));
    this.written = edited;
    this.alterations = edited.texts(Part.SETTINGS).getOrDefault(data.autoConf().file(), "");
  }

  /** Returns the directory that has the saved files of each reversion in a subdirectory. */
  static Path rejected(DataDirectory data) {
    return data.beside(Sibling.REJECTED);
  }

  /** Returns the directory of the saved files. */
  Path saved() {
    return saved;
  }

  /**
   * Returns the edits that it has undone. If the earlier files fail too, there are none, and the
   * files are as they were.
   *
   * @throws OperationException if a check could not be made, or the administrator is at work
   */
  List<String> run(Snapshot earlier) throws IOException, OperationException {
    Edits edits = new Edits(part, earlier.texts(part), edited.texts(part), lostSince(earlier));
    List<String> undone = new ArrayList<>(edits.names());
    if (!undone.isEmpty() && !works(edits, undone)) {
      undone.clear();
    }
    if (undone.size() > 1) {
      redoHalves(edits, List.copyOf(undone), undone);
      // An edit may depend on a later one, as ssl does on ssl_cert_file.
      if (undone.size() > 1) {
        List<String> rest = List.copyOf(undone);
        for (int index = rest.size() - 1; index >= 0 && undone.size() > 1; index--) {
          redo(edits, List.of(rest.get(index)), undone);
        }
      }
    }
    write(edits.without(undone));
    if (replaced.isEmpty()) {
      Disk.delete(saved);
    }
    return undone;
  }

  private Set<Path> lostSince(Snapshot earlier) {
    Set<Path> lost = new TreeSet<>(earlier.texts(part).keySet());
    lost.removeIf(Files::exists);
    for (Path file : edited.unreadable()) {
      Snapshot.File known = earlier.files().get(file);
      if (part == (known == null ? Part.SETTINGS : known.part())) {
        lost.add(file);
      }
    }
    return lost;
  }

  /** Takes those edits of a group that work out of {@code undone}. The whole group does not. */
  private void redoHalves(Edits edits, List<String> group, List<String> undone)
      throws IOException, OperationException {
    int middle = group.size() / 2;
    for (List<String> half :
        List.of(group.subList(0, middle), group.subList(middle, group.size()))) {
      if (!redo(edits, half, undone) && half.size() > 1) {
        redoHalves(edits, half, undone);
      }
    }
  }

  private boolean redo(Edits edits, List<String> group, List<String> undone)
      throws IOException, OperationException {
    List<String> rest = undone.stream().filter(name -> !group.contains(name)).toList();
    return !rest.isEmpty() && checks < MAX_CHECKS && works(edits, rest) && undone.removeAll(group);
  }

  private boolean works(Edits edits, List<String> undone) throws IOException, OperationException {
    checks++;
    write(edits.without(undone));
    try {
      return check.passes();
    } catch (IOException | OperationException e) {
      // Nothing shows that these edits are at fault, so the next start must not lack them.
      write(Map.of());
      Disk.delete(saved);
      throw e;
    }
  }

  private void write(Map<Path, String> texts) throws IOException, OperationException {
    if (!Snapshot.of(data).equals(written)) {
      throw editedMeanwhile();
    }
    Map<Path, String> wanted = new HashMap<>(texts);
    wanted.entrySet().removeAll(edited.texts(part).entrySet());
    for (Path file : Set.copyOf(replaced.keySet())) {
      if (!wanted.containsKey(file)) {
        putBack(file);
        replaced.remove(file);
      }
    }
    for (Map.Entry<Path, String> file : wanted.entrySet()) {
      if (!replaced.containsKey(file.getKey())) {
        save(file.getKey());
      }
      if (!file.getValue().equals(replaced.put(file.getKey(), file.getValue()))) {
        write(file.getKey(), file.getValue());
      }
    }
    written = Snapshot.of(data);
  }

  private static OperationException editedMeanwhile() {
    return new OperationException("the files were edited in the meantime");
  }

  private void write(Path file, String text) throws IOException, OperationException {
    if (file.equals(data.autoConf().file())) {
      alterations =
          data.autoConf()
              .replaceUsersLines(alterations, text)
              .orElseThrow(Reversion::editedMeanwhile);
    } else {
      AtomicFile.createDirectories(Disk.parent(file));
      Disk.replace(Disk.real(file), text.getBytes(StandardCharsets.ISO_8859_1));
    }
  }

  /** Reverses {@link #save} and any writes since. */
  private void putBack(Path file) throws IOException, OperationException {
    Snapshot.File original = edited.files().get(file);
    if (original != null) {
      write(file, original.text());
      Files.deleteIfExists(copyOf(file));
    } else if (Files.exists(copyOf(file))) {
      Files.move(copyOf(file), file, StandardCopyOption.REPLACE_EXISTING);
      Disk.sync(Disk.parent(file));
    } else {
      Disk.unmark(file);
    }
  }

  private Path copyOf(Path file) {
    Path base = file.startsWith(data.path()) ? data.path() : Path.of("/");
    return saved.resolve(base.relativize(file));
  }

  private void save(Path file) throws IOException {
    Path copy = copyOf(file);
    Disk.createPrivate(rejected(data));
    Files.createDirectories(Disk.parent(copy));
    if (Files.isReadable(file)) {
      Files.copy(file, copy);
      Disk.sync(copy);
    } else if (Files.exists(file)) {
      Files.move(file, copy);
    }
    for (Path entry = copy; entry.startsWith(rejected(data)); entry = Disk.parent(entry)) {
      Disk.sync(Disk.parent(entry));
    }
  }
}
