package org.rale.raled.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.raled.postgres.FakeTable;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

class ExpositionTest {
  private static final Pattern NAME = Pattern.compile("\\b(?:rale|jvm|process)_[a-z_]+");

  private final FakeNode node = new FakeNode();
  private final Exposition exposition = new Exposition(node);

  private final FakeTable table = new FakeTable();

  @BeforeEach
  void storeACluster() throws Exception {
    table.healthy();
    node.answers = table::read;
  }

  /** The series about PostgreSQL, without the prefix and the labels of the cluster "main". */
  private List<String> postgres(boolean allowed) {
    return exposition
        .write(node.metrics(), allowed, null)
        .text()
        .toString(StandardCharsets.UTF_8)
        .lines()
        .filter(line -> line.startsWith("rale_pg_"))
        .map(line -> line.replaceAll("rale_pg_|agent=\"rale-pg\",|pg_cluster=\"main\",?", ""))
        .toList();
  }

  private String write(String accept) {
    return exposition.write(node.metrics(), true, accept).text().toString(StandardCharsets.UTF_8);
  }

  /** The names of all series. */
  private Set<String> series() throws Exception {
    // A healthy cluster has no series of problems, nor of a delay.
    table.put("pg/main/pause", "").following("far");
    table.put("pg/main/node/late", "state=replica tl=3 streaming=1 delayed=1");
    return write(null)
        .lines()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.split("[{ ]", 2)[0])
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<String> named(Path file) throws IOException {
    Set<String> names = new TreeSet<>();
    Matcher matcher = NAME.matcher(Files.readString(file));
    while (matcher.find()) {
      names.add(matcher.group());
    }
    assertThat(names).isNotEmpty();
    return names;
  }

  @Test
  void slotsOfOtherClientsHaveSeries() throws Exception {
    table.reportingSlots();
    assertThat(postgres(true))
        .contains(
            "slot_streaming{slot=\"barman\"} 1.0",
            "slot_streaming{slot=\"far\"} 0.0",
            "slot_lag_bytes{slot=\"far\"} 2048.0");
  }

  @Test
  void followingSiteHasItsLagButNoSeriesThatDemandsAPrimary() throws Exception {
    table.following("far").put("pg/far/last-backup", "1600000000");
    assertThat(postgres(true).stream().filter(line -> line.contains("far")))
        .map(line -> line.replaceAll("\\{.*}", ""))
        .containsExactlyInAnyOrder(
            "maintenance 0.0",
            "servers_missing 0.0",
            "site_following 1.0",
            "site_loss_seconds 3.0",
            "standby_streaming 1.0",
            "standby_lag_bytes 1000.0",
            "standby_lag_seconds 2.0");
  }

  @Test
  void exportsNodeMetricsUnderTheirNames() {
    assertThat(write(null))
        .contains(
            "rale_build_info{version=\"1.2.3\"} 1",
            "rale_is_leader 1.0",
            "rale_entries_committed_total 16.0",
            "rale_entries_applied_total 15.0",
            "rale_peer_round_trip_seconds{peer=\"2\"} 0.0015",
            "rale_peer_lag_entries{peer=\"2\"} 4.0",
            "rale_requests_total{command=\"PUT\"} 11.0",
            "rale_requests_failed_total{code=\"NO_LEADER\"} 2.0",
            "rale_sync_duration_seconds_bucket{le=\"1.0E-4\"} 0",
            "rale_sync_duration_seconds_bucket{le=\"2.5E-4\"} 1",
            "rale_sync_duration_seconds_sum 2.0E-4",
            "rale_limit_usage_ratio{limit=\"connections\"} 0.25",
            "rale_limit_usage_ratio{limit=\"leases\"} 5.0E-4",
            "rale_data_memory_bytes 1200.0",
            "rale_data_memory_limit_bytes 9000.0",
            "rale_max_size_bytes 1000.0");
  }

  @Test
  void formatFollowsTheAcceptHeader() {
    assertThat(exposition.write(node.metrics(), true, "text/plain").type())
        .startsWith("text/plain; version=0.0.4");
    assertThat(exposition.write(node.metrics(), true, "application/openmetrics-text").type())
        .startsWith("application/openmetrics-text; version=1.0.0");
    assertThat(write("application/openmetrics-text")).endsWith("# EOF\n");
    String prometheus3 =
        "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited"
            + ";q=0.6,application/openmetrics-text;version=1.0.0;q=0.5,*/*;q=0.1";
    assertThat(exposition.write(node.metrics(), true, prometheus3).type())
        .startsWith("application/openmetrics-text; version=1.0.0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"alerts.yml", "dashboard.json"})
  void shippedMonitoringFilesUseOnlyExistingSeries(String file) throws Exception {
    table.reporting(Problem.of(ProblemCode.ARCHIVE_LAGGING, "slow"));
    assertThat(series()).containsAll(named(Path.of("../conf/monitoring", file)));
  }

  @Test
  void documentationListsExactlyTheExportedRaleMetrics() throws Exception {
    table.reportingSlots();
    table.put("pg/main/last-backup", "1600000000");
    Set<String> own =
        series().stream()
            .filter(name -> name.startsWith("rale_"))
            .map(name -> name.replaceAll("_(bucket|sum|count)$", ""))
            .collect(Collectors.toCollection(TreeSet::new));
    Set<String> documented = named(Path.of("../docs/operate/MONITORING.md"));
    documented.removeIf(name -> !name.startsWith("rale_"));
    // A field of STATUS, not a metric.
    documented.remove("rale_port");
    // It has no series before a user has used a former password.
    own.add("rale_requests_former_password_total");
    assertThat(documented).isEqualTo(own);
  }

  @Test
  void countsNearMisses() throws Exception {
    table.reporting(Problem.of(ProblemCode.DISK_SLOW, "slow"));
    assertThat(postgres(true))
        .contains("freezes_total{server=\"pg1\"} 13.0", "challenges_total{server=\"pg1\"} 3.0");
  }

  @Test
  void exportsPostgresClusterMetrics() throws Exception {
    table
        .put("pg/main/server/pg3", "")
        .warning(ProblemCode.UNKNOWN, ProblemCode.ARCHIVE_FAILING)
        .put("pg/main/last-backup", "1600000000");
    assertThat(postgres(true))
        .containsExactlyInAnyOrder(
            "view{state=\"current\"} 1.0",
            "has_primary{} 1.0",
            "failover_candidates{} 1.0",
            "problems{code=\"unknown\",server=\"pg1\",severity=\"warning\"} 1.0",
            "problems{code=\"archive_failing\",server=\"pg1\",severity=\"warning\"} 1.0",
            "problems{code=\"server_missing\",server=\"pg3\",severity=\"warning\"} 1.0",
            "servers_missing{} 1.0",
            "maintenance{} 0.0",
            "archive_failing{} 1.0",
            "writes_waiting{} 0.0",
            "timeline{} 3.0",
            "last_promotion_timestamp_seconds{} 1.7E9",
            "last_backup_timestamp_seconds{} 1.6E9",
            "last_promotion_planned{} 0.0",
            "standby_streaming{server=\"pg2\"} 1.0",
            "standby_lag_bytes{server=\"pg2\"} 1000.0",
            "standby_lag_seconds{server=\"pg2\"} 2.0");
  }

  @Test
  void withoutAPrimaryTheTimelineStaysAndTheLagIsNotKnown() throws Exception {
    table.put("pg/main/node/pg1", "state=dead tl=0");
    assertThat(postgres(true))
        .contains("has_primary{} 0.0", "timeline{} 3.0")
        .noneMatch(line -> line.matches("(standby|archive).*"));
  }

  @Test
  void anEarlierSwitchoverIsNotTakenForTheLastPromotion() throws Exception {
    table
        .put("pg/main/history/3", "at=1 tl=3 cause=switchover")
        .put("pg/main/node/pg1", "state=primary tl=4");
    assertThat(postgres(true))
        .contains("timeline{} 4.0")
        .noneMatch(line -> line.startsWith("last_"));
  }

  @Test
  void unauthorizedScrapeGetsNoCachedPostgresMetrics() {
    assertThat(postgres(true)).contains("has_primary{} 1.0");
    assertThat(postgres(false)).containsExactly("view{state=\"forbidden\"} 1.0");
  }

  @Test
  void postgresMetricsAreReplacedByStaleMarkerAsSoonAsTheLeaderIsLost() {
    assertThat(postgres(true)).contains("has_primary{} 1.0");
    node.leader = -1;
    assertThat(postgres(true)).containsExactly("view{state=\"stale\"} 1.0");
  }

  @Test
  void postgresMetricsAreReplacedByStaleMarkerIfLinearizableReadTimesOut() {
    node.answers =
        request ->
            ((Request.Read) request).local()
                ? table.read(request)
                : Response.Failed.of(ErrorCode.TIMEOUT, "no majority", "try again");
    assertThat(postgres(true)).containsExactly("view{state=\"stale\"} 1.0");
  }

  @Test
  void unusualClusterNamesAreEscapedOrOmitted() throws Exception {
    for (String directory :
        List.of("/service/a/", "/a/", "/service/\"\n\\/", "/service/" + "x".repeat(101) + "/")) {
      table.put(directory + "members/m", "{\"state\":\"running\"}");
    }
    assertThat(postgres(true))
        .contains("view{state=\"partial\"} 1.0")
        .filteredOn(line -> line.startsWith("has_primary"))
        .containsExactlyInAnyOrder(
            "has_primary{} 1.0",
            "has_primary{agent=\"patroni\",pg_cluster=\"a\"} 0.0",
            "has_primary{agent=\"patroni\",pg_cluster=\"\\\"\\n\\\\\"} 0.0");
  }

  @Test
  void controlCharactersInNamesAreReplacedWithoutDuplicatingASeries() throws Exception {
    String replica = "{\"state\":\"running\",\"role\":\"replica\"}";
    for (String cluster : List.of("a\033[2J", "a\r[2J", "twins")) {
      table.put("/service/" + cluster + "/leader", "p");
      table.put("/service/" + cluster + "/members/p", "{\"state\":\"running\"}");
      table.put("/service/" + cluster + "/members/s\u009b", replica);
      table.put("/service/" + cluster + "/members/t\177", "{\"state\":\"stopped\"}");
    }
    table.put("/service/twins/members/s\t", replica);

    assertThat(write(null)).doesNotContainPattern("[\\p{Cc}&&[^\\n]]").doesNotContain("twins");
    assertThat(postgres(true))
        .containsOnlyOnce(
            "view{state=\"partial\"} 1.0",
            "standby_streaming{agent=\"patroni\",pg_cluster=\"a\uFFFD[2J\",server=\"s\uFFFD\"}"
                + " 1.0");
  }

  @ParameterizedTest
  @EnumSource(ProblemCode.class)
  void problemMetricsDependOnTheProblemCodeNotTheMessageText(ProblemCode code) throws Exception {
    boolean waiting = code == ProblemCode.WAITING_FOR_SYNC_STANDBY;
    boolean archive = code == ProblemCode.ARCHIVE_FAILING;
    table.reporting(
        Problem.of(code, waiting || archive ? "reworded" : "archive_command: writes wait"));
    assertThat(postgres(true))
        .contains(
            "unarchived_wal_age_seconds{} 42.0",
            "writes_waiting{} " + (waiting ? 1.0 : 0.0),
            "archive_failing{} " + (archive ? 1.0 : 0.0),
            "problems{code=\"%s\",server=\"pg1\",severity=\"%s\"} 1.0"
                .formatted(code.word(), code.severity().word()));
  }

  @Test
  void S_22_secondClusterWarningFromReplicaOrTransportSetsTheGauge() {
    assertThat(write(null)).contains("rale_cluster_warning 0.0");
    node.replicaWarns = true;
    assertThat(write(null)).contains("rale_cluster_warning 1.0");
    node.replicaWarns = false;
    node.transportWarns = true;
    assertThat(write(null)).contains("rale_cluster_warning 1.0");
  }
}
