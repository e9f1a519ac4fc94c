package org.rale.raled.http;

import java.io.IOException;
import java.io.PushbackReader;
import java.io.Reader;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.bytes.MalformedException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonRecyclerPools;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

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

  private static final int MAX_STRING_CHARS = 20_000_000;

  private static final JsonFactory PARSERS =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxTokenCount(MAX_TOKENS)
                  .maxStringLength(MAX_STRING_CHARS)
                  .build())
          // The table of names would keep clients' input in memory.
          .disable(JsonFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          // The fast parser refuses the largest exponents of a BigDecimal.
          .disable(StreamReadFeature.USE_FAST_BIG_NUMBER_PARSER)
          // The default pool never gives its buffers up, even when memory is short.
          .recyclerPool(JsonRecyclerPools.threadLocalPool())
          .build();

  /** A class of its own, so that a node whose clients need no tree never loads its 400 classes. */
  private static final class Trees {
    static final ObjectReader READER =
        JsonMapper.builder()
            // A double would round a 64-bit id.
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            // So that 1.0 counts as an integer.
            .enable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            // Another value may follow.
            .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build()
            .readerFor(JsonNode.class);
  }

  private JsonInput() {}

  /** Reads the value that begins with the parser's current token. */
  public interface ValueReader<T> {
    T read(JsonParser parser) throws MalformedException;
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
    try (JsonParser parser =
        PARSERS.createParser(ObjectReadContext.empty(), withoutByteOrderMark(text))) {
      while (values.size() < max && parser.nextToken() != null) {
        values.add(reader.read(parser));
      }
      return values;
    } catch (IOException | JacksonIOException | NumberFormatException _) {
      throw new MalformedException("malformed JSON");
    } catch (JacksonException e) {
      // Jackson appends details about itself in parentheses or after a colon.
      String problem = e.getOriginalMessage().split(" \\(|: ", 2)[0];
      TokenStreamLocation at = e.getLocation();
      throw new MalformedException(
          at == null
              ? problem
              : problem + " at line " + at.getLineNr() + " column " + at.getColumnNr());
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
      return values.size() == 1 && values.getFirst() instanceof ObjectNode object
          ? Optional.of(object)
          : Optional.empty();
    } catch (MalformedException _) {
      return Optional.empty();
    }
  }
}
