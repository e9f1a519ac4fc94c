package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.HistoryLimits;
import org.rale.dstore.KeyChange;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * A fault for watchers: the nodes have a small history, and short-lived keys overflow it all the
 * time. A few quiet keys change now and then. Their watchers stay away for long, come back at any
 * node, and resume after their last event, as etcd's Go client does. {@link WatchCorrectness}
 * judges the answers.
 */
final class QuietKeys {
  /** No other key begins with this letter, so these keys have their own share of the history. */
  static final Bytes PREFIX = Bytes.utf8("q");

  /** The number of changes that fit into that share. */
  private static final int QUIET_CHANGES = 8;

  private static final long SPARSE_BYTES = 16 << 10;
  private static final List<String> KEYS = List.of("quiet/a", "quiet/b");

  /** The last two are not quiet: their watchers may be refused, but must not miss anything. */
  private static final List<String> WATCHED =
      List.of("quiet/", "quiet/a", "quiet/never", "temp/1", "temp/27");

  private final World world;
  private final Dice dice;
  private final HistoryLimits limits;
  private final List<Runnable> actors = new ArrayList<>();
  private int quietChanges;
  private int temporaryKeys;
  private int callsUnderWay;
  private boolean ending;

  QuietKeys(World world, Dice dice) {
    this.world = world;
    this.dice = dice;
    // In a table with a size limit, keys that are left over would take the room of other clients.
    boolean strikes = dice.chance(0.15) && world.plan.maxSizeBytes() == 0;
    limits =
        strikes ? new HistoryLimits(dice.between(500, 8_000), SPARSE_BYTES) : HistoryLimits.DEFAULT;
    if (strikes) {
      actors.add(() -> changeQuietKey(new RetryingClient(world, dice.split())));
      actors.add(() -> replaceTemporaryKeys(new RetryingClient(world, dice.split())));
      for (String prefix : WATCHED) {
        actors.add(() -> watch(new RetryingClient(world, dice.split()), Bytes.utf8(prefix), -1));
      }
    }
  }

  HistoryLimits limits() {
    return limits;
  }

  void begin() {
    actors.forEach(Runnable::run);
  }

  void end() {
    ending = true;
  }

  boolean isIdle() {
    return callsUnderWay == 0;
  }

  private void changeQuietKey(RetryingClient caller) {
    if (++quietChanges > QUIET_CHANGES) {
      return;
    }
    Bytes key = Bytes.utf8(dice.pick(KEYS));
    StoreCommand command =
        dice.chance(0.3)
            ? new StoreCommand.Delete(caller.origin(), key)
            : new StoreCommand.Put(caller.origin(), key, Bytes.utf8("q" + quietChanges));
    callLater(caller, 2_500_000, new Request.Change(command), (r, sent) -> changeQuietKey(caller));
  }

  /** Creates four keys, and deletes the four before them. */
  private void replaceTemporaryKeys(RetryingClient caller) {
    List<TxnOp> steps = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      steps.add(new TxnOp.Delete(Bytes.utf8("temp/" + (temporaryKeys - 4))));
      steps.add(new TxnOp.Put(Bytes.utf8("temp/" + temporaryKeys++), Bytes.utf8("t"), 0));
    }
    StoreCommand txn = new StoreCommand.Txn(caller.origin(), List.of(), steps, List.of());
    callLater(caller, 60_000, new Request.Change(txn), (r, sent) -> replaceTemporaryKeys(caller));
  }

  private void watch(RetryingClient caller, Bytes prefix, long from) {
    callLater(
        caller,
        dice.chance(0.3) ? 4_000_000 : 200_000,
        new Request.Watch(prefix, from),
        (response, sent) -> watch(caller, prefix, resumption(from, response)));
  }

  private static long resumption(long from, @Nullable Response response) {
    if (response instanceof Response.Events events) {
      List<KeyChange> changes = events.changes();
      if (!changes.isEmpty()) {
        return changes.getLast().revision();
      }
      return from < 0 ? events.revision() : from;
    }
    boolean tooOld =
        response instanceof Response.Failed failed && failed.code() == ErrorCode.REVISION_TOO_OLD;
    return tooOld ? -1 : from;
  }

  private void callLater(
      RetryingClient caller, long mostMicros, Request request, RetryingClient.Answered then) {
    world.schedule.after(
        dice.between(0, mostMicros),
        () -> {
          if (!ending) {
            callsUnderWay++;
            caller.call(
                request,
                (response, sent) -> {
                  callsUnderWay--;
                  then.answered(response, sent);
                });
          }
        });
  }
}
