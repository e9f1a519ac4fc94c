package org.rale.pg.server.reload;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.rale.agentkeys.Answer;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.server.configuration.Configuration;
import org.rale.pg.server.session.SqlSession;

/**
 * What PostgreSQL made of its configuration files in a reload.
 *
 * @param errors the lines that it rejected, each with its place and the reason
 * @param notes what else the administrator has to act on
 */
public record ReloadOutcome(List<String> errors, List<String> notes) {
  /** PostgreSQL has this one text for an invalid value and for a change that needs a restart. */
  private static final String NOT_APPLIED = "setting could not be applied";

  private static final int CHECK_SECONDS = 2;

  /**
   * @param needsRestart whether a restart may be all that it needs
   */
  record RejectedLine(
      String sourcefile, String sourceline, String name, String error, boolean needsRestart) {}

  private static final String ERRORS =
      """
      select sourcefile, sourceline, name, error,
          lower(name) in (select lower(name) from pg_settings where context = 'postmaster')
            as needs_restart
        from pg_file_settings where %s
      union all select current_setting('hba_file'), line_number, null, error, false
        from pg_hba_file_rules where error is not null
      """
          .formatted(Configuration.HAS_ERROR);

  private static final String IDENT_ERRORS =
      """
      union all select current_setting('ident_file'), line_number, null, error, false
        from pg_ident_file_mappings where error is not null
      """;

  /** A group or a pattern may include the role. */
  private static final String ADMITS_STANDBYS =
      """
      select exists (select from pg_hba_file_rules, unnest(user_name) name
        where type <> 'local' and 'replication' = any (database) and auth_method <> 'reject'
          and (name in ('all', %s) or name ~ '^[+/]'))
      """;

  public static ReloadOutcome read(Host host, SqlSession session) throws SQLException {
    List<RejectedLine> rows =
        session.query(ERRORS + (host.version() >= 15 ? IDENT_ERRORS : ""), RejectedLine.class);
    List<String> errors = errors(rows, rows.isEmpty() ? List.of() : startupErrors(host));
    List<String> notes = new ArrayList<>();
    String user = host.settings().replicationUser();
    if (!session.row(ADMITS_STANDBYS.formatted(SqlSession.literal(user))).isTrue()) {
      notes.add(
          "warning: pg_hba.conf has no replication rule for "
              + user
              + ", so no standby can connect");
    }
    List<String> pending = Configuration.read(session).pendingRestart();
    if (!pending.isEmpty()) {
      notes.add(
          "a restart is pending for "
              + String.join(", ", pending)
              + ": rale-pg restart --node "
              + host.settings().node());
    }
    return new ReloadOutcome(errors, notes);
  }

  /** Returns what PostgreSQL would log if these files kept it from starting. */
  private static List<String> startupErrors(Host host) {
    try {
      Runner.Output output =
          new Runner(host)
              .run(
                  CHECK_SECONDS,
                  host.program("postgres"),
                  "-D",
                  host.data().path().toString(),
                  "-C",
                  "port");
      return output.succeeded() ? List.of() : output.lines();
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Describes the rows of {@link #ERRORS}, except for valid changes that need a restart. */
  static List<String> errors(List<RejectedLine> rows, List<String> startupErrors) {
    List<String> errors = new ArrayList<>();
    for (RejectedLine row : rows) {
      String name = row.name();
      String reason = name.isEmpty() ? row.error() : name + ": " + row.error();
      if (row.sourcefile().isEmpty() && startupErrors.isEmpty()) {
        // A setting that needs a restart was removed, so no file has it.
        continue;
      } else if (row.error().equals(NOT_APPLIED)) {
        String logged = messageAbout(name, startupErrors);
        if (logged.isEmpty() && row.needsRestart()) {
          continue;
        }
        reason = logged.isEmpty() ? reason : logged;
      } else if (row.sourceline().equals("1")
          && Disk.read(Path.of(row.sourcefile())).startsWith("\uFEFF")) {
        reason = "save the file without a byte order mark";
      }
      errors.add(row.sourcefile() + ":" + row.sourceline() + ": " + reason.replace('"', '\''));
    }
    return errors;
  }

  /** Returns the log message that names a setting, with its hint; empty if there is none. */
  private static String messageAbout(String name, List<String> log) {
    for (int index = 0; index < log.size(); index++) {
      String[] words = log.get(index).toLowerCase(Locale.ROOT).split("[^a-z0-9_.]+", -1);
      if (List.of(words).contains(name.toLowerCase(Locale.ROOT))) {
        boolean hasHint = index + 1 < log.size() && log.get(index + 1).contains("HINT:  ");
        return withoutPrefix(log.get(index))
            + (hasHint ? " (" + withoutPrefix(log.get(index + 1)) + ")" : "");
      }
    }
    return "";
  }

  private static String withoutPrefix(String line) {
    return line.replaceFirst("^.*?:  ", "");
  }

  ReloadOutcome with(String note) {
    return new ReloadOutcome(errors, Stream.concat(notes.stream(), Stream.of(note)).toList());
  }

  /**
   * Returns the answer to a reload. It begins with the agent's own result unless there are errors.
   */
  Answer answer(SettingsReload agent) {
    if (errors.isEmpty()) {
      return new Answer(
          agent.outcome(),
          agent.message() + (notes.isEmpty() ? "" : "; " + String.join("; ", notes)));
    }
    return new Answer(
        Answer.Outcome.INVALID_CONFIGURATION,
        "PostgreSQL rejected "
            + String.join("; ", errors)
            + (agent.accepted() ? "" : "; " + agent.message()));
  }
}
