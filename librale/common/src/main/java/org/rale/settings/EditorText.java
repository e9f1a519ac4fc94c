package org.rale.settings;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.rale.owner.FileErrors;
import org.rale.owner.Root;

/**
 * A configuration file as editors save it: in UTF-8, with or without a byte order mark, and with
 * the line ends of Unix, of Windows, or a lone carriage return.
 */
public final class EditorText {
  /** A configuration file has a page or two, so a larger file is something else. */
  private static final int MAX_FILE_BYTES = 1 << 20;

  private static final String NAME_THE_FILE = "Specify the configuration file with --config.";

  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** What {@link String} decodes invalid UTF-8 to. */
  private static final char REPLACEMENT = '\uFFFD';

  private EditorText() {}

  /**
   * Returns the file's text with Unix line ends; empty if it can't be read. The file is opened only
   * once, so it may be a pipe.
   *
   * @param problems receives the reason if the result is empty
   */
  public static Optional<String> read(Path file, List<ConfigProblem> problems) {
    return read(file, NAME_THE_FILE, problems);
  }

  /**
   * Like {@link #read(Path, List)}, but the text that does not count may hold any bytes.
   *
   * @param usable whether the caller can use a text that was decoded with replacements. It asks
   *     {@link #isIntact} about the parts that count
   */
  public static Optional<String> readLeniently(
      Path file, Predicate<String> usable, List<ConfigProblem> problems) {
    return bytes(file, NAME_THE_FILE, problems)
        .flatMap(bytes -> {
          String text = normalized(new String(bytes, UTF_8));
          return bytes.length <= MAX_FILE_BYTES && usable.test(text)
              ? Optional.of(text)
              : text(bytes, new Place(file.toString(), 0), problems);
        });
  }

  /** Whether this part of a leniently decoded text has neither a replacement nor a NUL. */
  public static boolean isIntact(String part) {
    return part.indexOf(REPLACEMENT) < 0 && part.indexOf('\0') < 0;
  }

  /**
   * Reads a file other than the configuration.
   *
   * @param ifMissing the hint if the file does not exist
   */
  public static Optional<String> read(Path file, String ifMissing, List<ConfigProblem> problems) {
    return bytes(file, ifMissing, problems)
        .flatMap(bytes -> text(bytes, new Place(file.toString(), 0), problems));
  }

  /** Returns the content, but at most one byte more than {@link #text} accepts. */
  static Optional<byte[]> bytes(Path file, String ifMissing, List<ConfigProblem> problems) {
    Place place = new Place(file.toString(), 0);
    try (InputStream in = Root.read(file)) {
      return Optional.of(in.readNBytes(MAX_FILE_BYTES + 1));
    } catch (NoSuchFileException _) {
      problems.add(ConfigProblem.error(place, "no such file", null, ifMissing));
    } catch (IOException e) {
      problems.add(
          ConfigProblem.error(
              place, "could not read the file: " + FileErrors.reason(e), null, null));
    }
    return Optional.empty();
  }

  /**
   * Reads a stream and leaves it open.
   *
   * @param place the stream's name in messages
   */
  public static Optional<String> read(InputStream in, Place place, List<ConfigProblem> problems)
      throws IOException {
    return text(in.readNBytes(MAX_FILE_BYTES + 1), place, problems);
  }

  private static Optional<String> text(byte[] bytes, Place place, List<ConfigProblem> problems) {
    if (bytes.length > MAX_FILE_BYTES) {
      problems.add(
          ConfigProblem.error(
              place, "the file is larger than 1 MiB", "Expected a text file of settings.", null));
      return Optional.empty();
    }
    String replaced = new String(bytes, UTF_8);
    if (replaced.indexOf('\0') >= 0) {
      problems.add(nulByteIn(place));
      return Optional.empty();
    }
    try {
      return Optional.of(normalized(UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString()));
    } catch (CharacterCodingException _) {
      long line = replaced.substring(0, replaced.indexOf(REPLACEMENT) + 1).lines().count();
      problems.add(
          notUtf8(place, "line " + line + " has another encoding, such as Latin-1", "LATIN1"));
      return Optional.empty();
    }
  }

  /** Returns the error for a file with a NUL byte. UTF-16 has one in each ASCII character. */
  public static ConfigProblem nulByteIn(Place place) {
    return notUtf8(place, "it has a NUL byte, as UTF-16 does", "UTF-16");
  }

  private static ConfigProblem notUtf8(Place place, String cause, String encoding) {
    return ConfigProblem.error(
        place,
        "the file is not UTF-8 text: " + cause,
        null,
        "Save it as UTF-8. This prints the converted text: iconv -f %s -t UTF-8 FILE"
            .formatted(encoding));
  }

  /** Returns the text without a leading byte order mark, and with Unix line ends. */
  public static String normalized(String text) {
    String unmarked = text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    return unmarked.replace("\r\n", "\n").replace('\r', '\n');
  }

  /**
   * Removes every byte order mark, such as those of files that were joined with cat. Secrets depend
   * on where this is called: a mark has never counted in a file of secrets or passwords, and has
   * always counted inside a secret in raled.conf.
   */
  public static String withoutMarks(String text) {
    return text.replace(BYTE_ORDER_MARK, "");
  }
}
