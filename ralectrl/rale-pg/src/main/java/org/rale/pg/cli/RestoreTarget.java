package org.rale.pg.cli;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.ClusterState;
import org.rale.client.output.Failure;
import org.rale.pg.backup.Period;
import org.rale.pg.config.LocalZone;
import org.rale.pg.config.Settings;
import org.rale.pg.managers.ServerConfiguration;

/** Reads the time of {@code rale-pg restore --to}. */
final class RestoreTarget {
  private static final Pattern TIME =
      Pattern.compile(
          "(\\d{4}-\\d\\d-\\d\\d)(?:[Tt]| +)(\\d\\d:\\d\\d(?::\\d\\d(?:[.,]\\d{1,9})?)?) *(.*)");
  private static final String HINT =
      "Write it as '2027-03-01 14:30:00+01', or end it with UTC or a name such as Europe/Berlin.";

  private RestoreTarget() {}

  /**
   * @param assumed the zones in which a time without one could be meant. They must all give the
   *     same moment
   * @param servers the zones of PostgreSQL, which explain an abbreviation
   */
  static Instant parse(String text, List<String> assumed, List<String> servers) throws Failure {
    Matcher time = TIME.matcher(text.replaceAll("\\h", " ").strip());
    Set<Instant> meanings = new HashSet<>();
    try {
      if (!time.matches()) {
        throw new DateTimeException(text);
      }
      LocalDateTime local =
          LocalDateTime.parse(time.group(1) + "T" + time.group(2).replace(',', '.'));
      String given = time.group(3);
      if (given.matches("(?i)(?!utc$|gmt$)[a-z]{3,5}")) {
        servers.forEach(zone -> meanings.addAll(abbreviated(local, given, zone)));
      } else {
        for (String name : time.group(3).isEmpty() ? assumed : List.of(time.group(3))) {
          zone(name, text)
              .getRules()
              .getValidOffsets(local)
              .forEach(offset -> meanings.add(local.toInstant(offset)));
        }
      }
    } catch (DateTimeException e) {
      throw Failure.usage("\"" + text + "\" is not a valid time", HINT);
    }
    if (meanings.size() != 1) {
      throw ambiguous(text);
    }
    return meanings.iterator().next().truncatedTo(ChronoUnit.MICROS);
  }

  /** Returns the moments that PostgreSQL would print like this in a zone. */
  private static List<Instant> abbreviated(LocalDateTime local, String abbreviation, String name) {
    String wanted = name.equals("localtime") ? LocalZone.get().getId() : name;
    return ZoneId.getAvailableZoneIds().stream()
        .filter(wanted::equalsIgnoreCase)
        .map(ZoneId::of)
        .flatMap(zone ->
            zone.getRules().getValidOffsets(local).stream()
                .map(offset -> ZonedDateTime.ofStrict(local, offset, zone)))
        .filter(time ->
            DateTimeFormatter.ofPattern("z", Locale.US).format(time).equalsIgnoreCase(abbreviation))
        .map(ZonedDateTime::toInstant)
        .toList();
  }

  /** Abbreviations have several meanings, and PostgreSQL reads UTC+2 as west of Greenwich. */
  private static ZoneId zone(String name, String text) throws Failure {
    if (name.matches("(?i)z|utc|gmt")) {
      return ZoneOffset.UTC;
    } else if (name.matches("[+-][0-9:]+")) {
      return ZoneOffset.of(name);
    }
    return ZoneId.of(
        ZoneId.getAvailableZoneIds().stream()
            .filter(id -> id.contains("/") && id.equalsIgnoreCase(name))
            .findFirst()
            .orElseThrow(() -> ambiguous(text)));
  }

  private static Failure ambiguous(String text) {
    return Failure.usage(
        "the time \"" + text + "\" is ambiguous without the offset of its time zone", HINT);
  }

  static String format(Instant time) {
    return Period.format(time);
  }

  /**
   * Returns the value of --to; empty for the end of the archive.
   *
   * @param reported PostgreSQL's settings by server
   */
  static Optional<Instant> of(
      Dialog dialog,
      Map<String, Map<String, String>> reported,
      ClusterState state,
      Optional<Settings> local)
      throws Failure {
    String text = dialog.value(CommonOptions.TO, "");
    if (text.equalsIgnoreCase("latest")) {
      return Optional.empty();
    }
    List<String> servers = new ArrayList<>();
    reported.values().forEach(each -> servers.add(each.getOrDefault("TimeZone", "GMT")));
    // A time may have been read in a shell or in a session, and another cluster's zone is unknown.
    List<String> assumed = new ArrayList<>();
    if (state.hasPrimary() && !dialog.namesRepository()) {
      assumed.add(LocalZone.get().getId());
      assumed.addAll(servers);
    }
    // The agents don't report the zone of the log, and report nothing while PostgreSQL is down.
    local
        .map(server -> ServerConfiguration.ofData(server.dataDirectory()))
        .ifPresent(
            files -> servers.addAll(List.of(files.value("log_timezone"), files.value("timezone"))));
    Instant time = parse(text, assumed, servers);
    if (time.isAfter(Instant.now()) || time.isBefore(Instant.EPOCH)) {
      throw Failure.failed(
          format(time) + " is in the future, or before any backup",
          "Check the time zone, and see rale-pg backup list.");
    }
    return Optional.of(time);
  }
}
