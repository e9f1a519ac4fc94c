package org.rale.protocol;

import org.jspecify.annotations.Nullable;
import org.rale.request.Request;

/** The form of a request line, text or JSON, and so of the reply to it. */
public sealed interface Form {

  /** Returns the request, or null if the line could not be understood. */
  @Nullable Request request();

  /** A line of plain text. */
  record Text(@Nullable Request request) implements Form {}

  /**
   * A JSON object.
   *
   * @param id the value of the member {@code id}, as JSON on one line, or null if there was none
   */
  record Json(@Nullable Request request, @Nullable String id) implements Form {}
}
