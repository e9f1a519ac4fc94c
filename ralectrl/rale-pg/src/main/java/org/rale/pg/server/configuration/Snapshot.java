package org.rale.pg.server.configuration;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;
import org.rale.bytes.MalformedException;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;

/**
 * The configuration files at one moment. They may have any encoding, so their texts are in Latin-1,
 * which preserves every byte.
 *
 * @param system the identifier of the database that they belong to
 * @param unreadable the files that exist, but are too large or not accessible
 */
record Snapshot(String system, Map<Path, File> files, List<Path> unreadable) {
  private static final int VERSION = 1;
  private static final int MAX_FILE_BYTES = 16 << 20;
  private static final int MAX_STORED_BYTES = 128 << 20;

  record File(Part part, String text) {}

  static Snapshot of(DataDirectory data) throws IOException {
    return of(data, ServerConfiguration.ofData(data.path()));
  }

  static Snapshot of(DataDirectory data, ServerConfiguration configuration) throws IOException {
    Map<Path, Part> parts = new TreeMap<>();
    configuration.files().forEach(file -> parts.put(file, Part.SETTINGS));
    accessFiles(data, configuration).forEach(file -> parts.put(file, Part.ACCESS_RULES));
    Map<Path, File> files = new TreeMap<>();
    List<Path> unreadable = new ArrayList<>();
    parts.forEach((path, part) -> {
      try {
        if (Files.isRegularFile(path)) {
          files.put(path, new File(part, read(data, path)));
        }
      } catch (IOException e) {
        unreadable.add(path);
      }
    });
    return new Snapshot(DataDirectory.system(data.path()), files, unreadable);
  }

  /** Returns the paths of pg_hba.conf and pg_ident.conf. */
  static List<Path> accessFiles(DataDirectory data, ServerConfiguration configuration) {
    return List.of(
        configuration.path("hba_file", data.path(), "pg_hba.conf"),
        configuration.path("ident_file", data.path(), "pg_ident.conf"));
  }

  private static String read(DataDirectory data, Path path) throws IOException {
    return path.equals(data.autoConf().file())
        ? data.autoConf().usersLines()
        : new String(read(path, MAX_FILE_BYTES), StandardCharsets.ISO_8859_1);
  }

  private static byte[] read(Path path, int maxBytes) throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      byte[] bytes = in.readNBytes(maxBytes);
      if (in.read() >= 0) {
        throw new IOException(path + " is larger than " + Text.size(maxBytes));
      }
      return bytes;
    }
  }

  /** Returns the texts of one part's files. */
  Map<Path, String> texts(Part part) {
    Map<Path, String> selected = new TreeMap<>();
    files.forEach((path, file) -> {
      if (file.part() == part) {
        selected.put(path, file.text());
      }
    });
    return selected;
  }

  void store(Path file) throws IOException {
    JsonLine json = JsonLine.object().field("version", VERSION).field("system", system);
    json.name("files").open('[');
    files.forEach((path, each) ->
        json.open('{')
            .field("path", path.toString())
            .field("part", each.part().name())
            .field("text", each.text())
            .close('}'));
    Disk.replace(file, json.close(']').end().getBytes(StandardCharsets.UTF_8));
  }

  /** Returns null if the file is missing, damaged or of another version. */
  static @Nullable Snapshot load(Path file) {
    try {
      JsonObject json = JsonObject.parse(read(file, MAX_STORED_BYTES));
      if (json.number("version") != VERSION) {
        return null;
      }
      Map<Path, File> files = new TreeMap<>();
      for (Object element : json.list("files")) {
        JsonObject each = JsonObject.of(element);
        files.put(
            Path.of(each.text("path")),
            new File(Part.valueOf(each.text("part")), each.text("text")));
      }
      return new Snapshot(json.text("system"), files, List.of());
    } catch (IOException | MalformedException | IllegalArgumentException e) {
      return null;
    }
  }
}
