package org.rale.pg.site;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Text;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.Disk;
import org.rale.pg.host.OperationException;
import org.rale.pg.rules.model.SiteMark;

/**
 * The private directory beside the data in which a server keeps its {@link SiteMark} and the sites'
 * password. A command that runs as root uses only the paths and the text formats.
 */
public record SiteDirectory(Path dataDirectory) {

  private static final int MAX_MARK_BYTES = 64 << 10;

  /** The sites' password, with the {@link Pairing#salt} from which it was derived. */
  public record Password(String salt, String text) {
    private static final String ENTRY = "*:*:*:" + Pairing.LOGIN + ":";
    private static final Pattern FILE =
        Pattern.compile("# salt=([\\w-]+)\n" + Pattern.quote(ENTRY) + "([\\w-]+)\n?");

    /** Reverses {@link #encode}; empty if the text is malformed. */
    public static Optional<Password> parse(String passfile) {
      Matcher found = FILE.matcher(passfile);
      return found.matches()
          ? Optional.of(new Password(found.group(1), found.group(2)))
          : Optional.empty();
    }

    /** Returns the text of {@link #passfile}, which libpq ignores unless its mode is 0600. */
    public String encode() {
      return "# salt=" + salt + "\n" + ENTRY + text + "\n";
    }

    @Override
    public String toString() {
      return "the password for salt " + salt;
    }
  }

  /** Returns the directory itself, whose mode must be 0700. */
  public Path path() {
    return Sibling.SITE.of(dataDirectory);
  }

  /** Returns the file with the text of {@link SiteMark#encode}. */
  public Path markFile() {
    return Sibling.siteMark(dataDirectory);
  }

  public Path passfile() {
    return Sibling.sitePassfile(dataDirectory);
  }

  /**
   * Returns the mark; {@link SiteMark#NONE} only if there is no such file.
   *
   * @throws OperationException if it is unreadable, since a guess could promote a following site
   */
  public SiteMark readMark() throws OperationException {
    try (InputStream in = Files.newInputStream(markFile())) {
      return parseMark(new String(in.readNBytes(MAX_MARK_BYTES), StandardCharsets.UTF_8));
    } catch (NoSuchFileException e) {
      return SiteMark.NONE;
    } catch (IOException e) {
      throw new OperationException(
          "could not read whether this site writes or follows (%s)"
              .formatted(OperationException.of(e).text()),
          "let the owner of the data read %s".formatted(markFile()));
    }
  }

  /** Like {@link #readMark}, for the text of a file that exists. */
  public SiteMark parseMark(String text) throws OperationException {
    List<Map<String, String>> lines = text.strip().lines().map(Text::fields).toList();
    if (lines.stream().anyMatch(line -> number(line, "version") > 1)) {
      throw new OperationException(
          markFile() + " was written by a later release of RALE", "install that release again");
    }
    if (lines.size() < 2
        || !lines.stream()
            .limit(2)
            .allMatch(line -> number(line, "version") == 1 && number(line, "number") >= 0)) {
      throw new OperationException(
          "%s, which says whether this site writes or follows, is damaged".formatted(markFile()),
          "copy it from another server of this site, or remove it if rale-pg list shows the right"
              + " state");
    }
    return SiteMark.parse(text);
  }

  private static long number(Map<String, String> fields, String name) {
    return Text.number(fields.getOrDefault(name, ""));
  }

  /** Writes the mark durably, unless the file has it already. */
  public void writeMark(SiteMark mark) throws IOException {
    write(markFile(), mark.encode());
  }

  /** Returns the cached password; empty if there is none, or it can't be read. */
  public Optional<Password> readPassword() {
    return Password.parse(Disk.read(passfile()));
  }

  public void writePassword(Password password) throws IOException {
    write(passfile(), password.encode());
  }

  public void removePassword() throws IOException {
    Disk.unmark(passfile());
  }

  /** Takes over the files of a data directory that was moved here. */
  public void copyFrom(SiteDirectory former) throws IOException, OperationException {
    SiteMark mark = former.readMark();
    if (mark.site().isNewerThan(readMark().site())) {
      Optional<Password> password = former.readPassword();
      if (password.isPresent()) {
        writePassword(password.get());
      }
      writeMark(mark);
    }
  }

  private void write(Path file, String text) throws IOException {
    if (!Files.isDirectory(path())) {
      Disk.createPrivate(path());
      Disk.sync(Disk.parent(path()));
    }
    Disk.replace(file, text);
  }
}
