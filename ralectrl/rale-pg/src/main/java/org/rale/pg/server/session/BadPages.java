package org.rale.pg.server.session;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The reads of pages with a wrong checksum that a server has counted. This is evidence, not proof:
 * the count outlasts a repair, a crash resets it, and a page that nobody reads is never counted.
 *
 * @param failures the sum over all databases and the shared catalogs, at least 1
 * @param last when the latest was counted
 */
public record BadPages(long failures, Instant last) {
  /** The SQL expression for {@link #parse}. It needs no right to read pg_stat_database. */
  public static final String EXPRESSION =
      """
      (select concat_ws(' ', sum(pg_stat_get_db_checksum_failures(oid)),
                floor(extract(epoch from max(pg_stat_get_db_checksum_last_failure(oid))))::bigint)
         from (select oid from pg_database union select 0::oid) databases)
      """;

  private static final Pattern COUNTED = Pattern.compile("([1-9]\\d{0,17}) (\\d{1,11})");
  static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss 'UTC'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** Returns nothing if none was counted, as on a server without checksums. */
  public static Optional<BadPages> parse(String value) {
    Matcher counted = COUNTED.matcher(value.strip());
    return counted.matches()
        ? Optional.of(
            new BadPages(
                Long.parseLong(counted.group(1)),
                Instant.ofEpochSecond(Long.parseLong(counted.group(2)))))
        : Optional.empty();
  }

  /** Names the counter and its time, by which an administrator can tell whether it is outdated. */
  public String describe(String server) {
    return "%s has counted bad pages (checksum_failures in pg_stat_database is %s, the last at %s)"
        .formatted(server, failures, TIME.format(last));
  }

  /** Returns the warning for someone who is about to clone that server. */
  public String beforeClone(String server) {
    return describe(server)
        + ": unless they have been repaired since, a clone of it fails or has the same damage";
  }
}
