package org.rale.pg.server.reload;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.SharedSettings;
import org.rale.agentkeys.Update;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.sync.StandbyChoice;
import org.rale.pg.server.session.Logins;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.StoreChannel;

/**
 * Finds the changes of rale-pg.conf that would stop writes, at once or at the next failover. What
 * does not work with the present settings either is no objection, since the change may be a step of
 * its repair.
 */
record SettingsReview(Host host, ClusterState cluster) {
  /** No such key exists, so deleting it only proves the right to write. */
  private static final String PROBE = "no-such-key";

  /** Returns why the settings must not take effect, if there is a reason. It may take seconds. */
  Optional<String> objection(Settings next) {
    return toPolicy(host.settings().policy(), next.policy(), cluster)
        .or(() -> toStore(next))
        .or(() -> toLogins(next));
  }

  static Optional<String> toPolicy(Policy present, Policy next, ClusterState cluster) {
    AgentReport primary = cluster.leader();
    if (primary == null) {
      return Optional.empty();
    }
    boolean isPrimary = primary.name().equals(next.node());
    // A standby reloads first, so its own mode may be the one that the primary is about to get.
    boolean strict =
        next.mode() == Policy.Mode.STRICT
            || (!isPrimary
                && "strict".equals(primary.agent().inventory().settings().get("synchronous_mode")));
    boolean commitsNow =
        (isPrimary && present.mode() != Policy.Mode.STRICT)
            || StandbyChoice.satisfiesStrictMode(cluster, present);
    if (!strict || !commitsNow || StandbyChoice.satisfiesStrictMode(cluster, next)) {
      return Optional.empty();
    }
    return Optional.of(explain(present, next, isPrimary, SharedSettings.areObeyed(cluster)));
  }

  private static String explain(Policy present, Policy next, boolean isPrimary, boolean shared) {
    String remedy =
        "add one first, or " + SharedSettings.howToSet(shared, SharedSettings.MODE, "on");
    if (!isPrimary && present.mayLead() && !next.mayLead()) {
      return "with may_lead = off, every commit would wait, because mode strict has no other"
          + " standby; "
          + remedy;
    } else if (isPrimary && next.traits().zone().isEmpty()) {
      return "with synchronous_mode = strict, every commit would wait, because no standby that may"
          + " lead is streaming; start one first";
    }
    return "with it, every commit would wait, because mode strict needs a streaming standby that"
        + " may lead, outside the primary's zone if any server is; "
        + remedy;
  }

  private Optional<String> toStore(Settings next) {
    Settings present = host.settings();
    if (next.storeWithMembers().equals(present.storeWithMembers())) {
      return Optional.empty();
    }
    return tryStore(next)
        .filter(failure -> tryStore(present).isEmpty())
        .map(failure ->
            "the agent would lose raled, without which no failover is possible, and a primary"
                + " may stop: "
                + failure);
  }

  private static Optional<String> tryStore(Settings settings) {
    try (StoreChannel channel = new StoreChannel(settings.storeWithMembers(), warning -> {})) {
      ClusterStore store = new ClusterStore(channel, settings.cluster());
      if (store.read().member(settings.node()) == null) {
        return Optional.of("the setting rale names a cluster that does not have this server");
      }
      store.write(Update.NONE.delete(PROBE));
      return Optional.empty();
    } catch (Failure e) {
      return Optional.of(e.text());
    }
  }

  private Optional<String> toLogins(Settings next) {
    Settings present = host.settings();
    if (Objects.equals(next.passfile(), present.passfile())
        && Objects.equals(next.replicationTls(), present.replicationTls())) {
      return Optional.empty();
    }
    Map<String, Problem> failures = Logins.toAll(host.with(next), cluster);
    if (!failures.isEmpty()) {
      failures.keySet().removeAll(Logins.toAll(host, cluster).keySet());
    }
    return failures.values().stream().findFirst().map(failure -> "with it, " + failure.text());
  }
}
