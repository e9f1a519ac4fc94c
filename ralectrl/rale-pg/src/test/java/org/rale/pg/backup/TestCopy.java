package org.rale.pg.backup;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.server.session.Tools;
import org.rale.pg.supervisor.TestServer;
import org.slf4j.helpers.NOPLogger;

/** Makes a {@link SideCopy} as the command does, and queries it. */
public record TestCopy(Tools tools, Path directory) implements AutoCloseable {
  public static TestCopy in(Path directory, TestServer server) throws Exception {
    Map<String, String> settings =
        SideCopy.settings(
            directory, server.host().programs(), server.host().settings().superuser());
    Host host = new Host(Settings.of(SettingsFile.of(directory, settings)), NOPLogger.NOP_LOGGER);
    return new TestCopy(new Tools(host, new Runner(host)), directory);
  }

  /** Works as on a spare machine. */
  public void open(BackupPolicy policy, Optional<Instant> time, long timeline) throws Exception {
    open(policy, time, timeline, () -> {});
  }

  void open(BackupPolicy policy, Optional<Instant> time, long timeline, SideCopy.Archiver primary)
      throws Exception {
    try (SideCopy copy =
        new SideCopy(
            new OrderContext(tools, ClusterState.EMPTY, progress -> {}),
            tools.host(),
            policy,
            time,
            "",
            timeline)) {
      copy.completeArchive(primary);
      copy.make(SideCopy.Purpose.OPEN, /* force= */ false);
    }
  }

  List<String> sql(String statement) throws Exception {
    // A user's session has none of the agent's settings.
    return tools.require(
        tools.client(
            "psql", "-XqAt", "--dbname=dbname=postgres options=''", "--command=" + statement));
  }

  @Override
  public void close() throws IOException {
    tools
        .runner()
        .run(
            60,
            tools.host().program("pg_ctl"),
            "stop",
            "--mode=immediate",
            "--pgdata=" + tools.host().data().path());
    Disk.delete(directory);
  }
}
