package org.rale.pg.server.configuration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import org.junit.jupiter.api.Test;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class ProposalJobIT {
  @Test
  void allFaultsOfAChangeAreNamedAtOnce(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    String settings =
        Files.readString(server.data().file("postgresql.conf"))
            + "\nwrok_mem = 1\nnot_known = 1\nnor_this = 1\nwork_mem = much\nenable_sort = maybe\n";
    String rules = "local all all trust\nlocal all all guess\n";

    try (Proposal proposal =
        new Proposal(server.host(), new ScratchTemplate(), server.data().file("pg_hba.conf"))) {
      assertThat(proposal.whyHarmful(settings.getBytes(UTF_8), rules.getBytes(UTF_8)).orElseThrow())
          .contains("wrok_mem", "not_known", "nor_this", "work_mem", "enable_sort", "guess")
          .doesNotContain("postgresql.conf.proposed");
    }
  }
}
