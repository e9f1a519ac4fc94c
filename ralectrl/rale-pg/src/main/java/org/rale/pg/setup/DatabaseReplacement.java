package org.rale.pg.setup;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.SetupClaim;
import org.rale.agentkeys.Update;
import org.rale.client.output.Failure;
import org.rale.pg.rules.lock.LockUpdates;

/**
 * The option --replace: an adopted database takes the place of the one that the cluster has.
 *
 * @param system the system identifier of the adopted database
 */
record DatabaseReplacement(ClusterState state, String system) {
  static final String NEXT_STEPS =
      "on each other server, run \"systemctl start rale-pg\" and \"rale-pg reinit\", which keeps"
          + " its previous data in DATA.kept-TIME";

  /**
   * Returns null if the cluster has that database already.
   *
   * @throws Failure if an agent still runs the previous one
   */
  static @Nullable DatabaseReplacement of(Database database, ClusterState state) throws Failure {
    String system = database.system();
    if (system.equals(state.get(Key.SYSTEM).value())) {
      return null;
    }
    List<String> agents =
        state.has(Key.PRIMARY)
            ? List.of(state.holder())
            : state.members().stream().map(AgentReport::name).toList();
    if (!agents.isEmpty()) {
      throw Failure.failed(
          "the cluster's present database is still served by " + String.join(", ", agents),
          "Run \"systemctl stop rale-pg\" on every other server, the primary last, and then this"
              + " command again.");
    }
    if (state.has(Key.PAUSE)) {
      throw Failure.failed(
          "the cluster is paused, so the adopted database would not start",
          "Run rale-pg resume on another server.");
    }
    return new DatabaseReplacement(state, system);
  }

  String question() {
    return "The cluster's present database (system %s) will no longer be served, nor will any rows in it.%n"
        .formatted(state.has(Key.SYSTEM) ? state.get(Key.SYSTEM).value() : "not yet created");
  }

  List<String> serversBesides(String node) {
    return state.servers().stream()
        .map(KnownServer::name)
        .filter(name -> !name.equals(node))
        .toList();
  }

  /** Servers that are set up later take their mode from the claim. */
  Update update(SetupClaim claim) {
    return claim.addTo(LockUpdates.replaceDatabase(state, system));
  }
}
