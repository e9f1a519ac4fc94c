package org.rale.ralectrl.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GroupCheckTest {
  private static final String BY_SETUP = "rale = 10.0.0.1:7401\n";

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
