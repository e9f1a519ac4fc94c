package org.rale.pg.rules.repair;

import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.pg.rules.ReplicationFixture;
import org.rale.pg.rules.model.Server;

/**
 * The standby "a". At first it admits sessions, has replayed all its WAL, and waits for more from
 * "b", which holds the lock.
 */
final class StandbyFixture extends ReplicationFixture {
  static final Address B = address("b");

  boolean hot = true;
  long replayed = 500;
  boolean streaming;
  Server.Replay replay = Server.Replay.IDLE;
  boolean delayed;
  long walEnd;

  // See Server.UpstreamLink.
  long granted;
  long grantedInFile;
  boolean detached;
  boolean disconnected;
  boolean sourceInFile = true;

  /** What the agent sees in place of the standby. */
  @Nullable Server instead;

  StandbyFixture() {
    put("system=7", "primary=b j 0", "last=b", "sync=b -", "timeline=4", "position=4 900");
  }

  /** Returns "b" as the primary of timeline 4, in a tenure. */
  static Upstream source(Upstream.State state, long tenure) {
    return new Upstream("b", B, 4, state, tenure, 0);
  }

  void stop(Server.Ending ending) {
    instead = new Server.Stopped(ending, false, false, 0);
  }

  void beUnavailable(Server.Cause cause) {
    instead = new Server.Unavailable(standby().vitals(), cause, false, "", 0);
  }

  Server.Standby standby() {
    Server.Vitals vitals = new Server.Vitals(0, 0, 0, 0, 0, null, 0);
    Server.UpstreamLink link =
        new Server.UpstreamLink(granted, grantedInFile, -1, detached, disconnected, sourceInFile);
    return new Server.Standby(
        vitals, hot, replayed, streaming, 0, replay, delayed, false, link, walEnd);
  }

  @Override
  protected Server server() {
    return instead != null ? instead : standby();
  }
}
