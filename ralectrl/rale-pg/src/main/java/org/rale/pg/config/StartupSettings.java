package org.rale.pg.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.client.output.Failure;
import org.rale.settings.BadValueException;

/**
 * The settings with which an agent starts. Release 0.3 ran with malformed addresses in the setting
 * rale. An agent that inherits a running PostgreSQL skips those, because the guard would stop the
 * server if the agent refused to start.
 *
 * @param skipped a warning for each address that was left out
 */
public record StartupSettings(Settings settings, List<Problem> skipped) {

  /**
   * Reads rale-pg.conf.
   *
   * @param inherits whether an agent with these settings would take over a running guard
   * @throws Failure as {@link Settings#read(Path)} does
   */
  public static StartupSettings read(Path path, Predicate<Settings> inherits) throws Failure {
    SettingsFile file = SettingsFile.read(path);
    List<String> valid = new ArrayList<>();
    List<Problem> skipped = new ArrayList<>();
    for (String item : SettingKinds.endpointItems(file.text(Setting.RALE))) {
      try {
        valid.add(StoreSettings.canonical(item));
      } catch (BadValueException e) {
        skipped.add(
            Problem.of(
                ProblemCode.STORE_ENDPOINT_UNUSABLE,
                "the address \"%s\" in the setting \"rale\" is ignored: %s"
                    .formatted(item, e.reason()),
                "correct it in %s and run rale-pg reload, or the agent will not start after a stop or reboot"
                    .formatted(path)));
      }
    }
    if (!skipped.isEmpty() && !valid.isEmpty()) {
      Settings settings = Settings.read(file.with(Setting.RALE, String.join(" ", valid)));
      if (inherits.test(settings)) {
        return new StartupSettings(settings, List.copyOf(skipped));
      }
    }
    return new StartupSettings(Settings.read(file), List.of());
  }
}
