package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A data directory that is on two machines. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CopiedDataDirectoryIT {
  @TempDir Path home;

  @Test
  void S_06_aCopiedDataDirectoryIsRefusedByTheMembersAndItsLogSaysWhy() throws Exception {
    try (Cluster cluster = Cluster.formed(home);
        Daemon copy = new Daemon(Files.createDirectories(home.resolve("c")), 2)) {
      Daemon original = cluster.node(2);
      original.kill9();
      Files.createDirectories(copy.data());
      Files.copy(original.clusterDb(), copy.clusterDb());
      original.start();
      Daemon leader = cluster.leader();
      String term = leader.status().get("term");
      Until.holds("node 2 is back", () -> original.says("leader_id", "" + leader.id));

      copy.start();
      Until.holds("the copy knows", () -> copy.log().contains("is superseded"));
      assertThat(original.ask("PUT k v")).isEqualTo("OK: v");
      assertThat(copy.ask("GET k LOCAL")).contains("another process runs as node 2", "--rejoin");
      assertThat(copy.status()).containsEntry("state", "superseded").containsEntry("term", term);
      assertThat(leader.status()).containsEntry("term", term);

      Until.holds("it is marked", () -> Files.exists(copy.data().resolve("cluster.db.moves")));
      original.kill9();
      copy.kill9();
      copy.start();
      assertThat(copy.status()).containsEntry("state", "superseded");
      original.start();
      Until.holds("the original serves", () -> original.ask("GET k").equals("OK: v"));
    }
  }
}
