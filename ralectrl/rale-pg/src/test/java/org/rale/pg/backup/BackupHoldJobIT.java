package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.BackupHold;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Order;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;

/** The backups while a restored store has an older policy. */
@JobTests
final class BackupHoldJobIT {
  @Test
  void b03BackupsGoOnIntoTheLatestStanzaAndNothingExpires(TestCluster cluster) throws Exception {
    TestRepository repository =
        TestRepository.configured(cluster, "repo1-path=" + cluster.shared("repository"));
    TestServer primary = repository.primary();
    BackupPolicy latest = repository.policy().withKeep(1);
    new KnownSchedule(primary.host()).update(latest, cluster.state());
    String first = repository.backUp();
    // A large --keep alone would not stop this.
    Files.writeString(
        Path.of(latest.path()), "repo1-retention-archive=1\n", StandardOpenOption.APPEND);
    Path oldest = oldestSegment(cluster);
    cluster.put(Key.BACKUP_HOLD.path(), BackupHold.UNCONFIRMED.encode());
    String restored = "policy=" + latest.encode().replace(latest.stanza(), "former");

    Order.Reply taken = primary.complete(Order.Task.TAKE_BACKUP, restored, "full=true");

    assertThat(taken.warnings()).anyMatch(each -> each.startsWith("no backup expires"));
    assertThat(primary.refusal(Order.Task.EXPIRE_BACKUPS, "policy=" + latest.encode()))
        .startsWith("no backup expires");
    assertThat(repository.backups())
        .extracting(Catalog.Backup::label)
        .containsExactly(first, taken.text("backup"));
    assertThat(oldest).exists();

    cluster.put(Key.BACKUP_HOLD.path(), BackupHold.CONFIRMED.encode());
    primary.complete(Order.Task.EXPIRE_BACKUPS, "policy=" + latest.encode());
    assertThat(repository.backups()).hasSize(1);
    assertThat(oldest).doesNotExist();
  }

  private static Path oldestSegment(TestCluster cluster) throws Exception {
    try (var files = Files.walk(cluster.shared("repository").resolve("archive"))) {
      return files
          .filter(file -> file.toString().matches(".*-\\p{XDigit}{40}.*"))
          .sorted()
          .findFirst()
          .orElseThrow();
    }
  }
}
