package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.dstore.TxnOp;
import org.rale.dstore.TxnResult;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * A connection that pipelines changes and reads to one node. The replies must be the same as if the
 * requests had been sent one by one: each request must have a log position, between those of its
 * predecessors and successors, at which the change was applied or the read's result was current. A
 * change with an unknown outcome may be anywhere after its predecessors.
 */
final class Connection {
  private static final int MOST_OPEN = 12;
  private static final int KEYS = 3;

  /** Prefixes of the errors for a request that lost its place in the order. */
  private static final String DISPLACED = "this node lost track";

  private static final String OVERTAKEN = "a later change";

  /** A request and its result. */
  private static final class Sent {
    final Request request;
    final Bytes key;
    final long sequence;

    /** The value of a put without an origin; otherwise empty. */
    final Bytes value;

    final long at;
    long answeredAt;
    boolean besideChanges;
    @Nullable Response response;

    Sent(Request request, Bytes key, long sequence, Bytes value, long at) {
      this.value = value;
      this.at = at;
      this.request = request;
      this.key = key;
      this.sequence = sequence;
    }

    boolean changes() {
      return !request.isRead();
    }
  }

  private final long number;
  private final World world;
  private final Dice dice;
  private final NodeProcess process;
  private final long high;
  private final long low;
  private final List<Sent> sent = new ArrayList<>();
  private final int most;

  /** Whether the node assigns the origins, as it does for clients that send none. */
  private final boolean plain;

  /** The probability that a send breaks one of the two links to the leader. */
  private final double breaks;

  private int open;
  private long sequence;
  private boolean over;

  Connection(long number, World world, Dice dice, NodeProcess process, double breaks) {
    this.number = number;
    this.world = world;
    this.dice = dice;
    this.process = process;
    this.breaks = breaks;
    this.high = dice.number() | 1;
    this.low = dice.number();
    this.most = (int) dice.between(5, 60);
    this.plain = dice.chance(0.5);
  }

  void begin() {
    send();
  }

  /** Stops sending. */
  void end() {
    over = true;
  }

  /** Whether sending has stopped and no more replies can arrive. */
  boolean isDone() {
    return process.isDead() || (over && open == 0);
  }

  private void send() {
    if (over || process.isDead()) {
      return;
    }
    for (int i = 1 + dice.below(8); i > 0 && open < MOST_OPEN; i--) {
      sendOne();
    }
    if (breaks > 0 && dice.chance(breaks)) {
      world.schedule.after(dice.between(0, 2_000), this::breakOne);
    }
    over = sent.size() >= most;
    world.schedule.after(
        dice.chance(0.3) ? dice.between(0, 40_000) : dice.between(0, 1_000), this::send);
  }

  private void breakOne() {
    NodeProcess leader = world.leader();
    if (leader != null) {
      world.network.loseOne(process.id(), leader.id());
    }
  }

  private void sendOne() {
    Sent one = draw();
    one.besideChanges =
        sent.stream().anyMatch(each -> each.response == null && each.changes() != one.changes());
    sent.add(one);
    open++;
    int timeoutMs = (int) (dice.chance(0.1) ? dice.between(1, 60) : dice.between(200, 3_000));
    process.submit(
        number,
        one.request,
        timeoutMs,
        response -> {
          one.response = response;
          one.answeredAt = world.schedule.now();
          open--;
        });
  }

  private Sent draw() {
    Bytes key = Bytes.utf8("line" + dice.below(KEYS));
    if (dice.chance(0.5)) {
      Request get = new Request.Get(key, false);
      Request txn =
          new Request.Change(
              new StoreCommand.Txn(Origin.NONE, List.of(), List.of(new TxnOp.Get(key)), List.of()));
      return new Sent(dice.chance(0.8) ? get : txn, key, 0, Bytes.EMPTY, world.schedule.now());
    }
    sequence++;
    Origin origin = plain ? Origin.NONE : new Origin(high, low, sequence, 0, false, 0);
    Bytes value = Bytes.utf8("n" + number + "-" + sequence);
    StoreCommand command =
        !plain && dice.chance(0.2)
            ? new StoreCommand.Delete(origin, key)
            : new StoreCommand.Put(origin, key, value);
    return new Sent(
        new Request.Change(command),
        key,
        sequence,
        plain ? value : Bytes.EMPTY,
        world.schedule.now());
  }

  /** Checks the replies. Call it once nothing more can be applied. */
  void judge() {
    long place = 0;
    for (int i = 0; i < sent.size(); i++) {
      Sent one = sent.get(i);
      if (one.response != null) {
        place =
            one.changes()
                ? judgeChange(one, one.response, place, before(i))
                : judgeRead(one, one.response, place, before(i));
      }
    }
  }

  /** The index just before that of the first later change that was applied. */
  private long before(int place) {
    long index = Long.MAX_VALUE;
    for (Sent one : sent.subList(place + 1, sent.size())) {
      long at = one.changes() ? index(one) : 0;
      if (at > 0) {
        index = Math.min(index, at - 1);
      }
    }
    return index;
  }

  /** The log index of the change, or 0 if it was not applied. */
  private long index(Sent one) {
    return plain
        ? world.judges.reference.indexOf(one.value)
        : world.judges.reference.indexOf(high, low, one.sequence);
  }

  /** Returns the lower bound for the log positions of later requests. */
  private long judgeChange(Sent one, Response response, long after, long before) {
    long index = index(one);
    if (response instanceof Response.Failed failed) {
      if (failed.code() != ErrorCode.UNKNOWN_OUTCOME && index > 0) {
        throw failure(one, "was told as not done and applied at " + index);
      }
      if (index > 0 && index <= after) {
        throw failure(one, "was applied at " + index + ", before " + after);
      }
      if (failed.message().startsWith(OVERTAKEN)) {
        world.saw(CoveragePoint.OVERTAKEN);
      }
      return after;
    }
    if (!(response instanceof Response.Stored || response instanceof Response.Deleted)) {
      throw failure(one, "was told what is no answer to a change");
    }
    if (index == 0) {
      throw failure(one, "was told as done and never applied");
    }
    if (index <= after || index > before) {
      throw failure(
          one, "was applied at " + index + ", not behind " + after + " and up to " + before);
    }
    return index;
  }

  /** Returns the lower bound for the log positions of later requests. */
  private long judgeRead(Sent one, Response response, long after, long before) {
    long revision = 0;
    if (response instanceof Response.Value value) {
      revision = value.revision();
    } else if (response instanceof Response.Txn txn) {
      revision = ((TxnResult.Got) txn.results().get(0)).revision();
    } else if (!(response instanceof Response.Failed failed)) {
      throw failure(one, "was told what is no answer to a read");
    } else if (failed.code() != ErrorCode.KEY_NOT_FOUND) {
      if (failed.message().startsWith(DISPLACED)) {
        world.saw(CoveragePoint.DISPLACED);
      }
      return after;
    }
    long place = world.judges.reference.firstBetween(one.key, revision, after, before);
    if (place < 0) {
      throw failure(
          one,
          "must see the changes up to "
              + after
              + " and none behind "
              + before
              + ", and saw revision "
              + revision);
    }
    if (one.besideChanges) {
      world.saw(CoveragePoint.READ_IN_PLACE);
    }
    return place;
  }

  private SimFailure failure(Sent one, String why) {
    StringBuilder all = new StringBuilder();
    for (Sent each : sent) {
      all.append(each == one ? "\n> " : "\n  ")
          .append(each.at)
          .append(" us ")
          .append(each.request)
          .append(", applied at ")
          .append(each.changes() ? index(each) : 0)
          .append(", told at ")
          .append(each.answeredAt)
          .append(" us: ")
          .append(each.response);
    }
    return new SimFailure(
        "connection "
            + number
            + " to node "
            + process.id()
            + ": "
            + one.request
            + " "
            + why
            + ". All that it sent:"
            + all);
  }
}
