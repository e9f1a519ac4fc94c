package org.rale.settings;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Differs from an earlier stamp of the same path if the file was written, replaced or removed, or a
 * symbolic link in its path was retargeted.
 *
 * @param attributes empty if the file can't be reached
 */
public record FileStamp(Map<String, Object> attributes) {
  public static List<FileStamp> of(List<Path> files) {
    return files.stream().map(FileStamp::ofFile).toList();
  }

  private static FileStamp ofFile(Path file) {
    try {
      return new FileStamp(Files.readAttributes(file, "unix:dev,ino,size,ctime"));
    } catch (IOException _) {
      return new FileStamp(Map.of());
    }
  }
}
