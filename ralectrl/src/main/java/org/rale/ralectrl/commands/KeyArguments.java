package org.rale.ralectrl.commands;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Limits;

/**
 * Converts arguments to keys and values, and checks their length.
 *
 * <p>A key is the argument in UTF-8. It may contain spaces and control characters, because requests
 * are sent as JSON.
 *
 * <p>Checking the store's limits here avoids sending a huge value only to have it refused. A key
 * that no server accepts is a usage error. Each cluster has its own limit for values, however, so
 * an oversized value gives the same error as a server would.
 */
final class KeyArguments {
  private KeyArguments() {}

  static Bytes key(String text) throws Failure {
    if (text.isEmpty()) {
      throw Failure.usage("the key is empty", "A key must be 1 to 1024 bytes long.");
    }
    return prefix(text);
  }

  static Bytes prefix(@Nullable String text) throws Failure {
    Bytes key = Bytes.utf8(text == null ? "" : text);
    if (key.length() > Limits.MAX_KEY_BYTES) {
      throw Failure.of(
          ExitCode.USAGE,
          ErrorCode.KEY_TOO_LONG,
          "the key is too long",
          List.of(
              "It is %d bytes long in UTF-8; the limit is %d."
                  .formatted(key.length(), Limits.MAX_KEY_BYTES)),
          "Use a shorter key.");
    }
    return key;
  }

  static Bytes value(Bytes value) throws Failure {
    if (value.length() > Limits.MAX_VALUE_BYTES) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.VALUE_TOO_LARGE,
          "the value has more than %d bytes".formatted(Limits.MAX_VALUE_BYTES),
          List.of(),
          "This is the highest limit that max_value_size can set.");
    }
    return value;
  }
}
