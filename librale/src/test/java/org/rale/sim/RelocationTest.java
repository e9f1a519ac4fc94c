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
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Location;
import org.rale.raft.Member;
import org.rale.replica.Admission;
import org.rale.replica.ClusterView;
import org.rale.replica.FairnessLimits;
import org.rale.replica.ReplicaInput;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/** Tests address changes, with no other faults. */
final class RelocationTest {
  private static final long SETTLE_MICROS = 2_000_000;

  private final World world = new World(new Dice(1), StaleDiskCopyTest.calm(new Dice(2)), false);

  private void found(int size) {
    List<Member> founders = IntStream.rangeClosed(1, size).mapToObj(Machine::member).toList();
    for (Member node : founders) {
      world.machines.add(
          new Machine(node.id(), world, founders, new Watchers(0, world), FairnessLimits.DEFAULT));
    }
    world.setOperator(new Operator(world));
    world.network.reportLocations();
    world.machines.forEach(Machine::start);
    world.network.begin();
    settle();
    assertThat(ask(1, put())).isInstanceOf(Response.Stored.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void newAddressesAreRecordedAutomaticallyOneMemberAtATime(int size) {
    found(size);
    for (int id = 1; id <= size; id++) {
      restartAt(id, elsewhere(id));
      assertThat(recorded(id)).isEqualTo(elsewhere(id));
      assertThat(warning(id)).isEmpty();
    }
    assertThat(world.coverage.of(CoveragePoint.ADDRESS_RECORDED)).isEqualTo(size);
    assertThat(world.judges.applied.membership().voters()).hasSize(size);
    assertThat(ask(size, put())).isInstanceOf(Response.Stored.class);
  }

  @Test
  void newAddressOfMemberIsRecordedWhileAnotherMemberIsDown() {
    found(3);
    world.machine(3).crash(true);
    restartAt(2, elsewhere(2));
    assertThat(recorded(2)).isEqualTo(elsewhere(2));
  }

  @Test
  void membersThatSwapAddressesReconnectViaClusterMembersSetting() {
    found(3);
    world.machines.forEach(machine -> machine.crash(true));
    world.machines.forEach(
        machine -> machine.moveTo(Machine.member(machine.id % 3 + 1).location()));
    world.machines.forEach(Machine::listPresentLocations);
    world.machines.forEach(Machine::start);
    settle();
    world.machines.forEach(
        machine -> assertThat(recorded(machine.id)).isEqualTo(machine.location()));
  }

  /** Starts node 2 at the address of node 3, which is down. */
  private Location takeAddressOfNode3() {
    found(3);
    Location taken = recorded(3);
    world.machine(3).crash(true);
    world.machine(3).moveTo(elsewhere(3));
    restartAt(2, taken);
    assertThat(recorded(2)).isEqualTo(Machine.member(2).location());
    return taken;
  }

  @Test
  void S_23_addressOfAnotherMemberIsRefusedUntilThatMemberRunsElsewhere() {
    Location taken = takeAddressOfNode3();
    assertThat(warning(1)).contains("is that of member 3", "start node 3 at its new address");
    Response.Failed failed = failure(ask(2, move(2, taken)));
    assertThat(failed.detail()).isEqualTo("the address is that of member 3");
    assertThat(failed.code()).isEqualTo(ErrorCode.TIMEOUT);
    assertThat(recorded(2)).isEqualTo(Machine.member(2).location());

    world.machine(3).start();
    settle();
    assertThat(recorded(2)).isEqualTo(taken);
    assertThat(recorded(3)).isEqualTo(elsewhere(3));
  }

  @Test
  void S_23_addressOfALostMemberIsFreeAfterItsRemoval() {
    Location taken = takeAddressOfNode3();
    assertThat(warning(2)).contains("REMOVE 3 if it is permanently lost");
    assertThat(ask(1, new Request.Remove(3))).isInstanceOf(Response.Removed.class);
    settle();
    assertThat(recorded(2)).isEqualTo(taken);
  }

  @Test
  void moveOntoARunningMemberDoesNotAdviseItsRemoval() {
    found(3);
    world.machine(2).crash(true);
    settle();
    assertThat(failure(ask(1, move(2, recorded(3)))).hint())
        .isEqualTo("give node 2 an address or ports of its own");
  }

  @Test
  void moveCommandsToOneNodeReuniteMembersThatAllMovedAtOnce() {
    found(3);
    world.machines.forEach(machine -> machine.crash(true));
    world.machines.forEach(machine -> machine.moveTo(elsewhere(machine.id)));
    world.machines.forEach(Machine::start);
    settle();
    assertThat(world.leader()).isNull();
    assertThat(warning(1)).contains("recorded at 10.0.0.1 ", "ralectrl MOVE --node ID");

    assertThat(ask(1, move(2, elsewhere(2)))).isEqualTo(new Response.Moved(2));
    assertThat(ask(1, move(3, elsewhere(3)))).isEqualTo(new Response.Moved(3));
    settle();
    assertThat(recorded(1)).isEqualTo(elsewhere(1));
    assertThat(ask(3, new Request.Get(Bytes.utf8("k0"), false))).isInstanceOf(Response.Value.class);
  }

  @Test
  void anAddressThatStillWorksIsReplacedOnlyByMove() {
    found(3);
    Location first = recorded(2);
    world.machine(2).alsoAnswerAt(first);
    restartAt(2, elsewhere(2));
    assertThat(recorded(2)).isEqualTo(first);
    assertThat(warning(2)).isEmpty();

    assertThat(ask(2, move(2, elsewhere(2)))).isEqualTo(new Response.Moved(2));
    assertThat(recorded(2)).isEqualTo(elsewhere(2));
  }

  @Test
  void defaultLoopbackAddressDoesNotReplaceRecordedAddress() {
    found(1);
    restartAt(1, new Location("127.0.0.1", 7400, 7401));
    assertThat(recorded(1)).isEqualTo(Machine.member(1).location());
  }

  /** This is how the leader sees a copy of a disk whose original is linked to the third member. */
  @Test
  void S_23_moveWaitsUntilEveryMemberReachesNewAddress() {
    found(3);
    assertThat(ask(1, new Request.Transfer(1))).isEqualTo(new Response.Transferred(1));
    world.network.separate(2, 3);
    restartAt(2, elsewhere(2));
    assertThat(failure(ask(1, move(2, elsewhere(2)))).detail())
        .isEqualTo("node 3 has not connected to the new address");
    assertThat(recorded(2)).isEqualTo(Machine.member(2).location());

    world.network.mend();
    settle();
    assertThat(recorded(2)).isEqualTo(elsewhere(2));
  }

  @Test
  void S_23_newAddressOfNodeRejectedAsDuplicateIsRecordedOnlyByMoveCommand() {
    found(3);
    Machine copy = world.machine(2);
    copy.crash(false);
    copy.moveTo(elsewhere(2));
    copy.start();
    NodeProcess process = Objects.requireNonNull(copy.process());
    ClusterView refusing = Objects.requireNonNull(world.machine(1).process()).clusterView();
    process.deliver(
        new ReplicaInput.LinkRefused(1, Admission.twin(refusing, process.clusterView().self())));
    settle();
    assertThat(recorded(2)).isEqualTo(Machine.member(2).location());
    assertThat(warning(2)).contains("another process", "ralectrl MOVE --address 10.1.0.2");

    assertThat(ask(2, move(2, elsewhere(2)))).isEqualTo(new Response.Moved(2));
  }

  @Test
  void hostNameIsReplacedByIpAddressOnlyOnRequest() {
    found(3);
    Location name = new Location("db2.example", 7400, 7401);
    restartAt(2, name);
    restartAt(2, elsewhere(2));
    assertThat(recorded(2)).isEqualTo(name);
    assertThat(warning(1)).contains("ralectrl MOVE --address 10.1.0.2");

    assertThat(ask(2, move(2, elsewhere(2)))).isEqualTo(new Response.Moved(2));
  }

  @Test
  void S_23_staleDiskCopyStartedElsewhereDoesNotChangeRecordedAddress() {
    found(3);
    assertThat(ask(1, new Request.Transfer(1))).isEqualTo(new Response.Transferred(1));
    var copy = world.machine(2).copyOfDisk();
    assertThat(ask(1, put())).isInstanceOf(Response.Stored.class);
    settle();
    world.machine(2).crash(false);
    world.machine(2).put(copy);
    restartAt(2, elsewhere(2));
    assertThat(recorded(2)).isEqualTo(Machine.member(2).location());
  }

  @Test
  void S_23_moveRefusesAnAddressThatTheRunningMemberDoesNotHave() {
    found(3);
    Response.Failed refusal = failure(ask(1, move(2, elsewhere(2))));
    assertThat(refusal.code()).isEqualTo(ErrorCode.MEMBERSHIP_REFUSED);
    assertThat(refusal.message()).contains("configured at 10.0.0.2 ");
    assertThat(failure(ask(1, move(4, elsewhere(4)))).message())
        .isEqualTo("node 4 is not a member");
  }

  private static Location elsewhere(int id) {
    return new Location("10.1.0." + id, 8400, 8401);
  }

  private static Request move(int id, Location to) {
    return new Request.Move(id, to.host(), to.ralePort(), to.dstorePort());
  }

  private static Request put() {
    return new Request.Change(new StoreCommand.Put(Origin.NONE, Bytes.utf8("k0"), Bytes.EMPTY));
  }

  private static Response.Failed failure(Response response) {
    assertThat(response).isInstanceOf(Response.Failed.class);
    return (Response.Failed) response;
  }

  private void restartAt(int id, Location location) {
    Machine machine = world.machine(id);
    machine.crash(false);
    machine.moveTo(location);
    machine.start();
    settle();
  }

  private Location recorded(int id) {
    return world.judges.applied.membership().member(id).orElseThrow().location();
  }

  private String warning(int id) {
    return ((Response.StatusReport) ask(id, new Request.Status()))
        .fields().stream()
            .filter(field -> field.name().equals("address_warning"))
            .map(Response.Field::value)
            .findFirst()
            .orElse("");
  }

  private Response ask(int id, Request request) {
    List<Response> answers = new ArrayList<>();
    Objects.requireNonNull(world.machine(id).process()).submit(request, 2_000, answers::add);
    while (answers.isEmpty()) {
      world.schedule.runUntil(world.schedule.now() + 10_000);
    }
    return answers.get(0);
  }

  private void settle() {
    world.schedule.runUntil(world.schedule.now() + SETTLE_MICROS);
  }
}
