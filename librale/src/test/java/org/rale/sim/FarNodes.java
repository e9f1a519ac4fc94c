package org.rale.sim;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Member;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * The last thing in every fourth run: some nodes have no way to the leader, and one to a node that
 * has; nothing else is wrong, and it stays so. A client of each node asks there, and where a node
 * refuses, at the one that it names. Nobody may go without being served for longer than {@link
 * #PATIENCE_MICROS}, which begins anew once if a node of higher priority takes over.
 *
 * <p>Whether, and all of it, comes from dice of their own, so that what a run is before that does
 * not depend on it.
 */
final class FarNodes {
  private static final long SALT = 0x6661_726e_6f64_6573L;

  /**
   * Three of the longest election timeouts until others pass for offline, as long again until a
   * node refuses, and the time for a link to break.
   */
  static final long PATIENCE_MICROS = 3_000_000;

  private static final long STAY_MICROS = 8_000_000;

  /**
   * Below the patience: a change that may have been made is tried again until its time is up, if
   * the store is full by then.
   */
  private static final int TIMEOUT_MS = 2_000;

  /** Answers that leave a client as it was. */
  private static final Set<ErrorCode> UNSERVED =
      EnumSet.of(ErrorCode.NO_LEADER, ErrorCode.TIMEOUT, ErrorCode.UNKNOWN_OUTCOME);

  /** One that asks its node first, each time. */
  private final class Neighbour {
    final Life home;
    long servedAt = world.schedule.now();

    Neighbour(Life home) {
      this.home = home;
    }

    void next() {
      ask(home, request(), new ArrayList<>());
    }

    private Request request() {
      Bytes key = Bytes.utf8("far" + home.id());
      return switch (dice.below(5)) {
        case 0 -> new Request.Get(key, false);
        case 1 -> new Request.Keys(key, 10);
        case 2 -> new Request.Watch(key, -1);
        case 3 -> new Request.LeaseKeepAlive(1);
        default -> new Request.Change(new StoreCommand.Put(Origin.NONE, key, Bytes.utf8("v")));
      };
    }

    /**
     * @param refused who said no to this request
     */
    private void ask(Life asked, Request request, List<Life> refused) {
      asked.submit(
          request,
          TIMEOUT_MS,
          response -> {
            boolean served =
                !(response instanceof Response.Failed failed) || !UNSERVED.contains(failed.code());
            servedAt = served ? world.schedule.now() : servedAt;
            refused.add(asked);
            Life other = served ? null : named((Response.Failed) response, refused);
            if (other != null) {
              world.saw(Seen.SENT_ELSEWHERE);
              ask(other, request, refused);
            } else if (!over) {
              world.schedule.after(dice.between(1_000, 50_000), this::next);
            }
          });
    }

    private @Nullable Life named(Response.Failed failed, List<Life> refused) {
      for (String server : failed.servers()) {
        for (Life life : world.running()) {
          Member member = Machine.member(life.id());
          if (server.equals(member.host() + ":" + member.dstorePort()) && !refused.contains(life)) {
            return life;
          }
        }
      }
      return null;
    }
  }

  private final World world;
  private final Dice dice;
  private final boolean some;
  private boolean over;

  FarNodes(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
    this.some = dice.chance(0.25);
  }

  /** Where enough members are left for it. */
  void judge() {
    Life leader = world.leader();
    List<Life> near = new ArrayList<>(world.members());
    int quorum = world.judges.applied.membership().quorum();
    if (!some || leader == null || near.size() <= quorum || !near.remove(leader)) {
      return;
    }
    List<Life> far = new ArrayList<>();
    while (near.size() >= quorum) {
      Life life = dice.pick(near);
      near.remove(life);
      far.add(life);
    }
    boolean linksAlone = dice.chance(0.3);
    for (Life life : far) {
      Life neighbour = dice.pick(near);
      separate(leader, life, linksAlone);
      near.stream()
          .filter(each -> each != neighbour && dice.chance(0.5))
          .forEach(each -> separate(each, life, linksAlone));
    }
    List<Neighbour> clients = world.members().stream().map(Neighbour::new).toList();
    clients.forEach(Neighbour::next);
    long until = world.schedule.now() + STAY_MICROS;
    boolean handedOver = false;
    while (world.schedule.now() < until) {
      world.schedule.runUntil(world.schedule.now() + 100_000);
      Life now = world.leader();
      if (!handedOver && now != null && priority(now) > priority(leader)) {
        // The way to the preferred node may be dead, too, which takes as long again to find out.
        handedOver = true;
        clients.forEach(client -> client.servedAt = world.schedule.now());
      }
      clients.forEach(this::requireServed);
    }
    over = true;
  }

  private static int priority(Life life) {
    return life.machine.config().raft().priority();
  }

  private void separate(Life one, Life other, boolean linksAlone) {
    if (linksAlone) {
      world.network.cutLinks(one.id(), other.id());
    } else {
      world.network.separate(one.id(), other.id());
    }
  }

  private void requireServed(Neighbour client) {
    if (world.schedule.now() - client.servedAt > PATIENCE_MICROS) {
      throw new SimFailure(
          "others are served, and a client of node "
              + client.home.id()
              + " was not for "
              + (world.schedule.now() - client.servedAt) / 1000
              + " ms");
    }
  }
}
