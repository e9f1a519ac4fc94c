package org.rale.pg.host;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.zip.CRC32;

/** The files below a directory at one moment, by their absolute paths. */
public record DiskImage(NavigableMap<String, Node> nodes) {
  sealed interface Node {}

  record Directory(Set<PosixFilePermission> permissions) implements Node {}

  record Link(Path target) implements Node {}

  record Content(byte[] bytes, int checksum) implements Node {
    static Content of(byte[] bytes) {
      CRC32 crc = new CRC32();
      crc.update(bytes);
      return new Content(bytes, (int) crc.getValue());
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Content content && Arrays.equals(bytes, content.bytes);
    }

    @Override
    public int hashCode() {
      return checksum;
    }
  }

  /** Takes and loads images, which share the contents of equal files. */
  public static final class Store {
    /** A second write this soon may leave the modification time as it is. */
    private static final long RESOLUTION_MS = 50;

    private record Stamp(Object inode, FileTime modified, long size) {}

    private record Version(Stamp stamp, WeakReference<Content> content) {}

    // Only images keep contents alive. A thorough test writes more of them than fit into the heap.
    private final Map<Path, Version> lastRead = new HashMap<>();
    private final Map<Content, WeakReference<Content>> contents = new WeakHashMap<>();

    /** The image is empty if the path does not exist. */
    public DiskImage take(Path root) throws IOException {
      NavigableMap<String, Node> nodes = new TreeMap<>();
      if (Disk.exists(root)) {
        add(root, nodes);
      }
      return new DiskImage(nodes);
    }

    private void add(Path path, Map<String, Node> nodes) throws IOException {
      PosixFileAttributes file =
          Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
      if (file.isDirectory()) {
        nodes.put(path.toString(), new Directory(file.permissions()));
        for (Path entry : Disk.list(path)) {
          add(entry, nodes);
        }
      } else {
        nodes.put(
            path.toString(),
            file.isSymbolicLink() ? new Link(Files.readSymbolicLink(path)) : read(path, file));
      }
    }

    private Content read(Path path, PosixFileAttributes file) throws IOException {
      Stamp stamp = new Stamp(file.fileKey(), file.lastModifiedTime(), file.size());
      // By path: pgBackRest gives many files the same time, and a file system may reuse their
      // inodes.
      Version last = lastRead.get(path);
      Content content = last != null && last.stamp().equals(stamp) ? last.content().get() : null;
      if (content == null) {
        Content read = Content.of(Files.readAllBytes(path));
        content =
            Objects.requireNonNullElse(
                contents.computeIfAbsent(read, WeakReference::new).get(), read);
        if (System.currentTimeMillis() - stamp.modified().toMillis() > RESOLUTION_MS) {
          lastRead.put(path, new Version(stamp, new WeakReference<>(content)));
        }
      }
      return content;
    }

    /** Makes the files equal to an image, and writes only those that differ. */
    public void load(DiskImage image) throws IOException {
      NavigableMap<String, Node> present = take(Path.of(image.nodes.firstKey())).nodes;
      for (Map.Entry<String, Node> each : present.entrySet()) {
        if (each.getValue() instanceof Directory) {
          Disk.createPrivate(Path.of(each.getKey()));
        }
      }
      for (Map.Entry<String, Node> each : present.descendingMap().entrySet()) {
        Node wanted = image.nodes.get(each.getKey());
        if (!each.getValue().equals(wanted)
            && !(each.getValue() instanceof Directory && wanted instanceof Directory)) {
          Files.delete(Path.of(each.getKey()));
        }
      }
      for (Map.Entry<String, Node> each : image.nodes.entrySet()) {
        if (!each.getValue().equals(present.get(each.getKey()))) {
          create(Path.of(each.getKey()), each.getValue());
        }
      }
      for (Map.Entry<String, Node> each : image.nodes.entrySet()) {
        if (each.getValue() instanceof Directory directory) {
          Files.setPosixFilePermissions(Path.of(each.getKey()), directory.permissions());
          // A recent time would tell the agent that a tablespace has been created or dropped.
          Files.setLastModifiedTime(Path.of(each.getKey()), FileTime.fromMillis(0));
        }
      }
    }

    private static void create(Path path, Node node) throws IOException {
      if (node instanceof Content content) {
        Files.write(path, content.bytes());
      } else if (node instanceof Link link) {
        Files.createSymbolicLink(path, link.target());
      } else {
        Files.createDirectories(path);
      }
    }
  }

  /** Returns a value that is equal for equal trees, wherever they lie. */
  public Object contents() {
    Map<String, Node> relative = new HashMap<>();
    nodes.forEach((path, node) -> relative.put(path.substring(nodes.firstKey().length()), node));
    return relative;
  }

  DiskImage copy() {
    return new DiskImage(new TreeMap<>(nodes));
  }

  /** Puts another image in the place of a path, unless the parent of that is missing. */
  void replace(Path path, DiskImage part) {
    if (nodes.containsKey(path.getParent().toString())) {
      nodes.remove(path.toString());
      nodes.subMap(path + "/", path + "/" + Character.MAX_VALUE).clear();
      part.nodes.forEach(
          (name, node) -> nodes.put(path + name.substring(part.nodes.firstKey().length()), node));
    }
  }

  static DiskImage ofEmptyFile() {
    return new DiskImage(new TreeMap<>(Map.of("", Content.of(new byte[0]))));
  }
}
