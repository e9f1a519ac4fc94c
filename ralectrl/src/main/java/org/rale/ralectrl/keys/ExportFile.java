package org.rale.ralectrl.keys;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.rale.access.UsersKey;
import org.rale.bytes.Bytes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.exc.UnexpectedEndOfInputException;
import tools.jackson.core.json.JsonFactory;

/** What {@code KEYS --values -o json} has printed. It can be read repeatedly, an item at a time. */
public final class ExportFile implements Closeable {
  private static final int MAX_DEPTH = 1000;

  /** A string is read whole before its length is checked, so this bounds the memory. */
  private static final int MAX_STRING_CHARS = 20_000_000;

  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxStringLength(MAX_STRING_CHARS)
                  .build())
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
          .build();

  private final String name;
  private final FileChannel content;
  private boolean truncated;

  /**
   * An item of the file.
   *
   * @param leased whether the key was on a lease
   */
  record Entry(Bytes key, Bytes value, boolean leased) {}

  interface Visitor {
    void visit(Entry entry) throws Failure;
  }

  private ExportFile(String name, FileChannel content) {
    this.name = name;
    this.content = content;
  }

  /**
   * @param directory for a copy of a pipe
   */
  public static ExportFile open(Path file, Path directory) throws Failure {
    try {
      if (Files.isRegularFile(file)) {
        return new ExportFile(file.toString(), FileChannel.open(file));
      }
      try (InputStream pipe = Files.newInputStream(file)) {
        return copyOf(file.toString(), pipe, directory);
      }
    } catch (IOException e) {
      throw unreadable(file.toString(), e);
    }
  }

  /** Checks a stream, which can be read only once, and copies it to a temporary file. */
  public static ExportFile copyOf(String name, InputStream input, Path directory) throws Failure {
    StreamCopy copy = new StreamCopy(input, directory);
    try {
      try {
        parse(name, copy, _ -> accept(name, copy));
        return new ExportFile(name, accept(name, copy));
      } catch (Failure e) {
        copy.close();
        List<String> details = List.of(Import.NOTHING_WRITTEN);
        throw Failure.of(e.exitCode(), e.code(), e.text(), details, e.hint());
      }
    } catch (IOException e) {
      throw unreadable(name, e);
    }
  }

  private static FileChannel accept(String name, StreamCopy copy) throws Failure {
    try {
      return copy.accept();
    } catch (IOException e) {
      throw unreadable(name, e);
    }
  }

  /** Whether the file says that a limit has left keys out, once it has been read. */
  boolean isTruncated() {
    return truncated;
  }

  /** Shows each item to the visitor, and fails where the file is invalid. */
  void read(Visitor visitor) throws Failure {
    try {
      truncated = parse(name, Channels.newInputStream(content.position(0)), visitor);
    } catch (IOException e) {
      throw unreadable(name, e);
    }
  }

  /** Returns whether the export says that it is truncated. */
  private static boolean parse(String name, InputStream input, Visitor visitor) throws Failure {
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), input)) {
      require(parser, parser.nextToken() == JsonToken.START_OBJECT, "it is not a JSON object");
      boolean hasItems = false;
      boolean truncated = false;
      while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
        String member = parser.currentName();
        JsonToken token = parser.nextToken();
        require(parser, !member.equals("keys"), "it has keys without values");
        truncated |= member.equals("truncated") && token == JsonToken.VALUE_TRUE;
        if (member.equals("items") && token == JsonToken.START_ARRAY) {
          hasItems = true;
          while (parser.nextToken() != JsonToken.END_ARRAY) {
            visitor.visit(entry(parser));
          }
        }
        parser.skipChildren();
      }
      require(parser, hasItems, "it has no list \"items\"");
      require(parser, parser.nextToken() == null, "text follows the JSON object");
      return truncated;
    } catch (UnexpectedEndOfInputException _) {
      throw invalid(name, "it is incomplete");
    } catch (JacksonIOException e) {
      throw unreadable(name, Objects.requireNonNull(e.getCause()));
    } catch (JacksonException e) {
      String place =
          e.getLocation() == null ? "" : " (at byte " + e.getLocation().getByteOffset() + ")";
      // The parser does not know where in a stream of bytes the enclosing value began.
      String fault = e.getOriginalMessage().replaceFirst(" \\(for \\w+ starting at .*", "");
      throw invalid(name, fault + place);
    }
  }

  private static Entry entry(JsonParser parser) {
    require(parser, parser.currentToken() == JsonToken.START_OBJECT, "an item is not an object");
    Bytes key = null;
    Bytes value = null;
    boolean leased = false;
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String member = parser.currentName();
      parser.nextToken();
      switch (member) {
        case "key", "key_base64" -> key = bytes(parser, member, key);
        case "value", "value_base64" -> value = bytes(parser, member, value);
        case "lease" -> leased = !List.of("0", "null").contains(parser.getString());
        default -> {}
      }
      parser.skipChildren();
    }
    if (key == null || value == null) {
      throw new StreamReadException(parser, "an item lacks its key or its value");
    }
    require(parser, !key.isEmpty() && !key.equals(UsersKey.KEY), "a key is empty or a zero byte");
    require(parser, key.length() <= Limits.MAX_KEY_BYTES, "a key is too long");
    require(parser, value.length() <= Limits.MAX_VALUE_BYTES, "a value is too long");
    return new Entry(key, value, leased);
  }

  private static Bytes bytes(JsonParser parser, String member, @Nullable Bytes earlier) {
    require(parser, earlier == null, "an item has its key or its value twice");
    require(parser, parser.currentToken() == JsonToken.VALUE_STRING, "a key or value is no string");
    String text = parser.getString();
    Bytes bytes;
    try {
      bytes =
          member.endsWith("_base64")
              ? Bytes.wrap(Base64.getDecoder().decode(text))
              : Bytes.exactUtf8(text);
    } catch (IllegalArgumentException _) {
      bytes = null;
    }
    if (bytes == null) {
      throw new StreamReadException(parser, "\"" + member + "\" is not validly encoded");
    }
    return bytes;
  }

  private static void require(JsonParser parser, boolean holds, String fault) {
    if (!holds) {
      throw new StreamReadException(parser, fault);
    }
  }

  Failure invalid(String fault) {
    return invalid(name, fault);
  }

  private static Failure invalid(String name, String fault) {
    return Failure.of(
        ExitCode.USAGE,
        ErrorCode.BAD_REQUEST,
        "could not import %s: %s".formatted(name, fault),
        List.of(),
        "IMPORT takes the complete output of KEYS --values --output json.");
  }

  private static Failure unreadable(String name, IOException e) {
    if (e instanceof StreamCopy.NoItem) {
      return invalid(name, String.valueOf(e.getMessage()));
    } else if (e instanceof StreamCopy.NotWritten) {
      return Failure.failed(
          "could not copy %s to a temporary file %s".formatted(name, e.getMessage()),
          "Specify a plain file, or set TMPDIR to a directory with enough room.");
    }
    return Failure.usage(
        "could not read %s: %s".formatted(name, e), "Specify a file, or - for standard input.");
  }

  @Override
  public void close() throws IOException {
    content.close();
  }
}
