package org.rale.pg.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.pg.site.SiteProfile.Union.IMPOSSIBLE;
import static org.rale.pg.site.SiteProfile.Union.POSSIBLE;
import static org.rale.pg.site.SiteProfile.Union.UNITED;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.agentkeys.BackupPolicy;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SiteOverrides;
import org.rale.agentkeys.Text;
import org.rale.pg.admin.SiteStates;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.server.configuration.Digests;
import org.rale.pg.site.SiteProfile.Exact;
import org.rale.pg.site.SiteProfile.InForce;
import org.rale.pg.site.SiteProfile.Union;

final class SiteComparisonTest {
  private static final SharedConfiguration NONE = SharedConfiguration.NONE;
  private static final SharedConfiguration OLD = NONE.with(Map.of("jit", "on"), List.of());
  private static final SharedConfiguration NEW = NONE.with(Map.of("jit", "off"), List.of());
  private static final Predicate<String> NOTHING = entry -> false;
  private static final String LOCAL = "local all all peer";
  private static final String ADMIT = "host all app all trust";
  private static final String REJECT = "host all all all reject";

  private static SiteProfile profile(Union union, @Nullable SharedConfiguration common) {
    return new SiteProfile("p1", "pg1", 0, union, common, false, false, "", InForce.UNKNOWN);
  }

  private static SiteProfile profile(Union union, InForce inForce) {
    return new SiteProfile("p1", "pg1", 0, union, NONE, false, false, "", inForce);
  }

  private static InForce running(String settings, String exempt, String pending) {
    return new InForce(
        Text.fields("ssl=on " + settings),
        List.of(exempt),
        List.of(pending),
        "rale_main",
        List.of(LOCAL),
        List.of(),
        null);
  }

  private static InForce rules(String user, String... rules) {
    return new InForce(Map.of(), List.of(), List.of(), user, List.of(rules), List.of(), null);
  }

  private static String findings(InForce here, InForce there) {
    return findings(profile(UNITED, here), profile(UNITED, there));
  }

  private static String findings(SiteProfile here, SiteProfile there) {
    return new SiteComparison(here, there)
        .atFollowingSite(NOTHING).stream().map(Problem::text).collect(Collectors.joining("\n"));
  }

  private static boolean takes(SiteProfile here, SiteProfile there) {
    return new SiteComparison(here, there).takes();
  }

  @Test
  void onlyASiteThatHasAgreedTakesTheOthersConfiguration() {
    assertThat(takes(profile(UNITED, OLD), profile(UNITED, NEW))).isTrue();
    assertThat(takes(profile(POSSIBLE, OLD), profile(UNITED, NEW))).isFalse();
    assertThat(takes(profile(POSSIBLE, NONE), profile(POSSIBLE, NEW))).isFalse();
    assertThat(takes(profile(UNITED, NONE), profile(POSSIBLE, NEW))).as("a new pair").isTrue();
  }

  private static SiteReply.Answer answer(String fields, boolean writable) {
    String text = "version=1 pairing=p1 number=1 node=pg1 system=71 wal=2:9 " + fields;
    return new SiteReply.Answer(
        SiteStates.REMOTE, ServerReport.parse(text).orElseThrow(), writable, 9, 9, 0, 0, false);
  }

  @Test
  void onlyAPrimaryGivesAndADrillNeverSpeaksForItsSite() {
    SiteReply.Answer primary = answer("role=writing state=primary token=7", true);
    SiteReply.Answer follower = answer("role=following state=replica", false);
    SiteReply.Answer drill = answer("role=following state=primary token=7 drill=1", true);
    List<SiteReply.Answer> all =
        List.of(primary, follower, drill, answer("role=writing state=replica", false));

    assertThat(all).filteredOn(each -> SiteProfile.counts(each, false)).containsExactly(primary);
    assertThat(all).filteredOn(each -> SiteProfile.counts(each, true)).containsExactly(follower);
  }

  @Test
  void primaryWhoseStoreWasEmptiedOrRestoredGivesNothing() {
    assertThat(takes(profile(UNITED, OLD), profile(POSSIBLE, NONE))).isFalse();
    assertThat(takes(profile(UNITED, OLD), profile(UNITED, (SharedConfiguration) null))).isFalse();
    assertThat(findings(profile(UNITED, OLD), profile(POSSIBLE, NONE)))
        .contains("changes do not reach this site", "config import");
  }

  @Test
  void siteJoinsAUnionOnlyIfThatOverwritesNothing() {
    SiteComparison behind = new SiteComparison(profile(POSSIBLE, NEW), profile(UNITED, OLD));

    assertThat(behind.joins(List.of(OLD))).isTrue();
    assertThat(behind.joins(List.of(NONE))).isFalse();
    assertThat(new SiteComparison(profile(POSSIBLE, OLD), behind.there()).joins(List.of()))
        .isTrue();
    assertThat(new SiteComparison(profile(IMPOSSIBLE, OLD), behind.there()).joins(List.of()))
        .isFalse();
    assertThat(new SiteComparison(behind.here(), profile(POSSIBLE, NEW)).joins(List.of(NEW)))
        .isFalse();
  }

  @Test
  void settingsDifferUnlessOverriddenOrWaitingForThePrimarysRestart() {
    InForce plain = running("", "", "");
    InForce large = running("lock_timeout=8s", "", "");

    assertThat(findings(plain, large))
        .contains("lock_timeout is 8s there and the default here", "--this-site");
    assertThat(findings(running("", "lock_timeout", ""), large)).isEmpty();
    assertThat(findings(plain, running("lock_timeout=8s", "lock_timeout", ""))).isEmpty();
    assertThat(findings(large, running("", "", "lock_timeout"))).isEmpty();
    assertThat(findings(running("", "", "lock_timeout"), large)).contains("restart --all here");
    assertThat(findings(running("TimeZone=UTC", "timezone", ""), plain)).isEmpty();
    assertThat(findings(running("a.key=#1", "", ""), plain)).contains("a.key has another value");
    assertThat(findings(InForce.UNKNOWN, large)).isEmpty();
  }

  @Test
  void rulesDifferInMeaningAndOrderButNotInSpellingOrTheSitesOwnLogins() {
    InForce there = rules("east", "host replication east all cert", LOCAL, ADMIT, REJECT);

    assertThat(findings(rules("west", LOCAL, REJECT), there))
        .contains("\"host all app all trust\" is only there");
    assertThat(findings(rules("west", LOCAL, REJECT, ADMIT), there))
        .contains("another place in the order");
    assertThat(findings(rules("west", "host replication x all trust", LOCAL, ADMIT, REJECT), there))
        .contains("is only here");
    assertThat(
            findings(
                rules(
                    "west",
                    "hostssl replication,postgres rale_site 10.0.0.0/8 scram-sha-256",
                    "host replication west all cert",
                    "host  all  \"app\"  all  trust # ours",
                    REJECT,
                    LOCAL,
                    ADMIT),
                there))
        .isEmpty();
    assertThat(findings(rules("west", "host all all all ldap ldapbindpasswd=hunter2"), there))
        .contains("ldap")
        .doesNotContain("hunter2");
  }

  @Test
  void pairThatIsNotUnitedIsToldTheCommandAtBothSitesOnlyIfItDiffers() {
    SiteProfile small = profile(POSSIBLE, running("", "", ""));
    SiteProfile large = profile(POSSIBLE, running("lock_timeout=8s", "", ""));

    assertThat(findings(small, large)).contains("lock_timeout", "rale-pg config unite here");
    assertThat(new SiteComparison(large, small).atWritingSite(NOTHING).orElseThrow().text())
        .contains("lock_timeout", "rale-pg config unite there");
    assertThat(findings(small, profile(IMPOSSIBLE, large.inForce())))
        .contains("shared_configuration = on");
    assertThat(findings(small, small)).isEmpty();
    assertThat(new SiteComparison(small, small).atWritingSite(NOTHING)).isEmpty();
  }

  private static InForce exact(String user, boolean mayLead, Topic topic, Item... entries) {
    EffectiveConfiguration configuration =
        EffectiveConfiguration.UNKNOWN.withFiles(
            Map.of(topic, Digests.entries(List.of("/" + user), List.of(entries))));
    return new InForce(
        Map.of(),
        List.of(),
        List.of(),
        user,
        List.of(),
        List.of(),
        new Exact(configuration, List.of(), mayLead));
  }

  @Test
  void authoritiesAndMapsDifferUnlessTheyAreRalesOwnOrAcceptedOrTheServerMayNotLead() {
    Item own = new Item("1", "CN=RALE authority 1", 0, Owner.RALE);
    Item added = new Item("2", "CN=Company", 0, Owner.ADMINISTRATOR);
    InForce none = exact("west", true, Topic.AUTHORITIES);
    InForce both = exact("east", true, Topic.AUTHORITIES, own, added);

    assertThat(findings(none, exact("east", true, Topic.AUTHORITIES, own))).isEmpty();
    assertThat(findings(none, both))
        .contains("CN=Company", "compare /west here with /east there")
        .doesNotContain("RALE", "config set");
    assertThat(findings(exact("west", false, Topic.AUTHORITIES), both)).isEmpty();
    assertThat(findings(none, running("", "", ""))).as("release 0.9").isEmpty();
    assertThat(
            new SiteComparison(profile(UNITED, none), profile(UNITED, both))
                .atFollowingSite("site_configuration_differs:ssl_ca_file"::equals))
        .isEmpty();
    assertThat(SiteProfile.parse(profile(UNITED, both).encode())).contains(profile(UNITED, both));

    Item login = new Item("3", "certs db east", 0, Owner.ADMINISTRATOR);
    Item job = new Item("4", "jobs root postgres", 0, Owner.ADMINISTRATOR);
    assertThat(
            findings(exact("west", true, Topic.MAPS), exact("east", true, Topic.MAPS, login, job)))
        .contains("jobs root postgres")
        .doesNotContain("certs");
  }

  @Test
  void memoryAndHashesWithAndWithoutAKeyAreNoDifference() {
    assertThat(findings(running("work_mem=8kB", "", ""), running("", "", ""))).isEmpty();
    InForce keyed = running("a.key=#0123456789ab", "", "");
    assertThat(findings(keyed, running("a.key=#1", "", ""))).isEmpty();
    assertThat(profile(UNITED, keyed).encode()).contains("\"exempt\":[\"\",\"a.key\"]");
  }

  @Test
  void failureAndMissingBackupsAreReported() {
    SiteProfile failing =
        new SiteProfile("p1", "dr1", 0, UNITED, NEW, false, false, "no x.so", InForce.UNKNOWN);
    SiteProfile primary =
        new SiteProfile("p1", "pg1", 9, UNITED, NEW, false, true, "", InForce.UNKNOWN);

    assertThat(new SiteComparison(primary, failing).atWritingSite(NOTHING).orElseThrow().text())
        .contains("dr1", "no x.so");
    assertThat(new SiteComparison(failing, primary).atFollowingSite(NOTHING))
        .extracting(Problem::code)
        .containsExactly(ProblemCode.BACKUP_NOT_SCHEDULED);
    assertThat(findings(primary, primary)).isEmpty();
  }

  @Test
  void archivingNeedsTheRunningModeAndThisSitesRepository() {
    BackupPolicy policy =
        new BackupPolicy(BackupPolicy.Location.DIRECTORY, "/b", "main", LocalTime.NOON, 2);
    ServerConfiguration right =
        new ServerConfiguration(
            Set.of(), Map.of("archive_mode", "on", "archive_command", policy.archiveCommand()));
    ServerConfiguration other =
        new ServerConfiguration(Set.of(), Map.of("archive_mode", "on", "archive_command", "true"));
    Map<String, String> on = Map.of("archive_mode", "on");

    assertThat(SiteSharing.whyNoArchiving(policy, on, right)).isEmpty();
    assertThat(SiteSharing.whyNoArchiving(policy, Map.of(), right).orElseThrow().text())
        .contains("archive_mode is off", "restart");
    assertThat(SiteSharing.whyNoArchiving(policy, on, other).orElseThrow().text())
        .contains("archive_command");
  }

  @Test
  void profileLeavesOutOverridesAndWhatBelongsToTheSite(@TempDir Path data) throws IOException {
    Files.writeString(
        data.resolve("postgresql.conf"),
        "log_lock_waits = 'on'\nlog_directory = x\napp.token = hunter2\nrale.wal_keep_size = 1\n");
    Files.writeString(data.resolve("pg_hba.conf"), String.join("\n", REJECT, ADMIT, REJECT));
    SharedConfiguration version =
        NONE.with(Map.of(), List.of(ADMIT, REJECT))
            .with(new SiteOverrides(Map.of("jit", "off"), List.of(REJECT), List.of()));
    Map<String, String> reported =
        Text.fields("archive_mode=on archive_timeout=60s pg_hba.conf=#1 TimeZone=UTC");

    InForce read = InForce.read(data, reported, null, List.of(), true, "rale_main", version);

    assertThat(read.settings()).containsOnlyKeys("timezone", "log_lock_waits", "app.token");
    assertThat(read.settings().get("app.token")).startsWith("#");
    assertThat(read.exempt()).containsExactly("jit", "wal_keep_size");
    assertThat(read.rules()).containsExactly(ADMIT, REJECT);
  }

  @Test
  void profileOfVersion1IsReadAndALaterOrDamagedOneIsNot() {
    String stored =
        """
        {"version":1,"pairing":"p1","node":"pg1","token":7,"united":true,"unitable":true,\
        "backups":true,"failure":"","common":"{\\"version\\":1,\\"number\\":0,\\"at\\":0,\
        \\"author\\":\\"\\",\\"settings\\":{\\"jit\\":\\"off\\"},\\"rules\\":[]}",\
        "settings":{"jit":"off"},"exempt":[],"pending":[],"replication_user":"rale_main",\
        "rules":["local all all peer"],"own_lines":[]}\
        """;
    SiteProfile profile = SiteProfile.parse(stored).orElseThrow();

    assertThat(profile.common()).isEqualTo(NEW);
    assertThat(profile.encode()).isEqualTo(stored);
    assertThat(SiteProfile.parse(stored.replaceFirst("1", "2"))).isEmpty();
    assertThat(SiteProfile.parse(stored.substring(0, 99))).isEmpty();
    assertThat(SiteProfile.parse(stored.replace("{\\\"jit", "{\\\"include"))).isEmpty();
    assertThat(SiteProfile.parse(stored.replace("{\\\"jit", "{\\\"archive_command")))
        .hasValueSatisfying(each -> assertThat(each.common()).isEqualTo(NONE));
  }

  @Test
  void hugeFilesDoNotKeepWhatIsSharedFromTheOtherSite() {
    InForce huge = rules("east", Collections.nCopies(50_000, ADMIT).toArray(String[]::new));
    String text = new SiteProfile("p1", "pg1", 0, UNITED, NEW, false, false, "", huge).encode();

    assertThat(text).hasSizeLessThan(SiteLink.MAX_FILE_BYTES);
    assertThat(SiteProfile.parse(text).orElseThrow().common()).isEqualTo(NEW);
  }

  @Test
  void differenceThatHasAKnownCauseIsReportedOnce() {
    InForce large = running("lock_timeout=8s", "", "");
    SiteProfile failed =
        new SiteProfile(
            "p1", "pg1", 0, UNITED, NONE, false, false, "a failure", running("", "", ""));
    assertThat(findings(failed, profile(UNITED, large))).isEmpty();
    assertThat(findings(running("", "", "lock_timeout"), large)).doesNotContain("differs from");
  }

  @Test
  void primaryReportsNeitherAUnitedFollowerNorItsOwnPendingRestart() {
    SiteProfile primary = profile(POSSIBLE, running("", "", ""));
    InForce large = running("lock_timeout=8s", "", "");
    assertThat(new SiteComparison(primary, profile(POSSIBLE, large)).atWritingSite(NOTHING))
        .isPresent();
    assertThat(new SiteComparison(primary, profile(UNITED, large)).atWritingSite(NOTHING))
        .isEmpty();
    SiteProfile pending = profile(POSSIBLE, running("", "", "lock_timeout"));
    assertThat(new SiteComparison(pending, profile(POSSIBLE, large)).atWritingSite(NOTHING))
        .isEmpty();
  }

  @Test
  void remedyDependsOnThisSitesUnionTooAndALongListIsCut() {
    InForce plain = running("", "", "");
    SiteProfile there = profile(UNITED, running("a=1 b=1 c=1 d=1 e=1 f=1", "", ""));
    assertThat(findings(profile(IMPOSSIBLE, plain), there)).contains("shared_configuration = on");
    assertThat(findings(profile(POSSIBLE, plain), there)).contains("config unite", "and 1 more");
  }
}
