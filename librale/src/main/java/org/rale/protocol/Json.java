package org.rale.protocol;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.rale.request.Limits;

/** Configures the JSON parser for untrusted input. */
final class Json {
  /**
   * The maximum nesting depth. It suffices for any request and reply, and for an {@code id} that a
   * client nests.
   */
  private static final int MAX_DEPTH = 32;

  private static final int MAX_NUMBER_CHARS = 64;

  /** Twice what the longest transaction has. Parsing more would hold up the node. */
  static final int MAX_REQUEST_TOKENS = 20_000;

  private Json() {}

  /**
   * Returns a factory for one owner. It should not be shared, because it remembers the member names
   * that it has read.
   */
  static JsonFactory factory() {
    return factory(StreamReadConstraints.builder().maxNameLength(Limits.MAX_LINE_BYTES));
  }

  private static JsonFactory factory(StreamReadConstraints.Builder limits) {
    return JsonFactory.builder()
        .configure(JsonFactory.Feature.INTERN_FIELD_NAMES, false)
        .streamReadConstraints(
            limits.maxNestingDepth(MAX_DEPTH).maxNumberLength(MAX_NUMBER_CHARS).build())
        .build();
  }

  /** Does the same for requests. Their longest names are within an {@code id}. */
  static JsonFactory factoryForRequests() {
    return factory(StreamReadConstraints.builder().maxNameLength(JsonFields.MAX_ID_BYTES));
  }

  /** Returns a parser that stops after {@link #MAX_REQUEST_TOKENS}. */
  static JsonParser requestParser(JsonFactory factory, byte[] line) throws IOException {
    JsonParser parser = factory.createParser(line);
    // Each token takes at least a byte.
    return line.length <= MAX_REQUEST_TOKENS ? parser : new CountingParser(parser);
  }

  /**
   * Jackson has such a limit only from 2.18 on, and an embedding program may bring an older one.
   */
  private static final class CountingParser extends JsonParserDelegate {
    private int tokens;

    CountingParser(JsonParser parser) {
      super(parser);
    }

    @Override
    public @Nullable JsonToken nextToken() throws IOException {
      JsonToken token = delegate.nextToken();
      if (token != null && ++tokens > MAX_REQUEST_TOKENS) {
        throw new StreamConstraintsException(
            "Token count ("
                + tokens
                + ") exceeds the maximum allowed ("
                + MAX_REQUEST_TOKENS
                + ")");
      }
      return token;
    }

    /** The delegate would skip without counting. It throws if the input ends within a value. */
    @Override
    public JsonParser skipChildren() throws IOException {
      JsonToken token = currentToken();
      int depth = token != null && token.isStructStart() ? 1 : 0;
      while (depth > 0 && (token = nextToken()) != null) {
        depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
      }
      return this;
    }
  }
}
