package org.rale.ralectrl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupCheckTest {
  private static final String BY_SETUP = "rale = 10.0.0.1:7401\n";

  @TempDir Path root;

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    Files.writeString(root.resolve(name), text);
  }

  private void process(int pid, String groups, String unit) throws IOException {
    write("etc/group", "rale:x:998:\n");
    write("proc/" + pid + "/status", "Pid:\t998\nGroups:\t" + groups + " \nNStgid:\t998\n");
    write("proc/" + pid + "/cgroup", "0::/system.slice/" + unit + "/postgresql\n");
  }

  @Test
  void dropInThatKeepsTheGroupIsReportedOnce() throws IOException {
    String dropIn = "etc/systemd/system/rale-pg@pg-b.service.d/groups.conf";
    write(dropIn, "[Service]\nSupplementaryGroups=rale\n");
    process(7, "998", "rale-pg@pg-b.service");

    assertThat(GroupCheck.ofMachine(root))
        .singleElement()
        .extracting(CheckResult::hint)
        .asString()
        .contains("rm " + root.resolve(dropIn), "systemctl stop rale-pg@pg-b &&");
  }

  @Test
  void postgresqlThatWasStartedWithTheGroupIsReportedOnce() throws IOException {
    process(7, "104 998", "rale-pg.service");
    process(8, "104 998", "rale-pg.service");

    assertThat(GroupCheck.ofMachine(root))
        .singleElement()
        .extracting(CheckResult::hint)
        .asString()
        .endsWith("systemctl stop rale-pg && systemctl start rale-pg");
  }

  @Test
  void dropInThatRemovesTheGroupAndOtherProcessesAreNotReported() throws IOException {
    write("etc/systemd/system/rale-pg.service.d/groups.conf", "[Service]\nSupplementaryGroups=\n");
    process(7, "104 9980", "rale-pg.service");
    process(8, "998", "raled.service");

    assertThat(GroupCheck.ofMachine(root)).isEmpty();
  }

  @Test
  void postgresUserInTheRaleGroupIsReported() {
    assertThat(GroupCheck.of("rale:x:998:alice,postgres\n", BY_SETUP))
        .singleElement()
        .satisfies(finding -> assertThat(finding.hint()).contains("gpasswd -d postgres rale"));
    assertThat(GroupCheck.of("rale:x:998:postgres2\nssl-cert:x:1:postgres\n", BY_SETUP)).isEmpty();
  }

  @Test
  void postgresUserInTheRaleGroupIsAcceptedIfTheAgentUsesTheControlSocket() {
    assertThat(GroupCheck.of("rale:x:998:postgres\n", "rale = unix:/run/rale/raled.sock\n"))
        .isEmpty();
  }
}
