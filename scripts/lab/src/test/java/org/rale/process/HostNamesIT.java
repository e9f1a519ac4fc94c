package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that know each other by name. They have an /etc/hosts of their own, which needs root. */
@Timeout(120)
@Tag("release")
class HostNamesIT {
  @TempDir private Path home;
  private Path hosts;

  @BeforeEach
  void make() throws Exception {
    hosts = home.resolve("hosts");
    names("127.0.0.1 localhost");
    assumeTrue(
        new ProcessBuilder(at("127.0.0.1").command(List.of("true"))).start().waitFor() == 0,
        "no file can be mounted here");
  }

  private void names(String... lines) throws IOException {
    Files.write(hosts, List.of(lines));
  }

  private Host at(String ip) {
    List<String> words = new ArrayList<>(Host.LOOPBACK.entry());
    String mount = "mount --bind '" + hosts + "' /etc/hosts && exec \"$0\" \"$@\"";
    words.addAll(List.of("unshare", "-m", "sh", "-c", mount));
    return new Host(ip, words);
  }

  @Test
  void aMemberThatHasMovedIsFoundByItsName() throws Exception {
    names("127.0.0.1 db1.test", "127.0.0.9 db2.test", "127.0.0.2 db2.test");
    try (Daemon one = new Daemon(home, 1, at("127.0.0.1")).reachedAt("db1.test");
        Daemon two = new Daemon(home, 2, at("127.0.0.2")).reachedAt("db2.test")) {
      one.start();
      two.start();
      assertThat(one.ask("ADD " + one.words())).isEqualTo("OK: node 1 added");
      assertThat(one.ask(two.addRequest(Until.PATIENCE))).contains("\"node_id\":2");
      Until.holds("datagrams to node 2", () -> one.says("peer_2_path", "udp"));

      two.signal("TERM");
      assertThat(two.exitCode()).isZero();
      names("127.0.0.1 db1.test", "127.0.0.3 db2.test");
      two.set("bind_ip", "127.0.0.3").launch();
      Until.holds("datagrams to node 2, moved", () -> one.says("peer_2_path", "udp"));
    }
  }

  @Test
  void warnsIfTheNodesHostNameResolvesToLoopback() throws Exception {
    names("127.0.0.1 localhost", "127.0.1.1 db1.test");
    try (Daemon node = new Daemon(home, 1, at("127.0.1.1")).set("node_ip", "db1.test")) {
      node.start();
      assertThat(node.log()).contains("WARNING comm: the name db1.test is 127.0.1.1 on this");
    }
  }
}
