package org.rale.pg.server.configuration;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.ComparedSettings;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Origin;
import org.rale.agentkeys.EffectiveConfiguration.Value;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.server.session.SessionSettings;
import org.rale.pg.server.session.SqlSession;

/** The values that PostgreSQL gives a new session, unless its role or database has others. */
public record LoadedSettings(List<Row> rows) {
  /**
   * The agent's session shows another value than the server's if its login or its role has set one,
   * and keeps the old one of a setting that is fixed at the login. The files stand in for these.
   * Only the files list the settings of an extension that is not loaded.
   */
  private static final String QUERY =
      """
      with files as (select distinct on (lower(name)) lower(name) as name, setting, sourcefile,
            sourceline from pg_file_settings where name is not null
          order by lower(name), seqno desc),
        known as (select lower(name) as name, vartype, unit, boot_val, reset_val, source,
            sourcefile, sourceline,
            source = 'command line' or context !~ 'backend'
              and source in ('default', 'environment variable', 'override', 'configuration file')
              or %s and name <> 'search_path' as visible
          from pg_settings where context <> 'internal')
      select name, concat(vartype) as type, concat(unit) as unit, concat(boot_val) as boot,
          concat(case when visible then reset_val
            when vartype is null and name not in %s then current_setting(name, true)
            else f.setting end) as value,
          concat(f.setting) as written, concat(source) = 'command line' as forced,
          concat(case when source = 'configuration file' and visible then k.sourcefile
            when source = 'session' or visible is not true then f.sourcefile end) as file,
          coalesce(f.sourceline, k.sourceline, 0) as line
        from known k full join files f using (name)
        where case when vartype is null then name ~ '[.]' and current_setting(name, true) is not null
          when visible then source in ('configuration file', 'command line') or f.name is not null
            or source <> 'session' and concat(reset_val) <> concat(boot_val)
          else f.name is not null end
      """
          .formatted(
              SessionSettings.SET_OVER_SERVER_VALUE, SessionSettings.SET_FOR_ROLE_OR_DATABASE);

  private static final int MAX_SHOWN_CHARS = 200;
  private static final Pattern AMOUNT =
      Pattern.compile("\\s*(-?\\d{1,18}(?:\\.\\d{0,18})?)\\s*([A-Za-z]*)\\s*");

  /** What an extension that is not loaded may have in the store, since its type is not known. */
  private static final String PLAINLY_HARMLESS =
      "(?i)" + Secrets.HARMLESS + "?|\\d{1,5} ?([kMGT]?B|ms|s|min|h|d)";

  private static final Map<String, Long> BYTES =
      Map.of("B", 1L, "kB", 1L << 10, "MB", 1L << 20, "GB", 1L << 30, "TB", 1L << 40);
  private static final Map<String, Long> MICROSECONDS =
      Map.of(
          "us", 1L,
          "ms", 1000L,
          "s", 1_000_000L,
          "min", 60_000_000L,
          "h", 3_600_000_000L,
          "d", 86_400_000_000L);

  /**
   * @param type empty if no loaded library defines the setting
   * @param written the value in the files
   * @param forced whether it is on PostgreSQL's command line
   * @param file empty if the value is from no file
   */
  public record Row(
      String name,
      String type,
      String unit,
      String boot,
      String value,
      String written,
      boolean forced,
      String file,
      long line) {}

  /**
   * What tells one server from the others.
   *
   * @param words its directory, address and name, which a value may contain
   * @param sharedLines the lines of postgresql.conf that are in the shared block
   */
  record Identity(List<String> words, Set<Long> sharedLines) {}

  public static LoadedSettings read(SqlSession session) throws SQLException {
    return new LoadedSettings(
        session.query(QUERY).stream()
            .map(row ->
                new Row(
                    row.text("name"),
                    row.text("type"),
                    row.text("unit"),
                    row.text("boot"),
                    row.text("value"),
                    row.text("written"),
                    row.isTrue("forced"),
                    row.text("file"),
                    row.number("line")))
            .toList());
  }

  /** Returns a setting; empty if it has its default. */
  String value(String name) {
    return rows.stream()
        .filter(row -> row.name.equals(name))
        .map(Row::value)
        .findFirst()
        .orElse("");
  }

  /** Returns the settings that can be compared, without their secrets. */
  Map<String, Value> values(Identity server, Digests digests) {
    Map<String, Value> values = new TreeMap<>();
    Map<String, String> notes = new HashMap<>();
    rows.forEach(row -> notes.put(row.name, row.value));
    for (Row row : rows) {
      if (!ComparedSettings.includes(row.name) || !EffectiveConfiguration.isName(row.name)) {
        continue;
      }
      String text = canonical(row, row.value);
      Origin origin = origin(row, !notes.getOrDefault("rale." + row.name, "").isEmpty(), server);
      boolean shows = mayBeShown(row, text);
      String neutral = neutral(row, text, server);
      values.put(
          row.name,
          new Value(
              shows ? text : digests.ofSecret(row.name + "=" + text),
              shows && mayBeShown(row, neutral) && !row.name.contains(".")
                  ? neutral
                  : digests.ofSecret(row.name + "=" + neutral),
              origin,
              origin == Origin.DERIVED
                  || (!row.type.isEmpty() && text.equals(canonical(row, row.boot))),
              origin == Origin.FILE ? row.file : ""));
    }
    return values;
  }

  private static Origin origin(Row row, boolean managed, Identity server) {
    if (row.forced || managed) {
      return Origin.AGENT;
    } else if (row.file.isEmpty()) {
      return Origin.DERIVED;
    } else if (row.file.endsWith("/postgresql.auto.conf")) {
      return Origin.ALTER_SYSTEM;
    }
    return row.file.endsWith("/postgresql.conf") && server.sharedLines.contains(row.line)
        ? Origin.SHARED
        : Origin.FILE;
  }

  private static boolean mayBeShown(Row row, String text) {
    return text.length() <= MAX_SHOWN_CHARS
        && text.chars().allMatch(c -> c >= ' ' && c <= '~')
        && !text.startsWith(EffectiveConfiguration.DIGEST)
        && !Secrets.isSecret(row.name, text)
        && (!row.type.isEmpty() || text.matches(PLAINLY_HARMLESS));
  }

  private static String neutral(Row row, String text, Identity server) {
    if (row.name.equals("archive_mode") && text.equals("always")) {
      return "on";
    } else if (row.name.contains(".") && !Secrets.isSecret(row.name, text) && isPath(text)) {
      return "/";
    }
    // Until its next restart, another server may know an extension's value only as it is written.
    String rest = row.name.contains(".") && !row.written.isEmpty() ? row.written : text;
    if (row.type.isEmpty() || row.type.equals("string")) {
      for (String word : server.words) {
        rest = rest.replaceAll("(?<![A-Za-z0-9])" + Pattern.quote(word) + "(?![A-Za-z0-9])", "*");
      }
    }
    return rest;
  }

  private static boolean isPath(String text) {
    return text.matches("/[\\w./-]*");
  }

  /** Returns one spelling of a value, which may come from a file or from pg_settings. */
  static String canonical(Row row, String value) {
    return switch (row.type) {
      case "bool" -> ServerConfiguration.isOn(value) ? "on" : "off";
      case "enum" -> enumerated(value.toLowerCase(Locale.ROOT));
      case "integer", "real" -> amount(row, value);
      default ->
          row.name.matches("search_path|datestyle|temp_tablespaces|.*_libraries")
                  && !value.matches(".*\"[^\",]*,[^\",]*[^\\s\",][^\",]*\".*")
              ? value.strip().replaceAll("\\s*,\\s*", ", ")
              : ArchiveCommand.shared(value);
    };
  }

  private static String enumerated(String value) {
    return value.matches("true|yes|1") ? "on" : value.matches("false|no|0") ? "off" : value;
  }

  private static String amount(Row row, String value) {
    Matcher parts = AMOUNT.matcher(value);
    if (!parts.matches()) {
      return value;
    }
    BigDecimal number = new BigDecimal(parts.group(1));
    String base = row.unit.replaceFirst("^\\d+", "");
    Map<String, Long> units = BYTES.containsKey(base) ? BYTES : MICROSECONDS;
    Long size = units.get(base);
    if (size == null || number.signum() <= 0) {
      return number.stripTrailingZeros().toPlainString();
    }
    String count = row.unit.substring(0, row.unit.length() - base.length());
    BigDecimal step = BigDecimal.valueOf(size * (count.isEmpty() ? 1 : Long.parseLong(count)));
    Long given = units.get(parts.group(2));
    BigDecimal total = number.multiply(given == null ? step : BigDecimal.valueOf(given));
    if (row.type.equals("integer")) {
      total = total.divide(step, 0, RoundingMode.HALF_EVEN).multiply(step);
    }
    return inLargestUnit(total.longValue(), units);
  }

  private static String inLargestUnit(long total, Map<String, Long> units) {
    return units.entrySet().stream()
        .filter(unit -> total != 0 && total % unit.getValue() == 0)
        .max(Map.Entry.comparingByValue())
        .map(unit -> total / unit.getValue() + unit.getKey())
        .orElse("0");
  }
}
