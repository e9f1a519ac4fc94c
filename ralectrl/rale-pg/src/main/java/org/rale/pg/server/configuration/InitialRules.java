package org.rale.pg.server.configuration;

import java.util.List;

/** The access rules with which a database begins if rale-pg setup creates it. */
public final class InitialRules {
  private static final String FOR_STAND_IN = "local   replication all                 peer\n";

  private InitialRules() {}

  /**
   * Returns all of pg_hba.conf but the servers' rules for each other.
   *
   * @param shared whether the rules for clients are in a block
   */
  public static String text(boolean tls, boolean shared) {
    List<String> rules = forClients(tls);
    return FOR_STAND_IN
        + "\n# Clients.\n"
        + (shared ? SharedBlock.ofRules(rules) : String.join("\n", rules) + "\n");
  }

  /** Returns whether these are the rules for clients, and no others. */
  public static boolean are(List<String> rules) {
    return rules.equals(forClients(true)) || rules.equals(forClients(false));
  }

  private static List<String> forClients(boolean tls) {
    return List.of(
        "local   all         all                 peer",
        "%-7s all         all         all     scram-sha-256".formatted(tls ? "hostssl" : "host"));
  }
}
