package org.rale.process.lab.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.rale.process.lab.Examples;
import org.rale.process.lab.History;
import org.rale.process.lab.Job;
import org.rale.process.lab.PgCluster;

/** A client that inserts rows until the cluster ends. */
record Client(String name, Supplier<List<History.Commit>> source) {
  /**
   * The shell notes when each reply arrives, because the server's own time would leave out the wait
   * for the commit. The IDs are negative, unlike those of the judges.
   */
  private static final String PSQL_LOOP =
      """
      while :; do
        psql -XqAt -v ON_ERROR_STOP=1 "$0" <<<'insert into load values (-random() * 9e18)
          returning id, extract(epoch from pg_postmaster_start_time()) \\watch 0.02'
        sleep 0.05
      done | while read -r row; do echo "${EPOCHREALTIME/./}|$row|"; done
      """;

  private static final Pattern REPLY = Pattern.compile("(\\d+)\\|(-\\d+)\\|([\\d.]+)\\|");

  List<History.Commit> commits() {
    return source.get();
  }

  static List<Client> start(PgCluster cluster, List<String> names) {
    Examples examples = new Examples(cluster);
    if (names.contains("haproxy") || names.contains("pgbouncer")) {
      examples.startHaproxy();
    }
    if (names.contains("pgbouncer")) {
      examples.startPgBouncer();
    }
    List<Client> clients = new ArrayList<>();
    for (String name : names) {
      clients.add(
          new Client(
              name,
              switch (name) {
                case "direct" -> cluster.load()::commits;
                case "jdbc" -> examples.startJdbc()::commits;
                case "libpq" -> startPsql(cluster, examples.installService());
                case "haproxy" -> startPsql(cluster, Examples.HAPROXY);
                case "pgbouncer" -> startPsql(cluster, Examples.PGBOUNCER);
                default -> throw new IllegalArgumentException("there is no client " + name);
              }));
    }
    return clients;
  }

  private static Supplier<List<History.Commit>> startPsql(PgCluster cluster, String connection) {
    long epoch = System.nanoTime() - System.currentTimeMillis() * 1_000_000;
    Job loop = cluster.client().start("bash", "-c", PSQL_LOOP, connection);
    return () ->
        REPLY
            .matcher(loop.output())
            .results()
            .map(reply -> {
              long time = epoch + Long.parseLong(reply.group(1)) * 1000;
              return new History.Commit(
                  Long.parseLong(reply.group(2)),
                  new History.Instance(connection, reply.group(3)),
                  time,
                  time);
            })
            .toList();
  }
}
