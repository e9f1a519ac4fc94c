package org.rale.pg.managers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DebianClusterTest {
  @TempDir Path root;
  private Path etc;
  private Path data;
  private Path settings;
  private DebianCluster cluster;

  @BeforeEach
  void adopt() throws IOException {
    etc = Files.createDirectories(root.resolve("etc/postgresql/15/main"));
    data = Files.createDirectory(root.resolve("data"));
    Files.writeString(etc.resolve("postgresql.conf"), "tpyo = 1\ninclude 'place.conf'\n");
    Files.writeString(etc.resolve("place.conf"), "data_directory = '" + data + "'\n");
    Files.writeString(etc.resolve("start.conf"), "disabled\n");
    settings = root.resolve("rale-pg.conf");
    cluster = new DebianCluster(root, etc);
  }

  private void withdraw(String configuration) throws Exception {
    Files.writeString(data.resolve("postgresql.conf"), configuration);
    for (DebianCluster.Step step : cluster.withdrawal(settings)) {
      assertThat(new ProcessBuilder(step.command()).start().waitFor()).isZero();
    }
  }

  @Test
  void unregisteringReplacesUnusedConfigurationDirectoryWithANoticeFile() throws Exception {
    withdraw("#hba_file = '" + etc + "/pg_hba.conf'");

    assertThat(etc).content().contains(cluster.data().toString());
    assertThat(cluster.withdrawal(settings)).isEmpty();
    assertThat(DebianCluster.all(root)).containsExactly(cluster);
    assertThat(cluster.has(data)).isTrue();
  }

  @Test
  void unregisteringKeepsFilesThatPostgresUsesAndDetectsEditsToObsoleteOnes() throws Exception {
    withdraw("ssl_key_file = '" + etc + "/server.key'");

    assertThat(cluster.isKnown()).isFalse();
    assertThat(cluster.warning(settings).orElseThrow()).contains("ssl_key_file");
    assertThat(cluster.ignoredEdit(data)).isEmpty();
    Path rules = Files.createFile(etc.resolve("pg_hba.conf"));
    Files.setLastModifiedTime(rules, FileTime.fromMillis(rules.toFile().lastModified() + 5000));
    assertThat(cluster.ignoredEdit(data)).contains(rules);
    Files.setLastModifiedTime(
        rules, FileTime.fromMillis(rules.toFile().lastModified() + 86_400_000));
    assertThat(cluster.ignoredEdit(data)).as("a date in the future").isEmpty();

    withdraw("");
    assertThat(etc).isRegularFile();
  }

  @Test
  void unregisteringKeepsFilesThatTheAgentUses() throws Exception {
    Path passfile = Files.createFile(etc.resolve("pgpass"));
    Files.writeString(settings, "passfile = " + passfile);
    withdraw("");

    assertThat(passfile).exists();
    assertThat(cluster.isKnown()).isFalse();
    assertThat(cluster.warning(settings).orElseThrow()).contains("rale-pg.conf");

    settings = Files.createFile(etc.resolve("rale-pg.conf"));
    withdraw("");
    assertThat(settings).exists();
  }

  @Test
  void unregisteringWarnsIfDebiansPostgresqlConfIsStillIncluded() throws Exception {
    withdraw("include '" + etc + "/postgresql.conf'");

    assertThat(cluster.warning(settings).orElseThrow()).contains("pg_dropcluster 15 main");
  }
}
