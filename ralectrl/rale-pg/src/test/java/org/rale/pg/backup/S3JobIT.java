package org.rale.pg.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.Order;
import org.rale.pg.host.Disk;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestRepository;
import org.rale.pg.supervisor.TestServer;
import org.rale.process.Ports;
import org.rale.process.Until;

/** An encrypted repository on rclone's S3 server. {@code scripts/lab/jobs --s3} runs it. */
@JobTests
@Tag("s3")
final class S3JobIT {
  @ParameterizedTest(name = "repo1-bundle={0}")
  @ValueSource(strings = {"y", "n"})
  void encryptedBucketIsBackedUpToVerifiedAndRestored(String bundle, TestCluster cluster)
      throws Exception {
    Path home = cluster.shared("s3");
    Path bucket = Files.createDirectories(home.resolve("root/bucket"));
    try (Ports ports = new Ports()) {
      int port = ports.next();
      Process server = serve(home, port);
      try {
        Until.holds(
            "rclone listens",
            () ->
                !server.isAlive() || Disk.read(home.resolve("log")).contains("https://127.0.0.1"));
        assertThat(server.isAlive()).as(Disk.read(home.resolve("log"))).isTrue();
        TestRepository repository =
            TestRepository.configured(
                cluster,
                "repo1-type=s3",
                "repo1-path=/rale",
                "repo1-s3-bucket=bucket",
                "repo1-s3-endpoint=127.0.0.1",
                "repo1-storage-port=" + port,
                "repo1-storage-verify-tls=n",
                "repo1-s3-uri-style=path",
                "repo1-s3-region=us-east-1",
                "repo1-s3-key-type=shared",
                "repo1-s3-key=test-key",
                "repo1-s3-key-secret=test-secret",
                "repo1-cipher-type=aes-256-cbc",
                "repo1-cipher-pass=test-phrase",
                "repo1-retention-full=1",
                "repo1-bundle=" + bundle);
        DamageTrial trial = new DamageTrial(repository, bucket.resolve("rale"));
        assertThat(
                BackupAudit.whyUnread(
                        trial.repository(), repository.with(BackupPolicy.Reading.AUTO).policy())
                    .isEmpty())
            .as("whether backups are read by default")
            .isEqualTo(trial.repository().release() >= 255);
        trial.with(2, BackupPolicy.Reading.YES).run();
        backUpAndRestore(cluster, repository);
        Path info = bucket.resolve("rale/backup/" + repository.policy().stanza() + "/backup.info");
        assertThat(Files.readString(info, StandardCharsets.ISO_8859_1)).startsWith("Salted__");
      } finally {
        server.destroyForcibly().waitFor();
      }
    }
  }

  private static void backUpAndRestore(TestCluster cluster, TestRepository repository)
      throws Exception {
    TestServer primary = repository.primary();
    primary.complete(Order.Task.CHECK_REPOSITORY, repository.argument());
    primary.complete(Order.Task.CHECK_STANZA, repository.argument());
    repository.backUp();
    primary.complete(Order.Task.TAKE_BACKUP, repository.argument(), "full=true");
    primary.insert("saved");
    repository.backUp();
    assertThat(repository.backups())
        .extracting(Catalog.Backup::type)
        .containsExactly("full", "diff");
    BackupTimer timer = new BackupTimer(primary.host(), Runnable::run);
    timer.step(repository.policy(), cluster.state());
    assertThat(timer.step(repository.policy(), cluster.state())).isEmpty();
    primary.insert("wanted");
    String target = TestRepository.now();
    primary.insert("mistake");

    primary.complete(Order.Task.VERIFY_BACKUP, repository.argument());
    primary.complete(Order.Task.PREPARE_RESTORE, repository.argument(), target, "reserved=2");
    primary.cutOver();

    assertThat(primary.rows()).containsExactly("saved", "wanted");
  }

  /** pgBackRest 2.45 speaks only HTTPS. */
  private static Process serve(Path home, int port) throws IOException {
    String script =
        """
        openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key -out cert &&
          exec setpriv --pdeathsig KILL "$0" serve s3 root --addr "127.0.0.1:$1" \\
            --cert cert --key key --auth-key test-key,test-secret --dir-cache-time 1s
        """;
    return new ProcessBuilder(
            "sh", "-c", script, System.getProperty("rale.jobs.rclone"), Integer.toString(port))
        .directory(home.toFile())
        .redirectErrorStream(true)
        .redirectOutput(home.resolve("log").toFile())
        .start();
  }
}
