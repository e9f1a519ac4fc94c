package org.rale.agentkeys;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;

/**
 * The part of a {@link SharedConfiguration} by which one of two sites departs from the other on
 * purpose. It never reaches the other site, whichever of them writes.
 *
 * @param settings the values that are in force instead of the shared ones
 * @param rules the access rules that precede the shared ones
 * @param inherited the settings of which the servers still have a line from their first clone. Each
 *     server disables these lines once, since they would return when a setting is reset
 */
public record SiteOverrides(
    Map<String, String> settings, List<String> rules, List<String> inherited) {
  public static final SiteOverrides NONE = new SiteOverrides(Map.of(), List.of(), List.of());

  public SiteOverrides {
    settings = Collections.unmodifiableSortedMap(new TreeMap<>(settings));
    rules = List.copyOf(rules);
    inherited = inherited.stream().distinct().sorted().toList();
  }

  public SiteOverrides with(Map<String, String> newSettings, List<String> newRules) {
    return new SiteOverrides(newSettings, newRules, inherited);
  }

  JsonLine addTo(JsonLine json) {
    json.name("settings").open('{');
    settings.forEach(json::field);
    return json.close('}').strings("rules", rules).strings("inherited", inherited);
  }

  static SiteOverrides parse(JsonObject json) throws MalformedException {
    return new SiteOverrides(
        SharedConfiguration.settingsIn(json), json.texts("rules"), json.texts("inherited"));
  }
}
