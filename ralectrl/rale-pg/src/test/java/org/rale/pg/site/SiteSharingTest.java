package org.rale.pg.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.site.SiteProfile.InForce;
import org.rale.pg.site.SiteProfile.Union;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.pg.store.MemoryStore;

/** The server a follows the other site, whose server x answers as each test chooses. */
final class SiteSharingTest {
  private static final String PRIMARY = "role=writing number=3 state=primary token=9 system=42";
  private static final String FOLLOWER = "role=following number=3 state=replica system=42";
  private static final SharedConfiguration NONE = SharedConfiguration.NONE;

  private final MemoryStore raled = new MemoryStore();
  private final ClusterStore keys = new ClusterStore(raled::answer, "main");
  private Host host;
  private SiteSharing sharing;
  private String remoteFile = "";

  @BeforeEach
  void follow(@TempDir Path home) throws Exception {
    host = PlainFiles.host(home);
    Path settings = host.settings().file();
    Files.writeString(settings, Files.readString(settings) + "shared_configuration = on\n");
    host.configure(Settings.read(settings));
    for (String file : List.of("postgresql.conf", "postgresql.auto.conf", "pg_hba.conf")) {
      Files.createFile(host.data().file(file));
    }
    sharing =
        new SiteSharing(
            host,
            (server, path, known) -> Optional.of(remoteFile),
            new SharedFiles(host, new ConfigurationKeeper(host), () -> false));
    put("node/a", "state=replica release=0.9.0");
    put("other-site", "role=writing number=3 servers=x/x:5432");
    become("following");
  }

  private void put(String path, String value) {
    raled.entries.put(ClusterStore.prefix("main") + path, new StoredValue(7, value));
  }

  private void become(String role) throws Exception {
    put("site", "role=" + role + " number=2 pairing=id side=second");
    host.remote().setMark(SiteMark.of(keys.read()));
  }

  private void answer(String fields, Union union, SharedConfiguration common, String failure) {
    ServerReport report =
        ServerReport.parse("version=1 pairing=id node=x wal=3:9 " + fields).orElseThrow();
    boolean writable = report.token() != 0;
    host.remote()
        .replied(new SiteReply.Answer(new Address("x", 5432), report, writable, 0, 0, 0, 0, false));
    remoteFile =
        new SiteProfile(
                "id", "x", report.token(), union, common, false, false, failure, InForce.UNKNOWN)
            .encode();
  }

  private List<SiteProfile> fetch(String fields) throws Exception {
    answer(fields, Union.UNITED, NONE, "");
    sharing.observe(keys);
    return sharing.fetch();
  }

  @Test
  void followingServerAsksOnlyThePresentPrimaryOfItsOwnDatabase() throws Exception {
    assertThat(fetch(PRIMARY)).hasSize(1);
    assertThat(fetch(PRIMARY.replace("number=3", "number=1"))).isEmpty();
    assertThat(fetch(PRIMARY.replace("system=42", "system=43"))).isEmpty();
    assertThat(fetch(PRIMARY.replace("token=9", "token=0"))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"SITE_DATABASE_REPLACED, 0", "PRIMARY_UNREACHABLE, 1"})
  void serverThatKeepsAFormerDatabaseKeepsItsConfiguration(ProblemCode code, int profiles)
      throws Exception {
    States.report(new AgentStatus("any", Problem.of(code, "a problem"), List.of()))
        .changes()
        .forEach(each -> put(each.path().replace("pg1", "a"), String.valueOf(each.value())));
    assertThat(fetch(PRIMARY)).hasSize(profiles);
  }

  @Test
  void atTheWritingSiteOnlyThePrimaryAsks() throws Exception {
    become("writing");
    put("primary", "b i 1");
    assertThat(fetch(FOLLOWER)).isEmpty();
    put("primary", "a i 1");
    assertThat(fetch(FOLLOWER)).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"UNITED, false, true", "UNITED, true, false", "POSSIBLE, false, false"})
  void writingSiteJoinsOnlyAUnionThatOverwritesNothing(Union there, boolean differs, boolean joins)
      throws Exception {
    become("writing");
    put("primary", "a i 1");
    answer(FOLLOWER, there, differs ? NONE.with(Map.of("jit", "off"), List.of()) : NONE, "");
    sharing.observe(keys);
    var _ = sharing.receive(keys, new ConfigurationStore(raled::answer, "main"));
    assertThat(SiteUnion.exists(keys.read())).isEqualTo(joins);
  }

  private SiteProfile publish() throws Exception {
    sharing.observe(keys);
    var _ = sharing.fetch();
    sharing.publish(keys, new SiteSharing.Progress(NONE, true, ""), null);
    return SiteProfile.parse(Files.readString(host.data().file(SiteProfile.FILE))).orElseThrow();
  }

  @Test
  void profileSaysWhetherTheSiteIsOrCouldBeUnited() throws Exception {
    Files.createFile(host.socket());
    assertThat(publish().union()).isEqualTo(Union.POSSIBLE);
    put(Key.UNITED.path(), "version=1 pairing=id");
    assertThat(publish().union()).isEqualTo(Union.UNITED);
  }

  @Test
  void primaryReportsAFailureAtTheOtherSiteAtOnceAndUntilThePairingEnds() throws Exception {
    Files.createFile(host.socket());
    become("writing");
    put("primary", "a i 1");
    answer(FOLLOWER, Union.UNITED, NONE, "a failure");
    assertThat(publish().common()).isEqualTo(NONE);
    sharing.observe(keys);
    assertThat(sharing.warnings())
        .extracting(Problem::code)
        .containsExactly(ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED);
    become("unpaired");
    sharing.observe(keys);
    assertThat(sharing.warnings()).isEmpty();
  }
}
