package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.rale.bytes.Bytes;
import org.rale.dstore.FormatLimits;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Origin;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.StoreLimits;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * At the end of some runs, clients go beyond the limits of format 4. All of it works while leaders
 * change and nodes restart, and no reader sees a long deletion half done (S-16, S-20).
 */
final class LargeLimits {
  private static final long SALT = 0x6c61_7267_65L;
  private static final long STEP_MICROS = 5_000;
  private static final long TIMEOUT_MICROS = 120_000_000;
  private static final KeyRange KEYS = KeyRange.startingWith(Bytes.utf8("large/"));
  private static final FormatLimits FORMER = FormatLimits.FORMER;

  private final World world;
  private final Dice dice;
  private List<Machine> machines = List.of();
  private long sequence;
  private int keys;
  private boolean faulty;

  LargeLimits(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
  }

  void judge() {
    if (!dice.chance(0.08) || world.plan.maxSizeBytes() != 0 || !world.isComplete(3)) {
      return;
    }
    world.saw(CoveragePoint.LARGE_LIMITS);
    world.network.mend();
    machines = world.members().stream().map(process -> process.machine).toList();
    for (Machine machine : machines) {
      machine.admitLongRequests();
      machine.crash(false);
      machine.startIn(0);
      await("the restart of node " + machine.id, this::isSettled);
    }
    long lease = change(grant(FORMER.leaseTtlMs()), Response.LeaseGranted.class).lease();
    fill(lease, FORMER.leaseKeys());
    List<StoreCommand> beyond =
        new ArrayList<>(List.of(puts(lease, 1), longValue(), grant(FORMER.leaseTtlMs() + 1)));
    while (!beyond.isEmpty()) {
      StoreCommand command = beyond.remove(dice.below(beyond.size()));
      Response response = change(command);
      if (response instanceof Failed) {
        throw new SimFailure("a change within the limits gets " + response);
      }
      faulty = true;
    }
    fill(lease, dice.chance(0.1) ? FORMER.txnDeletes() + 1 : (int) dice.between(1_001, 3_000));
    deleteAll(lease);
    faulty = false;
    await("equal tables", () -> isSettled() && hashes() == 1);
  }

  private static StoreCommand grant(long ttlMs) {
    return new StoreCommand.LeaseGrant(Origin.NONE, ttlMs);
  }

  private StoreCommand longValue() {
    int length = (int) dice.between(FORMER.valueBytes() + 1, StoreLimits.MAX_VALUE_BYTES);
    return new StoreCommand.Put(Origin.NONE, Bytes.utf8("long"), Bytes.wrap(new byte[length]));
  }

  private StoreCommand puts(long lease, int count) {
    List<Step> steps = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      steps.add(new Step.Put(Bytes.utf8("large/" + keys++), lease, Bytes.EMPTY, false));
    }
    return new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(steps));
  }

  private void fill(long lease, int upTo) {
    while (keys < upTo) {
      change(
          puts(lease, Math.min(StoreLimits.MAX_TXN_PARTS, upTo - keys)), Response.NestedTxn.class);
    }
  }

  private void deleteAll(long lease) {
    int[] left = {keys};
    read(left);
    Step delete = new Step.Delete(KEYS, /* previous= */ false);
    change(
        dice.chance(0.5)
            ? new StoreCommand.LeaseRevoke(Origin.NONE, lease)
            : new StoreCommand.NestedTxn(Origin.NONE, new Step.Branch(List.of(delete))));
    await("the deletion of " + keys + " keys", () -> left[0] == 0);
  }

  /** Counts the keys again and again, at any node, until they are gone. */
  private void read(int[] left) {
    if (left[0] == 0) {
      return;
    }
    world.schedule.after(dice.between(500, 20_000), () -> read(left));
    Step.Branch count = new Step.Branch(List.of(new Step.Read(KEYS, 0, 0)));
    dice.pick(world.members())
        .submit(
            new Request.Read(count, /* local= */ false),
            1_000,
            response -> {
              if (response instanceof Response.NestedTxn done) {
                int found = ((StepResult.Found) done.result().results().get(0)).count();
                if (found != 0 && found != keys) {
                  throw new SimFailure("a reader sees " + found + " of " + keys + " keys");
                }
                left[0] = Math.min(left[0], found);
              }
            });
  }

  private <R extends Response> R change(StoreCommand command, Class<R> kind) {
    Response response = change(command);
    if (!kind.isInstance(response)) {
      throw new SimFailure("expected " + kind.getSimpleName() + ", and got " + response);
    }
    return kind.cast(response);
  }

  /** Retries the change with the same origin until it has an outcome or is refused for a limit. */
  private Response change(StoreCommand command) {
    Origin origin = new Origin(SALT, 1, ++sequence, 0, false, 0);
    for (int attempt = 0; attempt < 50; attempt++) {
      await("a leader", this::isSettled);
      Response[] answer = new Response[1];
      NodeProcess asked = dice.pick(world.members());
      asked.submit(new Request.Change(command.withOrigin(origin)), 5_000, each -> answer[0] = each);
      disturb(asked);
      await("an answer", () -> answer[0] != null);
      if (!(answer[0] instanceof Failed failed) || isFinal(failed)) {
        return answer[0];
      }
      // A node that has just got a snapshot knows that a change was made, but not its result.
      if (world.judges.reference.indexOf(SALT, 1, sequence) != 0
          && command instanceof StoreCommand.NestedTxn) {
        return new Response.NestedTxn(0, new StepResult.Branch(true, List.of()));
      }
    }
    throw new SimFailure("a change beyond the former limits never gets through");
  }

  private boolean isFinal(Failed failed) {
    return failed.code() == ErrorCode.LEASE_LIMIT
        || failed.code() == ErrorCode.VALUE_TOO_LARGE
        || failed.code() == ErrorCode.NOT_SUPPORTED;
  }

  private void disturb(NodeProcess spared) {
    NodeProcess process = dice.pick(world.members());
    if (!faulty || !dice.chance(0.25)) {
      return;
    }
    if (process == spared) {
      process.submit(new Request.Transfer(0), 1_000, response -> {});
    } else {
      world.schedule.runUntil(world.schedule.now() + dice.between(0, 50_000));
      process.machine.crash(dice.chance(0.5));
      process.machine.startIn(dice.between(0, 500_000));
    }
  }

  /** Whether all members run, and are linked to a leader. */
  private boolean isSettled() {
    NodeProcess leader = world.leader();
    return leader != null
        && machines.stream().allMatch(Machine::isUp)
        && world.members().stream()
            .allMatch(each -> each == leader || world.network.carries(leader.id(), each.id()));
  }

  private long hashes() {
    return world.members().stream()
        .map(process ->
            process.replica().isApplying() ? process.id() : process.replica().stateHash())
        .distinct()
        .count();
  }

  private void await(String what, BooleanSupplier done) {
    long until = world.schedule.now() + TIMEOUT_MICROS;
    while (!done.getAsBoolean()) {
      if (world.schedule.now() > until) {
        throw new SimFailure("beyond the former limits, there is still missing: " + what);
      }
      world.schedule.runUntil(world.schedule.now() + STEP_MICROS);
    }
  }
}
