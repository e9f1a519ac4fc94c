package org.rale.request;

import java.util.Map;

/**
 * How a node lets further machines into its cluster. Hints must not advise a way that it refuses.
 */
public enum Enrollment {
  /** The node serves TOKEN and JOIN. */
  BY_TOKEN,
  /** The node is configured for tokens, but the authority's key is missing or unusable. */
  KEY_NEEDED,
  /** The administrator configures a node, and runs ADD. */
  BY_HAND;

  /** Judges by the fields of the node's STATUS, of any release. */
  public static Enrollment of(Map<String, String> status) {
    if (!"true".equals(status.get("has_secret")) || !"true".equals(status.get("require_auth"))) {
      return BY_HAND;
    }
    if ("automatic".equals(status.get("certificate_renewal"))) {
      return BY_TOKEN;
    }
    return status.containsKey("cluster_keys") ? KEY_NEEDED : BY_HAND;
  }
}
