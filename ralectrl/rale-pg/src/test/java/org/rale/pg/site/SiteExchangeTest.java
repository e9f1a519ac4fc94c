package org.rale.pg.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentStatus;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.ConfigurationReport;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteOverrides;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.States;
import org.rale.agentkeys.StoredValue;
import org.rale.agentkeys.Update;
import org.rale.client.output.Failure;
import org.rale.pg.config.Settings;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.server.configuration.ConfigurationKeeper;
import org.rale.pg.server.configuration.SharedBlock;
import org.rale.pg.server.configuration.SharedFiles;
import org.rale.pg.site.SiteProfile.InForce;
import org.rale.pg.site.SiteProfile.Union;
import org.rale.pg.site.SiteSharing.Progress;
import org.rale.pg.store.ClusterStore;
import org.rale.pg.store.ConfigurationStore;
import org.rale.pg.store.MemoryStore;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

/** A primary and a following server, each with its own store, that read each other's profiles. */
final class SiteExchangeTest {
  private static final SharedConfiguration FIRST = version(1, "4MB");
  private static final SharedConfiguration SECOND = version(2, "8MB");
  private static final BackupPolicy BACKUPS =
      new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/backups", "main", null, 2);

  private Server primary;
  private Server follower;

  private static SharedConfiguration version(long number, String workMem) {
    return new SharedConfiguration(number, number, "", Map.of("work_mem", workMem), List.of());
  }

  @BeforeEach
  void pair(@TempDir Path first, @TempDir Path second) throws Exception {
    primary = new Server(first, "role=writing number=3", "role=following number=2");
    follower = new Server(second, "role=following number=2", "role=writing number=3");
    primary.put(Key.PRIMARY.path(), "a i 1");
  }

  /** Lets each server publish its profile, and the other one read it. */
  private void exchange() throws Exception {
    primary.round();
    follower.hear(primary);
    follower.round();
    primary.hear(follower);
    primary.round();
  }

  private void unite() {
    primary.unite();
    follower.unite();
  }

  @Test
  void followingSiteStoresEachChangeOnce() throws Exception {
    unite();
    follower.addBlock();
    for (SharedConfiguration version : List.of(FIRST, SECOND)) {
      primary.commit(version);
      exchange();
      exchange();
      assertThat(follower.current().common()).isEqualTo(version.common());
      assertThat(follower.current().number()).isEqualTo(version.number());
    }
    assertThat(follower.logged("received version")).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 0"})
  void emptyVersionIsStoredOnlyToReplaceTheBlockOfAClone(boolean block, long number)
      throws Exception {
    unite();
    if (block) {
      follower.addBlock();
    }
    exchange();
    assertThat(follower.current().number()).isEqualTo(number);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void siteThatIsNotUnitedKeepsItsOwnVersion(boolean primaryHasOne) throws Exception {
    primary.unite();
    if (primaryHasOne) {
      primary.commit(SECOND);
    }
    follower.commit(FIRST);
    exchange();
    exchange();
    assertThat(follower.current()).isEqualTo(FIRST);
    assertThat(follower.isUnited()).isFalse();
  }

  @Test
  void writingSiteTakesNothing() throws Exception {
    unite();
    primary.commit(SECOND);
    follower.commit(FIRST);
    follower.round();
    primary.hear(follower);
    primary.round();
    assertThat(primary.current()).isEqualTo(SECOND);
  }

  @Test
  void versionWithoutItsSealIsReplacedAndLeavesNoOverride() throws Exception {
    unite();
    primary.commit(FIRST);
    follower.commit(FIRST);
    SharedConfiguration planted =
        FIRST.with(new SiteOverrides(Map.of("jit", "off"), List.of(), List.of())).as(2, 2, "");
    assertThat(follower.store.receive(follower.store.current(), planted, "wrong")).isTrue();
    exchange();
    assertThat(follower.current().effective().settings()).isEqualTo(FIRST.settings());
  }

  @Test
  void slowAgentDoesNotReplaceALaterVersion() throws Exception {
    unite();
    primary.commit(FIRST);
    follower.whileReading =
        () -> assertThat(follower.store.receive(follower.store.current(), SECOND, "any")).isTrue();
    exchange();
    assertThat(follower.current()).isEqualTo(SECOND);
    assertThat(follower.logged("received version")).isZero();
  }

  @ParameterizedTest
  @CsvSource({"unrelated, true", "site, false", "united, false"})
  void writingSiteJoinsANewFollowerUnlessTheKeysHaveChanged(String changed, boolean joins)
      throws Exception {
    follower.unite();
    follower.round();
    primary.commit(FIRST);
    primary.hear(follower);
    primary.whileReading = () -> primary.put(changed, "role=following number=5 pairing=id");
    primary.round();
    assertThat(primary.isUnited()).isEqualTo(joins);
    assertThat(primary.logged("one configuration")).isEqualTo(joins ? 1 : 0);
  }

  @Test
  void primaryOffersOnlyAVersionThatItHasApplied() throws Exception {
    primary.publish(new Progress(FIRST, true, ""));
    assertThat(primary.profile().common()).isEqualTo(FIRST.common());
    primary.publish(new Progress(SECOND, false, ""));
    assertThat(primary.profile().common()).isNotEqualTo(SECOND.common());

    primary.obey("off");
    primary.publish(Progress.NONE);
    assertThat(primary.profile().common()).isNull();
    assertThat(primary.profile().union()).isEqualTo(Union.IMPOSSIBLE);
  }

  @Test
  void serverReportsThatItsStoreHasLostAVersion() throws Exception {
    SharedFiles files =
        new SharedFiles(primary.host, new ConfigurationKeeper(primary.host), () -> false);
    SharedConfiguration earlier = FIRST.as(3, 1000, "admin");
    SharedConfiguration later = SECOND.as(4, 2000, "admin");
    Files.writeString(
        primary.host.data().file("postgresql.conf"), SharedBlock.withSettings("", later));
    ConfigurationReport.Result none = ConfigurationReport.Result.NONE;
    ConfigurationReport.Result failed = new ConfigurationReport.Result(7, "any");

    assertThat(files.report(earlier, failed, none, 0).storeBehind()).isTrue();
    assertThat(files.report(later, failed, none, 0).storeBehind()).isFalse();
    assertThat(files.report(SharedConfiguration.NONE, none, none, 0).storeBehind()).isFalse();
  }

  @Test
  void demotedPrimaryShowsNoToken() throws Exception {
    primary.become("role=following number=5");
    primary.round();
    assertThat(primary.profile().token()).isZero();
  }

  @Test
  void profileShowsTheConfigurationInForceOnceTheServerHasReportedIt() throws Exception {
    for (Server server : List.of(primary, follower)) {
      server.round();
      assertThat(server.profile().inForce()).isEqualTo(InForce.UNKNOWN);
      server.runWith("jit=off");
      server.round();
      assertThat(server.profile().inForce().settings()).containsEntry("jit", "off");
    }
  }

  @Test
  void stoppedOrUnpairedServerWritesNoProfile() throws Exception {
    Files.delete(follower.host.socket());
    primary.put(Key.SITE.path(), "role=unpaired number=5");
    for (Server server : List.of(primary, follower)) {
      server.round();
      assertThat(server.file()).doesNotExist();
    }
  }

  @Test
  void unchangedProfileIsNotWrittenAgain() throws Exception {
    primary.round();
    Files.setLastModifiedTime(primary.file(), FileTime.fromMillis(0));
    primary.round();
    assertThat(Files.getLastModifiedTime(primary.file()).toMillis()).isZero();
  }

  @Test
  void workEndsOnlyAfterARoundHasSeenTheEndOfThePairing() throws Exception {
    primary.round();
    primary.become("role=unpaired number=5");
    assertThat(primary.sharing.isDue()).isTrue();
    primary.round();
    assertThat(primary.sharing.isDue()).isFalse();
  }

  @Test
  void differenceIsReportedOnceItHasLastedAndLoggedOnce() throws Exception {
    primary.policy = BACKUPS;
    exchange();
    assertThat(follower.sharing.warnings()).isEmpty();
    assertThat(follower.lastingWarnings()).containsExactly(ProblemCode.BACKUP_NOT_SCHEDULED);
    follower.round();
    assertThat(follower.logged("takes backups")).isEqualTo(1);
  }

  @Test
  void followingServerRemembersThePrimaryUntilItsOwnSiteChanges() throws Exception {
    primary.policy = BACKUPS;
    exchange();
    follower.heard = null;
    assertThat(follower.lastingWarnings()).containsExactly(ProblemCode.BACKUP_NOT_SCHEDULED);
    follower.become("role=following number=6");
    assertThat(follower.lastingWarnings()).isEmpty();
  }

  @Test
  void serverWithAFormerDatabaseForgetsThePrimary() throws Exception {
    primary.policy = BACKUPS;
    exchange();
    Problem replaced = Problem.of(ProblemCode.SITE_DATABASE_REPLACED, "it was replaced");
    for (Update.Change each :
        States.report(new AgentStatus("any", replaced, List.of())).changes()) {
      follower.raled.entries.put(
          ClusterStore.prefix("main") + each.path().replace("pg1", "a"),
          new StoredValue(2000, String.valueOf(each.value())));
    }
    assertThat(follower.lastingWarnings()).isEmpty();
  }

  @Test
  void primaryForgetsAServerThatNoLongerAnswers() throws Exception {
    follower.failure = "a library is missing";
    exchange();
    assertThat(primary.lastingWarnings())
        .containsExactly(ProblemCode.SHARED_CONFIGURATION_NOT_APPLIED);
    primary.heard = null;
    assertThat(primary.lastingWarnings()).isEmpty();
  }

  @Test
  void drillReportsNothingOfTheOtherSite() throws Exception {
    follower.become("role=drill number=2");
    primary.failure = "a library is missing";
    exchange();
    assertThat(follower.sharing.fetch()).hasSize(1);
    assertThat(follower.lastingWarnings()).isEmpty();
  }

  @Test
  void onlyAFollowingServerWithKnownSettingsWarnsThatItWouldNotArchive() throws Exception {
    primary.policy = BACKUPS;
    follower.policy = BACKUPS;
    assertThat(follower.lastingWarnings()).isEmpty();
    primary.runWith("jit=off");
    follower.runWith("jit=off");
    assertThat(follower.lastingWarnings()).containsExactly(ProblemCode.ARCHIVE_UNUSABLE);
    assertThat(primary.lastingWarnings()).isEmpty();
  }

  @Test
  void restartIsNotAdvisedIfItWouldLeaveArchivingOff() {
    ServerConfiguration files =
        new ServerConfiguration(
            Set.of(), Map.of("archive_mode", "off", "archive_command", BACKUPS.archiveCommand()));
    assertThat(SiteSharing.whyNoArchiving(BACKUPS, Map.of(), files).orElseThrow().text())
        .contains("archive_mode is off")
        .doesNotContain("restart");
  }

  private interface Interruption {
    void run() throws Failure;
  }

  /** The only server of a site. */
  private static final class Server {
    final MemoryStore raled = new MemoryStore();
    final ClusterStore keys = new ClusterStore(raled::answer, "main");
    final ConfigurationStore store = new ConfigurationStore(raled::answer, "main");
    final Queue<SubstituteLoggingEvent> log = new ArrayDeque<>();
    final Host host;
    final SiteSharing sharing;
    @Nullable Server heard;
    @Nullable BackupPolicy policy;
    String failure = "";
    Interruption whileReading = () -> {};
    private final String settings;
    private long revision = 1000;

    Server(Path home, String own, String other) throws Exception {
      Path file = PlainFiles.host(home).settings().file();
      settings = Files.readString(file);
      host = new Host(Settings.read(file), new SubstituteLogger("agent", log, false));
      obey("on");
      Path program =
          PlainFiles.write(
              home.resolve("bin/pg_controldata"),
              "#!/bin/sh\necho 'Mock authentication nonce: " + "1".repeat(64) + "'\n");
      assertThat(program.toFile().setExecutable(true)).isTrue();
      for (String name : List.of("postgresql.conf", "postgresql.auto.conf", "pg_hba.conf")) {
        Files.createFile(host.data().file(name));
      }
      Files.createFile(host.socket());
      SharedFiles files = new SharedFiles(host, new ConfigurationKeeper(host), () -> false);
      sharing = new SiteSharing(host, (server, path, known) -> read(), files);
      put("node/a", "state=replica release=0.9.0");
      put(Key.OTHER_SITE.path(), other + " servers=a/x:5432");
      become(own);
    }

    private Optional<String> read() {
      try {
        whileReading.run();
      } catch (Failure e) {
        throw new AssertionError(e);
      }
      return Optional.ofNullable(heard).map(other -> Disk.read(other.file()));
    }

    void obey(String value) throws Exception {
      Path file = host.settings().file();
      Files.writeString(file, settings + "shared_configuration = " + value + "\n");
      host.configure(Settings.read(file));
    }

    void put(String path, String value) {
      raled.entries.put(ClusterStore.prefix("main") + path, new StoredValue(++revision, value));
    }

    void become(String state) throws Failure {
      put(Key.SITE.path(), state + " pairing=id");
      host.remote().setMark(SiteMark.of(keys.read()));
    }

    void unite() {
      put(Key.UNITED.path(), "version=1 pairing=id");
    }

    boolean isUnited() throws Failure {
      return SiteUnion.exists(keys.read());
    }

    void runWith(String reported) {
      put(ClusterState.SETTINGS + "a", reported);
    }

    void addBlock() throws Exception {
      Files.writeString(host.data().file("postgresql.conf"), SharedBlock.withSettings("", FIRST));
    }

    void commit(SharedConfiguration version) {
      raled.entries.put(
          ConfigurationStore.prefix("main") + SharedConfiguration.CURRENT,
          new StoredValue(++revision, version.encode()));
    }

    SharedConfiguration current() throws Failure {
      return store.current().version();
    }

    void hear(Server other) throws Exception {
      heard = other;
      long token = other.profile().token();
      String fields =
          "version=1 pairing=id node=a system=42 wal=3:9 %s state=%s token=%d"
              .formatted(
                  other.keys.read().site().state().shown().encode(),
                  token == 0 ? "replica" : "primary",
                  token);
      ServerReport report = ServerReport.parse(fields).orElseThrow();
      host.remote()
          .replied(
              new SiteReply.Answer(new Address("x", 5432), report, token != 0, 0, 0, 0, 0, false));
    }

    void round() throws Exception {
      sharing.observe(keys);
      SharedConfiguration version = sharing.receive(keys, store).version();
      sharing.publish(keys, new Progress(version, true, failure), policy);
    }

    void publish(Progress progress) throws Failure {
      sharing.observe(keys);
      sharing.publish(keys, progress, policy);
    }

    /** Returns the warnings after two rounds that are a minute apart. */
    @SuppressWarnings("unchecked")
    List<ProblemCode> lastingWarnings() throws Exception {
      round();
      // The machine's uptime can't be advanced, so the findings are backdated.
      Field since = SiteSharing.class.getDeclaredField("foundSince");
      since.setAccessible(true);
      ((Map<ProblemCode, Long>) since.get(sharing)).replaceAll((code, at) -> at - 60_000);
      round();
      return sharing.warnings().stream().map(Problem::code).toList();
    }

    Path file() {
      return host.data().file(SiteProfile.FILE);
    }

    SiteProfile profile() {
      return SiteProfile.parse(Disk.read(file())).orElseThrow();
    }

    long logged(String part) {
      return log.stream().filter(event -> event.getMessage().contains(part)).count();
    }
  }
}
