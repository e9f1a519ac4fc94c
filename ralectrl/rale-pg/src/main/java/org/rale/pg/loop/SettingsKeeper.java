package org.rale.pg.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.rale.agentkeys.Answer;
import org.rale.agentkeys.SharedSettings;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.server.reload.SettingsReload;
import org.slf4j.Logger;

/**
 * The settings of a running agent, which change with rale-pg.conf and with the {@link
 * SharedSettings}. A reload runs in the background, so any thread may call these methods.
 */
final class SettingsKeeper {
  private static final String POSTGRES = "PostgreSQL's configuration was reloaded, but ";

  private final Logger log;
  private volatile Settings settings;

  /** Puts the settings of a reloaded file into effect outside the rules. */
  interface Listener {
    /**
     * @throws Failure if nothing was changed
     */
    void reloaded(Settings read) throws Failure;
  }

  SettingsKeeper(Settings settings, Logger log) {
    this.settings = settings;
    this.log = log;
  }

  Settings get() {
    return settings;
  }

  /** Applies shared settings without any I/O, and returns false if they were known. */
  synchronized boolean share(SharedSettings known) {
    Settings old = settings;
    if (known.equals(old.sharing().known())) {
      return false;
    }
    settings = old.with(known, old.sharing().applied());
    if (!settings.sharing().applied().values().equals(old.sharing().applied().values())) {
      log.info("the shared settings are now: " + describe(settings.sharing().applied()));
    }
    settings.sharingProblems().stream()
        .filter(problem -> !old.sharingProblems().contains(problem))
        .forEach(problem -> log.warn(problem.text()));
    return true;
  }

  static String describe(SharedSettings shared) {
    return shared.values().isEmpty()
        ? "none"
        : shared.values().entrySet().stream()
            .map(each -> each.getKey() + " = " + each.getValue())
            .collect(Collectors.joining("; "));
  }

  /** A file with an error, or with a change that is harmful or needs a restart, changes nothing. */
  SettingsReload reload(Function<Settings, Optional<String>> objection, Listener listener) {
    Settings old = settings;
    Settings read;
    List<String> warnings;
    try {
      read = withSharingOf(old, Settings.read(old.file()));
      warnings = warnings(old, read);
    } catch (Failure e) {
      return invalid("not rale-pg's, which has a mistake: " + e.sentence());
    }
    if (!read.fixed().equals(old.fixed())) {
      return new SettingsReload(
          settings,
          Answer.Outcome.AGENT_RESTART_NEEDED,
          POSTGRES
              + old.file()
              + " needs a restart of rale-pg, and none of its changes apply until then:"
              + " systemctl restart rale-pg will also restart PostgreSQL");
    }
    Optional<String> harm = conflict(old, read).or(() -> objection.apply(read));
    if (harm.isPresent()) {
      return invalid("not rale-pg's, whose change is refused: " + harm.get());
    }
    try {
      listener.reloaded(read);
    } catch (Failure e) {
      return invalid("not rale-pg's: " + e.sentence());
    }
    synchronized (this) {
      // The shared settings may have changed during the checks.
      settings = withSharingOf(settings, read);
    }
    warnings.forEach(log::warn);
    return new SettingsReload(
        settings,
        Answer.Outcome.DONE,
        old.file()
            + " and PostgreSQL's configuration were reloaded, the latter from "
            + read.dataDirectory()
            + warnings.stream().map(text -> "; warning: " + text).collect(Collectors.joining()));
  }

  private static Settings withSharingOf(Settings present, Settings read) {
    return read.with(present.sharing().known(), present.sharing().applied());
  }

  /** An edit must not displace a shared value that is in force. */
  private static Optional<String> conflict(Settings old, Settings read) {
    return read.sharing().refusals().entrySet().stream()
        .filter(each ->
            old.sharedConfiguration() && !old.sharing().refusals().containsKey(each.getKey()))
        .map(each ->
            "with it, the shared %s cannot be used: %s".formatted(each.getKey(), each.getValue()))
        .findFirst();
  }

  private static List<String> warnings(Settings old, Settings read) throws Failure {
    List<String> warnings = new ArrayList<>(read.ofCluster().warnings());
    for (String name : read.sharing().hiddenEdits(old.sharing())) {
      warnings.add(
          "the edit of %s has no effect, because the shared value %s takes precedence: change that with rale-pg config set, or remove it with rale-pg config reset %s"
              .formatted(name, read.sharing().applied().values().get(name), name));
    }
    return warnings;
  }

  private SettingsReload invalid(String reason) {
    return new SettingsReload(settings, Answer.Outcome.INVALID_CONFIGURATION, POSTGRES + reason);
  }
}
