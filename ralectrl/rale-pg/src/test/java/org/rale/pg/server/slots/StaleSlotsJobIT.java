package org.rale.pg.server.slots;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.pg.rules.model.Command;
import org.rale.pg.supervisor.JobTests;
import org.rale.pg.supervisor.Layout;
import org.rale.pg.supervisor.TestCluster;
import org.rale.pg.supervisor.TestServer;

@JobTests
final class StaleSlotsJobIT {
  private static final String CLIENTS =
      "select slot_name from pg_replication_slots where slot_name !~ '^rale_' order by 1";

  private static TestServer primaryWithSlots(TestCluster cluster) throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN, "wal_level = logical");
    primary.sql("select pg_create_logical_replication_slot('capture', 'pgoutput')");
    primary.sql("select pg_create_physical_replication_slot('barman', true)");
    return primary;
  }

  /** A reload makes the agent look at the slots, and it has if it reports a new one. */
  private static void awaitMaintenance(TestServer server, String slot) throws Exception {
    server.sql("select pg_create_physical_replication_slot('" + slot + "'), pg_reload_conf()");
    server.await(
        "it has looked at its slots",
        () -> server.poll().notes().inventory().physicalSlots().contains(slot));
    server.sql("select pg_drop_replication_slot('" + slot + "')");
  }

  @Test
  void logicalSlotIsDroppedAndReportedOnlyWherePostgresWouldNotInvalidateIt(TestCluster cluster)
      throws Exception {
    TestServer former = primaryWithSlots(cluster);
    former.follow(cluster.failOverFrom(former));

    if (former.host().version() >= 16) {
      awaitMaintenance(former, "probe");
      assertThat(former.sql(CLIENTS)).contains("capture");
      return;
    }
    former.await("it warns", () -> former.warnings().contains(ProblemCode.SLOT_LOST));
    assertThat(former.sql(CLIENTS)).containsExactly("barman");

    cluster.put(Key.PRIMARY.path(), "");
    former.promote(3);
    awaitMaintenance(former, "probe");
    assertThat(former.warnings()).contains(ProblemCode.SLOT_LOST);
    former.sql("select pg_create_logical_replication_slot('capture', 'pgoutput')");
    former.await("the warning ends", () -> !former.warnings().contains(ProblemCode.SLOT_LOST));
    assertThat(former.sql(CLIENTS)).contains("capture");
  }

  @Test
  void lostSlotThatAnEarlierReleaseRecordedIsStillReportedAfterAReboot(TestCluster cluster)
      throws Exception {
    TestServer primary = cluster.primary(Layout.PLAIN);
    Path inMemory = Files.writeString(primary.host().state("lost-slots"), "barman");
    awaitMaintenance(primary, "probe");
    primary.await("it warns", () -> primary.warnings().contains(ProblemCode.SLOT_LOST));

    primary.stop();
    Files.deleteIfExists(inMemory);
    primary.restartAgent();
    primary.resume();

    awaitMaintenance(primary, "later");
    primary.await("it warns again", () -> primary.warnings().contains(ProblemCode.SLOT_LOST));
    primary.sql("select pg_create_physical_replication_slot('barman'), pg_reload_conf()");
    primary.await("the warning ends", () -> !primary.warnings().contains(ProblemCode.SLOT_LOST));
  }

  @Test
  void primaryThatRunsAsAStandbyAndReturnsKeepsItsSlot(TestCluster cluster) throws Exception {
    TestServer primary = primaryWithSlots(cluster);
    TestServer standby = cluster.standbyOf(primary);
    primary.stop();
    cluster.put(Key.PRIMARY.path(), standby.name());
    standby.poll(new Command.Detach());

    // The holder of the lock is never promoted.
    primary.poll(new Command.Start(standby.address(), ""));
    primary.await("it is a standby", () -> primary.poll().server().answers());
    cluster.put(Key.PRIMARY.path(), "");
    awaitMaintenance(primary, "probe");
    primary.promote(2);
    awaitMaintenance(primary, "later");

    assertThat(primary.sql(CLIENTS)).containsExactly("barman", "capture");
    assertThat(primary.warnings()).doesNotContain(ProblemCode.SLOT_LOST);
  }

  @Test
  void slotIsDroppedEvenIfTheAgentDiesAndTheServerIsPromotedFirst(TestCluster cluster)
      throws Exception {
    TestServer former = primaryWithSlots(cluster);
    assumeTrue(former.host().version() < 16, "PostgreSQL keeps the slot sound");
    TestServer successor = cluster.failOverFrom(former);
    // A standby does no routine work during a challenge.
    cluster.put(Key.SUSPECT.path(), former.name());
    former.follow(successor);
    former.poll();
    assertThat(former.sql(CLIENTS)).contains("capture");

    successor.kill();
    former.kill();
    former.restartAgent();
    cluster.forget(successor);
    former.poll(new Command.Start(null, ""));
    former.await("it is a standby", () -> former.poll().server().answers());
    former.promote(3);

    former.await("it warns", () -> former.warnings().contains(ProblemCode.SLOT_LOST));
    assertThat(former.sql(CLIENTS)).containsExactly("barman");
  }
}
