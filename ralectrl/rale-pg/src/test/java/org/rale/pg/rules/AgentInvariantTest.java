package org.rale.pg.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;
import org.rale.agentkeys.ChangeCause;
import org.rale.agentkeys.Roster;
import org.rale.agentkeys.States;
import org.rale.pg.rules.cycle.Observation;
import org.rale.pg.rules.cycle.Observations;
import org.rale.pg.rules.lock.LockUpdates;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Job;

/** No input breaks an invariant, so these tests call the parts as a faulty rule would. */
final class AgentInvariantTest {
  private final Observation running =
      Observations.of(Observations.server("standby"), Data.NONE, States.healthy());
  private final Components parts = new Components(running.policy(), null, Roster.NONE);

  @Test
  void serverIsNotMadeWritableWithoutTheLock() {
    assertStopsTheAgent(parts.lock::arm);
    assertStopsTheAgent(() -> new Leader(parts, running).step(running));
  }

  @Test
  void lockIsNotTakenOnStaleKeys() {
    assertStopsTheAgent(() -> LockUpdates.takeLock(running.withStaleCluster(), parts.lock));
  }

  @Test
  void lockIsNotReleasedWhileTheServerRuns() {
    assertStopsTheAgent(() -> LockUpdates.releaseLock(running, ChangeCause.SWITCHOVER));
  }

  @Test
  void runningServerIsNeitherStartedNorOverwritten() {
    assertStopsTheAgent(() -> parts.recovery.start(running, null));
    assertStopsTheAgent(
        () -> parts.jobs.runOnData(running, new Job.Install(), (later, result) -> {}));
    assertStopsTheAgent(() -> parts.jobs.run(new Job.Install(), (later, result) -> {}));
  }

  @Test
  void handoverIsRepeatedEvenIfTheServerWasStartedByHand() {
    assertThat(
            States.after(LockUpdates.handOver(running, ChangeCause.SWITCHOVER, "pg3", 1000))
                .handoverTarget())
        .isEqualTo("pg3");
  }

  private void assertStopsTheAgent(Runnable faultyRule) {
    assertThatIllegalStateException()
        .isThrownBy(faultyRule::run)
        .withMessageStartingWith("broken invariant");
    assertThat(parts.out.takeActions()).isEmpty();
  }
}
