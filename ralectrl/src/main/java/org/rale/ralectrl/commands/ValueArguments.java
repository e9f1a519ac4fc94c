package org.rale.ralectrl.commands;

import java.io.IOException;
import org.rale.bytes.Bytes;
import org.rale.client.output.Failure;
import org.rale.request.Limits;

/** Reads a value from the command line or from standard input. */
final class ValueArguments {
  private static final String STANDARD_INPUT = "-";

  private ValueArguments() {}

  /** Returns the value. For {@code -}, reads standard input, but no further than the size limit. */
  static Bytes read(String text, CommandContext context) throws Failure, IOException {
    if (!text.equals(STANDARD_INPUT)) {
      return KeyArguments.value(Bytes.utf8(text));
    }
    return KeyArguments.value(Bytes.wrap(context.input().readNBytes(Limits.MAX_VALUE_BYTES + 1)));
  }
}
