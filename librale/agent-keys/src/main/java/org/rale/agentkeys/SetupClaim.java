package org.rale.agentkeys;

import java.util.List;
import java.util.Map;

/**
 * The key {@code setup}, which names the server that creates or adopts the database.
 *
 * @param node empty if it is malformed
 * @param certificates whether the standbys log in with certificates instead of a password
 * @param strict whether the database began in mode strict
 */
public record SetupClaim(String node, boolean certificates, boolean strict) {
  /** The name of the key below {@code pg/CLUSTER/}. */
  public static final String PATH = "setup";

  public static SetupClaim parse(String value) {
    Map<String, String> fields = Text.fields(value);
    String node = fields.getOrDefault("node", "");
    return new SetupClaim(
        Text.isName(node) ? node : "",
        "certificate".equals(fields.get("replication")),
        "strict".equals(fields.get("mode")));
  }

  /** Returns the update that stores it, if the key is at this revision and there is no database. */
  public Update submit(long revision) {
    List<Update.Condition> conditions =
        List.of(new Update.Condition(PATH, revision), new Update.Condition(Key.SYSTEM.path(), 0));
    return addTo(new Update(conditions, List.of()));
  }

  /** Returns an update that also stores this claim, in place of any other. */
  public Update addTo(Update update) {
    return update.put(
        PATH,
        "node="
            + node
            + " replication="
            + (certificates ? "certificate" : "password")
            + (strict ? " mode=strict" : ""),
        0);
  }
}
