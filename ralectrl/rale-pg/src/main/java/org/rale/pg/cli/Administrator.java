package org.rale.pg.cli;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.config.StoreSettings;
import org.rale.pg.setup.Setup;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.StoreChannel;

/** Finds a way to the keys below pg-config/, which only an administrator of raled may change. */
final class Administrator {
  private Administrator() {}

  /**
   * The login in rale-pg.conf is usually the agent's, and then raled's control socket is needed.
   *
   * @param changes false if reading is enough
   */
  static ClientSettings settings(
      ParsedCommand arguments, ClientSettings settings, ClusterAdmin admin, boolean changes)
      throws Failure {
    boolean grant = changes && !arguments.has(CommonOptions.DRY_RUN);
    Optional<ClientSettings> direct =
        arguments.has(CommonOptions.RALED_CONFIG)
            ? Optional.empty()
            : withoutTls(settings, changes, grant);
    if (direct.isPresent()) {
      return direct.get();
    }
    String system = admin.state().system();
    try {
      if (changes) {
        admin.configuration().requireWritable();
      } else {
        admin.configuration().current();
      }
      return settings;
    } catch (Failure refusal) {
      try {
        String named = arguments.options().get(CommonOptions.RALED_CONFIG.name());
        Path config =
            named == null ? null : ValueParser.path(CommonOptions.RALED_CONFIG.name(), named);
        return settings.with(Setup.administrator(config, settings.cluster(), system, grant));
      } catch (Failure e) {
        throw Failure.failed(
                "rale-pg " + arguments.verb() + " needs an administrator of raled",
                "Run it as root on a node, if necessary with --raled-config FILE.")
            .with(List.of(refusal.text(), e.text()));
      }
    }
  }

  /**
   * Returns the way through the control socket, if that leads to the agent's own raled, and this
   * has a majority and knows the database. Trying the agent's login first would cost half a second.
   */
  private static Optional<ClientSettings> withoutTls(
      ClientSettings settings, boolean changes, boolean grant) {
    ClientSettings local = settings.withLocalSocket(System.getenv());
    if (local.equals(settings)) {
      return Optional.empty();
    }
    StoreSettings socket = new StoreSettings(local.store().endpoints().subList(0, 1), null, null);
    try (StoreChannel channel = new StoreChannel(socket, warning -> {})) {
      String system = new ClusterStore(channel, settings.cluster()).read().system();
      if (system.isEmpty()) {
        return Optional.empty();
      }
      return Optional.of(
          changes
              ? settings.with(Setup.administrator(null, settings.cluster(), system, grant))
              : local);
    } catch (Failure e) {
      return Optional.empty();
    }
  }
}
