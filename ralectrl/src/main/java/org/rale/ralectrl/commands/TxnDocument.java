package org.rale.ralectrl.commands;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.owner.Root;
import org.rale.protocol.CommandParser;
import org.rale.protocol.ParsedLine;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;
import org.rale.request.Request;
import org.rale.request.Response;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/**
 * Reads the JSON document of a TXN. It is the request of the protocol, but may have several lines.
 * It is checked by the same rules as in the server before anything is sent.
 */
final class TxnDocument {
  private static final String STANDARD_INPUT = "-";
  private static final String COMMAND = "command";

  /** The user may give only these members. The program adds the others. */
  private static final Set<String> MEMBERS = Set.of(COMMAND, "compare", "then", "else");

  private TxnDocument() {}

  /**
   * Reads and checks the document.
   *
   * @param argument the document itself, which begins with a brace; {@code -} for standard input;
   *     otherwise the path of a file
   */
  static Request.Change read(String argument, InputStream standardInput)
      throws Failure, IOException {
    byte[] document = bytes(argument, standardInput);
    if (document.length > Limits.MAX_LINE_BYTES) {
      throw Failure.usage(
          "TXN: the document has more than %d bytes".formatted(Limits.MAX_LINE_BYTES),
          "Split it into several transactions.");
    }
    ParsedLine line = new CommandParser(Limits.MAX_VALUE_BYTES).parse(oneLine(document));
    if (line instanceof ParsedLine.Parsed parsed
        && parsed.request() instanceof Request.Change change) {
      return change;
    }
    if (line instanceof ParsedLine.Rejected rejected) {
      throw refused(rejected.failure());
    }
    throw new IllegalStateException("not a TXN: " + line);
  }

  private static byte[] bytes(String argument, InputStream standardInput)
      throws Failure, IOException {
    if (argument.stripLeading().startsWith("{")) {
      return argument.getBytes(StandardCharsets.UTF_8);
    }
    if (argument.equals(STANDARD_INPUT)) {
      return standardInput.readNBytes(Limits.MAX_LINE_BYTES + 1);
    }
    Path file = ValueParser.path("DOCUMENT", argument);
    try (InputStream in = Root.read(file)) {
      return in.readNBytes(Limits.MAX_LINE_BYTES + 1);
    } catch (IOException e) {
      throw Failure.of(
          ExitCode.USAGE,
          ErrorCode.BAD_REQUEST,
          "TXN: could not read %s".formatted(file),
          List.of(String.valueOf(e)),
          "Specify a file path, - for standard input, or the document itself, which begins with"
              + " {.");
    }
  }

  private static Failure refused(Response.Failed failed) {
    return Failure.of(
        ExitCode.USAGE,
        failed.code(),
        "TXN: " + failed.message(),
        failed.detail() == null ? List.of() : List.of(failed.detail()),
        failed.hint());
  }

  /** Returns the document on one line, with the command added. */
  private static byte[] oneLine(byte[] document) throws Failure, IOException {
    JsonFactory factory =
        JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            // Only as escapes do the halves of an invalid pair reach the check unchanged.
            .disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
            .build();
    ByteArrayOutputStream line = new ByteArrayOutputStream(document.length + 32);
    try (JsonParser in = factory.createParser(ObjectReadContext.empty(), document);
        JsonGenerator out = factory.createGenerator(ObjectWriteContext.empty(), line)) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        throw malformed("it is not a JSON object");
      }
      out.writeStartObject();
      out.writeStringProperty(COMMAND, "TXN");
      while (in.nextToken() == JsonToken.PROPERTY_NAME) {
        member(in, out);
      }
      out.writeEndObject();
      if (in.nextToken() != null) {
        throw malformed("unexpected text after the JSON object");
      }
    } catch (JacksonIOException e) {
      throw Objects.requireNonNull(e.getCause());
    } catch (JacksonException e) {
      throw malformed(where(e.getLocation()) + withoutSource(e.getOriginalMessage()));
    }
    return line.toByteArray();
  }

  private static String where(@Nullable TokenStreamLocation location) {
    return location == null
        ? ""
        : "line %d, column %d: ".formatted(location.getLineNr(), location.getColumnNr());
  }

  /** Removes the parser's description of where the value began, which is meant for programmers. */
  private static String withoutSource(String message) {
    int origin = message.indexOf(" [Source: ");
    int bracket = origin < 0 ? -1 : message.lastIndexOf(" (", origin);
    return bracket < 0 ? message : message.substring(0, bracket);
  }

  private static void member(JsonParser in, JsonGenerator out) throws Failure {
    String name = in.currentName();
    if (!MEMBERS.contains(name)) {
      throw malformed("unknown member \"%s\"".formatted(name));
    }
    in.nextToken();
    if (!name.equals(COMMAND)) {
      out.writeName(name);
      out.copyCurrentStructure(in);
    } else if (!"TXN".equalsIgnoreCase(in.getString())) {
      throw malformed("the command is \"%s\", not TXN".formatted(in.getString()));
    }
  }

  private static Failure malformed(String why) {
    return Failure.of(
        ExitCode.USAGE,
        ErrorCode.BAD_REQUEST,
        "TXN: invalid document",
        List.of(why),
        "The document must be one JSON object with the members compare, then and else.");
  }
}
