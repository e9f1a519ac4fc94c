package org.rale.ralectrl.commands;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.rale.dstore.StoreLimits;
import org.rale.ralectrl.output.Failure;
import org.rale.request.Limits;

/**
 * Parses numbers and times on the command line. If one is invalid, the failure says what is
 * expected.
 *
 * <p>The parameter {@code name} is always the name of the option or argument, for messages.
 */
final class ValueParser {
  private static final BigDecimal LONGEST_SECONDS = BigDecimal.valueOf(3600);
  private static final BigDecimal SHORTEST_SECONDS = new BigDecimal("0.001");
  private static final BigDecimal SHORTEST_TTL =
      BigDecimal.valueOf(StoreLimits.MIN_LEASE_TTL_MS / 1000);
  private static final BigDecimal LONGEST_TTL =
      BigDecimal.valueOf(StoreLimits.MAX_LEASE_TTL_MS / 1000);

  /** A lock must end soon after its holder. */
  private static final BigDecimal LONGEST_LOCK = BigDecimal.valueOf(86_400);

  private ValueParser() {}

  static int nodeId(String name, String text) throws Failure {
    return (int) number(name, text, 1, Limits.MAX_NODE_ID);
  }

  static int port(String name, String text) throws Failure {
    return (int) number(name, text, 1, 65535);
  }

  /** Parses a revision. Revision 0 stands for a key that does not exist. */
  static long revision(String name, String text) throws Failure {
    return number(name, text, 0, Long.MAX_VALUE);
  }

  /** Parses the option {@code --revision}. Returns 0, the latest revision, if it was not given. */
  static long pastRevision(@Nullable String text) throws Failure {
    return text == null ? 0 : number("--revision", text, 1, Long.MAX_VALUE);
  }

  static long lease(String name, String text) throws Failure {
    return number(name, text, 1, Long.MAX_VALUE);
  }

  /** Parses the option {@code --lease}. Returns 0, which means no lease, if it was not given. */
  static long optionalLease(@Nullable String text) throws Failure {
    return text == null ? 0 : lease("--lease", text);
  }

  static int count(String name, String text, int max) throws Failure {
    return (int) number(name, text, 1, max);
  }

  /** Parses a Boolean setting, in any spelling that raled accepts. */
  static boolean isTrue(String name, String text) throws Failure {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "on", "yes", "1" -> true;
      case "false", "off", "no", "0" -> false;
      default ->
          throw Failure.usage(
              "invalid value for %s: \"%s\"".formatted(name, text), "Use true or false.");
    };
  }

  static String notEmpty(String name, String text) throws Failure {
    if (text.isEmpty()) {
      throw Failure.usage(name + " is empty", "Use the value from the node's configuration.");
    }
    return text;
  }

  static long number(String name, String text, long min, long max) throws Failure {
    // A long has at most 19 digits.
    if (text.matches("[0-9]{1,19}")) {
      try {
        long number = Long.parseLong(text);
        if (number >= min && number <= max) {
          return number;
        }
      } catch (NumberFormatException e) {
        throw outOfRange(name, text, min, max);
      }
    }
    throw outOfRange(name, text, min, max);
  }

  private static Failure outOfRange(String name, String text, long min, long max) {
    return Failure.usage(
        "invalid value for %s: \"%s\"".formatted(name, text),
        max == Long.MAX_VALUE
            ? "Use an integer of at least %d.".formatted(min)
            : "Use an integer from %d to %d.".formatted(min, max));
  }

  /** Parses seconds, with decimals, from a millisecond to an hour. */
  static Duration seconds(String name, String text) throws Failure {
    return seconds(name, text, SHORTEST_SECONDS, LONGEST_SECONDS);
  }

  /** Parses the ttl of a lock in seconds, with decimals, from a second to a day. */
  static Duration lockTtl(String name, String text) throws Failure {
    return seconds(name, text, SHORTEST_TTL, LONGEST_LOCK).truncatedTo(ChronoUnit.MILLIS);
  }

  /** Parses the ttl of a lease in seconds, with decimals. Returns milliseconds. */
  static long ttlMs(String name, String text) throws Failure {
    return seconds(name, text, SHORTEST_TTL, LONGEST_TTL).toMillis();
  }

  /** Parses seconds, with decimals, from 0 to a day. */
  static Duration wait(String name, String text) throws Failure {
    return seconds(name, text, BigDecimal.ZERO, LONGEST_LOCK);
  }

  private static Duration seconds(String name, String text, BigDecimal min, BigDecimal max)
      throws Failure {
    if (text.length() <= 16 && text.matches("[0-9]+(\\.[0-9]*)?|\\.[0-9]+")) {
      BigDecimal seconds = new BigDecimal(text);
      if (seconds.compareTo(min) >= 0 && seconds.compareTo(max) <= 0) {
        return Duration.ofNanos(seconds.movePointRight(9).longValue());
      }
    }
    throw Failure.usage(
        "invalid value for %s: \"%s\"".formatted(name, text),
        "Use a number of seconds from %s to %s, for example 2 or %s."
            .formatted(min.toPlainString(), max.toPlainString(), min.scale() > 0 ? "0.5" : "1.5"));
  }
}
