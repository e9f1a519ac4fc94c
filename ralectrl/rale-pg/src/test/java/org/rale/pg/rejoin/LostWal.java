package org.rale.pg.rejoin;

import org.rale.pg.host.Signal;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Server;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.TestServer;

/** Crashes a primary in the moment in which its files are ahead of its WAL. */
final class LostWal {
  /** WAL that fits into the buffers is not written. */
  static final String BUFFERS = "wal_buffers = 4MB";

  private LostWal() {}

  /** Kills a primary whose standby has all WAL but that of the statement, which nobody has. */
  static void crashDuring(String statement, TestServer server, TestServer standby)
      throws Exception {
    stopWriting(server, standby);
    try (SqlSession session = server.session()) {
      session.query("reset search_path; begin; " + statement);
      server.kill();
    }
  }

  /** Once this returns, the standby has all WAL, and the primary writes more only for a commit. */
  static void stopWriting(TestServer server, TestServer standby) throws Exception {
    suspend(server, "background writer");
    standby.catchUp(server);
    standby.await(
        "it has all WAL",
        () ->
            standby
                .value("select pg_last_wal_replay_lsn()")
                .equals(server.value("select pg_current_wal_flush_lsn()")));
    suspend(server, "walwriter");
  }

  /** Returns the ID of the process. */
  static long suspend(TestServer server, String process) throws Exception {
    String row = "from pg_stat_activity where backend_type = '" + process + "'";
    // It holds no lock while it sleeps.
    server.await(
        "its " + process + " is idle",
        () -> server.value("select wait_event_type " + row).equals("Activity"));
    long pid = Long.parseLong(server.value("select pid " + row));
    Signal.STOP.send(pid);
    return pid;
  }

  static void startAsStandby(TestServer server) {
    server.poll(new Command.Start(null, ""));
    server.await(
        "it has replayed all that it can",
        () ->
            server.poll().server() instanceof Server.Standby standby
                && standby.hot()
                && standby.replay() == Server.Replay.IDLE);
  }
}
