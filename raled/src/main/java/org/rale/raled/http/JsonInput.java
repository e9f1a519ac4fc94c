package org.rale.raled.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PushbackReader;
import java.io.Reader;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.bytes.MalformedException;

/**
 * Reads JSON of bounded size from clients and from the store.
 *
 * <p>The first tree loads jackson-databind, which is slow. So neither the start nor the node's loop
 * may use this class.
 */
public final class JsonInput {
  /** Room for about 80 nested transactions. */
  private static final int MAX_DEPTH = 255;

  /** Room for 50,000 objects with one member each, in all values of a text together. */
  private static final int MAX_TOKENS = 200_000;

  private static final JsonFactory PARSERS =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxTokenCount(MAX_TOKENS)
                  .build())
          // The table of names would keep clients' input in memory.
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .build();

  /** A class of its own, so that a node whose clients need no tree never loads its 400 classes. */
  private static final class Trees {
    static final ObjectReader READER =
        JsonMapper.builder()
            // A double would round a 64-bit id.
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .build()
            .readerFor(JsonNode.class);
  }

  private JsonInput() {}

  /** Reads the value that begins with the parser's current token. */
  public interface ValueReader<T> {
    T read(JsonParser parser) throws IOException, MalformedException;
  }

  /**
   * Reads the values that follow each other in a text, and ignores the rest after {@code max} of
   * them.
   *
   * @throws MalformedException if the text is not JSON, or is too deep or too large
   */
  public static List<JsonNode> values(String text, int max) throws MalformedException {
    return values(new StringReader(text), max, Trees.READER::readTree);
  }

  /** Does the same as {@link #values(String, int)}, but holds neither the text nor a tree. */
  public static <T> List<T> values(Reader text, int max, ValueReader<T> reader)
      throws MalformedException {
    List<T> values = new ArrayList<>();
    try (JsonParser parser = PARSERS.createParser(withoutByteOrderMark(text))) {
      while (values.size() < max && parser.nextToken() != null) {
        values.add(reader.read(parser));
      }
      return values;
    } catch (JsonProcessingException e) {
      // Jackson appends details about itself in parentheses or after a colon.
      String problem = e.getOriginalMessage().split(" \\(|: ", 2)[0];
      JsonLocation at = e.getLocation();
      throw new MalformedException(
          at == null
              ? problem
              : problem + " at line " + at.getLineNr() + " column " + at.getColumnNr());
    } catch (IOException | NumberFormatException e) {
      throw new MalformedException("malformed JSON");
    }
  }

  private static Reader withoutByteOrderMark(Reader text) throws IOException {
    PushbackReader reader = new PushbackReader(text);
    int first = reader.read();
    if (first >= 0 && first != '\uFEFF') {
      reader.unread(first);
    }
    return reader;
  }

  /** Reads a text that must be exactly one object. Empty if it is anything else. */
  public static Optional<ObjectNode> object(String text) {
    try {
      List<JsonNode> values = values(text, 2);
      return values.size() == 1 && values.get(0) instanceof ObjectNode object
          ? Optional.of(object)
          : Optional.empty();
    } catch (MalformedException e) {
      return Optional.empty();
    }
  }
}
