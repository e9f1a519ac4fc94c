package org.rale.pg.supervisor;

import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rale.client.output.Failure;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.rules.model.Command;
import org.rale.pg.server.configuration.LastStart;

/**
 * Asks for a synchronous_mode before an agent first replaces a database's own
 * synchronous_standby_names. These make commits wait indefinitely, and the default mode does not.
 */
public final class ModeQuestion {
  public static final String NAMES = "synchronous_standby_names";

  /** The note in postgresql.auto.conf that rale-pg setup has accepted the default mode. */
  public static final String SETTLED = "rale.default_mode_accepted";

  /** An agent writes all of these at each start, so a clone or a backup has them too. */
  public static final List<String> AGENTS_SETTINGS =
      List.of("wal_log_hints", "full_page_writes", "primary_conninfo", NAMES);

  /** The values that an agent gives to {@link #NAMES}, except the empty one. */
  public static final Pattern AGENTS_SPELLING =
      Pattern.compile(
          Command.NOBODY
              + "|"
              + Pattern.quote(Command.ALONE)
              + "|\"[\\w-]+\"|ANY \\d+ \\(\"[\\w-]+\"(,\"[\\w-]+\")+\\)");

  /** As postmaster.opts records it, in which quotes are not escaped. */
  private static final Pattern OPTION =
      Pattern.compile("(?i)\"(?:-c|--)?synchronous[_-]standby[_-]names=(.*?)\"(?: \"|$)");

  private ModeQuestion() {}

  /** Fails if the question is open. It changes nothing, so a repeated start asks again. */
  static void requireAnswer(Host host) throws IOException, OperationException, Failure {
    DataDirectory data = host.data();
    if (!data.hasDatabase() || isManaged(data) || SettingsFile.hasMode(host.settings().file())) {
      return;
    }
    // This fails if the files are missing or broken. The agent would not ask after their repair.
    String names = host.configured(NAMES);
    Matcher option = OPTION.matcher(Disk.read(data.file("postmaster.opts")));
    if (names.isBlank() && option.find()) {
      names = option.group(1);
    }
    if (!names.isBlank()) {
      throw new OperationException(
          "the database has %s = '%s', which rale-pg would replace, and %s has no synchronous_mode"
              .formatted(NAMES, names, host.settings().file()),
          "on every server, set synchronous_mode to strict if commits must always wait for a"
              + " standby, as they do now, or to on if they may go on while no standby streams");
    }
  }

  /** DATA.lock is no evidence, since an agent creates it before it has looked at any data. */
  private static boolean isManaged(DataDirectory data) throws IOException {
    return Disk.read(data.file("postmaster.opts")).contains(Starter.SIGNATURE)
        || data.autoConf().get(SETTLED) != null
        || hasAgentsNames(data)
        || Stream.of(Sibling.INCOMPLETE, Sibling.STAGING, Sibling.REPLACED).anyMatch(data::has)
        || isKnownHere(data);
  }

  private static boolean hasAgentsNames(DataDirectory data) {
    return AGENTS_SETTINGS.stream().allMatch(name -> data.autoConf().get(name) != null)
        && AGENTS_SPELLING.matcher(String.valueOf(data.autoConf().get(NAMES))).matches();
  }

  /** A backup from before the adoption has no trace of an agent, so only DATA.* can tell. */
  private static boolean isKnownHere(DataDirectory data) throws IOException {
    String last = LastStart.system(data);
    return last.isEmpty()
        ? data.has(Sibling.SERVERS)
        : last.equals(DataDirectory.system(data.path()));
  }
}
