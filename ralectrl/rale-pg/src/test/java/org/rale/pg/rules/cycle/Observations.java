package org.rale.pg.rules.cycle;

import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Traits;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.SessionState;

/** Observations by the agent of pg2, for the tests of single rules. */
public final class Observations {
  private static final Server.Vitals VITALS = new Server.Vitals(0, 0, 0, 0, 0, null, 0);

  private Observations() {}

  public static Observation of(Server server, Data data, ClusterState cluster) {
    Report report =
        new Report(
            server,
            data,
            SessionState.UNTROUBLED,
            false,
            Consent.NONE,
            false,
            false,
            "",
            Report.Notes.NONE);
    return Observation.initial(policy(Policy.Mode.ON), new Observation.Identity("i", ""))
        .withCluster(cluster)
        .withReport(report, 0);
  }

  public static Policy policy(Policy.Mode mode) {
    return policy(mode, /* mayLead= */ true);
  }

  public static Policy policy(Policy.Mode mode, boolean mayLead) {
    return new Policy(
        "pg2",
        new Address("db2", 5432),
        10_000,
        1500,
        mode,
        5000,
        1500,
        30_000,
        0,
        mayLead,
        false,
        true,
        Traits.DEFAULT,
        "",
        true,
        0);
  }

  public static Server server(String description) {
    return switch (description) {
      case "shut down" -> new Server.Stopped(Server.Ending.CLEAN, false, false, 0);
      case "crashed" -> new Server.Stopped(Server.Ending.CRASHED, false, false, 0);
      case "starting" -> new Server.Unavailable(VITALS, Server.Cause.STARTING, false, "", 0);
      case "standby" -> standby(Server.Replay.IDLE, true, false);
      case "replaying" -> standby(Server.Replay.BUSY, true, false);
      case "restoring" -> standby(Server.Replay.RESTORING, true, false);
      case "delayed" -> standby(Server.Replay.IDLE, true, true);
      case "warm" -> standby(Server.Replay.IDLE, false, false);
      case "warm delayed" -> standby(Server.Replay.IDLE, false, true);
      default -> throw new IllegalArgumentException(description);
    };
  }

  /** Returns a standby that waits for WAL, and has replayed up to this LSN. */
  public static Server idleAt(long replayed) {
    Server.UpstreamLink link = new Server.UpstreamLink(0, 0, -1, false, false, true);
    return new Server.Standby(
        VITALS, true, replayed, false, 0, Server.Replay.IDLE, false, false, link);
  }

  private static Server standby(Server.Replay replay, boolean hot, boolean delayed) {
    Server.UpstreamLink link = new Server.UpstreamLink(0, 0, -1, false, false, true);
    return new Server.Standby(VITALS, hot, 0, false, 0, replay, delayed, false, link);
  }
}
