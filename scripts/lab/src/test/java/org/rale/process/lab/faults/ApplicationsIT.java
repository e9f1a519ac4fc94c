package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.process.Checkout;
import org.rale.process.Until;
import org.rale.process.lab.Baseline;
import org.rale.process.lab.ClientFile;
import org.rale.process.lab.ClusterTest;
import org.rale.process.lab.Job;
import org.rale.process.lab.Machine;
import org.rale.process.lab.PgCluster;
import org.rale.process.lab.Release;
import org.rale.process.lab.Server;
import org.rale.process.lab.WithCluster;

/**
 * Real clients with the files that rale-pg client-config prints. The waits in
 * docs/reference/PERFORMANCE.md are those that this class notes in test.log.
 */
@WithCluster(failover = "fast")
class ApplicationsIT {
  private static final String VIRTUAL_IP = "10.0.0.100";
  private static final String INSERT = "insert into visits values (0)";

  /** The client is nearly always waiting for the reply. */
  private static final String SLOW_INSERT = "insert into visits select 0 from pg_sleep(0.3)";

  /** Prints the same lines as Pool.java. */
  private static final String PSQL_LOOP =
      """
      while :; do
        psql -XqAt -v ON_ERROR_STOP=1 "$1" <<<"$2 returning 'ok' \\watch 0.1" || echo failed
        sleep 0.1
      done | while read -r word; do echo "$0 $word $((${EPOCHREALTIME/./} / 1000))"; done
      """;

  @ClusterTest
  void longQueriesAndBlockedLoadsSurvivePacketLoss(PgCluster cluster) {
    Server primary = prepare(cluster);
    Machine client = cluster.client();
    Map<String, String> ways = startProxies(cluster);
    ways.put("libpq", service(primary, client, "main"));
    ways.put("bulk", ways.get("libpq").replace("=main", "=main-bulk"));
    client.link().lose(1);
    cluster.secondClient().link().lose(1);

    Job pools =
        startPools(
            cluster.secondClient(), List.of("query", tunedJdbc(cluster), "select pg_sleep(60)"));
    Job commits = client.start("bash", "-c", PSQL_LOOP, "commit", ways.get("haproxy"), INSERT);
    List<Job> jobs = new ArrayList<>();
    ways.values().forEach(way -> jobs.add(psql(client, way, "select pg_sleep(60)")));
    int lock = 0;
    for (Map.Entry<String, String> way : ways.entrySet()) {
      // The first service of libpq bears only a short wait, as its file says.
      int seconds = way.getKey().equals("libpq") ? 8 : 30;
      jobs.add(startBlockedCopy(primary, client, way.getValue(), ++lock, seconds));
    }

    jobs.forEach(job -> job.await().require());
    Until.holds("the query through JDBC has ended", () -> pools.output().contains("query "));
    assertThat(pools.output()).contains("query ok").doesNotContain("query failed");
    assertThat(commits.output()).contains("commit ok").doesNotContain("commit failed");
  }

  /** A trigger of the first row waits, while more data follow than the sockets can hold. */
  private static Job startBlockedCopy(
      Server primary, Machine client, String connection, int number, int seconds) {
    String table = "loaded" + number;
    primary.sql(
        "set role app",
        "create unlogged table " + table + " (id int, pad text)",
        "create function stall%d() returns trigger language plpgsql as 'begin perform pg_sleep(%d); return new; end'"
            .formatted(number, seconds),
        "create trigger stall before insert on %s for each row when (new.id = 1) execute function stall%d()"
            .formatted(table, number));
    return client.start(
        "bash",
        "-c",
        "printf \"%d\\t$(printf %10000s)\\n\" {1..1500} | psql -X \"$0\" -c \"copy $1 from stdin\"",
        connection,
        table);
  }

  @ParameterizedTest
  @ValueSource(strings = {"lost", "cut off"})
  void everyKindOfClientWritesAgainAfterFailover(String fate, PgCluster cluster) {
    Server primary = prepare(cluster);
    Machine client = cluster.client();
    Machine second = cluster.secondClient();
    moveVirtualIpWithPrimary(cluster);
    Map<String, String> ways = startProxies(cluster);
    ways.put("libpq", service(primary, client, "main"));
    ways.put("vip", service(primary, client, "vip", "--via", VIRTUAL_IP + ":5432"));

    Map<String, Job> jobs = new LinkedHashMap<>();
    ways.forEach((name, way) ->
        jobs.put(
            name,
            client.start(
                "bash", "-c", PSQL_LOOP, name, way, name.equals("vip") ? SLOW_INSERT : INSERT)));
    Job proxied =
        startPools(
            client,
            List.of("jdbc-haproxy", jdbc(primary, client, "127.0.0.1:5000"), INSERT),
            List.of("jdbc-pgbouncer", jdbc(primary, client, "127.0.0.1:6432"), INSERT));
    Job direct =
        startPools(
            second,
            List.of("jdbc", tunedJdbc(cluster), INSERT),
            List.of("jdbc-vip", jdbc(primary, second, VIRTUAL_IP + ":5432"), SLOW_INSERT));
    jobs.putAll(
        Map.of(
            "jdbc-haproxy",
            proxied,
            "jdbc-pgbouncer",
            proxied,
            "jdbc",
            direct,
            "jdbc-vip",
            direct));
    awaitCommits(jobs);
    Until.holds(
        "the pools are full",
        () ->
            primary.yields(
                "select count(*) >= 30 from pg_stat_activity where application_name ~ 'JDBC'",
                "t"));

    Baseline before = cluster.baseline();
    long began = System.currentTimeMillis();
    if (fate.equals("lost")) {
      primary.powerOff();
    } else {
      cluster.machines().stream()
          .filter(other -> other != primary)
          .forEach(primary.link()::cutFrom);
    }
    cluster.awaitNewPrimary(primary);
    cluster.awaitWrites();
    awaitCommits(jobs);

    cluster.note("wait of the database: " + before.longestGap().toMillis() + " ms");
    Map<String, Duration> waits = new LinkedHashMap<>();
    jobs.forEach((name, job) -> waits.put(name, longestGap(commitTimes(name, job), began)));
    waits.forEach((name, wait) -> cluster.note("wait of " + name + ": " + wait.toMillis() + " ms"));
    assertThat(waits).allSatisfy((name, wait) -> assertThat(wait).isLessThan(PgCluster.FAILOVER));
  }

  @ClusterTest
  void pgBouncerInSessionModeKeepsTheSettingsAndLocksOfClientsApart(PgCluster cluster) {
    Server primary = prepare(cluster);
    startHaproxy(primary, primary);
    ClientFile file = ClientFile.print(primary, "pgbouncer", "--pool-mode", "session");
    file.runCommands(primary, command -> !command.startsWith("systemctl"));
    primary.start("pgbouncer", "-q", file.install(primary, "pgbouncer.ini"));
    Machine client = cluster.client();
    String service = service(primary, client, "pooled", "--via", primary.address() + ":6432");
    awaitLogin(client, service);

    String lock = "select pg_try_advisory_lock(1), current_setting('search_path') = 'mine'";
    String second = "\\! psql -XAtc \"%s\" '%s'".formatted(lock, service);
    assertThat(
            client
                .run(
                    "psql",
                    "-XAtq",
                    "-c",
                    "set search_path = mine",
                    "-c",
                    lock,
                    "-c",
                    second,
                    service)
                .require()
                .lines())
        .containsExactly("t|t", "f|f");
    cluster.switchOver();
  }

  @ClusterTest
  void switchoverBehindPgBouncerOnEachServerCausesNoError(PgCluster cluster) {
    Server primary = prepare(cluster);
    primary
        .ralePg("shared-names", "set", "db.example.org", "--raled-config", Machine.RALED_CONF)
        .require();
    for (Server server : cluster.servers()) {
      startHaproxy(server, server);
      ClientFile file = ClientFile.print(server, "pgbouncer", "--pool-mode", "transaction");
      file.runCommands(server, command -> !command.startsWith("systemctl"));
      server.start("pgbouncer", "-q", file.install(server, "pgbouncer.ini"));
    }
    Machine client = cluster.client();
    String service = service(primary, client, "named", "--via", "db.example.org:6432");
    Map<String, Job> jobs = new LinkedHashMap<>();
    for (Server server : cluster.servers()) {
      String connection = service + " hostaddr=" + server.address();
      awaitLogin(client, connection);
      jobs.put(
          server.name(), client.start("bash", "-c", PSQL_LOOP, server.name(), connection, INSERT));
    }
    awaitCommits(jobs);

    cluster.switchOver();
    awaitCommits(jobs);
    jobs.values().forEach(job -> assertThat(job.output()).doesNotContain("failed"));
    for (Server server : cluster.servers()) {
      assertThat(server.read(Machine.HOME + "/pgbouncer.log")).contains("PAUSE command issued");
    }
  }

  @ClusterTest
  void prometheusScrapesEveryMachine(PgCluster cluster) {
    Server primary = cluster.primary();
    Machine client = cluster.client();
    ClientFile file = ClientFile.print(primary, "prometheus");
    cluster.expectDisruption("restarts of raled");
    for (Machine machine : cluster.machines()) {
      file.runCommands(machine, command -> command.contains("http_ip"));
      machine.useOptimizingCompiler();
      machine.restartRaled();
    }
    file.runCommands(
        primary, command -> command.contains("rale-password") || command.contains("ROLE"));
    ClientFile.copy(Machine.HOME + "/rale-password", primary, client);
    client.write(Machine.HOME + "/rale-ca.crt", primary.read(ClientFile.CA));
    client.run("cp", Checkout.ROOT + "/conf/monitoring/alerts.yml", "rale-alerts.yml").require();
    client.start(
        "prometheus",
        "--config.file=" + file.install(client, "prometheus.yml"),
        "--storage.tsdb.path=metrics",
        "--web.listen-address=127.0.0.1:9090");

    // Only a login that may read all keys gets this metric.
    String expected = "=> " + cluster.machines().size() + " @";
    Until.holds(
        "Prometheus has PostgreSQL's metrics from every machine",
        Duration.ofMinutes(2),
        () ->
            client
                .run(
                    "sh",
                    "-c",
                    "sleep 2; promtool query instant http://127.0.0.1:9090"
                        + " 'sum(rale_pg_has_primary)'")
                .output()
                .contains(expected));
  }

  private static Server prepare(PgCluster cluster) {
    Server primary = cluster.primary();
    primary.sql("set role app", "create table visits (id int)");
    ClientFile.copy(ClientFile.CA, primary, cluster.client());
    ClientFile.copy(ClientFile.CA, primary, cluster.secondClient());
    return primary;
  }

  private static void startHaproxy(Server printer, Machine machine) {
    ClientFile file = ClientFile.print(printer, "haproxy", "--listen", "127.0.0.1:5000");
    machine.startAsRoot("haproxy", "-db", "-f", file.install(machine, "ha.cfg"));
  }

  /** Starts HAProxy and PgBouncer on the client's machine, and returns libpq's string for each. */
  private static Map<String, String> startProxies(PgCluster cluster) {
    Server primary = cluster.primary();
    Machine client = cluster.client();
    startHaproxy(primary, client);
    ClientFile pooler = ClientFile.print(primary, "pgbouncer", "--pool-mode", "transaction");
    pooler.runCommands(primary, command -> command.contains("pg_authid"));
    ClientFile.copy(Machine.HOME + "/userlist.txt", primary, client);
    Pattern.compile("(?m)^client_tls_\\w+_file = (.*)")
        .matcher(pooler.text())
        .results()
        .forEach(file -> ClientFile.copy(file.group(1), primary, client));
    client.start("pgbouncer", "-q", pooler.install(client, "pgbouncer.ini"));

    Map<String, String> ways = new LinkedHashMap<>();
    ways.put("haproxy", service(primary, client, "haproxy", "--via", "127.0.0.1:5000"));
    ways.put("pgbouncer", service(primary, client, "pgbouncer", "--via", "localhost:6432"));
    ways.values().forEach(way -> awaitLogin(client, way));
    return ways;
  }

  private static void moveVirtualIpWithPrimary(PgCluster cluster) {
    String script = Release.CURRENT.script("postgresql/examples/vip");
    String pipe = Machine.HOME + "/vip";
    cluster
        .primary()
        .ralePg("shared-names", "set", VIRTUAL_IP, "--raled-config", Machine.RALED_CONF)
        .require();
    for (Server server : cluster.servers()) {
      // This stands in for sudo.
      server.run("mkfifo", pipe).require();
      server.shellAsRoot(
          "setsid -f sh -c 'while read -r word; do %s $word; done <>%s'".formatted(script, pipe));
      server.configureAgent("on_promote = echo up >" + pipe, "on_demote = echo down >" + pipe);
    }
    cluster.primary().ralePg("reload", "--all").require();
    cluster.primary().runAsRoot(script, "up").require();
  }

  /** Adds the printed services under this name, and returns libpq's string for the first. */
  private static String service(Server server, Machine client, String name, String... options) {
    List<String> arguments = new ArrayList<>(List.of("libpq"));
    arguments.addAll(List.of(options));
    String text = ClientFile.print(server, arguments.toArray(String[]::new)).text();
    assertThat(text).contains("sslmode=verify-full");
    client.append(Machine.HOME + "/.pg_service.conf", text.replace("[main", "[" + name));
    return "service=" + name + " user=app password=app";
  }

  private static String jdbc(Server server, Machine client, String via) {
    return ClientFile.print(server, "jdbc", "--via", via).install(client, via + ".properties");
  }

  /** The kernel's settings would also help libpq, so they get a machine of their own. */
  private static String tunedJdbc(PgCluster cluster) {
    ClientFile file = ClientFile.print(cluster.primary(), "jdbc");
    file.runCommands(cluster.secondClient(), command -> true);
    return file.install(cluster.secondClient(), "jdbc.properties");
  }

  @SafeVarargs
  private static Job startPools(Machine machine, List<String>... pools) {
    List<String> command =
        new ArrayList<>(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "-Xmx96m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                "%1$s/scripts/lab/target/test-lib/*:%1$s/ralectrl/target/lib/*"
                    .formatted(Checkout.ROOT),
                Checkout.ROOT + "/scripts/lab/src/test/resources/clients/Pool.java"));
    for (List<String> pool : pools) {
      command.addAll(pool);
    }
    return machine.start(command.toArray(String[]::new));
  }

  private static Job psql(Machine client, String connection, String statement) {
    return client.start("psql", "-Xc", statement, connection);
  }

  private static void awaitLogin(Machine client, String connection) {
    Until.holds(
        "a login with " + connection,
        () -> !psql(client, connection, "select").await().require().isEmpty());
  }

  private static void awaitCommits(Map<String, Job> jobs) {
    long since = System.currentTimeMillis();
    jobs.forEach((name, job) ->
        Until.holds(
            name + " commits",
            () -> commitTimes(name, job).stream().anyMatch(time -> time > since)));
  }

  private static List<Long> commitTimes(String name, Job job) {
    return Pattern.compile("(?m)^" + name + " ok (\\d{13})$")
        .matcher(job.output())
        .results()
        .map(line -> Long.valueOf(line.group(1)))
        .toList();
  }

  private static Duration longestGap(List<Long> times, long since) {
    long longest = 0;
    long last = since;
    for (long time : times) {
      longest = Math.max(longest, time - last);
      last = Math.max(last, time);
    }
    return Duration.ofMillis(longest);
  }
}
