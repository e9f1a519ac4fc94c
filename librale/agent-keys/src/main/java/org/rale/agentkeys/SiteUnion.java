package org.rale.agentkeys;

import java.util.Map;

/**
 * The value of {@link Key#UNITED}: while this site follows, it takes the {@link
 * SharedConfiguration#common} configuration from the other. It lapses with the pairing.
 */
public final class SiteUnion {
  private SiteUnion() {}

  public static boolean exists(ClusterState state) {
    Map<String, String> fields = Text.fields(state.get(Key.UNITED).value());
    return state.site().isPaired()
        && "1".equals(fields.get("version"))
        && state.site().pairing().id().equals(fields.get("pairing"));
  }

  /** Returns whether the common configuration is changed at the other site, and not here. */
  public static boolean receives(ClusterState state) {
    return exists(state) && !state.site().state().writes();
  }

  public static Update addTo(Update update, Pairing pairing) {
    return update.put(Key.UNITED, "version=1 pairing=" + pairing.id());
  }
}
