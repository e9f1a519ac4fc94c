package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.process.lab.PgCluster;

/** A standby without an agent, as start/PLAIN_STANDBYS.md builds and repairs it. */
final class RemoteStandby extends ReplicationClient {
  RemoteStandby(PgCluster cluster, int number, String name) {
    super(cluster, number, name);
  }

  @Override
  void build() {
    machine.shell(buildCommands());
    start();
  }

  @Override
  void repairIfAhead() {
    if (log().contains("forked off current database system timeline")) {
      repairs++;
      stop();
      var result =
          machine.run(
              "bash",
              "-ec",
              runbook.commands("Repair a standby that is ahead", "the standby, as postgres"));
      assertThat(result.succeeded()).as(result.output()).isTrue();
      rotateLog();
      start();
    }
  }
}
