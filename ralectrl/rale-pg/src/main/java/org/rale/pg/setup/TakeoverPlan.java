package org.rale.pg.setup;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.rale.client.output.Output;
import org.rale.protocol.JsonLine;

/**
 * What {@code setup --from-patroni} will do on this server.
 *
 * @param settings those that rale-pg.conf takes from Patroni
 * @param untranslated what Patroni's configuration has and rale-pg lacks, each with the consequence
 */
public record TakeoverPlan(
    List<String> steps, Map<String, String> settings, List<String> untranslated) {
  public JsonLine addTo(JsonLine json) {
    json.strings("steps", steps).name("settings").open('{');
    settings.forEach(json::field);
    return json.close('}').strings("untranslated", untranslated);
  }

  public String text() {
    List<String> lines = new ArrayList<>(List.of("To take over from Patroni, this command will:"));
    steps.forEach(step -> lines.add("  - " + step));
    lines.add("rale-pg.conf gets:");
    settings.forEach((key, value) -> lines.add("  " + key + " = " + value));
    lines.add(untranslated.isEmpty() ? "Nothing is left untranslated." : "Not translated:");
    untranslated.forEach(item -> lines.add("  - " + item));
    return lines.stream().map(line -> Output.printable(line) + "\n").collect(Collectors.joining());
  }
}
