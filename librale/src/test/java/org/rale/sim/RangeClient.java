package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Compare.Relation;
import org.rale.dstore.Item;
import org.rale.dstore.KeyRange;
import org.rale.dstore.Outcome;
import org.rale.dstore.RangeCompare;
import org.rale.dstore.RangeCompare.Target;
import org.rale.dstore.Step;
import org.rale.dstore.StepResult;
import org.rale.dstore.StoreCommand;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * A client that changes and reads key ranges, also at older revisions. Every reply must agree with
 * the {@link ReferenceModel} at the revision that it names.
 */
final class RangeClient {
  private static final Bytes PREFIX = Bytes.utf8("range/");
  private static final KeyRange ALL = KeyRange.startingWith(PREFIX);
  private static final int KEYS = 6;

  private final int id;
  private final World world;
  private final Dice dice;
  private final RetryingClient caller;
  private long known = 1;
  private int values;
  private boolean ending;
  private boolean idle = true;

  RangeClient(int id, World world, Dice dice) {
    this.id = id;
    this.world = world;
    this.dice = dice;
    this.caller = new RetryingClient(world, dice);
  }

  void begin() {
    world.schedule.after(dice.between(0, 2 * world.plan.thinkMicros()), this::next);
  }

  void end() {
    ending = true;
  }

  boolean isIdle() {
    return ending && idle;
  }

  private static Bytes key(int number) {
    return Bytes.utf8(PREFIX.toText() + number);
  }

  private void next() {
    if (ending) {
      return;
    }
    idle = false;
    int kind = dice.below(100);
    if (kind < 55) {
      change();
    } else if (kind < 80) {
      read(0);
    } else if (kind < 82) {
      caller.call(
          new Request.Change(
              new StoreCommand.Advance(caller.origin(), dice.chance(0.5) ? 0 : known + 1)),
          (response, sent) -> rest());
    } else if (kind < 97) {
      read(Math.max(1, known - dice.below(200)));
    } else {
      long revision = Math.max(1, known - 20);
      caller.call(
          new Request.Change(new StoreCommand.Compact(caller.origin(), revision)),
          (response, sent) -> rest());
    }
  }

  private void change() {
    Bytes key = key(dice.below(KEYS));
    Bytes other = key(KEYS);
    Bytes value = Bytes.utf8("r" + id + "-" + ++values + "-");
    List<RangeCompare> conditions =
        dice.chance(0.5)
            ? List.of()
            : List.of(
                RangeCompare.number(ALL, Target.REVISION, Relation.LESS, known + dice.below(3)));
    Step put = new Step.Put(key, 0, value, /* previous= */ true);
    Step delete =
        new Step.Delete(
            dice.chance(0.5) ? KeyRange.of(key) : new KeyRange(PREFIX, key), /* previous= */ true);
    Step read = new Step.Read(ALL, KEYS, 0);
    Step inner =
        new Step.Branch(
            List.of(RangeCompare.number(KeyRange.of(other), Target.VERSION, Relation.EQUAL, 0)),
            List.of(new Step.Put(other, 0, value, /* previous= */ false), read),
            List.of(new Step.Delete(KeyRange.of(other), /* previous= */ false)));
    Step.Branch txn = new Step.Branch(conditions, List.of(put, inner, read), List.of(delete, read));
    caller.call(
        new Request.Change(new StoreCommand.NestedTxn(caller.origin(), txn)),
        (response, sent) -> changed(txn, response));
  }

  private void changed(Step.Branch txn, @Nullable Response response) {
    if (response instanceof Response.NestedTxn done) {
      world.saw(CoveragePoint.NESTED_TXN);
      Outcome right = world.judges.reference.outcome(done.revision());
      if (!new Outcome.NestedTxn(done.revision(), done.result()).equals(right)) {
        throw new SimFailure("client " + id + " is told " + done + " of " + txn + ", not " + right);
      }
      known = Math.max(known, done.revision());
    }
    rest();
  }

  /**
   * @param at the revision to read; 0: the present
   */
  private void read(long at) {
    boolean local = dice.chance(0.3);
    long applied = world.judges.applied.last();
    Step read = new Step.Read(ALL, 2 * KEYS, at);
    caller.call(
        new Request.Read(new Step.Branch(List.of(read)), local),
        (response, sent) -> {
          if (response instanceof Response.NestedTxn done) {
            judge(done, at, local ? 0 : applied);
          }
          rest();
        });
  }

  private void judge(Response.NestedTxn read, long at, long notBefore) {
    world.saw(at == 0 ? CoveragePoint.RANGE_READ : CoveragePoint.PAST_READ);
    StepResult.Found found = (StepResult.Found) read.result().results().get(0);
    Map<Bytes, Item> items = new TreeMap<>();
    List<Bytes> order = new ArrayList<>();
    for (StepResult.KeyItem each : found.items()) {
      items.put(each.key(), each.item());
      order.add(each.key());
    }
    Map<Bytes, Item> right = world.judges.reference.itemsAt(PREFIX, at == 0 ? read.revision() : at);
    if (read.revision() < notBefore
        || found.count() != right.size()
        || !items.equals(right)
        || !order.equals(List.copyOf(items.keySet()))) {
      throw new SimFailure(
          "client " + id + " reads " + read + " at " + at + ", where there was " + right);
    }
    known = Math.max(known, read.revision());
  }

  private void rest() {
    idle = true;
    begin();
  }
}
