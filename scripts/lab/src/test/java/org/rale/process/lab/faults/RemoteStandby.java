package org.rale.process.lab.faults;

import static org.assertj.core.api.Assertions.assertThat;

import org.rale.process.lab.PgCluster;

/** A standby without an agent, as SECOND_SITE.md builds and repairs it. */
final class RemoteStandby extends ReplicationClient {
  RemoteStandby(PgCluster cluster, int number, String name) {
    super(cluster, number, name);
  }

  @Override
  void build() {
    machine.shell(buildCommands());
  }

  @Override
  void repairIfAhead() {
    if (log().contains("forked off current database system timeline")) {
      repairs++;
      var result =
          machine.run(
              "bash",
              "-ec",
              runbook.commands("Repair a standby that is ahead", "the remote server"));
      assertThat(result.succeeded()).as(result.output()).isTrue();
      rotateLog();
    }
  }
}
