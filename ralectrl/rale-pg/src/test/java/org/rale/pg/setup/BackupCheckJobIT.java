package org.rale.pg.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.BackupPolicy;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;

@JobTests
final class BackupCheckJobIT {
  @Test
  void fileThatLeadsToNoStanzaDoesNotCount(TestCluster cluster) throws Exception {
    BackupPolicy policy =
        TestRepository.configured(cluster, "repo1-path=" + cluster.shared("first")).policy();
    assertThat(BackupCheck.findsStanza(Account.SELF, policy)).isTrue();

    Files.writeString(Path.of(policy.path()), "[global]\nrepo1-path=" + cluster.shared("stock"));
    assertThat(BackupCheck.findsStanza(Account.SELF, policy)).isFalse();
  }
}
