package org.rale.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Member;
import org.rale.replica.FairnessLimits;
import org.rale.request.Request;

/** Three nodes found a cluster while clients write, and the third is slower than the others. */
final class SlowFounderTest {
  private final World world = new World(new Dice(1), StaleDiskCopyTest.calm(new Dice(2)), false);

  @ParameterizedTest
  @CsvSource({"50, 10", "400, 100", "400, 5", "1500, 20"})
  void slowNodeBecomesVoterDespiteAlwaysLagging(long syncMs, long writeEveryMs) {
    List<Member> founders = IntStream.rangeClosed(1, 3).mapToObj(Machine::member).toList();
    for (Member node : founders) {
      world.machines.add(
          new Machine(node.id(), world, founders, new Watchers(0, world), FairnessLimits.DEFAULT));
    }
    world.setOperator(new Operator(world));
    world.machine(3).slowSyncs(syncMs * 1_000);
    world.machines.forEach(Machine::start);
    world.network.begin();
    write(writeEveryMs * 1_000);

    world.schedule.runUntil(2_000_000 + 10 * syncMs * 1_000);

    assertThat(world.judges.applied.membership().voters()).containsExactly(1, 2, 3);
  }

  private void write(long everyMicros) {
    NodeProcess founder = world.machine(1).process();
    if (founder != null) {
      StoreCommand put = new StoreCommand.Put(Origin.NONE, Bytes.utf8("k0"), Bytes.EMPTY);
      founder.submit(new Request.Change(put), 1_000, response -> {});
    }
    world.schedule.after(everyMicros, () -> write(everyMicros));
  }
}
