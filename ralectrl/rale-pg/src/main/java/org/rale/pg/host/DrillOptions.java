package org.rale.pg.host;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rale.agentkeys.Address;
import org.rale.pg.rules.model.Confinement;

/**
 * The settings of a server that runs for a drill (P-24). They go on its command line, because the
 * configuration files outlast the drill, and because no edit of those can override them.
 */
public final class DrillOptions {
  /** By this argument, the guard and later agents recognize such a server. */
  public static final String MARK = "rale.drill=on";

  /** The setting that keeps pg_cron from starting jobs. */
  public static final String CRON = "cron.launch_active_jobs";

  /** This setting exists if the drill overrides shared_preload_libraries. */
  public static final String UNLOADS = "rale.drill_unloads";

  private static final String SHIFT = "rale.drill_shift=";

  /** postmaster.opts has each argument in quotes. */
  private static final Pattern MARKS =
      Pattern.compile(
          "[ \"]%s(?:\"? \"?-c\"? \"?%s(-?\\d{1,5}))?(?:[\"\\s]|$)"
              .formatted(Pattern.quote(MARK), Pattern.quote(SHIFT)));

  /**
   * A condition on pg_settings or pg_file_settings: a drill overrides this setting, so that its
   * value in the files neither is a mistake nor waits for a restart.
   */
  public static final String OVERRIDES =
      """
      (concat(current_setting('rale.drill', true)) = 'on'
        and (lower(concat(name)) in ('max_logical_replication_workers', 'archive_mode')
          or lower(concat(name)) = 'shared_preload_libraries'
            and current_setting('%s', true) is not null))
      """
          .formatted(UNLOADS);

  private DrillOptions() {}

  /** Returns the settings, each as {@code name=value}. They must follow the usual ones. */
  public static List<String> of(Confinement confinement, Address usual) {
    if (!confinement.drill()) {
      return List.of();
    }
    List<String> options =
        new ArrayList<>(
            List.of(
                // A subscription would take rows from production's slot at the publisher.
                "max_logical_replication_workers=0",
                "archive_mode=off",
                // These could delete WAL that production needs, and announce the promotion.
                "archive_cleanup_command=",
                "recovery_end_command="));
    if (confinement.portShift() == 0) {
      options.addAll(List.of("default_transaction_read_only=on", MARK));
    } else {
      options.addAll(
          List.of(
              "port=" + confinement.addressOf(usual).port(),
              CRON + "=off",
              MARK,
              SHIFT + confinement.portShift()));
    }
    return options;
  }

  /** Returns whether an entry of shared_preload_libraries is pg_cron. */
  public static boolean isCron(String library) {
    return library.replace("\"", "").strip().matches("(.*/)?pg_cron(\\.so)?");
  }

  /** Reverses {@link #of} for a command line, or for the contents of postmaster.opts. */
  public static Confinement parse(String commandLine) {
    Matcher marks = MARKS.matcher(commandLine);
    if (!marks.find()) {
      return Confinement.NONE;
    }
    return Confinement.ofDrill(marks.group(1) == null ? 0 : Integer.parseInt(marks.group(1)));
  }
}
