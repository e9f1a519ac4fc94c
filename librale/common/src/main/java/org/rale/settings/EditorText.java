package org.rale.settings;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.owner.Root;

/**
 * A configuration file as editors save it: in UTF-8 or UTF-16, with the line ends of Unix, of
 * Windows, or a lone carriage return.
 */
public final class EditorText {
  /** A configuration file has a page or two, so a larger file is something else. */
  private static final int MAX_FILE_BYTES = 1 << 20;

  private static final String NAME_THE_FILE = "Specify the configuration file with --config.";

  private EditorText() {}

  /**
   * Returns the file's text with Unix line ends; empty if it can't be read. The file is opened only
   * once, so it may be a pipe.
   *
   * @param problems receives the reason if the result is empty
   */
  public static Optional<String> read(Path file, List<Problem> problems) {
    return read(file, NAME_THE_FILE, problems);
  }

  /** Like {@link #read(Path, List)}, but replaces bytes that are not text instead of failing. */
  public static Optional<String> readLeniently(Path file, List<Problem> problems) {
    Place place = new Place(file.toString(), 0);
    return bytes(file, NAME_THE_FILE, problems)
        .flatMap(
            bytes ->
                bytes.length > MAX_FILE_BYTES
                    ? text(bytes, place, problems)
                    : text(bytes, place, new ArrayList<>())
                        .or(() -> Optional.of(unix(new String(bytes, StandardCharsets.UTF_8)))));
  }

  /**
   * Reads a file other than the configuration.
   *
   * @param ifMissing the hint if the file does not exist
   */
  public static Optional<String> read(Path file, String ifMissing, List<Problem> problems) {
    return bytes(file, ifMissing, problems)
        .flatMap(bytes -> text(bytes, new Place(file.toString(), 0), problems));
  }

  /** Returns the content, but at most one byte more than {@link #text} accepts. */
  static Optional<byte[]> bytes(Path file, String ifMissing, List<Problem> problems) {
    Place place = new Place(file.toString(), 0);
    try (InputStream in = Root.read(file)) {
      return Optional.of(in.readNBytes(MAX_FILE_BYTES + 1));
    } catch (NoSuchFileException e) {
      problems.add(Problem.error(place, "no such file", null, ifMissing));
    } catch (IOException e) {
      String why = e instanceof AccessDeniedException ? "permission denied" : e.getMessage();
      problems.add(Problem.error(place, "could not read the file: " + why, null, null));
    }
    return Optional.empty();
  }

  /**
   * Reads a stream and leaves it open.
   *
   * @param place the stream's name in messages
   */
  public static Optional<String> read(InputStream in, Place place, List<Problem> problems)
      throws IOException {
    return text(in.readNBytes(MAX_FILE_BYTES + 1), place, problems);
  }

  static Optional<String> text(byte[] bytes, Place place, List<Problem> problems) {
    if (bytes.length > MAX_FILE_BYTES) {
      problems.add(
          Problem.error(
              place, "the file is larger than 1 MiB", "Expected a text file of settings.", null));
      return Optional.empty();
    }
    Charset charset = charset(bytes);
    try {
      return Optional.of(unix(charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString()));
    } catch (CharacterCodingException e) {
      String wrong =
          charset.equals(StandardCharsets.UTF_8)
              ? "the file is not UTF-8 text"
              : "the file begins like UTF-16, but is not valid UTF-16 text";
      problems.add(Problem.error(place, wrong, null, null));
      return Optional.empty();
    }
  }

  private static String unix(String text) {
    return text.replace("\r\n", "\n").replace('\r', '\n');
  }

  /** Recognizes UTF-16 by its byte order mark, or by the zero byte in each ASCII character. */
  private static Charset charset(byte[] bytes) {
    if (bytes.length < 2 || bytes[0] == bytes[1]) {
      return StandardCharsets.UTF_8;
    }
    if (bytes[1] == 0 || (bytes[0] == (byte) 0xff && bytes[1] == (byte) 0xfe)) {
      return StandardCharsets.UTF_16LE;
    }
    if (bytes[0] == 0 || (bytes[0] == (byte) 0xfe && bytes[1] == (byte) 0xff)) {
      return StandardCharsets.UTF_16BE;
    }
    return StandardCharsets.UTF_8;
  }
}
