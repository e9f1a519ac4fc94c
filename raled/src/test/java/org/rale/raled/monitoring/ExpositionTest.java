package org.rale.raled.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExpositionTest {
  private static final Pattern NAME = Pattern.compile("\\b(?:rale|jvm|process)_[a-z_]+");

  private final FakeNode node = new FakeNode();
  private final Exposition exposition = new Exposition(node);

  private String write(String accept) {
    return exposition.write(node.metrics(), accept).text().toString(StandardCharsets.UTF_8);
  }

  /** The names of all series. */
  private Set<String> series() {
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
  void theFiguresOfTheNodeHaveTheirNames() {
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
            "rale_data_memory_bytes 1200.0",
            "rale_data_memory_limit_bytes 9000.0",
            "rale_max_size_bytes 1000.0");
  }

  @Test
  void theFormatIsWhatTheClientAccepts() {
    assertThat(exposition.write(node.metrics(), "text/plain").type())
        .startsWith("text/plain; version=0.0.4");
    assertThat(exposition.write(node.metrics(), "application/openmetrics-text").type())
        .startsWith("application/openmetrics-text; version=1.0.0");
    assertThat(write("application/openmetrics-text")).endsWith("# EOF\n");
    String prometheus3 =
        "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited"
            + ";q=0.6,application/openmetrics-text;version=1.0.0;q=0.5,*/*;q=0.1";
    assertThat(exposition.write(node.metrics(), prometheus3).type())
        .startsWith("application/openmetrics-text; version=1.0.0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"alerts.yml", "dashboard.json"})
  void whatIsShippedForMonitoringAsksOnlyForSeriesThatExist(String file) throws IOException {
    assertThat(series()).containsAll(named(Path.of("../conf/monitoring", file)));
  }

  @Test
  void theDocumentationHasEveryMetricOfTheNode() throws IOException {
    Set<String> own =
        series().stream()
            .filter(name -> name.startsWith("rale_"))
            .map(name -> name.replaceAll("_(bucket|sum|count)$", ""))
            .collect(Collectors.toCollection(TreeSet::new));
    Set<String> documented = named(Path.of("../docs/MONITORING.md"));
    documented.removeIf(name -> !name.startsWith("rale_"));
    // It has no series before a user has used a former password.
    own.add("rale_requests_former_password_total");
    assertThat(documented).isEqualTo(own);
  }
}
