package org.rale.pg.site;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Entries;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Origin;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.EffectiveConfiguration.Value;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.diagnosis.Comparison;
import org.rale.agentkeys.diagnosis.Difference;
import org.rale.pg.server.configuration.AccessEntries;
import org.rale.pg.server.configuration.Digests;
import org.rale.pg.site.SiteProfile.Exact;
import org.rale.pg.site.SiteProfile.InForce;

/**
 * Applies the {@link Comparison} to servers of two sites, without what each site has for itself:
 * its overrides, its archive, its logins, RALE's authorities, and the settings of its agents.
 */
final class SiteDifferences {
  private SiteDifferences() {}

  /**
   * @param follows whether the local server is the following one
   */
  static List<Difference> between(InForce here, InForce there, boolean follows) {
    Exact successor = (follows ? here : there).exact();
    if (successor != null && !successor.mayLead()) {
      return List.of();
    }
    Comparison.Side local = new Comparison.Side("here", comparable(here, there), Map.of());
    Comparison.Side remote = new Comparison.Side("there", comparable(there, here), Map.of());
    return (follows ? new Comparison(remote, local) : new Comparison(local, remote)).differences();
  }

  private static EffectiveConfiguration comparable(InForce server, InForce other) {
    Exact exact = other.exact() == null ? null : server.exact();
    EffectiveConfiguration whole = exact == null ? summary(server) : exact.configuration();
    List<String> logins = List.of(server.replicationUser(), other.replicationUser(), Pairing.LOGIN);
    Map<Topic, Entries> files = new HashMap<>();
    whole
        .files()
        .forEach((topic, file) -> {
          List<Item> entries = file.entries();
          if (topic != Topic.RULES && entries != null) {
            List<Item> common =
                entries.stream()
                    .filter(each -> each.owner() != Owner.RALE)
                    .filter(each -> topic != Topic.MAPS || !isFor(logins, each))
                    .toList();
            files.put(topic, Digests.entries(file.paths(), common));
          }
        });
    List<String> rules = exact == null ? server.rules() : exact.rules();
    if (!rules.isEmpty()) {
      files.put(
          Topic.RULES,
          Digests.entries(
              List.of(),
              AccessEntries.ofRules(
                  rules, logins, Digests::ofPublic, rule -> Owner.ADMINISTRATOR)));
    }
    Map<String, Value> settings = whole.settings();
    if (settings == null) {
      return whole.withFiles(files);
    }
    Set<String> exempt =
        lowerCase(Stream.concat(server.exempt().stream(), other.exempt().stream()));
    Map<String, Value> common = new HashMap<>(settings);
    common
        .keySet()
        .removeIf(name ->
            exempt.contains(name)
                || !SharedConfiguration.isShareable(name)
                || SharedConfiguration.belongsToSite(name)
                // BESIDE-0.9: its hashes have no key, so they equal none of ours.
                || (exact == null && isHashed(name, server) && isHashed(name, other)));
    return whole.withFiles(files).withSettings(common);
  }

  private static boolean isFor(List<String> roles, Item mapping) {
    return roles.stream().anyMatch(role -> mapping.label().endsWith(" " + role));
  }

  private static boolean isHashed(String name, InForce server) {
    return server.settings().getOrDefault(name, "").startsWith(EffectiveConfiguration.DIGEST);
  }

  /** BESIDE-0.9: returns what agents of both releases report in the same way. */
  private static EffectiveConfiguration summary(InForce server) {
    Map<String, Value> settings = new HashMap<>();
    server
        .settings()
        .forEach((name, value) ->
            settings.put(
                name.toLowerCase(Locale.ROOT), new Value(value, value, Origin.FILE, false, "")));
    return new EffectiveConfiguration(
        "",
        0,
        settings.isEmpty() ? null : settings,
        Map.of(),
        lowerCase(server.pending().stream()),
        Set.of());
  }

  private static Set<String> lowerCase(Stream<String> names) {
    return names.map(name -> name.toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
  }
}
