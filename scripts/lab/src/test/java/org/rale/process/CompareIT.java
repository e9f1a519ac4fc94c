package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** scripts/bench/compare without the other systems, which would have to be downloaded. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Order(1)
@Tag("release")
class CompareIT {
  private static final String SCRIPT = Checkout.ROOT.resolve("scripts/bench/compare").toString();

  @TempDir Path home;

  private record Ended(int exitCode, String out, String err) {}

  private Ended run(String... options) throws IOException, InterruptedException {
    Path temporary = Files.createDirectories(home.resolve("tmp"));
    Path out = home.resolve("out");
    Path err = home.resolve("err");
    List<String> command = new ArrayList<>(List.of(SCRIPT));
    command.addAll(List.of(options));
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("TMPDIR", temporary.toString());
    int exitCode = builder.start().waitFor();
    assertThat(temporary).isEmptyDirectory();
    return new Ended(exitCode, Files.readString(out), Files.readString(err));
  }

  @Test
  void benchmarksPlainAndTlsNodesAndLeavesNoProcess() throws Exception {
    Ended ended = run("--quick", "--tls", "--case", "idle,put-1", "--output", "json");
    assertThat(ended.exitCode()).as(ended.err()).isZero();

    JsonNode report = new ObjectMapper().readTree(ended.out());
    assertThat(report.at("/names/rale_tls").stringValue()).isEqualTo("RALE with TLS");
    assertThat(report.at("/idle/rale/resident_mb").doubleValue()).isPositive();
    assertThat(report.at("/idle/rale/wake_ups_per_second").doubleValue()).isPositive();
    assertThat(report.get("cases")).hasSize(1);
    double open = report.at("/cases/0/rale/operations_per_second").doubleValue();
    double withTls = report.at("/cases/0/rale_tls/operations_per_second").doubleValue();
    assertThat(open).isPositive();
    assertThat(report.at("/cases/0/rale_tls/ratio").doubleValue())
        .isCloseTo(open / withTls, Assertions.within(1e-6));

    assertThat(ProcessHandle.allProcesses())
        .noneMatch(each -> each.info().commandLine().orElse("").contains(home.toString()));
  }

  @Test
  void timesEveryCommandBesideAnotherRale() throws Exception {
    String other = Checkout.ROOT.toString();
    Ended ended = run("--quick", "--beside", other, "--case", "commands", "--output", "json");
    assertThat(ended.exitCode()).as(ended.err()).isZero();

    JsonNode cases = new ObjectMapper().readTree(ended.out()).get("cases");
    assertThat(cases.findValuesAsString("case")).contains("commands-put", "commands-add");
    for (JsonNode each : cases) {
      double own = each.at("/rale/ms").doubleValue();
      assertThat(own).isPositive();
      assertThat(each.get(other).get("ratio").doubleValue())
          .isCloseTo(each.get(other).get("ms").doubleValue() / own, Assertions.within(1e-6));
    }
  }

  @Test
  void timesEveryFeatureThroughEachInterface() throws Exception {
    Ended ended = run("--quick", "--beside", Checkout.ROOT.toString(), "--case", "features");
    assertThat(ended.exitCode()).as(ended.err()).isZero();

    // Four interfaces with a ratio, the other RALE's four, and the library.
    assertThat(ended.out())
        .containsPattern("\nput +1,000 stored keys( +[0-9.]+ \\([0-9.]+\\)){4}( +[0-9.]+){5}\n")
        .containsPattern("\nlock +1,000 stored keys +- +- +[0-9]")
        .contains("\ncompact ");
  }

  @ParameterizedTest
  @CsvSource({
    "--beside consul, '--beside takes etcd, zookeeper or the path of a checkout, not \"consul\"'",
    "--protocol etcd --beside zookeeper, zookeeper does not speak the protocol of etcd",
    "--tls --direct, '--direct is for jetcd: add --protocol etcd or --beside etcd'",
    "--seconds 0, '--seconds needs a number from 1 to 9999999, not \"0\"'",
    "--tls --case commands-none, 'there is no case \"commands-none\" among the commands:'",
    "--tls --case nonsense, 'there is no case \"nonsense\"; they are:'"
  })
  void usageErrorExitsWith2(String options, String message) throws Exception {
    Ended ended = run(options.split(" "));
    assertThat(ended.exitCode()).isEqualTo(2);
    assertThat(ended.err()).startsWith("compare: " + message);
    assertThat(ended.out()).isEmpty();
  }
}
