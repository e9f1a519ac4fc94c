package org.rale.pg.server.configuration;

import static java.util.Comparator.comparingLong;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;

/**
 * A copy of what initdb last made for a {@link ScratchCluster}, because initdb would take most of
 * each trial's time. The copy has about 3 MB. It is kept in memory, so that nothing can damage it
 * or has to remove it. One thread at a time may use it.
 */
final class ScratchTemplate {
  /** All that the result of initdb depends on. */
  record Recipe(
      Path programs, int version, String superuser, String password, long segmentMegabytes) {}

  private @Nullable Recipe recipe;
  private byte[] archive = new byte[0];

  /** Creates the directory from the copy. Returns false if there is none for this recipe. */
  boolean unpack(Recipe wanted, Path directory) throws IOException {
    if (!wanted.equals(recipe)) {
      return false;
    }
    Disk.createPrivate(directory);
    try (ZipInputStream zip = new ZipInputStream(new ByteArrayInputStream(archive))) {
      for (ZipEntry entry; (entry = zip.getNextEntry()) != null; ) {
        Path path = directory.resolve(entry.getName());
        if (entry.isDirectory()) {
          Files.createDirectory(path);
        } else {
          Files.copy(zip, path);
        }
      }
    }
    return true;
  }

  /** Replaces the copy by one of a directory that initdb has just made. */
  void pack(Recipe used, Path directory) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      zip.setLevel(Deflater.BEST_SPEED);
      add(zip, directory, "");
    }
    archive = bytes.toByteArray();
    recipe = used;
  }

  private static void add(ZipOutputStream zip, Path directory, String prefix) throws IOException {
    List<Path> entries = Disk.list(directory);
    if (prefix.equals("base/")) {
      // A trial opens only the database postgres, which has a higher OID than the templates.
      entries =
          List.of(Collections.max(entries, comparingLong(each -> Text.number(Disk.name(each)))));
    }
    for (Path path : entries) {
      String name = prefix + Disk.name(path);
      if (!Files.isDirectory(path)) {
        zip.putNextEntry(new ZipEntry(name));
        Files.copy(path, zip);
      } else {
        zip.putNextEntry(new ZipEntry(name + "/"));
        add(zip, path, name + "/");
      }
    }
  }
}
