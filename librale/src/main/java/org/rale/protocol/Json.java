package org.rale.protocol;

import org.rale.request.Limits;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonRecyclerPools;

/** Configures the JSON parser for untrusted input. */
final class Json {
  /**
   * The maximum nesting depth. It suffices for any request and reply, and for an {@code id} that a
   * client nests.
   */
  private static final int MAX_DEPTH = 32;

  private static final int MAX_NUMBER_CHARS = 64;

  private static final int MAX_STRING_CHARS = 20_000_000;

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
        // The default pool belongs to the factory, so every owner would keep buffers of its own.
        .recyclerPool(JsonRecyclerPools.threadLocalPool())
        .streamReadConstraints(
            limits
                .maxNestingDepth(MAX_DEPTH)
                .maxStringLength(MAX_STRING_CHARS)
                .maxNumberLength(MAX_NUMBER_CHARS)
                .build())
        .build();
  }

  /** Does the same for requests. Their longest names are within an {@code id}. */
  static JsonFactory factoryForRequests() {
    return factory(
        StreamReadConstraints.builder()
            .maxNameLength(JsonFields.MAX_ID_BYTES)
            .maxTokenCount(MAX_REQUEST_TOKENS));
  }
}
