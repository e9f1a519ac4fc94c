package org.rale.pg.supervisor;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rale.pg.host.Host;
import org.rale.pg.host.Runner;
import org.rale.pg.host.WalDirectory;
import org.rale.pg.server.data.PrivateServer;
import org.rale.pg.server.session.Tools;

/**
 * What is chosen when a database is created.
 *
 * @param firstLsn where its WAL begins; 0 for the usual position
 */
public record Initdb(int segmentMegabytes, boolean checksums, long firstLsn) {
  static final Initdb USUAL = new Initdb(1, true, 0);

  public long segmentSize() {
    return (long) segmentMegabytes << 20;
  }

  void create(Host host, Path data) throws Exception {
    Tools tools = new Tools(host, new Runner(host));
    List<String> command =
        new ArrayList<>(
            List.of(
                host.program("initdb"),
                "--pgdata=" + data,
                "--username=postgres",
                "--encoding=UTF8",
                "--locale=C",
                "--wal-segsize=" + segmentMegabytes,
                "--no-sync"));
    if (checksums) {
      command.add("--data-checksums");
    } else if (host.version() >= 18) {
      command.add("--no-data-checksums");
    }
    tools.require(command);
    Files.writeString(data.resolve("pg_hba.conf"), Installation.ACCESS_RULES);
    Files.writeString(
        data.resolve("postgresql.conf"),
        Installation.SETTINGS + "min_wal_size = %dMB\n".formatted(2 * segmentMegabytes));
    if (firstLsn > 0) {
      tools.require(
          List.of(
              host.program("pg_resetwal"),
              "--next-wal-file=" + WalDirectory.segmentAt(1, firstLsn, segmentSize()),
              data.toString()));
      // pg_resetwal records wal_level = minimal, and a start corrects that.
      try (PrivateServer server = PrivateServer.start(tools, data, data, List.of())) {
        server.awaitReady(segment -> {});
        server.stop();
      }
    }
  }
}
