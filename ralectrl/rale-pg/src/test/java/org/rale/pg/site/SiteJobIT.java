package org.rale.pg.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.Site;
import org.rale.agentkeys.SiteState;
import org.rale.pg.archive.UnarchivedWal;
import org.rale.pg.config.Sibling;
import org.rale.pg.host.CrashingDisk.Work;
import org.rale.pg.host.DataDirectory;
import org.rale.pg.host.Disk;
import org.rale.pg.host.RemoteSite;
import org.rale.pg.host.Runner;
import org.rale.pg.managers.ServerConfiguration;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Job;
import org.rale.pg.rules.model.Report;
import org.rale.pg.rules.model.Server;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.server.data.Crashes;
import org.rale.pg.server.session.Source;
import org.rale.pg.supervisor.Installation;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;
import org.rale.process.Until;

/** The link, the login, the copies and the slots between two sites. */
@JobTests
final class SiteJobIT {
  private static final Pairing FIRST = new Pairing("p1", true, 1, "salt1");
  private static final SiteState WRITING = new SiteState(SiteState.Role.WRITING, 1);
  private static final SiteState FOLLOWING = new SiteState(SiteState.Role.FOLLOWING, 2);
  private static final String HAS_ROLE = "select 1 from pg_roles where rolname = 'rale_site'";

  @Test
  void linkAnswersOnlyWithTheRightPasswordSiteAndReport(TestCluster cluster) throws Exception {
    TestServer server = pairedPrimary(cluster, "log_statement = all");
    server.sql(
        "alter database postgres set idle_session_timeout = 1;"
            + "alter database postgres set statement_timeout = 1;"
            + "alter database postgres set search_path = ''");
    String password = passwordOf(server).text();
    Address distant = new Address("a".repeat(70) + ".example", 5432);
    try (SiteLink link = new SiteLink(server.address(), password, FIRST, "pg1", distant)) {
      publish(server, server.host().remote().mark());
      SiteReply.Answer answer = awaitAnswer(server, link);
      assertThat(answer.isPrimary()).isTrue();
      assertThat(answer.lsn()).isGreaterThanOrEqualTo(answer.report().wal().end().lsn());
      server.await(
          "it knows its caller",
          () -> server.host().remote().callers().equals(Map.of("pg1", distant)));

      assertThat(((SiteReply.ErrorReply) silenceOf(server, "wrong", FIRST)).rejected()).isTrue();
      assertThat(silenceOf(server, password, FIRST.opposite()).reason()).contains("first site");
      assertThat(silenceOf(server, password, new Pairing("p2", true, 1, "salt1")).reason())
          .contains("another pairing");
      Path file = server.data().file(DataDirectory.SITE_REPORT);
      String report = Files.readString(file);
      for (String field : List.of("node=", "system=")) {
        Files.writeString(file, report.replace(field, field + "9"));
        assertThat(silenceOf(server, password, FIRST).reason()).contains("a copy");
      }
      Files.writeString(file, report);
      Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(Duration.ofHours(1))));
      assertThat(awaitAnswer(server, link).reportAgeMs()).isBetween(3_600_000L, 3_900_000L);
      assertThat(Disk.read(server.host().state("postgresql.log")))
          .doesNotContain(password, "SCRAM-SHA-256$");

      server.stop();
      server.resume();
      assertThat(silenceOf(server, password, FIRST).reason()).contains("no report");
      publish(server, server.host().remote().mark());
      awaitAnswer(server, link);
    }
    server.stop();
    publish(server, server.host().remote().mark());
    assertThat(server.data().file(DataDirectory.SITE_REPORT)).doesNotExist();
  }

  @Test
  void drillAnswersTheOtherSiteButSendsItNoWal(TestCluster cluster) throws Exception {
    TestServer server = pairedPrimary(cluster);
    TestServer asker = follower(cluster.another(), server);
    Source source = new Source(asker.host(), new Runner(asker.host()), server.address());

    restartAsStandby(server, /* drill= */ true);
    assertThatThrownBy(source::tryLogins).hasMessageContaining("pg_hba.conf rejects replication");
    try (SiteLink link = new SiteLink(server.address(), passwordOf(server).text(), FIRST)) {
      publish(server, server.host().remote().mark());
      awaitAnswer(server, link);
    }

    restartAsStandby(server, /* drill= */ false);
    assertThat(Disk.read(server.data().file("pg_hba.conf"))).doesNotContain("drill");
    assertThat(source.rehearse()).isPositive();
  }

  private static void restartAsStandby(TestServer server, boolean drill) {
    server.stop();
    assertThat(server.poll(new Command.Start(null, "", false, new Confinement(drill, 0))).failure())
        .isEmpty();
    server.await(
        "it is a standby",
        () -> server.poll().server() instanceof Server.Standby standby && standby.hot());
  }

  @Test
  void serverThatDoesNotProveThePasswordIsRefusedByBothDrivers(TestCluster cluster)
      throws Exception {
    TestServer server = pairedPrimary(cluster);
    TestServer asker = follower(cluster.another(), server);
    Source source = new Source(asker.host(), new Runner(asker.host()), server.address());
    source.tryLogins();

    Path rules = server.data().file("pg_hba.conf");
    String proper = Files.readString(rules);
    for (String method : List.of("trust", "password")) {
      Files.writeString(rules, proper.replace("all scram-sha-256", "all " + method));
      server.sql("select pg_reload_conf()");
      server.await("the driver refuses " + method, () -> isRejected(server));
      assertThatThrownBy(source::tryLogins)
          .hasMessageMatching("(?s).*(channel binding|requirement).*");
    }
  }

  @Test
  void loginDoesNotDependOnJavasTimeZone(TestCluster cluster) throws Exception {
    TestServer server = pairedPrimary(cluster);
    String password = passwordOf(server).text();

    // Java knows this zone, and PostgreSQL does not.
    runWith("TZ", "IST", Caller.class, server.address().toString(), password);
  }

  /** Asks the server at an address, with a password, until it answers as a primary. */
  static final class Caller {
    private Caller() {}

    public static void main(String[] arguments) {
      assertThat(TimeZone.getDefault().getID()).isEqualTo("IST");
      try (SiteLink link = new SiteLink(Address.parse(arguments[0]), arguments[1], FIRST)) {
        Until.holds(
            "the primary answers",
            () -> link.ask() instanceof SiteReply.Answer answer && answer.isPrimary());
      }
    }
  }

  @Test
  void fullServerAnswersThroughAWalSenderAndAnErrorIsNoSilence(TestCluster cluster)
      throws Exception {
    TestServer server =
        pairedPrimary(cluster, "max_connections = 12", "superuser_reserved_connections = 8");
    String password = passwordOf(server).text();
    List<SiteLink> links = new ArrayList<>();
    try {
      // These sessions stay, and take the connections that the role may have.
      for (int count = 0; count < 6; count++) {
        links.add(new SiteLink(server.address(), password, FIRST));
        assertThat(awaitAnswer(server, links.get(count)).isPrimary()).isTrue();
      }
      assertThat(Disk.read(server.host().state("postgresql.log"))).contains("slots are reserved");
      server.await(
          "the WAL senders are free",
          () ->
              server
                  .value("select count(*) from pg_stat_replication where usename = 'rale_site'")
                  .equals("0"));

      // A WAL sender loads no such library, so the server must have room again.
      links.forEach(SiteLink::close);
      links.clear();
      String sessions = "select count(*) from pg_stat_activity where usename = 'rale_site'";
      server.await("the sessions have ended", () -> server.value(sessions).equals("0"));
      server.sql("alter role rale_site set session_preload_libraries = missing");
      SiteReply.NoAnswer reply = silenceOf(server, password, FIRST);
      assertThat(reply)
          .isEqualTo(new SiteReply.ErrorReply(server.address(), false, reply.reason()));
    } finally {
      links.forEach(SiteLink::close);
    }
  }

  @Test
  void silentServerIsGivenUpInTime() throws IOException {
    try (ServerSocket mute = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        SiteLink link = new SiteLink(new Address("127.0.0.1", mute.getLocalPort()), "x", FIRST)) {
      long began = System.nanoTime();
      assertThat(link.ask()).isInstanceOf(SiteReply.Silence.class);
      assertThat(Duration.ofNanos(System.nanoTime() - began))
          .isLessThan(Duration.ofMillis(2 * SiteReply.TIMEOUT_MS));
    }
  }

  @Test
  void remoteServerFollowsThroughItsOwnSlotButAcknowledgesNothing(TestCluster cluster)
      throws Exception {
    TestServer primary = pairedPrimary(cluster);
    TestServer local = cluster.standbyOf(primary);
    TestCluster second = cluster.another();
    second.add(Installation.CURRENT);
    TestServer remote = follower(second, primary);
    assertThat(remote.name()).isEqualTo(local.name());
    Path saved = Files.createDirectory(primary.data().file(UnarchivedWal.DIRECTORY));
    remote.complete(remote.cloneOf(primary, /* keep= */ false));
    // That WAL belongs in the first site's archive.
    assertThat(remote.data().file(UnarchivedWal.DIRECTORY)).doesNotExist();
    assertThat(saved).exists();
    String slot = "rale_pg2_site";
    remote.await(
        "the primary offers a slot",
        () -> {
          publish(primary, writing(Map.of(remote.name(), remote.address())));
          remote.sites().ask(primary.address());
          return remote.host().remote().answerOf(primary.address()).stream()
              .anyMatch(answer -> answer.report().slots().contains(slot));
        });
    remote.follow(primary);
    assertThat(((Server.Standby) remote.poll().server()).vitals().source())
        .isEqualTo(primary.address());

    local.stop();
    primary.poll(new Command.SetSyncNames(local.name()));
    assertThat(
            primary.sql(
                "select concat_ws(' ', application_name, sync_state, slot_name)"
                    + " from pg_stat_replication join pg_replication_slots on pid = active_pid"))
        .containsExactly("site.pg2 async " + slot);
    assertThat(((Server.Primary) primary.poll().server()).senders()).isEmpty();

    Site ended = writing(Map.of()).site().become(SiteState.Role.UNPAIRED, FOLLOWING);
    primary.sites().publish(new SiteMark(ended, OtherSite.NONE), null);
    primary.awaitBackground(
        "nothing is left of the pairing",
        () ->
            primary.sql(HAS_ROLE).isEmpty()
                && primary.sql("select 1 from pg_stat_replication").isEmpty()
                && !primary.sql("select slot_name from pg_replication_slots").contains(slot)
                && !Files.readString(primary.data().file("pg_hba.conf")).contains(Pairing.LOGIN));
    assertThat(directoryOf(primary).passfile()).doesNotExist();
  }

  @Test
  void otherSiteGivesUpAWalSenderThatALocalStandbyNeeds(TestCluster cluster) throws Exception {
    TestServer primary = pairedPrimary(cluster, "max_wal_senders = 3");
    TestServer remote = follower(cluster.another(), primary);
    remote.complete(remote.cloneOf(primary, /* keep= */ false));
    remote.follow(primary);
    cluster.add(Installation.CURRENT);
    cluster.add(Installation.CURRENT);

    primary.await(
        "it makes room", () -> primary.warnings().contains(ProblemCode.SLOT_LIMIT_REACHED));
  }

  @Test
  void cloneAndRewindInheritNothingThatNamesTheOtherSitesArchive(TestCluster cluster)
      throws Exception {
    TestServer primary =
        pairedPrimary(
            cluster,
            "# BEGIN rale-pg config, version 7 of 1: edits here are overwritten.",
            "archive_mode = on",
            "archive_command = 'true first-site'",
            "work_mem = 5MB",
            "# END rale-pg config",
            "include_if_exists 'more.conf'");
    Files.writeString(primary.data().file("more.conf"), "ARCHIVE_CLEANUP_COMMAND 'first-site'\n");
    primary.data().autoConf().set("restore_command", "false first-site");
    primary.data().autoConf().manage(Map.of("max_slot_wal_keep_size", "77MB"));
    primary.insert("shared");
    TestCluster second = cluster.another();
    TestServer remote =
        follower(second, primary, "clone_command = false", "replication_user = west");

    remote.complete(remote.cloneOf(primary, /* keep= */ false));
    assertOwnSettings(remote);
    assertThat(remote.data().file("pg_hba.conf"))
        .content()
        .containsPattern("host +replication +west")
        .contains("local all all trust");
    remote.follow(primary);
    assertThat(remote.data().file(DataDirectory.SITE_REPORT)).doesNotExist();

    remote.poll(new Command.Detach());
    primary.stop();
    primary.poll(new Command.Start(null, ""));
    primary.await("it is a standby", () -> primary.poll().server() instanceof Server.Standby);
    remote.promoteWithoutCheckpoint(2);
    remote.insert("lost");
    remote.stop();
    primary.promote(3);
    primary.insert("new");

    remote.complete(remote.rewindTo(primary));
    assertOwnSettings(remote);
    remote.follow(primary);
    assertThat(remote.rows()).containsExactly("shared", "new");
  }

  @Test
  void answerSaysWhetherReplayIsDelayedOrPaused(TestCluster cluster) throws Exception {
    TestServer server = pairedPrimary(cluster);
    try (SiteLink link = new SiteLink(server.address(), passwordOf(server).text(), FIRST)) {
      assertThat(awaitAnswer(server, link).replayHeld()).isFalse();
      server.stop();
      server.poll(new Command.Start(null, ""));
      server.await("it is a standby", () -> server.poll().server().answers());
      publish(server, server.host().remote().mark());
      assertThat(awaitAnswer(server, link).replayHeld()).isFalse();

      server.sql("select pg_wal_replay_pause()");
      assertThat(awaitAnswer(server, link).replayHeld()).isTrue();
      server.sql("select pg_wal_replay_resume()");
      server.sql("alter system set recovery_min_apply_delay = '1h'");
      server.sql("select pg_reload_conf()");
      askUntil(server, link, reply -> reply instanceof SiteReply.Answer each && each.replayHeld());
    }
  }

  @Test
  void cloneSendsNoPasswordThatIsMeantForItsOwnSite() throws Exception {
    runWith("PGPASSWORD", "of-this-site", getClass());
  }

  /** Runs a main class in a new JVM that has one more environment variable. */
  private static void runWith(String variable, String value, Class<?> main, String... arguments)
      throws Exception {
    List<String> command = new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put(variable, value);

    Process agent = builder.start();

    String output = new String(agent.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(agent.waitFor()).as(output).isZero();
  }

  /** Clones and follows the other site, in an environment that a JVM can't give itself. */
  public static void main(String[] arguments) throws Exception {
    TestCluster cluster = new TestCluster();
    try {
      TestServer primary = pairedPrimary(cluster);
      TestServer remote = follower(cluster.another(), primary);
      remote.complete(remote.cloneOf(primary, /* keep= */ false));
      remote.follow(primary);
    } finally {
      System.out.print(cluster.logs());
      cluster.close();
    }
  }

  @Test
  void certificateCountsAsUnusableExactlyIfTheLinkFailsWithIt(TestCluster cluster)
      throws Exception {
    TestServer server = pairedPrimary(cluster);
    assertThat(LinkCertificate.unusableAt(server.address())).isEmpty();
    Path certificate = Path.of(server.value("show ssl_cert_file"));
    String request =
        "openssl req -x509 -nodes -subj /CN=pg -out %s -keyout %s -newkey "
            .formatted(certificate, server.value("show ssl_key_file"));
    for (String key : List.of("rsa:2048", "rsa:2048 -sigopt rsa_padding_mode:pss", "ed25519")) {
      server.stop();
      Runner.Output made = new Runner(server.host()).run(60, (request + key).split(" "));
      assertThat(made.succeeded()).as(made.error()).isTrue();
      server.resume();
      publish(server, server.host().remote().mark());

      boolean usable = key.equals("rsa:2048");
      assertThat(LinkCertificate.unusableAt(server.address()).isEmpty()).as(key).isEqualTo(usable);
      assertThat(LinkCertificate.unusableIn(certificate).isEmpty()).as(key).isEqualTo(usable);
      try (SiteLink link = new SiteLink(server.address(), passwordOf(server).text(), FIRST)) {
        askUntil(
            server,
            link,
            reply ->
                usable
                    ? reply instanceof SiteReply.Answer
                    : reply.toString().contains("signature algorithm"));
      }
    }
  }

  @Test
  void siteKeepsItsRulesAndArchiveAfterANewDiskOrAnUpgrade(TestCluster cluster) throws Exception {
    TestServer primary = pairedPrimary(cluster, "work_mem = 5MB");
    TestServer remote = follower(cluster.another(), primary, "shared_configuration = on");
    Path settings = remote.data().file("postgresql.conf");
    Path rules = remote.data().file("pg_hba.conf");
    String rule = "host all only_here all reject";
    SharedConfiguration own =
        new SharedConfiguration(
            1,
            1,
            "",
            Map.of("archive_mode", "on", "archive_command", "true second-site"),
            List.of(rule, "local all all trust"));
    remote.host().remote().setShared(new RemoteSite.Shared(own, null));

    remote.complete(remote.cloneOf(primary, /* keep= */ false));
    remote.follow(primary);
    assertThat(remote.sql("show archive_mode")).containsExactly("on");
    assertThat(rules).content().contains(rule);

    remote.stop();
    Files.writeString(rules, Files.readString(rules) + "host all by_hand all reject\n");
    for (String line : List.of("work_mem = 6MB", "removed_in_this_version = on")) {
      Files.writeString(settings, Files.readString(settings) + line + "\n");
      Files.writeString(remote.data().file("PG_VERSION"), "13\n");
      remote.complete(remote.cloneOf(primary, /* keep= */ false));

      assertThat(rules).content().contains(rule, "by_hand");
      assertThat(ServerConfiguration.ofData(remote.data().path()).settings())
          .containsEntry("archive_mode", "on")
          .containsEntry("work_mem", line.startsWith("work_mem") ? "6MB" : "5MB");
    }
  }

  @ParameterizedTest(name = "{0}, accepted={1}")
  @CsvSource({"BESIDE, true", "DISCARDING, false"})
  void interruptedCloneAfterAnUpgradeKeepsTheServersFiles(
      Job.Clone.Method method, boolean accepted, TestCluster cluster) throws Exception {
    TestServer primary = pairedPrimary(cluster, "work_mem = 5MB");
    TestServer remote = follower(cluster.another(), primary);
    remote.complete(remote.cloneOf(primary, /* keep= */ false));
    Path rules = remote.data().file("pg_hba.conf");
    Path settings = remote.data().file("postgresql.conf");
    String added = "work_mem = 6MB\n" + (accepted ? "" : "removed_in_this_version = on\n");
    Files.writeString(rules, "host all by_hand all reject\n", StandardOpenOption.APPEND);
    Files.writeString(settings, added, StandardOpenOption.APPEND);
    Files.writeString(remote.data().file("PG_VERSION"), "13\n");
    Job clone = new Job.Clone(primary.address(), null, method == Job.Clone.Method.BESIDE, method);
    Work run =
        () -> {
          String problem = remote.run(clone).problem();
          if (!problem.isEmpty()) {
            throw new IOException(problem);
          }
        };
    Work requireFiles =
        () -> {
          assertThat(rules).content().contains("by_hand");
          assertThat(ServerConfiguration.ofData(remote.data().path()).settings())
              .containsEntry(
                  "work_mem", accepted || remote.data().hasOtherVersion() ? "6MB" : "5MB");
        };
    Work finish =
        () -> {
          if (remote.data().hasOtherVersion() || remote.data().has(Sibling.INCOMPLETE)) {
            run.run();
          }
          assertThat(remote.data().hasOtherVersion()).isFalse();
          requireFiles.run();
        };

    new Crashes(remote).interruptSlow(run, requireFiles, finish);

    finish.run();
    remote.follow(primary);
  }

  private static void assertOwnSettings(TestServer server) {
    Map<String, String> settings = ServerConfiguration.ofData(server.data().path()).settings();
    assertThat(settings)
        .containsEntry("work_mem", "5MB")
        .doesNotContainKey("archive_mode")
        .doesNotContainValue("77MB");
    assertThat(settings.values()).noneMatch(value -> value.contains("first-site"));
    assertThat(server.data().file("postgresql.conf")).content().doesNotContain("rale-pg config");
  }

  /** Returns the primary of the first site, once it admits the other. */
  private static TestServer pairedPrimary(TestCluster cluster, String... settings)
      throws Exception {
    TestServer server = cluster.primary(Layout.PLAIN, settings);
    Path tls = certificates(cluster, server);
    server.configure(
        "ssl = on",
        "ssl_cert_file = '%s/pg.crt'".formatted(tls),
        "ssl_key_file = '%s/pg.key'".formatted(tls));
    publish(server, writing(Map.of()));
    try (SiteLink link = new SiteLink(server.address(), passwordOf(server).text(), FIRST)) {
      awaitAnswer(server, link);
    }
    return server;
  }

  private static Path certificates(TestCluster cluster, TestServer server) throws IOException {
    Path directory = cluster.shared("tls").resolve("ca");
    String script = Path.of("../../scripts/certificates").toAbsolutePath().toString();
    Runner.Output made =
        new Runner(server.host()).run(60, script, "new", directory.toString(), "pg=127.0.0.1");
    assertThat(made.succeeded()).as(made.error()).isTrue();
    return directory;
  }

  /** Adds a server without data to the second site, as {@code rale-pg setup --follow} does. */
  private static TestServer follower(TestCluster site, TestServer primary, String... settings)
      throws Exception {
    TestServer server = site.add(Installation.CURRENT, settings);
    directoryOf(server).writePassword(passwordOf(primary));
    server
        .sites()
        .publish(
            new SiteMark(
                new Site(FOLLOWING, 1, FIRST.opposite(), null, 0, 0, false),
                new OtherSite(WRITING, Map.of(primary.name(), primary.address()))),
            null);
    return server;
  }

  private static SiteMark writing(Map<String, Address> others) {
    return new SiteMark(
        new Site(WRITING, 1, FIRST, null, 0, 0, false), new OtherSite(FOLLOWING, others));
  }

  /** Publishes what the rules would for the primary of the first site. */
  private static void publish(TestServer server, SiteMark mark) {
    Report seen = server.poll();
    server
        .sites()
        .publish(
            mark,
            new ServerReport(
                FIRST.id(),
                true,
                WRITING,
                Map.of(server.name(), server.address()),
                server.name(),
                AgentReport.State.PRIMARY,
                seen.data().system(),
                seen.data().wal(),
                false,
                false,
                true,
                1,
                0,
                0,
                seen.notes().slots().names(),
                false,
                0));
  }

  private static SiteDirectory directoryOf(TestServer server) {
    return new SiteDirectory(server.data().path());
  }

  private static SiteDirectory.Password passwordOf(TestServer server) {
    return directoryOf(server).readPassword().orElseThrow();
  }

  private static SiteReply.Answer awaitAnswer(TestServer server, SiteLink link) {
    return (SiteReply.Answer) askUntil(server, link, SiteReply.Answer.class::isInstance);
  }

  private static SiteReply askUntil(TestServer server, SiteLink link, Predicate<SiteReply> done) {
    AtomicReference<SiteReply> last = new AtomicReference<>();
    server.awaitBackground(
        "it replies",
        () -> {
          last.set(link.ask());
          return done.test(last.get());
        });
    return last.get();
  }

  private static boolean isRejected(TestServer server) {
    try (SiteLink link = new SiteLink(server.address(), passwordOf(server).text(), FIRST)) {
      return link.ask() instanceof SiteReply.ErrorReply error && error.rejected();
    }
  }

  /** Asks until the reason is another than a busy machine. */
  private static SiteReply.NoAnswer silenceOf(TestServer server, String password, Pairing pairing) {
    try (SiteLink link = new SiteLink(server.address(), password, pairing)) {
      SiteReply reply =
          askUntil(
              server,
              link,
              each ->
                  !(each instanceof SiteReply.Silence silence
                      && silence.reason().startsWith("no answer")));
      assertThat(reply).isInstanceOf(SiteReply.NoAnswer.class);
      return (SiteReply.NoAnswer) reply;
    }
  }
}
