package org.rale.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rale.protocol.JsonLine;

/** The page of three nodes, in a real browser. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(1)
@Tag("release")
class PageIT {
  @TempDir static Path home;

  private static Cluster cluster;
  private static Browser browser;

  @BeforeAll
  static void start() throws IOException {
    assumeTrue(Browser.program().isPresent(), "there is no chromium on the path");
    browser =
        Browser.start(
            Browser.program().orElseThrow(), Files.createDirectory(home.resolve("chromium")));
    cluster = Cluster.of(home);
    for (Daemon node : cluster.nodes) {
      node.http();
    }
    cluster.form();
  }

  @AfterAll
  static void end() {
    if (browser != null) {
      browser.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  private static String page(Daemon node) {
    return "http://127.0.0.1:" + node.httpPort + "/";
  }

  private static void shows(Browser.Tab tab, String text) {
    Until.holds("the page shows " + text, () -> tab.text().contains(text));
  }

  @Test
  void statusPageShowsLeaderLossAndNewLeaderWithoutReloading() throws Exception {
    cluster.whole();
    Daemon lost = cluster.leader();
    Browser.Tab there = browser.open().go(page(cluster.follower()));
    Browser.Tab atTheLost = browser.open().go(page(lost));
    shows(there, "All is well");
    shows(atTheLost, "All is well");
    there.value("window.sameDocument = true");
    lost.kill9();
    shows(there, "node" + lost.id + " is offline");
    Until.holds(
        "the next leader is shown",
        () -> {
          int next = cluster.leader().id;
          return there.is("document.querySelector('dd').innerText.startsWith('node" + next + "')");
        });
    shows(atTheLost, "node" + lost.id + " is not responding");
    cluster.whole();
    shows(there, "All is well");
    assertThat(there.is("window.sameDocument")).isTrue();
    Until.holds(
        "the page of a node that is back goes on",
        () -> !atTheLost.text().contains("is not responding"));
  }

  @Test
  void statusPageWithoutJavaScriptListsNodesAndUsesMetaRefresh() throws Exception {
    Browser.Tab tab = browser.open().withoutScripts().go(page(cluster.whole().follower()));
    shows(tab, "All is well");
    assertThat(tab.text()).contains("node1", "node2", "node3", "reloads every");
    assertThat(tab.is("document.querySelector('meta[http-equiv=refresh]').content > 0")).isTrue();
  }

  @Test
  void messagesAreEscapedAndLoadNothingFromOtherHosts() throws Exception {
    String message = "<img src=http://127.0.0.1:1/x onerror=document.title='run'><script>";
    String details =
        JsonLine.object()
            .field("version", 1)
            .field("state", "follower")
            .strings("warnings", List.of())
            .name("problem")
            .open('{')
            .field("code", "unknown")
            .field("severity", "warning")
            .field("message", message)
            .field("hint", "")
            .close('}')
            .end();
    JsonLine report = JsonLine.object().field("command", "TXN").name("then").open('[');
    Map.of("pg/main/node/pg1", "state=replica", "pg/main/detail/node/pg1", details)
        .forEach((key, value) ->
            report
                .open('{')
                .field("command", "PUT")
                .field("key", key)
                .field("value", value)
                .close('}'));
    assertThat(cluster.leader().ask(report.close(']').end())).contains("\"succeeded\":true");
    Browser.Tab tab = browser.open().go(page(cluster.leader()));
    shows(tab, message);
    assertThat(tab.is("document.images.length === 0 && document.scripts.length === 1")).isTrue();
    assertThat(
            tab.is(
                "performance.getEntriesByType('resource')"
                    + ".every(asked => asked.name.startsWith(location.origin))"))
        .isTrue();
    cluster.leader().ask("DELETE pg/main/node/pg1");
    cluster.leader().ask("DELETE pg/main/detail/node/pg1");
  }

  @Test
  void aPhoneShowsThePageWithoutSidewaysScrolling() throws Exception {
    cluster.put("pg/main/node/" + "x".repeat(40), "state=replica conn=" + "y".repeat(100));
    Browser.Tab tab = browser.open().phone().go(page(cluster.leader()));
    shows(tab, "x".repeat(40));
    assertThat(tab.value("document.documentElement.scrollWidth").asInt()).isEqualTo(360);
    cluster.leader().ask("DELETE pg/main/node/" + "x".repeat(40));
  }
}
