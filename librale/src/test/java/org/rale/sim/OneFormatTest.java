package org.rale.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rale.bytes.Bytes;
import org.rale.dstore.FormatLimits;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Member;
import org.rale.replica.FairnessLimits;
import org.rale.request.Request;
import org.rale.request.Response;

/** Two nodes of three take every request within the limits, whatever format their table had. */
final class OneFormatTest {
  private final World world = new World(new Dice(1), StaleDiskCopyTest.calm(new Dice(2)), false);

  OneFormatTest() {
    List<Member> founders = IntStream.rangeClosed(1, 3).mapToObj(Machine::member).toList();
    for (Member node : founders) {
      world.machines.add(
          new Machine(node.id(), world, founders, new Watchers(0, world), FairnessLimits.DEFAULT));
    }
    world.machines.forEach(Machine::admitLongRequests);
    world.setOperator(new Operator(world));
    world.network.begin();
  }

  @Test
  void newClusterThatIsRestartedWithoutOneNodeHasTheFullLimits() {
    start(1, 2, 3);
    world.machines.forEach(machine -> machine.crash(true));
    start(1, 2);
    goBeyondFormerLimits();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  void S_20_olderTableIsRaisedWithoutOneNodeWhichLaterCatchesUp(int format) {
    new OlderDisks(format, world).write(format);
    start(1, 2);
    assertThat(world.judges.reference.hasLargeLimits()).as("without any request").isTrue();
    goBeyondFormerLimits();
    assertThat(ask(3, new Request.Get(OlderDisks.KEY, /* local= */ true)))
        .isInstanceOf(Response.Value.class);
  }

  private void goBeyondFormerLimits() {
    Bytes value = Bytes.wrap(new byte[FormatLimits.FORMER.valueBytes() + 1]);
    Step put = new Step.Put(Bytes.utf8("k"), 0, Bytes.EMPTY, false);
    assertThat(change(1, new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(put)))))
        .isInstanceOf(Response.NestedTxn.class);
    assertThat(change(2, new StoreCommand.Put(Origin.NONE, Bytes.utf8("long"), value)))
        .isInstanceOf(Response.Stored.class);
    long ttlMs = FormatLimits.FORMER.leaseTtlMs() + 1;
    assertThat(change(1, new StoreCommand.LeaseGrant(Origin.NONE, ttlMs)))
        .isInstanceOf(Response.LeaseGranted.class);

    start(3);
    assertThat(world.running().stream().map(each -> each.replica().stateHash()).distinct())
        .hasSize(1);
  }

  private void start(int... ids) {
    IntStream.of(ids).forEach(id -> world.machine(id).start());
    world.schedule.runUntil(world.schedule.now() + 5_000_000);
  }

  private Response change(int id, StoreCommand command) {
    return ask(id, new Request.Change(command));
  }

  private Response ask(int id, Request request) {
    List<Response> answers = new ArrayList<>();
    Objects.requireNonNull(world.machine(id).process()).submit(request, 5_000, answers::add);
    while (answers.isEmpty()) {
      world.schedule.runUntil(world.schedule.now() + 10_000);
    }
    return answers.get(0);
  }
}
