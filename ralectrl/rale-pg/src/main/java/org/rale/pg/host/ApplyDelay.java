package org.rale.pg.host;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;

/**
 * Gives PostgreSQL the apply_delay of rale-pg.conf. That file belongs to one server and outlasts
 * its data, so a clone or a rewind neither loses the delay nor passes it on. The value is kept in
 * postgresql.auto.conf, where it needs no restart, and only ALTER SYSTEM can override it.
 */
public final class ApplyDelay {
  public static final String NAME = "recovery_min_apply_delay";

  private ApplyDelay() {}

  /**
   * Sets the delay, or withdraws one that an agent has set. Returns whether PostgreSQL must reload
   * its files.
   *
   * @param standby false for a primary, whose files others copy
   */
  public static boolean keep(Host host, boolean standby) throws IOException {
    long ms = standby ? host.settings().applyDelayMs() : 0;
    String wanted = ms == 0 ? "" : ownValue(ms);
    AutoConf conf = host.data().autoConf();
    if (!conf.require(NAME).equals(wanted)) {
      return conf.manage(Map.of(NAME, wanted));
    }
    if (ms != 0) {
      conf.adopt(NAME, wanted);
    }
    return false;
  }

  /**
   * Returns apply_delay as the agent writes it. The agent takes that very text for its own, whoever
   * has set it. So one ALTER SYSTEM ends an override, with no moment without a delay.
   */
  public static String ownValue(long ms) {
    return ms + "ms";
  }

  /** Returns the value that ALTER SYSTEM has set, if any. It has a unit unless it is 0. */
  public static Optional<String> override(Host host) {
    return Optional.ofNullable(host.data().autoConf().usersValue(NAME))
        .map(value -> value.matches("[1-9][0-9]*") ? value + "ms" : value);
  }

  /** Returns a warning while ALTER SYSTEM overrides apply_delay, which is easily forgotten. */
  public static Optional<Problem> warning(Host host) {
    if (host.settings().applyDelayMs() == 0) {
      return Optional.empty();
    }
    return override(host)
        .map(value ->
            Problem.of(
                ProblemCode.DELAY_OVERRIDDEN,
                "its delay is %s, because ALTER SYSTEM overrides apply_delay".formatted(value),
                "to return to apply_delay, run rale-pg delay reset there"));
  }

  /** Removes from a new copy of the primary's files what would override this server's delay. */
  public static void dropInherited(Host host, Path copy) throws IOException {
    if (host.settings().applyDelayMs() != 0) {
      new AutoConf(copy).remove(NAME);
    }
  }
}
