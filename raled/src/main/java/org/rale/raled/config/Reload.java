package org.rale.raled.config;

import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.rale.raled.config.ConfigKey.Trait;
import org.rale.settings.ConfigProblem;
import org.rale.settings.Place;

/**
 * The changes that a running daemon makes when it reads its configuration again (SIGHUP).
 *
 * @param config the old configuration, with the reloadable values of the new one
 * @param changed one line for each reloadable key with a new value: "raled_log_level: info to
 *     debug"
 * @param needRestart one warning for each changed key that is not reloadable
 */
public record Reload(NodeConfig config, List<String> changed, List<ConfigProblem> needRestart) {
  static final List<ConfigKey<Path>> TLS_FILES =
      List.of(ConfigKeys.TLS_CERT_FILE, ConfigKeys.TLS_KEY_FILE, ConfigKeys.TLS_CA_FILE);

  public Reload {
    changed = List.copyOf(changed);
    needRestart = List.copyOf(needRestart);
  }

  /**
   * Returns why the next configuration must not replace the old one: peers would reject its
   * certificate, but accept the current one. Open links would hide that until the next restart.
   */
  public static Optional<String> objection(NodeConfig old, NodeConfig next, Instant now) {
    boolean works =
        old.security().tls().filter(tls -> tls.fault(old.nodeIp(), now).isEmpty()).isPresent();
    return works
        ? next.security().tls().flatMap(tls -> tls.fault(old.nodeIp(), now))
        : Optional.empty();
  }

  public static Reload between(NodeConfig old, NodeConfig next) {
    Settings merged = old.settings();
    List<String> changed = new ArrayList<>();
    List<ConfigProblem> needRestart = new ArrayList<>();
    for (ConfigKey<?> key : ConfigKeys.ALL) {
      String change = change(key, old.settings(), next.settings());
      if (key.is(Trait.RELOADABLE)) {
        merged = merged.with(key, next.settings());
        if (!change.isEmpty()) {
          changed.add(key.name() + ": " + change);
        }
      } else if (!change.isEmpty() && !key.is(Trait.IGNORED)) {
        needRestart.add(warning(key, change, old.settings(), next.settings()));
      }
    }
    boolean sameTlsFiles =
        TLS_FILES.stream().allMatch(key -> change(key, old.settings(), next.settings()).isEmpty());
    if (sameTlsFiles && old.security().tls().isPresent()) {
      next.security()
          .tls()
          .filter(tls -> !old.security().tls().equals(Optional.of(tls)))
          .ifPresent(tls -> changed.add("certificates: " + tls));
    }
    Path secretFile = next.settings().get(ConfigKeys.SHARED_SECRET_FILE);
    if (secretFile.equals(old.settings().get(ConfigKeys.SHARED_SECRET_FILE))
        && !next.security().secrets().equals(old.security().secrets())
        && next.settings().get(ConfigKeys.SHARED_SECRET).isEmpty()) {
      changed.add("the secrets in " + secretFile);
    }
    return new Reload(NodeConfig.of(merged, next.security()), changed, needRestart);
  }

  /**
   * Describes the change, or returns an empty text if the value is the same, even if it is written
   * differently.
   */
  private static String change(ConfigKey<?> key, Settings old, Settings next) {
    boolean same =
        key.is(Trait.DERIVED)
            ? old.find(key).equals(next.find(key))
            : old.get(key).equals(next.get(key));
    return same ? "" : key.isSecret() ? "changed" : old.text(key) + " to " + next.text(key);
  }

  private static ConfigProblem warning(
      ConfigKey<?> key, String change, Settings old, Settings next) {
    Place place =
        next.place(key)
            .or(() -> old.place(key))
            .orElseThrow(() -> new IllegalStateException(key.name() + " changed, but is not set"));
    return ConfigProblem.warning(
        place,
        key.name() + " cannot be changed while raled is running",
        "It was changed from " + change + ". The new value takes effect after a restart.");
  }
}
