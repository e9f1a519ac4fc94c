package org.rale.ralectrl.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.client.config.ConfigFile;
import org.rale.client.output.ExitCode;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.request.NodeInfo;
import org.rale.settings.IpNetwork;

class UpgradeCheckTest {
  @TempDir Path directory;

  private ConfigFile file(String text) throws Exception {
    return ConfigFile.read(
        Files.writeString(directory.resolve("raled.conf"), text),
        Map.of("RALE_TRUSTED_NETWORKS", "0.0.0.0/0"));
  }

  private static ExaminedNode node(int id, Map<String, String> status) {
    NodeInfo member = new NodeInfo(id, "n" + id, "198.51.100." + id, 7400, 7401, "follower", true);
    return new ExaminedNode(member, status, List.of(), "connection refused", 0);
  }

  private static ExaminedNode serving(int id, String... hosts) {
    return node(
        id,
        Map.of(
            "hosts_without_login",
            Stream.of(hosts).map(host -> host + " (3 s ago)").collect(Collectors.joining("; "))));
  }

  private UpgradeCheck check(ExaminedNode... nodes) throws Exception {
    String founders = "cluster_members = 4:n4:198.51.100.4:7400:7401 , 5:5:[2001:db8::5]:7400:7401";
    return UpgradeCheck.of(file(founders), 1, new Cluster(List.of(nodes)));
  }

  @Test
  void oneLineNamesTheClientsOfAllMembers() throws Exception {
    UpgradeCheck check =
        check(
            serving(1),
            serving(2, "203.0.113.9", "198.51.100.1"),
            serving(3, "fe80:0:0:0:0:0:0:9%2", "203.0.113.9"));

    String value = "203.0.113.9, fe80:0:0:0:0:0:0:9";
    assertThat(check.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(check.text())
        .contains(
            "n2 has served 203.0.113.9, which",
            "\ntrusted_networks = " + value + "\n",
            "at most 8 hosts, and only for one hour",
            "now starts the new release");
    assertThat(check.json()).contains("\"line\":\"trusted_networks = " + value + "\"");
    assertThat(IpNetwork.LIST.parse(value)).hasSize(2);
  }

  @Test
  void loopbackMembersAndFoundersAreNoObstacle() throws Exception {
    assertThat(
            check(
                serving(1, "127.0.0.1", "127.0.1.1", "0:0:0:0:0:0:0:1", "198.51.100.2"),
                serving(2, "198.51.100.1", "198.51.100.4", "2001:db8:0:0:0:0:0:5")))
        .isEqualTo(UpgradeCheck.PASSED);
  }

  @Test
  void addressesOfThisMachineAreNoObstacle() throws Exception {
    for (var own :
        NetworkInterface.networkInterfaces().flatMap(NetworkInterface::inetAddresses).toList()) {
      assertThat(check(serving(1, own.getHostAddress()))).isEqualTo(UpgradeCheck.PASSED);
    }
  }

  @Test
  void anotherAddressOfThisMachineIsAnObstacleOnlyAtANodeElsewhere() throws Exception {
    Optional<String> own =
        NetworkInterface.networkInterfaces()
            .flatMap(NetworkInterface::inetAddresses)
            .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
            .map(address -> address.getHostAddress().replaceFirst("%.*", ""))
            .findFirst();
    assumeTrue(own.isPresent(), "this machine has no network");
    ExaminedNode elsewhere = serving(2, own.get());
    NodeInfo beside = new NodeInfo(2, "n2", "127.0.0.2", 7400, 7401, "follower", true);

    assertThat(check(serving(1), elsewhere).refused()).containsExactly(own.get());
    assertThat(check(serving(1), new ExaminedNode(beside, elsewhere.status(), List.of(), "", 0)))
        .isEqualTo(UpgradeCheck.PASSED);
  }

  @Test
  void fullListMayHideAClient() throws Exception {
    assertThat(check(serving(1), serving(2, loopbacks(7)))).isEqualTo(UpgradeCheck.PASSED);

    UpgradeCheck check = check(serving(1), serving(2, loopbacks(8)));
    assertThat(check.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(check.text()).contains("n2 has a full list", "\ntrusted_networks =\n");
  }

  private static String[] loopbacks(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(n -> "127.0.0." + n).toArray(String[]::new);
  }

  @Test
  void silentMemberIsWorthWaitingForUnlessAClientIsKnown() throws Exception {
    UpgradeCheck check = check(serving(1), node(2, Map.of()));
    assertThat(check.exitCode()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(check.text()).contains("n2 did not say whom it serves: connection refused");

    assertThat(check(serving(1, "203.0.113.9"), node(2, Map.of())).exitCode())
        .isEqualTo(ExitCode.FAILED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"trusted_networks =", "\uFEFF Trusted_Networks = '10.0.0.0/8'\r\n"})
  void anyLineWithTheKeyEndsTheCheck(String line) throws Exception {
    assertThat(UpgradeCheck.isNeeded(file(line), serving(1))).isFalse();
  }

  @Test
  void neitherACommentNorTheCallersVariableEndsTheCheck() throws Exception {
    assertThat(UpgradeCheck.isNeeded(file("#trusted_networks ="), serving(1))).isTrue();
  }

  @Test
  void nodeThatRequiresLoginsLocksNobodyOut() throws Exception {
    assertThat(UpgradeCheck.isNeeded(file(""), node(1, Map.of("require_auth", "true")))).isFalse();
  }
}
