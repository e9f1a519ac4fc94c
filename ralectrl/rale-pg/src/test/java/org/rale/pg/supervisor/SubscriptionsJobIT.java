package org.rale.pg.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.pg.config.Settings;
import org.rale.pg.rules.model.Command;
import org.rale.pg.server.session.SqlSession;

@JobTests
final class SubscriptionsJobIT {
  private static final String VALUES =
      "select subname || '=' || subsynccommit from pg_subscription order by 1";

  private static void subscribe(TestServer server, String database, String name, String value)
      throws SQLException {
    try (SqlSession session = SqlSession.open(server.host(), database)) {
      session.query(
          ("create subscription %s connection 'host=/nonexistent' publication feed"
                  + " with (connect = false, synchronous_commit = %s)")
              .formatted(name, value));
    }
  }

  private static void awaitValue(TestServer server, String value) throws SQLException {
    server.sql("select pg_reload_conf()");
    server.awaitBackground("it has " + value, () -> server.sql(VALUES).contains(value));
  }

  @Test
  void weakSettingsAreCorrectedInEveryDatabaseWhileCommitsWait(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.sql("create database \"Other one\"");
    primary.poll(new Command.SetSyncNames(Command.NOBODY));
    subscribe(primary, "Other one", "\"It's \"\"%s\"\"\"", "off");
    subscribe(primary, "postgres", "applied", "remote_apply");
    subscribe(primary, "postgres", "written", "remote_write");

    awaitValue(primary, "written=on");

    assertThat(primary.sql(VALUES))
        .containsExactlyInAnyOrder("It's \"%s\"=on", "applied=remote_apply", "written=on");
  }

  private static void configureAgent(TestServer server, String line) throws Exception {
    Path file = server.host().settings().file();
    Files.writeString(file, "\n" + line + "\n", StandardOpenOption.APPEND);
    server.host().configure(Settings.read(file));
  }

  /** Returns the entries that need no warning after one attempt. */
  private static List<String> correctAtOnce(TestServer server) throws SQLException {
    try (SqlSession session = server.session()) {
      return new Subscriptions(server.host(), database -> false, Runnable::run).correct(session);
    }
  }

  @Test
  void modeOffAndAnExceptionLeaveTheSettingAndAFailureLeavesTheWarning(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    primary.sql("create database closed");
    subscribe(primary, "closed", "hidden", "off");
    primary.sql("alter database closed allow_connections false");
    subscribe(primary, "postgres", "bulk", "off");
    subscribe(primary, "postgres", "feed", "off");

    configureAgent(primary, "synchronous_mode = off");
    assertThat(correctAtOnce(primary)).isEmpty();
    assertThat(primary.sql(VALUES)).allMatch(value -> value.endsWith("=off"));

    configureAgent(primary, "synchronous_mode = strict\ndurability_exceptions = subscription:bulk");
    assertThat(correctAtOnce(primary)).containsExactly("subscription:feed");
    assertThat(primary.sql(VALUES)).containsExactly("bulk=off", "feed=on", "hidden=off");
  }

  @Test
  void lockedSubscriptionDelaysNoOtherAndIsCorrectedLater(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    subscribe(primary, "postgres", "busy", "off");
    subscribe(primary, "postgres", "free", "local");

    try (SqlSession locker = primary.session()) {
      locker.query("begin; alter subscription busy set (binary = true)");
      awaitValue(primary, "free=on");
      assertThat(primary.sql(VALUES)).contains("busy=off");
    }

    awaitValue(primary, "busy=on");
  }
}
