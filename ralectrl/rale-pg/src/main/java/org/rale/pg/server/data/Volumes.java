package org.rale.pg.server.data;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemLoopException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rale.pg.host.DataLayout;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.server.session.Tools;

/**
 * The file systems on which a database lies. A link or a mount can put any part of it on another
 * one, not only a tablespace or pg_wal.
 */
public final class Volumes {
  private Volumes() {}

  /** Makes a database durable that another program has written. */
  public static void flush(Tools tools, Path directory) throws IOException, OperationException {
    List<String> command = new ArrayList<>(List.of("sync", "-f"));
    of(directory).forEach(path -> command.add(path.toString()));
    tools.require(command);
  }

  /** Returns one path on each of them. */
  private static List<Path> of(Path directory) throws IOException {
    Map<Object, Path> byDevice = new LinkedHashMap<>();
    Files.walkFileTree(
        directory,
        Set.of(FileVisitOption.FOLLOW_LINKS),
        Integer.MAX_VALUE,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path path, BasicFileAttributes attributes)
              throws IOException {
            byDevice.putIfAbsent(Files.getAttribute(path, "unix:dev"), path);
            return isForeign(directory.relativize(path))
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path path, BasicFileAttributes attributes)
              throws IOException {
            if (attributes.isRegularFile()
                && Files.isSymbolicLink(path)
                && Files.isReadable(path)) {
              byDevice.putIfAbsent(Files.getAttribute(path, "unix:dev"), path);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path path, IOException e) throws IOException {
            // PostgreSQL could not use any of these either. One example is lost+found.
            if (e instanceof AccessDeniedException
                || e instanceof FileSystemLoopException
                || e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw e;
          }
        });
    for (Path location : mappedTablespaces(directory)) {
      byDevice.putIfAbsent(Files.getAttribute(location, "unix:dev"), location);
    }
    return List.copyOf(byDevice.values());
  }

  /** A backup in tar format has no links. PostgreSQL makes them from this file when it starts. */
  private static List<Path> mappedTablespaces(Path directory) {
    return Disk.read(directory.resolve("tablespace_map"))
        .lines()
        .filter(line -> line.matches("[0-9]+ /[^\\x00]*"))
        .map(line -> Path.of(line.split(" ", 2)[1].replace("\\\\", "\\")))
        .filter(Files::isDirectory)
        .toList();
  }

  /** A link of the user's may lead to a tree of any size, such as that of the backups. */
  private static boolean isForeign(Path relative) {
    String top = Disk.name(relative.getName(0));
    return (top.equals("pg_tblspc") && relative.getNameCount() == 3)
        ? !DataLayout.isTablespace(relative)
        : !top.matches("|base|global|pg_.*");
  }
}
