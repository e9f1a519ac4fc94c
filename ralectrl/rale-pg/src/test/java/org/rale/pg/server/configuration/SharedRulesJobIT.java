package org.rale.pg.server.configuration;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.host.Disk;
import org.rale.pg.host.RemoteSite;
import org.rale.pg.server.configuration.RulesUpdate.Consent;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class SharedRulesJobIT {
  private static final String LOCAL = "local all all trust";
  private static final String OPEN = "host all all all md5";
  private static final String MAPPED = "local app app peer map=jobs";

  @Test
  void editOutlastsTheAgentAndStopsOnlyChangesOfRules(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Path rules = server.data().file("pg_hba.conf");
    SharedFiles first = filesOf(server);
    server.await("it is applied", () -> first.apply(version(1, LOCAL)).reason().isEmpty());
    assertThat(first.test(version(2, MAPPED, LOCAL))).contains("has no map \"jobs\"");
    List<String> intact = SharedBlock.rules(Files.readString(rules));
    String template = "# Ansible managed\nlocal all dba reject\n" + LOCAL + "\n";
    Files.writeString(rules, template);

    SharedFiles restarted = filesOf(server);
    server.await("it is applied", () -> restarted.apply(version(2, LOCAL)).reason().isEmpty());
    assertThat(server.value("show random_page_cost")).isEqualTo("2");
    assertThat(rules).hasContent(template);
    assertThat(restarted.hasEditedRules()).isTrue();
    assertThat(restarted.test(version(3, "local app app reject", LOCAL)))
        .contains(SharedFiles.EDITED_RULES);
    assertThat(restarted.test(version(3, LOCAL))).isEmpty();

    RemoteSite.Shared current = new RemoteSite.Shared(version(2, LOCAL), null);
    server.await("it is back", () -> restarted.apply(current, Consent.DISCARD).reason().isEmpty());
    assertThat(SharedBlock.rules(Files.readString(rules))).isEqualTo(intact);
    assertThat(Disk.list(Disk.parent(server.data().path())))
        .filteredOn(file -> Disk.name(file).contains(".hba-"))
        .map(Disk::read)
        .contains(template);

    restarted.disown();
    assertThat(RulesRecord.path(rules)).doesNotExist();
  }

  @Test
  void storeThatHasLostTheRemovalOfARuleDoesNotBringItBack(TestCluster cluster) throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN);
    Path rules = server.data().file("pg_hba.conf");
    SharedFiles files = filesOf(server);
    server.await("it is applied", () -> files.apply(version(2, LOCAL)).reason().isEmpty());
    String narrow = Files.readString(rules);

    assertThat(files.apply(version(1, LOCAL, OPEN)).reason()).contains("later version");
    SharedConfiguration unrelated = version(2, LOCAL, OPEN).as(2, 50, "root");
    assertThat(files.test(unrelated)).isEqualTo(SharedFiles.LOST_RULES);

    // A server that was away is not asked. The first round also replaces the version's stamp.
    for (SharedFiles agent : List.of(files, filesOf(server))) {
      server.await("it is applied", () -> agent.apply(unrelated).reason().isEmpty());
      assertThat(rules).hasContent(narrow);
      assertThat(agent.hasEditedRules()).isTrue();
    }

    SharedConfiguration imported = version(3, LOCAL).as(3, 60, "root");
    server.await("it is applied", () -> files.apply(imported).reason().isEmpty());
    assertThat(files.hasEditedRules()).isFalse();
  }

  private static SharedConfiguration version(long number, String... rules) {
    return new SharedConfiguration(
        number, number, "root", Map.of("random_page_cost", Long.toString(number)), List.of(rules));
  }

  private static SharedFiles filesOf(TestServer server) {
    return new SharedFiles(server.host(), new ConfigurationKeeper(server.host()), () -> false);
  }
}
