package org.rale.pg.managers;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.rale.owner.Root;
import org.rale.settings.EditorText;

/** Reads the files of other programs. What can't be read counts as empty. */
final class ForeignFiles {
  private static final int MAX_BYTES = 1 << 20;

  private ForeignFiles() {}

  /** Returns the text without lines that are comments. */
  static String text(Path file) {
    if (!Files.isRegularFile(file)) {
      return "";
    }
    return EditorText.withoutMarks(EditorText.normalized(head(file, MAX_BYTES)))
        .replace("\0", "")
        .replaceAll("(?m)^[ \\t]*[#;].*", "");
  }

  static boolean isShellScript(Path file) {
    return Files.isRegularFile(file) && head(file, 64).matches("(?s)#![^\\n]*sh\\s.*");
  }

  private static String head(Path file, int bytes) {
    try (InputStream in = Root.read(file)) {
      return new String(in.readNBytes(bytes), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "";
    }
  }

  /** Returns the entries of a directory that match a glob, ordered by name. */
  static List<Path> list(Path directory, String glob) {
    List<Path> entries = new ArrayList<>();
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory, glob)) {
      stream.forEach(entries::add);
    } catch (IOException | DirectoryIteratorException | PatternSyntaxException e) {
      return List.of();
    }
    Collections.sort(entries);
    return entries;
  }

  /** Returns the values, without their quotes, that follow a regular expression. */
  static List<String> valuesAfter(String text, String before) {
    return Pattern.compile("(?m)" + before + "(\"[^\"\\n]*\"|'[^'\\n]*'|[^\\s,}#]+)")
        .matcher(text)
        .results()
        .map(found -> unquoted(found.group(1)))
        .toList();
  }

  /** Like {@link Path#resolve}, but a name that the locale can't encode leads to no file. */
  static Path resolve(Path directory, String name) {
    try {
      return directory.resolve(name);
    } catch (InvalidPathException e) {
      return Path.of("/dev/null/invalid");
    }
  }

  static String unquoted(String word) {
    return word.replaceAll("[\"']", "");
  }

  static boolean isSame(Path one, Path other) {
    try {
      return one.normalize().equals(other.normalize()) || Files.isSameFile(one, other);
    } catch (IOException e) {
      return false;
    }
  }
}
