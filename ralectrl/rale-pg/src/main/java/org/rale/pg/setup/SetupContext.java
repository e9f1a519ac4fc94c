package org.rale.pg.setup;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.output.Failure;
import org.rale.pg.admin.SiteToken;
import org.rale.pg.store.ClusterStore;

/**
 * What a set-up was asked to do, and on which machine.
 *
 * @param options those of the command, and those that follow from Patroni's and raled's settings
 * @param token that of --follow
 * @param patroni that of --from-patroni
 * @param scripts the directory with the launcher of rale-pg
 */
record SetupContext(
    Path config,
    Map<String, String> options,
    @Nullable SiteToken token,
    @Nullable PatroniTakeover patroni,
    SetupListener listener,
    Path scripts,
    LocalRaled raled,
    Account postgres) {

  static SetupContext of(
      Path config,
      Map<String, String> given,
      @Nullable SiteToken token,
      SetupListener listener,
      Path scripts,
      LocalRaled raled)
      throws Failure {
    Account postgres = Account.named("postgres");
    Path patroniFile = path(given, "--from-patroni");
    PatroniTakeover patroni =
        patroniFile == null ? null : new PatroniTakeover(patroniFile, postgres, listener);
    Map<String, String> options =
        new HashMap<>(patroni == null ? Map.of() : patroni.settings.options());
    options.putAll(given);
    options.put(DraftSettings.BIND_IP, raled.bindIp());
    Path file =
        DraftSettings.fileFor(config.toAbsolutePath().normalize(), options.get("--cluster"));
    return new SetupContext(
        file, options, token, patroni, listener, scripts.toAbsolutePath(), raled, postgres);
  }

  static @Nullable Path path(Map<String, String> options, String name) {
    String value = options.get(name);
    return value == null ? null : Path.of(value);
  }

  @Nullable Path path(String option) {
    return path(options, option);
  }

  DraftSettings draft() throws Failure {
    DraftSettings draft =
        new DraftSettings(
            config,
            options,
            patroni == null ? Map.of() : patroni.settings.settings(),
            raled.self,
            postgres);
    // Without logins, any client of raled could make PostgreSQL run a program.
    if (raled.requiresLogin()) {
      draft.set("shared_configuration", "on");
    }
    return draft;
  }

  ClusterStore store(DraftSettings draft) {
    return new ClusterStore(raled, draft.get("cluster"));
  }

  AccessSetup access(DraftSettings draft) {
    return new AccessSetup(draft, postgres, raled, scripts, listener);
  }

  Service service(DraftSettings draft) {
    return new Service(draft, postgres, listener);
  }
}
