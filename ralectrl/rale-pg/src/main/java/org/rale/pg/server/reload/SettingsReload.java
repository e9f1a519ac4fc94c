package org.rale.pg.server.reload;

import java.util.Optional;
import java.util.function.Function;
import org.rale.agentkeys.Answer;
import org.rale.pg.config.Settings;

/**
 * The result of reading rale-pg.conf again.
 *
 * @param settings the settings in force from now on
 * @param outcome {@code DONE} if they are those of the file
 * @param message what was done, or what is wrong with the file
 */
public record SettingsReload(Settings settings, Answer.Outcome outcome, String message) {
  /** Reads rale-pg.conf, and puts it into effect. */
  public interface Reader {
    /**
     * @param objection says why valid settings must not take effect, if there is a reason
     */
    SettingsReload read(Function<Settings, Optional<String>> objection);
  }

  public boolean accepted() {
    return outcome == Answer.Outcome.DONE;
  }
}
