package org.rale.pg.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.owner.Root;

/**
 * DATA.programs, in which {@code rale-pg upgrade} records the programs of each major version,
 * because the agent can't edit rale-pg.conf. It applies until bin_directory is changed there.
 */
public final class ProgramsFile {
  private static final int MAX_BYTES = 64 << 10;
  private static final Pattern ENTRY = Pattern.compile("(?m)^([0-9]+) (/[\\w./+@:,-]*)$");

  private final Settings settings;

  public ProgramsFile(Settings settings) {
    this.settings = settings;
  }

  public Path path() {
    return Sibling.PROGRAMS.of(settings.dataDirectory());
  }

  /** Returns the programs for the version of the data or, without data, the latest ones. */
  Path choose() {
    Path chosen = settings.binDirectory();
    for (Matcher entry = ENTRY.matcher(text()); entry.find(); ) {
      chosen = Path.of(entry.group(2));
      if (entry.group(1).equals(read(settings.dataDirectory().resolve("PG_VERSION")).strip())) {
        break;
      }
    }
    return chosen;
  }

  /** Returns the text of the file with these programs as the latest ones. */
  public String with(int version, Path programs) {
    return text().replaceAll("(?m)^" + version + " .*\n", "") + version + " " + programs + "\n";
  }

  private String text() {
    String header = "rale-pg programs 1\nbin_directory " + settings.binDirectory() + "\n";
    String text = read(path());
    return text.startsWith(header) ? text : header;
  }

  /** Returns the beginning of one of the agent's records; empty if it cannot be read. */
  static String read(Path file) {
    if (!Files.isRegularFile(file)) {
      return "";
    }
    try (InputStream in = Root.read(file)) {
      return new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return "";
    }
  }
}
