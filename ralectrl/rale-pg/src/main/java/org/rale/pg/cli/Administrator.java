package org.rale.pg.cli;

import java.nio.file.Path;
import java.util.List;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.pg.admin.ClusterAdmin;
import org.rale.pg.config.ClientSettings;
import org.rale.pg.setup.Setup;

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
    if (!arguments.has(CommonOptions.RALED_CONFIG)
        && !settings.withLocalSocket(System.getenv()).equals(settings)) {
      try {
        // This saves loading TLS, only to learn that the agent's login is refused.
        return settings.with(Setup.administrator(null, settings.cluster(), null, grant));
      } catch (Failure e) {
        // The configured endpoints may work without the local raled.
      }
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
}
