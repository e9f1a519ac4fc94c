package org.rale.pg.server.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Edits postgresql.auto.conf directly, because ALTER SYSTEM needs a running server. */
public final class AutoConf {
  private final Path file;

  public AutoConf(Path dataDirectory) {
    this.file = dataDirectory.resolve("postgresql.auto.conf");
  }

  /** Returns the value that the file gives a setting; null if it has none. */
  public @Nullable String get(String name) {
    String value = null;
    for (Matcher line = assignments(name).matcher(Disk.read(file)); line.find(); ) {
      value = line.group(1).strip();
      int end = value.lastIndexOf('\'');
      if (value.startsWith("'") && end > 0) {
        value = value.substring(1, end).replace("''", "'").replace("\\\\", "\\");
      }
    }
    return value;
  }

  /** Sets a value atomically and durably. Nothing is written if the file has it already. */
  public synchronized void set(String name, String value) throws IOException {
    if (value.equals(get(name))) {
      return;
    }
    String line = name + " = '" + value.replace("\\", "\\\\").replace("'", "''") + "'\n";
    String added = new String(line.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    String rest = assignments(name).matcher(read()).replaceAll("");
    write(rest + (rest.isEmpty() || rest.endsWith("\n") ? "" : "\n") + added);
  }

  /** Replaces a text wherever it occurs. */
  public synchronized void replaceAll(String text, String replacement) throws IOException {
    write(read().replace(text, replacement));
  }

  /** The file may have any encoding, and Latin-1 preserves every byte. */
  private String read() throws IOException {
    return Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
  }

  private void write(String text) throws IOException {
    Disk.replace(file, text.getBytes(StandardCharsets.ISO_8859_1));
  }

  private static Pattern assignments(String name) {
    return Pattern.compile("(?dim)^[ \\t]*" + name + "(?=[ \\t='])[ \\t]*=?(.*)\\n?");
  }
}
