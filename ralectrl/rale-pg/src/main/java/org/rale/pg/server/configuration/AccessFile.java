package org.rale.pg.server.configuration;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A pg_hba.conf or pg_ident.conf, with the files that it includes and its lists of names in place.
 * PostgreSQL's views won't do, since version 14 has none for the maps.
 *
 * @param paths the files and directories that it consists of
 */
public record AccessFile(Set<Path> paths, List<String> lines) {
  private static final int MAX_BYTES = 16 << 20;
  private static final int MAX_FILES = 1000;

  /** PostgreSQL has the same limit. */
  private static final int MAX_DEPTH = 10;

  /** A reference to a list of names, or text in which an at sign is none. */
  private static final Pattern LIST =
      Pattern.compile("\"[^\"]*+\"|#.*|(?<=^|[\\s,])@((?:\"[^\"]*+\"|[^\\s,\"#])++)");

  public static AccessFile read(Path file) throws IOException {
    Reader reader = new Reader();
    try {
      List<String> lines = reader.lines(file, 0);
      return new AccessFile(reader.paths, lines);
    } catch (InvalidPathException e) {
      throw new IOException(file + " names a file that cannot exist", e);
    }
  }

  private static final class Reader {
    private final Set<Path> paths = new LinkedHashSet<>();
    private int filesLeft = MAX_FILES;
    private int bytesLeft = MAX_BYTES;

    private List<String> lines(Path file, int depth) throws IOException {
      List<String> lines = new ArrayList<>();
      for (String line : SharedBlock.rules(text(file, depth))) {
        List<String> fields = AccessRule.fields(line);
        if (fields.size() == 2 && fields.getFirst().matches("include(_if_exists|_dir)?")) {
          for (Path included : included(fields.getFirst(), named(file, fields.get(1)))) {
            lines.addAll(lines(included, depth + 1));
          }
        } else {
          lines.add(withLists(line, file, depth));
        }
      }
      return lines;
    }

    private List<Path> included(String directive, Path named) throws IOException {
      paths.add(named);
      if (!directive.equals("include_dir")) {
        return directive.equals("include") || Files.exists(named) ? List.of(named) : List.of();
      }
      try (Stream<Path> all = Files.list(named)) {
        return all.filter(each -> String.valueOf(each.getFileName()).matches("[^.].*\\.conf"))
            .filter(Files::isRegularFile)
            .sorted()
            .toList();
      }
    }

    private String withLists(String line, Path file, int depth) throws IOException {
      StringBuilder result = new StringBuilder();
      Matcher found = LIST.matcher(line);
      while (found.find()) {
        String text = found.group(1) == null ? found.group() : names(file, found.group(1), depth);
        found.appendReplacement(result, Matcher.quoteReplacement(text));
      }
      return found.appendTail(result).toString();
    }

    private String names(Path file, String reference, int depth) throws IOException {
      Path list = named(file, reference);
      List<String> names = new ArrayList<>();
      for (String line : SharedBlock.rules(text(list, depth + 1))) {
        names.addAll(AccessRule.fields(withLists(line, list, depth + 1)));
      }
      return names.isEmpty() ? "\"\"" : String.join(",", names);
    }

    private static Path named(Path file, String name) {
      return file.resolveSibling(name.replace("\"", "")).normalize();
    }

    private String text(Path file, int depth) throws IOException {
      paths.add(file);
      if (depth > MAX_DEPTH || --filesLeft < 0 || !Files.isRegularFile(file)) {
        throw new IOException(file + " is no file, or one too many");
      }
      try (InputStream in = Files.newInputStream(file)) {
        byte[] bytes = in.readNBytes(bytesLeft);
        bytesLeft -= bytes.length;
        if (in.read() >= 0) {
          throw new IOException(file + " is too large");
        }
        return new String(bytes, StandardCharsets.UTF_8);
      }
    }
  }
}
