package org.rale.pg.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.rale.pg.server.session.SqlSession;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

/** ALTER SYSTEM and the agent write postgresql.auto.conf at the same time. */
@JobTests
final class AlterSystemJobIT {
  /** The SQLSTATE for a directory in the place of a file. */
  private static final String WRONG_OBJECT_TYPE = "42809";

  private TestServer server;
  private AutoConf conf;

  @BeforeEach
  void startPrimary(TestCluster cluster) throws Exception {
    server = cluster.primary(Layout.PLAIN);
    conf = server.data().autoConf();
  }

  @AfterEach
  void stopListening() {
    DiskStep.LISTENER.remove();
  }

  @Test
  void statementThatSucceedsDuringAWriteOfTheAgentIsKept() throws Exception {
    try (SqlSession session = server.session()) {
      for (DiskStep.Kind kind :
          List.of(DiskStep.Kind.WRITE, DiskStep.Kind.SYNC, DiskStep.Kind.RENAME)) {
        onceBefore(kind, () -> session.query("alter system set application_name = " + kind));

        conf.set("rale.test", kind.name());

        assertThat(conf.get("application_name")).isEqualToIgnoringCase(kind.name());
        assertThat(conf.get("rale.test")).isEqualTo(kind.name());
      }
    }
  }

  @Test
  void usersValueIsNotReplacedByOneThatTheAgentChoseJustBefore() throws Exception {
    String name = "max_slot_wal_keep_size";
    onceBefore(DiskStep.Kind.WRITE, () -> server.sql("alter system set " + name + " = '7GB'"));

    conf.manage(Map.of(name, "1GB"));

    assertThat(conf.usersValue(name)).isEqualTo("7GB");
  }

  @Test
  void noStatementIsLostWhileTheAgentWritesWithoutAPause() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    AtomicInteger succeeded = new AtomicInteger();
    FutureTask<List<Integer>> lost = new FutureTask<>(() -> alterUntil(done, succeeded));
    new Thread(lost).start();

    try {
      for (int round = 0; (round < 20 || succeeded.get() < 30) && !lost.isDone(); round++) {
        conf.set("rale.test", Integer.toString(round));
      }
    } finally {
      done.set(true);
    }

    assertThat(lost.get()).isEmpty();
    conf.set("rale.test", "last");
    server.sql("alter system reset application_name");
    assertThat(conf.get("rale.test")).isEqualTo("last");
  }

  @Test
  void lockOfAKilledAgentMakesStatementsFailOnlyUntilTheNextAgentRuns() throws Exception {
    Path lock = Files.createDirectory(server.data().file("postgresql.auto.conf.tmp"));
    assertThatThrownBy(() -> server.sql("alter system set work_mem = '7MB'"))
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo(WRONG_OBJECT_TYPE));

    server.awaitBackground("the lock is removed", () -> Files.notExists(lock));

    server.sql("alter system set work_mem = '7MB'");
  }

  /** Returns the values that were missing after their statement had succeeded. */
  private List<Integer> alterUntil(AtomicBoolean done, AtomicInteger succeeded) throws Exception {
    List<Integer> lost = new ArrayList<>();
    try (SqlSession session = server.session()) {
      for (int value = 0; !done.get(); value++) {
        try {
          session.query("alter system set application_name = '" + value + "'");
        } catch (SQLException e) {
          // The second is for a file that the agent has removed.
          assertThat(e.getSQLState()).isIn(WRONG_OBJECT_TYPE, "58P01");
          continue;
        }
        succeeded.incrementAndGet();
        // Every other statement follows at once. The rest wait for the end of the agent's write.
        if (value % 2 == 0) {
          synchronized (conf) {
            if (!Integer.toString(value).equals(conf.get("application_name"))) {
              lost.add(value);
            }
          }
        }
      }
    }
    return lost;
  }

  private interface Statement {
    void run() throws SQLException;
  }

  private static void onceBefore(DiskStep.Kind kind, Statement statement) {
    DiskStep.LISTENER.set(step -> {
      if (step.kind() == kind) {
        DiskStep.LISTENER.remove();
        try {
          statement.run();
        } catch (SQLException e) {
          throw new IOException(e);
        }
      }
    });
  }
}
