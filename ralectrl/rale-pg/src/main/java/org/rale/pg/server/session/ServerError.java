package org.rale.pg.server.session;

import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * What an error says about the server. Some SQLSTATEs have several meanings: 42501 is a missing
 * privilege or a read-only disk, and 58P01 a missing library or lost shared memory. The place in
 * PostgreSQL's source tells them apart in every language.
 *
 * @param state the SQLSTATE; empty if there is none
 * @param file the source file that raised it; empty if the error is the driver's
 * @param routine likewise, the function
 * @param namesDirectory whether the message has the path of a database's directory
 */
public record ServerError(String state, String file, String routine, boolean namesDirectory) {
  private static final String NO_PASSWORD = "08004";
  private static final String WRONG_PASSWORD = "28P01";
  static final String INSUFFICIENT_PRIVILEGE = "42501";

  private static final Set<String> IO_ERROR_OR_CORRUPTION = Set.of("58030", "XX001", "XX002");
  private static final Set<String> SHUTDOWN_OR_START = Set.of("57P01", "57P02", "57P03");

  /** What PostgreSQL makes of EACCES and EROFS, and of ENOTDIR and EISDIR. */
  private static final Set<String> FILE_ACCESS = Set.of(INSUFFICIENT_PRIVILEGE, "42809");

  private static final Pattern STORAGE =
      Pattern.compile("(md|fd|slru|bufmgr|relmapper|controldata_utils|xlog\\w*|dsm\\w*)\\.c");

  /**
   * Further sources whose internal errors show damage. Libraries, extensions and authentication
   * raise such errors too, merely to reject a login.
   */
  private static final Pattern CATALOGS_AND_MEMORY =
      Pattern.compile(
          "(\\w+cache|relation|namespace|fmgr|nbt\\w+|heap\\w*|(gen|index|trans)am|\\w*toast\\w*|bufpage|smgr|aio\\w*"
              + "|clog|subtrans|multixact|xact|pg_controldata|(post|misc)init"
              + "|dsa|dshash|\\w*shmem|\\w+_sema|lwlock|s_lock|mcxt|pgstat\\w*)\\.c");

  private static final Pattern DIRECTORY = Pattern.compile("\\b(base|pg_tblspc)/\\d");

  public static ServerError of(SQLException e) {
    String state = Objects.toString(e.getSQLState(), "");
    ServerErrorMessage server = e instanceof PSQLException p ? p.getServerErrorMessage() : null;
    return server == null
        ? new ServerError(state, "", "", false)
        : new ServerError(
            state,
            Objects.toString(server.getFile(), ""),
            Objects.toString(server.getRoutine(), ""),
            DIRECTORY.matcher(String.valueOf(server.getMessage())).find());
  }

  /** Returns whether the server is starting, stopping, or recovering from a crash. */
  public boolean showsRestart() {
    return SHUTDOWN_OR_START.contains(state);
  }

  /**
   * Returns whether the server can't use its files or its shared memory, so that clients suffer
   * too. With any other error it has answered, and must not be killed.
   */
  public boolean showsFailure() {
    if (IO_ERROR_OR_CORRUPTION.contains(state)) {
      return true;
    } else if (state.startsWith("58") || state.startsWith("XX")) {
      // A locale that the system lacks is reported without a code of its own.
      return (STORAGE.matcher(file).matches() || CATALOGS_AND_MEMORY.matcher(file).matches())
          && !routine.equals("CheckMyDatabase");
    } else if (routine.equals("ValidatePgVersion")) {
      // Class 53 is a limit, such as that on open files.
      return !state.startsWith("53");
    }
    // InitPostgres checks both privileges and the directory.
    return FILE_ACCESS.contains(state)
        && (STORAGE.matcher(file).matches() || (routine.equals("InitPostgres") && namesDirectory));
  }

  /**
   * Returns whether a login has failed over a rule, a password, a right, or a database that is
   * missing or closed. Time will not cure that, and other roles may be unaffected.
   */
  public boolean rejectsRole() {
    return state.matches("28...|3D000|55000|" + NO_PASSWORD)
        || (state.equals(INSUFFICIENT_PRIVILEGE) && !showsFailure() && !file.equals("dfmgr.c"));
  }

  /** Returns whether the server has asked for a password, and has not got a valid one. */
  boolean concernsPassword() {
    return state.equals(WRONG_PASSWORD) || state.equals(NO_PASSWORD);
  }

  /** Returns whether a library that new sessions load may have caused a login to fail. */
  boolean mayBeFromLibrary() {
    return !file.isEmpty() && !state.matches("(08|28|3D|53|57)...");
  }
}
