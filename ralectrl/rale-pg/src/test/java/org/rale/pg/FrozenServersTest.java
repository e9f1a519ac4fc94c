package org.rale.pg;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.Cutover;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.KeyLikeness;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.PrimaryChange;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteSplit;
import org.rale.agentkeys.SiteUnion;
import org.rale.agentkeys.StoredValue;
import org.rale.pg.backup.KnownSchedule;
import org.rale.pg.config.MembersFile;
import org.rale.pg.config.Settings;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.PlainFiles;
import org.rale.pg.host.ReinitRequest;
import org.rale.pg.rules.model.Consent;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.sites.SiteFollowers;
import org.rale.pg.server.configuration.LastStart;
import org.rale.pg.server.configuration.SecretCipher;
import org.rale.pg.server.data.ConfigurationFiles;
import org.rale.pg.server.data.Replacement;
import org.rale.pg.server.data.Staging;
import org.rale.pg.server.data.UnmanagedFiles;
import org.rale.pg.server.fencing.InstanceFile;
import org.rale.pg.site.SiteDirectory;
import org.rale.pg.store.ConfigurationStore;
import org.rale.pg.store.MemoryStore;
import org.rale.protocol.JsonObject;
import org.slf4j.helpers.NOPLogger;

/**
 * Reads the keys and files that the agents of each release have stored. The README beside the
 * archives describes the scenes, from which the expected values follow.
 */
final class FrozenServersTest {
  private static final Path ARCHIVES = Path.of("../../librale/src/test/resources/frozen");
  private static final Map<String, Address> SERVERS =
      Map.of("pg1", new Address("192.0.2.1", 5431), "pg2", new Address("192.0.2.1", 5432));

  @TempDir Path home;
  private final Map<String, StoredValue> keys = new HashMap<>();
  private ClusterState cluster;

  private static Stream<Integer> since(int first) throws IOException {
    return Disk.list(ARCHIVES).stream()
        .map(Disk::name)
        .filter(name -> name.endsWith(".tar.gz"))
        .map(name -> Integer.valueOf(name.split("\\.", 3)[1]))
        .filter(release -> release >= first);
  }

  static Stream<Integer> all() throws IOException {
    return since(1);
  }

  static Stream<Integer> since03() throws IOException {
    return since(3);
  }

  static Stream<Integer> since04() throws IOException {
    return since(4);
  }

  static Stream<Integer> since05() throws IOException {
    return since(5);
  }

  static Stream<Integer> since06() throws IOException {
    return since(6);
  }

  static Stream<Integer> since08() throws IOException {
    return since(8);
  }

  static Stream<Integer> since09() throws IOException {
    return since(9);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("all")
  void keysAndMarksNameThePrimaryAndItsStandby(int release) throws Exception {
    unpack(release, "running");
    DataDirectory primary = host("pg2").data();

    assertThat(cluster.system()).isNotEmpty().isEqualTo(DataDirectory.system(primary.path()));
    assertThat(cluster.lastHolder()).isEqualTo("pg2");
    assertThat(cluster.syncPrimary()).isEqualTo("pg2");
    assertThat(cluster.synchronousStandby()).isEqualTo("pg1");
    assertThat(cluster.get(Key.TIMELINE).number()).isEqualTo(3);
    assertThat(cluster.position().timeline()).isEqualTo(3);
    assertThat(cluster.position().lsn()).isPositive();
    assertThat(cluster.isRestored()).isFalse();
    assertThat(primary.role(/* written= */ true)).isEqualTo(Data.Role.PRIMARY);
    assertThat(host("pg1").data().role(/* written= */ false)).isEqualTo(Data.Role.STANDBY);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since03")
  void serversAndHistoryOutlastTheAgents(int release) throws Exception {
    unpack(release, "running");

    assertThat(cluster.servers())
        .extracting(KnownServer::address)
        .containsExactly(SERVERS.get("pg1"), SERVERS.get("pg2"));
    assertThat(Roster.parse(Disk.read(host("pg2").data().beside(Sibling.SERVERS))))
        .isEqualTo(new Roster(cluster.system(), SERVERS));
    assertThat(PrimaryChange.parse(cluster.get("history/2").value()).cause().code())
        .isEqualTo(ChangeCause.Code.FIRST_START);
    PrimaryChange switchover = PrimaryChange.parse(cluster.get("history/3").value());
    assertThat(switchover.from() + " " + switchover.to()).isEqualTo("pg1 pg2");
    assertThat(switchover.cause().code()).isEqualTo(ChangeCause.Code.SWITCHOVER);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since03")
  void formerPrimaryTellsItsOwnWritesFromLaterOnes(int release) throws Exception {
    unpack(release, "demoted");
    DataDirectory data = host("pg1").data();

    assertThat(data.beside(Sibling.PROMOTED)).content().matches(cluster.system() + " 2 \\d+\n");
    assertThat(data.role(/* written= */ false)).isEqualTo(Data.Role.PRIMARY);
    assertThat(data.role(/* written= */ true)).isEqualTo(Data.Role.UNMANAGED);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since04")
  void sharedConfigurationAndTheFilesOfTheLastStartAreRead(int release) throws Exception {
    unpack(release, "running");
    DataDirectory data = host("pg1").data();
    Files.writeString(data.file("postgresql.conf"), "port = 1\n");

    assertThat(shared().settings()).containsEntry("work_mem", "8MB");
    assertThat(LastStart.hadOtherSettings(data)).isTrue();
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since04")
  void agentReclaimsItsInstance(int release) throws Exception {
    unpack(release, "running");
    Host host = host("pg1");
    // The file names the lock's inode, which an archive can't keep.
    Path file = host.data().beside(Sibling.INSTANCE);
    Object inode = Files.getAttribute(host.data().beside(Sibling.LOCK), "unix:ino");
    Files.writeString(file, Files.readString(file).replaceAll("(?m)^\\d+ /", inode + " /"));

    assertThat(new InstanceFile(host, "0".repeat(31) + "1 192.0.2.1 020000000001").read())
        .isEqualTo(cluster.member("pg1").instance());
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since05")
  void backupsKeepTheirSchedule(int release) throws Exception {
    unpack(release, "running");
    KnownSchedule known = new KnownSchedule(host("pg2"));
    BackupPolicy policy =
        new BackupPolicy(
            BackupPolicy.Location.DIRECTORY, "/repository", "main", LocalTime.of(3, 30), 3);

    assertThat(BackupPolicy.parse(keys.get("pg-config/main/backup").value())).isEqualTo(policy);
    assertThat(known.exists()).isTrue();
    assertThat(known.recorded()).isEqualTo(release == 5 ? null : policy);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("all")
  void interruptedRewindKeepsTheDataFromStarting(int release) throws Exception {
    unpack(release, "rewind");
    Host host = host("pg2");
    DataDirectory data = host.data();

    assertThat(data.role(/* written= */ true)).isEqualTo(Data.Role.HALF_REWOUND);
    assertThat(data.isOverwritten()).isFalse();
    assertThat(data.hasCrashedOn(3)).isEqualTo(release >= 8);
    new UnmanagedFiles(data.path()).putBack();
    assertThat(data.file("notes.txt")).exists();
    if (release >= 2) {
      Files.delete(data.file("pg_hba.conf"));
      new ConfigurationFiles(host).restore(data.path(), /* byCommand= */ false);
      assertThat(data.file("pg_hba.conf")).content().contains("replication all samehost trust");
    }
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("all")
  void interruptedCloneBeginsAgainBesideTheData(int release) throws Exception {
    unpack(release, "clone");
    Host host = host("pg2");
    ReinitRequest request = new ReinitRequest(host.settings());
    Replacement replacement = new Replacement(host);

    assertThat(request.isPending()).isEqualTo(release >= 5);
    assertThat(request.consent()).isEqualTo(Consent.NONE);
    assertThat(host.data().beside(Sibling.NEW)).isNotEmptyDirectory();
    replacement.recover();
    assertThat(replacement.begin(/* keep= */ false)).doesNotExist();
    assertThat(host.data().isIntact()).isTrue();
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since06")
  void interruptedCloneInPlaceKeepsItsConsent(int release) throws Exception {
    unpack(release, "clone-in-place");
    Host host = host("pg2");
    ReinitRequest request = new ReinitRequest(host.settings());

    assertThat(host.data().isOverwritten()).isTrue();
    assertThat(request.consent())
        .isEqualTo(new Consent.ToReinit(cluster.get(Key.PRIMARY).revision(), false));
    assertThat(request.terms())
        .contains(new ReinitRequest.Terms(release == 6 ? "" : ReinitRequest.Terms.PRIMARY, false));
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since05")
  void unfinishedRestoreHasItsPlan(int release) throws Exception {
    unpack(release, "restore");

    assertConverting(Cutover.Kind.RESTORE, "14", /* inPlace= */ false);
    assertThat(Cutover.of(cluster).goal() != null).isEqualTo(release >= 7);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since06")
  void unfinishedRestoreInPlaceHasItsPlan(int release) throws Exception {
    unpack(release, "restore-in-place");

    assertConverting(Cutover.Kind.RESTORE, "14", /* inPlace= */ true);
    assertThat(host("pg1").data().isOverwritten()).isTrue();
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since05")
  void unfinishedUpgradeHasItsPlan(int release) throws Exception {
    unpack(release, "upgrade");

    assertConverting(Cutover.Kind.UPGRADE, "15", /* inPlace= */ false);
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since05")
  void upgradedServerHasItsProgramsAndTheKeyOfItsSecrets(int release) throws Exception {
    unpack(release, "stopped");
    Host host = host("pg1");
    String key = Disk.read(host.data().file(SecretCipher.KEPT_KEY));

    assertThat(host.settings().binDirectory()).isEqualTo(home.resolve("14"));
    assertThat(host.programs()).isEqualTo(home.resolve("15"));
    assertThat(Cutover.of(cluster).phase()).isEqualTo(Cutover.Phase.FINISHED);
    assertThat(host.data().kept()).isNotEmpty();
    assertThat(shared().settings().get("app.jwt_secret")).doesNotContain("frozen-secret");
    assertThat(SecretCipher.of(key).orElseThrow().decrypt(shared()).settings())
        .containsEntry("app.jwt_secret", "frozen-secret");
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since03")
  void filesOfSetupAreRead(int release) throws Exception {
    unpack(release, "setup");
    Settings settings = Settings.read(home.resolve("setup/rale-pg.conf"));

    assertThat(settings.address()).isEqualTo(new Address("127.0.0.1", 5431));
    assertThat(DataDirectory.system(settings.dataDirectory())).isEqualTo(cluster.system());
    assertThat(new MembersFile(home.resolve("setup/pg/raled_members")).read())
        .containsExactly("127.0.0.1:7411");
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since08")
  void siteKeepsItsPairingAndPassword(int release) throws Exception {
    unpack(release, "setup");
    SiteDirectory site = new SiteDirectory(home.resolve("setup/pg/data"));

    assertThat(cluster.site().isPaired()).isTrue();
    assertThat(site.readMark().site()).isEqualTo(cluster.site());
    assertThat(site.readPassword().orElseThrow().salt()).isEqualTo(cluster.site().pairing().salt());
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since09")
  void lostSlotIsRemembered(int release) throws Exception {
    unpack(release, "lost-slot");

    assertThat(Disk.read(host(cluster.holder()).data().beside(Sibling.LOST_SLOTS)).lines())
        .containsExactly("frozen_slot");
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since09")
  void followingSiteKeepsTheCommonConfigurationAndItsOverride(int release) throws Exception {
    unpack(release, "following");
    MemoryStore raled = new MemoryStore();
    raled.entries.putAll(keys);
    ConfigurationStore store = new ConfigurationStore(raled::answer, "main");

    assertThat(SiteUnion.receives(cluster)).isTrue();
    assertThat(SiteFollowers.of(cluster).names()).containsExactly("west");
    assertThat(store.current().version().common().settings()).containsEntry("work_mem", "8MB");
    assertThat(store.current().version().effective().settings()).containsEntry("work_mem", "9MB");
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since09")
  void drillIsKnownToTheStoreAndTheServer(int release) throws Exception {
    unpack(release, "drill");

    assertThat(cluster.site().state().isDrill()).isTrue();
    assertThat(new SiteDirectory(home.resolve("west/pg/data")).readMark().site())
        .isEqualTo(cluster.site());
  }

  @ParameterizedTest(name = "0.{0}")
  @MethodSource("since09")
  void forcedPromotionKeepsItsConsentThatBothSitesWrite(int release) throws Exception {
    unpack(release, "split");

    assertThat(cluster.site().state().writes()).isTrue();
    assertThat(SiteSplit.of(cluster).bothWrite()).isTrue();
    assertThat(new SiteDirectory(home.resolve("west/pg/data")).readMark().site())
        .isEqualTo(cluster.site());
  }

  private void assertConverting(Cutover.Kind kind, String programs, boolean inPlace)
      throws Exception {
    Cutover cutover = Cutover.of(cluster);
    Staging staging = new Staging(host("pg1"));

    assertThat(cutover.kind()).isEqualTo(kind);
    assertThat(cutover.phase()).isEqualTo(Cutover.Phase.CONVERTING);
    assertThat(cutover.node()).isEqualTo("pg1");
    assertThat(cutover.formerSystem()).isEqualTo(cluster.system());
    assertThat(staging.exists()).isTrue();
    assertThat(staging.undecided()).isEqualTo(cutover.id());
    assertThat(staging.plan())
        .extracting(
            Staging.Plan::id, Staging.Plan::kind, Staging.Plan::programs, Staging.Plan::inPlace)
        .containsExactly(cutover.id(), kind, home.resolve(programs), inPlace);
  }

  private SharedConfiguration shared() throws Exception {
    return SharedConfiguration.parse(keys.get("pg-config/main/current").value());
  }

  private Host host(String directory) throws Exception {
    Settings settings = Settings.read(home.resolve(directory).resolve("rale-pg.conf"));
    return new Host(settings, NOPLogger.NOP_LOGGER);
  }

  /** Unpacks a scene, with paths below {@link #home}, and with programs that tell their version. */
  private void unpack(int release, String scene) throws Exception {
    Path archive = ARCHIVES.resolve("0." + release + ".tar.gz");
    Process tar =
        new ProcessBuilder(
                "tar", "-xzof", "" + archive, "-C" + home, "--strip-components=2", "./" + scene)
            .redirectErrorStream(true)
            .start();
    assertThat(tar.getInputStream()).asString(UTF_8).isEmpty();
    assertThat(tar.waitFor()).isZero();
    try (Stream<Path> files = Files.walk(home)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String text =
            Files.readString(file, ISO_8859_1)
                .replace("/mnt/frozen/repository", "/repository")
                .replace("/mnt/frozen", home.toString())
                .replace("/mnt/older", home + "/14")
                .replace("/mnt/newer", home + "/15");
        Files.writeString(file, text, ISO_8859_1);
      }
    }
    for (String version : List.of("14", "15")) {
      Path postgres = home.resolve(version).resolve("postgres");
      PlainFiles.write(postgres, "#!/bin/sh\necho '(PostgreSQL) " + version + ".1'\n");
      assertThat(postgres.toFile().setExecutable(true)).isTrue();
    }
    readKeys();
  }

  /** IMPORT and DELETE protect only the keys that they recognize. */
  private static void requireRecognized(String key, String value) {
    String path = key.split("/", 3)[2];
    boolean fleeting = path.matches("(settings/|turn/|request|handover|switchover|poolers).*");
    assertThat(
            key.startsWith(ClusterState.ROOT)
                ? KeyLikeness.of(path, value)
                : KeyLikeness.ofConfiguration(path, value))
        .as(key + " = " + value)
        .isGreaterThanOrEqualTo(fleeting ? KeyLikeness.NAME : KeyLikeness.PLAUSIBLE);
  }

  private void readKeys() throws Exception {
    Map<String, StoredValue> own = new HashMap<>();
    for (String line : Files.readAllLines(home.resolve("contents"))) {
      JsonObject reply = JsonObject.parse(line.getBytes(UTF_8));
      if (reply.members().containsKey("value")) {
        String key = reply.text("key");
        String path = key.replaceFirst("^pg/main/", "");
        keys.put(key, new StoredValue(reply.number("revision"), reply.text("value")));
        requireRecognized(key, reply.text("value"));
        if (!path.equals(key)) {
          own.put(path, StoredValue.read(path, reply.number("revision"), reply.text("value")));
        }
      }
    }
    cluster = new ClusterState(own, null);
  }
}
