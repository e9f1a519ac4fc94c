package org.rale.ralectrl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoreNodes;
import org.rale.agentkeys.StoredValue;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.diagnosis.SampleStore;
import org.rale.ralectrl.doctor.CheckResult.Level;
import org.rale.request.NodeInfo;
import org.rale.request.PathInfo;

class ChecksTest {
  private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");
  private static final String WELL =
      "state=ok term=2 leader_id=1 voters=3 live_bytes=900 memory_bytes=2000"
          + " memory_limit_bytes=9000000 leases=8000 leases_limit=10000"
          + " version=1.0 java_version=17.0.9 sync_ms=1.500 max_size_bytes=0"
          + " disk_free_bytes=9000000000 disk_reserve_bytes=400000000 enable_tls=true"
          + " has_secret=true require_auth=true allow_plain=false clients_plain=0"
          + " links_unprotected=0 certificate_expires=2031-01-01T00:00:00Z"
          + " certificate_renewal=automatic peer_1_links=both peer_2_links=both peer_3_links=both"
          + " peer_1_last_datagram_ms=9 peer_2_last_datagram_ms=900 peer_3_last_datagram_ms=900";

  /** The nodes that the others report as offline. */
  private final Set<Integer> offline = new HashSet<>();

  private NodeInfo member(int id, PathInfo.Use use) {
    return new NodeInfo(
        id,
        "n" + id,
        "10.0.0." + id,
        7400,
        7401,
        "follower",
        !offline.contains(id),
        1,
        false,
        PathInfo.of(use, 1),
        -1,
        -1);
  }

  /** If a field is repeated, the last one wins. A node without fields has not answered. */
  private ExaminedNode node(int id, String fields) {
    Map<String, String> status = new HashMap<>();
    Stream.of(fields.split(" "))
        .map(field -> field.split("="))
        .filter(field -> field.length == 2)
        .forEach(field -> status.put(field[0], field[1]));
    List<NodeInfo> members =
        IntStream.rangeClosed(1, 3)
            .mapToObj(
                other -> member(other, id == 1 || other == 1 ? PathInfo.Use.UDP : PathInfo.Use.TCP))
            .toList();
    return new ExaminedNode(
        members.get(id - 1),
        status,
        members,
        "connection refused",
        ClockCheck.aheadMs(
            status.getOrDefault("clock_ms", ""), NOW.toEpochMilli(), NOW.toEpochMilli()));
  }

  private List<CheckResult> examine(String... nodes) {
    return Doctor.checkNodes(
        new Cluster(
            IntStream.range(0, nodes.length).mapToObj(at -> node(at + 1, nodes[at])).toList()),
        NOW);
  }

  private static List<String> complaints(List<CheckResult> findings) {
    List<CheckResult> bad = findings.stream().filter(each -> each.level() != Level.OK).toList();
    assertThat(bad).allSatisfy(each -> assertThat(each.hint()).as(each.message()).isNotEmpty());
    return bad.stream().map(each -> each.level().word() + ": " + each.message()).toList();
  }

  @Test
  void aHealthyClusterPassesEveryCheck() {
    assertThat(new DoctorReport(examine(WELL, WELL, WELL)).text())
        .isEqualTo(
            """
            ok       nodes         n1, n2, n3: running, and n1 is the leader
            ok       voters        3 voters, of which a majority is 2
            ok       network       TCP and datagrams pass in both directions among n1, n2, n3
            ok       versions      RALE 1.0 on Java 17.0.9
            ok       sync          a sync takes 1.5 ms on n1, 1.5 ms on n2, 1.5 ms on n3
            ok       room          the data takes 900 bytes and 0% of its memory limit; the fullest disk has 8583 MB free
            ok       security      TLS, the shared secret and logins are required on n1, n2, n3
            ok       certificates  the first expires on 2031-01-01; the nodes renew them
            ok       clients       no client is served without TLS or a login on n1, n2, n3\
            """);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "state=disk_full|problem: n3 is in state disk_full",
        "state=starting|problem: n3 is in state starting",
        "role=learner|warning: n3 does not vote yet",
        "peer_2_links=in|warning: n3 can't connect to n2",
        "peer_2_last_datagram_ms=6000|warning: datagrams from n2 do not reach n3",
        "peer_2_last_datagram_ms=never|warning: datagrams from n2 do not reach n3",
        "java_version=17.0.8|warning: the versions differ: RALE 1.0 on Java 17.0.8 (n3); RALE 1.0"
            + " on Java 17.0.9 (n1, n2)",
        "commit=0123abcd|warning: the versions differ: RALE 1.0 commit 0123abcd on Java 17.0.9"
            + " (n3);",
        "sync_ms=250.000|warning: a sync takes 250.0 ms on n3",
        "max_size_bytes=1000|problem: the data has reached max_size on n3",
        "watches=801 watches_limit=1000|warning: clients use nearly all watches of n3 (801 of"
            + " 1000)",
        "connections=9 connections_limit=9|problem: clients use all connections of n3 (9 of 9)",
        "disk_free_bytes=300000000|warning: the disk of n3 has 286 MB free",
        "disk_free_bytes=0|problem: the disk of n3 has 0 bytes free",
        "has_secret=false|warning: there is no shared secret on n3",
        "require_auth=false|warning: no login is required on n3",
        "links_unprotected=1|warning: there are unprotected links between nodes on n3",
        "certificate_expires=2030-01-20T00:00:00Z certificate_warning=renew_it|warning: the"
            + " certificate of n3 expires on 2030-01-20",
        "certificate_expires=2029-12-31T00:00:00Z|problem: the certificate of n3 expired on"
            + " 2029-12-31",
        "certificate_expires=soon|warning: n3 reports no valid date",
        "certificate_renewal=failing|warning: n3 can't renew its certificates",
        "clients_plain=1 hosts_plain=10.0.0.9|warning: n3 serves clients without TLS: 10.0.0.9",
        "hosts_refused=10.0.0.9|warning: n3 has refused clients without a login: 10.0.0.9",
        "hosts_without_login=10.0.0.9|warning: n3 serves clients without a login: 10.0.0.9"
      })
  void oneFaultOfAFollowerGivesOneFinding(String fields, String expected) {
    assertThat(complaints(examine(WELL, WELL, WELL + " " + fields)))
        .singleElement()
        .asString()
        .startsWith(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "voters=2|warning: a cluster of 2 survives no failure",
        "voters=4|warning: 4 voters survive no more failures than 3",
        "memory_bytes=8000000 memory_warning=DELETE|warning: the data has nearly reached its memory"
            + " limit",
        "memory_bytes=9000000 memory_warning=DELETE|problem: the data has reached its memory limit",
        "cluster_warning=choose|problem: two clusters claim the same node",
        "leader_id=-1|problem: there is no leader"
      })
  void aFaultOfTheWholeClusterIsReportedOnce(String fields, String expected) {
    String all = WELL + " " + fields;
    assertThat(complaints(examine(all, all, all))).singleElement().asString().startsWith(expected);
  }

  @Test
  void reportNamesNodesThatCannotRenewTheirCertificates() {
    assertThat(new DoctorReport(examine(WELL, WELL, WELL + " certificate_renewal=manual")).text())
        .contains("raled lacks the authority's key to renew them on n3\n");
  }

  @Test
  void missingTcpConnectionBetweenTwoFollowersIsAProblem() {
    assertThat(complaints(examine(WELL, WELL + " peer_3_links=none", WELL + " peer_2_links=none")))
        .containsExactly("problem: n2 and n3 have no TCP connection");
  }

  @Test
  void unreachableNodeIsAProblemOnlyIfTheClusterSeesItOffline() {
    assertThat(complaints(examine(WELL, WELL, "")))
        .containsExactly(
            "warning: n3 is in contact with the cluster, but was not checked: connection refused");
    offline.add(3);
    assertThat(complaints(examine(WELL, WELL, "")))
        .containsExactly("problem: n3 does not answer: connection refused");
  }

  @Test
  void jsonReportsTheWorstStatusAndEscapesMessages() {
    DoctorReport report =
        new DoctorReport(
            List.of(
                new CheckResult(Level.OK, "a", "fine", ""),
                new CheckResult(Level.WARNING, "b", "\"\033", "do")));
    assertThat(report.json())
        .isEqualTo(
            """
            {"status":"warning","checks":[{"check":"a","status":"ok","message":"fine"},\
            {"check":"b","status":"warning","message":"\\"\\u001b","hint":"do"}]}\
            """);
    assertThat(report.text()).contains("\\x1b");
    assertThat(report.hasProblem()).isFalse();
  }

  private static List<CheckResult> postgres(String... keys) {
    return postgres(StoreNodes.UNKNOWN, keys);
  }

  private static List<CheckResult> postgres(StoreNodes nodes, String... keys) {
    Map<String, StoredValue> entries = new HashMap<>();
    for (String key : keys) {
      entries.put(key.split("=", 2)[0], new StoredValue(7, key.split("=", 2)[1]));
    }
    return PostgresCheck.ralePg("main", new ClusterState(entries, null), nodes);
  }

  @Test
  void missingPrimaryOrSyncStandbyIsAProblemAndMissingAsyncStandbyAWarning() {
    String lock = "primary=pg1 i 3";
    String primary = "node/pg1=state=primary";
    String standby = "node/pg2=state=replica streaming=1";
    assertThat(postgres(lock, primary, standby, "sync=pg1 pg2"))
        .extracting(CheckResult::message)
        .containsExactly(
            "cluster main: pg1 is the primary, and a standby could take over with every commit");
    assertThat(complaints(postgres(lock, primary)))
        .containsExactly("warning: cluster main: no standby could take over");
    assertThat(complaints(postgres(lock, primary, standby, "sync=pg1 -")))
        .containsExactly("problem: cluster main: no standby could take over");
    assertThat(complaints(postgres(standby)))
        .containsExactly("problem: cluster main: no primary: no server holds the lock");
    assertThat(new DoctorReport(postgres(standby)).json()).contains("\"code\":\"no_primary\"");
    assertThat(new DoctorReport(postgres(standby)).text()).contains("journalctl -u rale-pg");
  }

  @Test
  void warnsOfANodeWithLargeClockSkew() {
    String clock = WELL + " clock_ms=";
    long now = NOW.toEpochMilli();
    assertThat(complaints(examine(WELL, clock + (now + 30_000), clock + (now - 600_000))))
        .containsExactly(
            "warning: the clock of n3 shows 2029-12-31T23:50:00Z, but this machine's shows " + NOW);
    assertThat(ClockCheck.aheadMs("500", 100, 900)).isZero();
    assertThat(ClockCheck.aheadMs("1000", 100, 900)).isEqualTo(100);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "has_secret=false|ralectrl ADD",
        "require_auth=false|ralectrl ADD",
        "certificate_renewal=manual|ralectrl ADD",
        "certificate_renewal=manual cluster_keys=current|(tls_ca_key_file) back",
        "leader_id=-1|The majority is lost"
      })
  void tokenIsNotAdvisedWhereItWouldBeRefused(String fields, String advice) {
    offline.add(3);
    String all = WELL + " voters=4 " + fields;
    assertThat(new DoctorReport(examine(all, all, "")).text())
        .contains(advice)
        .doesNotContain("TOKEN");
  }

  @Test
  void tokenIsAdvisedOnANodeWithTheKeyUnlessAMemberLacksTls() {
    offline.add(3);
    assertThat(new DoctorReport(examine(WELL, WELL, "")).text()).contains("TOKEN here");
    assertThat(new DoctorReport(examine(WELL + " certificate_renewal=manual", WELL, "")).text())
        .contains("TOKEN on n2");
    String plain = WELL.replace(" certificate_renewal=automatic", "");
    assertThat(new DoctorReport(examine(WELL, plain, "")).text()).doesNotContain("TOKEN");
  }

  private DoctorReport withoutThirdMachine(String... keys) {
    offline.add(3);
    Cluster cluster = new Cluster(List.of(node(1, WELL), node(2, WELL), node(3, "")));
    List<CheckResult> findings = new ArrayList<>(NodeChecks.nodes(cluster));
    findings.addAll(postgres(cluster.storeNodes(), keys));
    return new DoctorReport(findings);
  }

  @Test
  void deadMachineIsOneFindingInTheTextAndKeepsItsCodesInJson() {
    DoctorReport report =
        withoutThirdMachine(
            "primary=n1 i 3",
            "server/n1=",
            "server/n3=",
            "node/n1=state=primary",
            States.warns(
                "n1",
                Problem.of(
                    ProblemCode.STORE_ENDPOINT_UNUSABLE,
                    "an address in rale is unusable: 10.0.0.3:7401: timeout")));

    assertThat(report.text())
        .isEqualTo(
            """
            problem  nodes         n3 does not answer: connection refused
                                   - PostgreSQL cluster main lacks its server n3.
                                   - No standby could take over, and new commits are only on n1.
                                   - The store cannot lose another voter.
                                   Start n3 or repair its network; it rejoins by itself.
                                   If it is lost for good, get a token on n1:
                                       ralectrl TOKEN
                                   Then run on the new machine:
                                       ralectrl JOIN - --replace n3 <<<'TOKEN'
                                       rale-pg setup\
            """);
    assertThat(report.json())
        .contains("server_missing", "no_failover_candidate", "store_endpoint_unusable");
  }

  @Test
  void replacementIsNotAdvisedWhileTheDeadMachineMayHaveTheOnlyCopyOfCommits() {
    assertThat(withoutThirdMachine("last=n3", "server/n3=", "node/n1=state=replica").text())
        .contains("- There is no primary", "Start n3")
        .doesNotContain("TOKEN");
  }

  @ParameterizedTest
  @MethodSource("org.rale.diagnosis.SampleStore#all")
  void remedyIsTheSameAsOnTheStatusPage(SampleStore sample) {
    CheckResult first =
        Doctor.checkNodes(sample.cluster(), NOW).stream()
            .filter(each -> Set.of("nodes", "voters", "room").contains(each.check()))
            .filter(each -> each.level() != Level.OK)
            .findFirst()
            .orElseThrow();
    assertThat(complaints(List.of(first))).containsExactly(sample.doctor());
    assertThat(first.hint()).isEqualTo(sample.remedy());
  }

  @Test
  void primaryIsNotSaidToStopWithoutALeader() {
    assertThat(new DoctorReport(PostgresCheck.withoutLeader()).text())
        .contains("no PostgreSQL server can be promoted", "keeps running")
        .doesNotContain("stops");
  }
}
