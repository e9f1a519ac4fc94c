package org.rale.client.syntax;

import java.math.BigDecimal;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.dstore.StoreLimits;
import org.rale.request.Limits;
import org.rale.settings.BadValueException;
import org.rale.settings.Invisible;
import org.rale.settings.Kind;
import org.rale.settings.Unit;
import org.rale.settings.ValueSyntax;

/**
 * Parses numbers and times on the command line. If one is invalid, the failure says what is
 * expected.
 *
 * <p>The parameter {@code name} is always the name of the option or argument, for messages.
 */
public final class ValueParser {
  private static final long MAX_TIMEOUT_MS = 3_600_000;

  /** A lock must end soon after its holder. */
  private static final long MAX_LOCK_MS = 86_400_000;

  private ValueParser() {}

  public static int nodeId(String name, String text) throws Failure {
    return (int) number(name, text, 1, Limits.MAX_NODE_ID);
  }

  public static int port(String name, String text) throws Failure {
    return (int) number(name, text, 1, 65535);
  }

  /** Parses a revision. Revision 0 stands for a key that does not exist. */
  public static long revision(String name, String text) throws Failure {
    return number(name, text, 0, Long.MAX_VALUE);
  }

  /** Parses the option {@code --revision}. Returns 0, the latest revision, if it was not given. */
  public static long pastRevision(@Nullable String text) throws Failure {
    return text == null ? 0 : number("--revision", text, 1, Long.MAX_VALUE);
  }

  public static long lease(String name, String text) throws Failure {
    return number(name, text, 1, Long.MAX_VALUE);
  }

  /** Parses the option {@code --lease}. Returns 0, which means no lease, if it was not given. */
  public static long optionalLease(@Nullable String text) throws Failure {
    return text == null ? 0 : lease("--lease", text);
  }

  public static int count(String name, String text, int max) throws Failure {
    return (int) number(name, text, 1, max);
  }

  /** Parses a Boolean setting, in any spelling that raled accepts. */
  public static boolean isTrue(String name, String text) throws Failure {
    Optional<Boolean> value = ValueSyntax.bool(text);
    if (value.isEmpty()) {
      throw invalid(name, text, "Use true or false.");
    }
    return value.get();
  }

  public static String notEmpty(String name, String text) throws Failure {
    if (text.isEmpty()) {
      throw Failure.usage(name + " is empty", "Use the value from the node's configuration.");
    }
    return text;
  }

  public static long number(String name, String text, long min, long max) throws Failure {
    try {
      return ValueSyntax.integer(text, min, max);
    } catch (BadValueException _) {
      throw invalid(
          name,
          text,
          max == Long.MAX_VALUE
              ? "Use an integer of at least %d.".formatted(min)
              : "Use an integer from %d to %d.".formatted(min, max));
    }
  }

  /** Parses a value as a setting of this kind. */
  public static <T> T parse(String name, String text, Kind<T> kind) throws Failure {
    try {
      return kind.parse(text);
    } catch (BadValueException e) {
      throw invalid(name, text, kind.explain(e));
    }
  }

  /** Parses the option {@code --output}. The default is text. */
  public static Output.Format format(@Nullable String text) throws Failure {
    if (text == null || text.equalsIgnoreCase("text")) {
      return Output.Format.TEXT;
    }
    if (text.equalsIgnoreCase("json")) {
      return Output.Format.JSON;
    }
    throw invalid("--output", text, "Use text or json.");
  }

  /** Returns the usage error for a value. */
  public static Failure invalid(String name, String text, String hint) {
    return Failure.usage("invalid value for %s: %s".formatted(name, quoted(text)), hint);
  }

  /** Quotes a refused value, and points out what the user can't see in it. */
  public static String quoted(String text) {
    Optional<String> invisible = Invisible.in(text);
    return "\"" + text + "\"" + (invisible.isPresent() ? " contains " + invisible.get() : "");
  }

  /** Parses a time in seconds, or with a unit, from a millisecond to an hour. */
  public static Duration seconds(String name, String text) throws Failure {
    return seconds(name, text, 1, MAX_TIMEOUT_MS);
  }

  /** Parses the ttl of a lock in seconds, or with a unit, from a second to a day. */
  public static Duration lockTtl(String name, String text) throws Failure {
    return seconds(name, text, StoreLimits.MIN_LEASE_TTL_MS, MAX_LOCK_MS);
  }

  /** Parses the ttl of a lease in seconds, or with a unit. Returns milliseconds. */
  public static long ttlMs(String name, String text) throws Failure {
    return seconds(name, text, StoreLimits.MIN_LEASE_TTL_MS, StoreLimits.MAX_LEASE_TTL_MS)
        .toMillis();
  }

  /** Parses a time in seconds, or with a unit, from 0 to a day. */
  public static Duration wait(String name, String text) throws Failure {
    return seconds(name, text, 0, MAX_LOCK_MS);
  }

  /** Formats milliseconds as the seconds that a user would type, such as "1.5". */
  public static String asSeconds(long ms) {
    return BigDecimal.valueOf(ms, 3).stripTrailingZeros().toPlainString();
  }

  private static Duration seconds(String name, String text, long minMs, long maxMs) throws Failure {
    try {
      return Duration.ofMillis(ValueSyntax.amount(text, Unit.SECONDS, minMs, maxMs));
    } catch (BadValueException _) {
      String min = asSeconds(minMs);
      throw invalid(
          name,
          text,
          "Use a number of seconds from %s to %d, for example 2 or %s."
              .formatted(min, maxMs / 1000, minMs % 1000 > 0 ? "0.5" : "1.5"));
    }
  }

  public static Path path(String option, String text) throws Failure {
    try {
      if (!text.isEmpty()) {
        return Path.of(text);
      }
    } catch (InvalidPathException _) {
      throw invalidPath(option, text);
    }
    throw invalidPath(option, text);
  }

  private static Failure invalidPath(String option, String text) {
    return Failure.usage(
        "invalid value for %s: \"%s\"".formatted(option, text), "Specify a file path.");
  }
}
