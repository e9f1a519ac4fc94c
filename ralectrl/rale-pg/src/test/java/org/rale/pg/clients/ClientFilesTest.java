package org.rale.pg.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.rale.pg.clients.Proxies.PoolMode.SESSION;
import static org.rale.pg.clients.Proxies.PoolMode.TRANSACTION;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentSiteView.Condition;
import org.rale.agentkeys.AgentSiteView.Remote;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.diagnosis.SiteSummary;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.store.MemberStatus;
import org.rale.request.NodeInfo;
import org.rale.request.Response.Field;
import org.rale.request.Response.StatusReport;

/** With -Drale.write=true, this rewrites the files in scripts/postgresql/examples. */
class ClientFilesTest {
  private static final Path EXAMPLES = Path.of("../../scripts/postgresql/examples");
  private static final Address HAPROXY = new Address("127.0.0.1", Proxies.HAPROXY_PORT);
  private static final Address PGBOUNCER = new Address("*", Proxies.PGBOUNCER_PORT);

  private final List<String> warnings = new ArrayList<>();

  private static Settings local(String... more) throws Failure {
    Map<String, String> values =
        new HashMap<>(
            Map.of(
                "node", "pg1",
                "host", "10.0.0.1",
                "data_directory", "/var/lib/postgresql/rale/data",
                "synchronous_mode", "on",
                "failover", "fast"));
    for (int index = 0; index < more.length; index += 2) {
      values.put(more[index], more[index + 1]);
    }
    return Settings.of(SettingsFile.of(Path.of(Settings.DEFAULT_FILE), values));
  }

  private static Servers servers(Map<String, String> keys) throws Failure {
    Map<String, StoredValue> entries = new HashMap<>();
    keys.forEach((path, value) -> entries.put(path, new StoredValue(1, value)));
    return Servers.of(local(), new ClusterState(entries, null));
  }

  @Test
  void driversGetEveryServerThatMayLeadOrServesReads() throws Failure {
    Servers servers =
        servers(
            Map.of(
                "node/pg2", "conn=db2:5432 state=replica delayed=1 lead=off",
                "node/pg3", "conn=db3:5432 state=replica delayed=1",
                "node/pg4", "conn=db4:5432 state=replica delayed=1 lead=off reads=on",
                "node/pg5", "conn=db5:5432 state=primary lead=off reads=off",
                "primary", "pg5 instance 1"));

    assertThat(new Connection(servers, null, null).parameters())
        .contains("host=10.0.0.1,db3,db4,db5");
  }

  @Test
  void noFileHasThePortOfADrill() throws Failure {
    Servers own =
        servers(
            Map.of(
                "site", "version=1 role=following number=2 drill-shift=7",
                "node/pg2", "conn=db2:6007 state=replica drill-shift=7",
                "server/pg3", "conn=db3:5440",
                "server/pg4", "conn=db4:5434"));
    assertThat(own.all())
        .extracting(server -> server.address().port())
        .containsExactly(5432, 6000, 5433, 5434);

    own.requireNoDrillPort(otherSite(5432, Condition.UNREACHABLE));
    own.requireNoDrillPort(otherSite(7000, Condition.STREAMING));
    own.requireNoDrillPort(otherSite(7000, Condition.UNREACHABLE));
    assertThatThrownBy(() -> own.requireNoDrillPort(otherSite(7000, Condition.DRILL)))
        .hasMessageContaining("far:7000");
    for (Condition condition : List.of(Condition.DRILL, Condition.UNREACHABLE)) {
      assertThatThrownBy(() -> own.requireNoDrillPort(otherSite(15432, condition)))
          .hasMessageContaining("far:15432");
    }
  }

  @Test
  void portOfADrillIsAlsoRecognizedByAServerThatHasReturnedFromIt() throws Failure {
    List<SiteSummary.Server> servers =
        List.of(
            otherSite(7000, Condition.STREAMING).servers().getFirst(),
            otherSite(17_000, Condition.UNREACHABLE).servers().getFirst());
    SiteSummary site = new SiteSummary(SiteState.NONE, SiteState.NONE, servers, 0);
    Servers own = servers(Map.of());

    assertThatThrownBy(() -> own.requireNoDrillPort(site)).hasMessageContaining("far:17000");
  }

  private static SiteSummary otherSite(int port, Condition condition) {
    Remote answer = new Remote("dr1", condition, Position.ZERO, "");
    SiteSummary.Server server = new SiteSummary.Server(new Address("far", port), answer);
    return new SiteSummary(SiteState.NONE, SiteState.NONE, List.of(server), 0);
  }

  private static MemberStatus member(int id, String host, String... fields) {
    List<Field> report = new ArrayList<>();
    for (String field : fields) {
      report.add(Field.of(field.split("=", 2)[0], field.split("=", 2)[1]));
    }
    return new MemberStatus(
        new NodeInfo(id, "node" + id, host, 7400, 7401, "follower", true),
        report.isEmpty() ? null : new StatusReport(report));
  }

  private static void assertExample(String name, String expected) throws IOException {
    if (Boolean.getBoolean("rale.write")) {
      Files.writeString(EXAMPLES.resolve(name), expected);
    }
    assertThat(EXAMPLES.resolve(name)).as("see the comment of this test").hasContent(expected);
  }

  /** PostgreSQL has no certificate from RALE here, so that the examples suit any cluster. */
  @Test
  void exampleFilesMatchTheGeneratedOutputForThreeServers() throws Exception {
    Servers servers =
        servers(
            Map.of("node/pg2", "conn=10.0.0.2:5432 http=8008", "server/pg3", "conn=10.0.0.3:5432"));
    Connection connection = new Connection(servers, null, null);
    assertExample("pg_service.conf", connection.serviceFile("postgres"));
    assertExample("jdbc.properties", connection.hikariFile("postgres"));
    assertExample("haproxy.cfg", Proxies.haproxy(servers, HAPROXY));
    assertExample(
        "pgbouncer.ini", Proxies.pgbouncer(servers, local(), PGBOUNCER, HAPROXY, TRANSACTION));

    String[] status = {
      "http_port=2379", "http_ip=127.0.0.1", "enable_tls=true", "require_auth=true"
    };
    List<MemberStatus> members =
        List.of(
            member(1, "10.0.0.1", status),
            member(2, "10.0.0.2", status),
            member(3, "10.0.0.3", status));
    assertExample("prometheus.yml", Scraping.of(members, warnings::add).file(null));
    assertThat(warnings).isEmpty();
  }

  @Test
  void bothSitesAreNamedWithBothAuthoritiesEvenIfTheirServersHaveTheSameNames() throws Exception {
    OtherSite other = OtherSite.NONE.withServers(Map.of("pg1", new Address("10.0.1.1", 5433)));
    Servers servers = servers(Map.of()).withOtherSite(local(), other);
    Connection connection = new Connection(servers, null, Path.of("/etc/ca.crt"));

    assertThat(connection.serviceFile("app"))
        .contains("host=10.0.0.1,10.0.1.1", "port=5432,5433", "authorities of both sites");
    assertThat(connection.hikariFile("app")).contains("//10.0.0.1:5432,10.0.1.1:5433/app?");
    assertThat(Proxies.haproxy(servers, HAPROXY))
        .containsSubsequence(
            "server pg1 10.0.0.1:5432",
            "server site.pg1 10.0.1.1:5433 check port 8009\n",
            "listen standbys",
            "server site.pg1 10.0.1.1:5433 check port 8009 backup");
  }

  @Test
  void libpqJdbcHaproxyAndPgbouncerOutputUseTheirOwnPortAndIpv6Syntax() throws Exception {
    Servers servers = servers(Map.of("server/pg2", "conn=fd00::2:5433"));
    Connection connection = new Connection(servers, null, Path.of("/etc/ca.crt"));
    assertThat(connection.parameters())
        .contains("host=10.0.0.1,fd00::2", "port=5432,5433", "sslrootcert=/etc/ca.crt");
    assertThat(connection.hikariFile("app"))
        .contains("//10.0.0.1:5432,[fd00::2]:5433/app?", "sslmode=verify-full")
        .doesNotContain("socketTimeout");
    assertThat(Proxies.haproxy(servers, new Address("127.0.0.1", 7000)))
        .contains(
            "server pg2 fd00::2:5433 check port 8009",
            "bind 127.0.0.1:7000",
            "bind 127.0.0.1:7001");
    assertThat(Proxies.pgbouncer(servers, local(), PGBOUNCER, HAPROXY, TRANSACTION))
        .contains("pgbouncers = 10.0.0.1:6432, [fd00::2]:6432");
  }

  @Test
  void haproxyDropsRootAndNeedsNeitherADirectoryNorEveryName() throws Exception {
    Servers servers = servers(Map.of("server/pg2", "conn=db2.example.com:5432"));

    assertThat(Proxies.haproxy(servers, HAPROXY))
        .containsSubsequence(
            "user haproxy\n",
            "resolvers system\n",
            "default-server init-addr libc,none\n",
            "server pg2 db2.example.com:5432 check port 8008\n",
            "server dns.pg2 db2.example.com:5432 backup init-addr none resolvers system",
            "server no.server")
        .doesNotContain("/run/", "dns.pg1");
  }

  @Test
  void poolerInSessionModeGetsItsLoginsButIsNotPaused() throws Exception {
    String file = Proxies.pgbouncer(servers(Map.of()), local(), PGBOUNCER, HAPROXY, SESSION);
    assertThat(file)
        .contains("\npool_mode = session\n")
        .doesNotContain("pgbouncers", "admin_users", "PASSWORD", "pgpass");
    assertThat(file.lines().filter(line -> line.startsWith("; $ ")))
        .satisfiesExactly(
            logins -> assertThat(logins).endsWith(" >/etc/pgbouncer/userlist.txt"),
            restart -> assertThat(restart).endsWith("systemctl restart pgbouncer"));
  }

  @Test
  void timeoutsOutlastTheLongestPauseToleranceOfAnyServer() throws Exception {
    Servers servers = servers(Map.of("node/pg2", "conn=10.0.0.2:5432 http=8008 tolerance=5000"));
    assertThat(Proxies.haproxy(servers, HAPROXY))
        .contains(
            "inter 250ms downinter 100ms fastinter 11ms fall 22 ",
            "inter 1s fastinter 90ms fall 23 ",
            "retries 38",
            "timeout check 1s");
    assertThat(Proxies.pgbouncer(servers, local(), PGBOUNCER, HAPROXY, TRANSACTION))
        .contains("server_connect_timeout = 8");
    Connection connection = new Connection(servers, null, null);
    assertThat(connection.parameters())
        .contains("connect_timeout=7", "keepalives_count=10", "tcp_user_timeout=12000");
    assertThat(connection.hikariFile("app"))
        .contains("connectTimeout=7", "tcp_retries2=5", "tcp_keepalive_probes=9");
  }

  @Test
  void filesForLocalProxyOmitTcpTimeoutsAndKeepalives() throws Exception {
    Connection connection = new Connection(servers(Map.of()), HAPROXY, null);
    assertThat(connection.serviceFile("app"))
        .contains("host=127.0.0.1\nport=5000\n")
        .doesNotContain("tcp_user_timeout", "keepalives");
    assertThat(connection.hikariFile("app")).doesNotContain("sysctl", "prepareThreshold");
  }

  @Test
  void namesAndAddressesThatCouldInjectConfigurationAreSkipped() throws Exception {
    Servers servers =
        servers(
            Map.of(
                "server/a\nprogram x", "conn=10.0.0.4:5432",
                "server/b", "conn=$(id):5432",
                "node/c", "conn=x'\ny:5432 http=8008",
                "server/d", "conn=x&socketFactory=y:5432"));
    assertThat(servers.all()).map(Servers.Server::name).containsExactly("pg1");

    Scraping scraping =
        Scraping.of(
            List.of(
                member(1, "10.0.0.1", "http_port=2379"),
                member(2, "x\"]\nremote_write: [", "http_port=2379"),
                member(3, "10.0.0.3", "http_port=2379", "http_ip=$(id)")),
            warnings::add);
    assertThat(scraping.targets()).containsExactly(new Address("10.0.0.1", 2379));
    assertThat(warnings).hasSize(2);
  }

  @Test
  void haproxyConfigurationIsRefusedIfAServerHasNoHealthCheckPort() throws Exception {
    Servers servers = servers(Map.of("node/pg2", "conn=10.0.0.2:5432"));
    assertThatThrownBy(() -> Proxies.haproxy(servers, HAPROXY))
        .hasMessageContaining("pg2 has none");
  }

  @Test
  void prometheusFileAdvisesEnablingAuthenticationBeforeExposingTheHttpPort() throws Exception {
    Scraping scraping =
        Scraping.of(
            List.of(member(1, "a", "http_port=2380", "http_ip=127.0.0.1"), member(2, "b")),
            warnings::add);
    assertThat(scraping.file(null))
        .contains("[\"a:2380\", \"b:2380\"]", "Enable logins")
        .doesNotContain("# $ ", "https", "basic_auth");
    assertThat(warnings).singleElement().asString().contains("node2 did not answer");
  }

  @Test
  void timeoutsFollowTheDerivedToleranceBeforeAnyAgentReportsIt() throws Exception {
    Servers servers = servers(Map.of("pause-risks", "version=1 risks=feed:0"));

    assertThat(new Connection(servers, null, null).parameters()).contains("connect_timeout=7");
  }
}
