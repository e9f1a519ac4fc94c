package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.AgentSiteView.Condition;

/** Makes the states of a site with the servers pg1 and pg2, whose other site has dr1 and dr2. */
public final class SiteStates {
  private static final Map<String, Address> REMOTE =
      Map.of("dr1", new Address("far1", 5432), "dr2", new Address("far2", 5432));

  private SiteStates() {}

  public static SiteState writes(long number) {
    return new SiteState(SiteState.Role.WRITING, number);
  }

  public static SiteState follows(long number) {
    return new SiteState(SiteState.Role.FOLLOWING, number);
  }

  /**
   * Returns a healthy site, whose agents both have this view of the other.
   *
   * @param changes see {@link States#of}
   */
  public static ClusterState of(
      SiteState own, SiteState other, AgentSiteView view, String... changes) {
    List<String> keys = new ArrayList<>();
    keys.add("system=7");
    keys.add(
        "site=" + new Site(own, 1, new Pairing("p", true, 1, "s"), null, 0, 0, false).encode());
    keys.add("other-site=" + new OtherSite(other, REMOTE).encode());
    keys.add(report("pg1", view, null));
    keys.add(report("pg2", view, null));
    if (own.follows()) {
      keys.addAll(
          List.of(
              "primary",
              "position",
              "sync=other.site -",
              States.STANDBY.replace("pg2", "pg1").replace("db2", "db1")));
    }
    return States.healthy(Stream.concat(keys.stream(), Stream.of(changes)).toArray(String[]::new));
  }

  public static AgentSiteView view(long marked, long lossSeconds, Condition dr1, Condition dr2) {
    return new AgentSiteView(
        marked,
        List.of(remote("dr1", dr1), remote("dr2", dr2)),
        lossSeconds,
        Position.ZERO,
        false,
        false);
  }

  private static AgentSiteView.Remote remote(String name, Condition condition) {
    return switch (condition) {
      case PRIMARY, STREAMING, WAITING ->
          new AgentSiteView.Remote(name, condition, new Position(2, 50_332_024), "");
      case UNKNOWN -> new AgentSiteView.Remote(name, condition, Position.ZERO, "");
      default -> new AgentSiteView.Remote(name, condition, Position.ZERO, "a reason");
    };
  }

  /** Returns the change by which one agent has this view. */
  public static String report(String server, AgentSiteView view, @Nullable Problem problem) {
    return "detail/node/"
        + server
        + "="
        + Details.encode(
            new AgentStatus("any", problem, List.of(), null, -1, Inventory.NONE, -1, null, view));
  }
}
