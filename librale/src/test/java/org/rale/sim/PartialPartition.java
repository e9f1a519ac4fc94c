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
 * At the end of a quarter of the runs, some nodes can't reach the leader, but can reach a node that
 * does. The partition lasts, and there are no other faults. Each node has a client that asks it
 * first and follows its redirects. No client may go unserved for longer than {@link
 * #PATIENCE_MICROS}; that period restarts once if a node of higher priority takes over.
 *
 * <p>It has a separate random stream, so it does not affect the earlier part of the run.
 */
final class PartialPartition {
  private static final long SALT = 0x6661_726e_6f64_6573L;

  /**
   * Three maximum election timeouts until peers count as offline, three more until a node
   * redirects, and the time for a link to break.
   */
  static final long PATIENCE_MICROS = 3_000_000;

  private static final long STAY_MICROS = 8_000_000;

  /**
   * Less than {@link #PATIENCE_MICROS}, because a change that is in doubt is retried until its
   * deadline if the store has filled up meanwhile.
   */
  private static final int TIMEOUT_MS = 2_000;

  /** Errors that don't count as serving the client. */
  private static final Set<ErrorCode> UNSERVED =
      EnumSet.of(ErrorCode.NO_LEADER, ErrorCode.TIMEOUT, ErrorCode.UNKNOWN_OUTCOME);

  /** A client that always tries its own node first. */
  private final class Neighbour {
    final NodeProcess home;
    long servedAt = world.schedule.now();

    Neighbour(NodeProcess home) {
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
     * @param refused the nodes that have refused this request
     */
    private void ask(NodeProcess asked, Request request, List<NodeProcess> refused) {
      asked.submit(
          request,
          TIMEOUT_MS,
          response -> {
            boolean served =
                !(response instanceof Response.Failed failed) || !UNSERVED.contains(failed.code());
            servedAt = served ? world.schedule.now() : servedAt;
            refused.add(asked);
            NodeProcess other = served ? null : named((Response.Failed) response, refused);
            if (other != null) {
              world.saw(CoveragePoint.SENT_ELSEWHERE);
              ask(other, request, refused);
            } else if (!over) {
              world.schedule.after(dice.between(1_000, 50_000), this::next);
            }
          });
    }

    private @Nullable NodeProcess named(Response.Failed failed, List<NodeProcess> refused) {
      for (String server : failed.servers()) {
        for (NodeProcess process : world.running()) {
          Member member = Machine.member(process.id());
          if (server.equals(member.host() + ":" + member.dstorePort())
              && !refused.contains(process)) {
            return process;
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

  PartialPartition(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
    this.some = dice.chance(0.25);
  }

  /** Runs the scenario, if enough members are left. */
  void judge() {
    NodeProcess leader = world.leader();
    List<NodeProcess> near = new ArrayList<>(world.members());
    int quorum = world.judges.applied.membership().quorum();
    if (!some || leader == null || near.size() <= quorum || !near.remove(leader)) {
      return;
    }
    List<NodeProcess> far = new ArrayList<>();
    while (near.size() >= quorum) {
      NodeProcess process = dice.pick(near);
      near.remove(process);
      far.add(process);
    }
    boolean linksAlone = dice.chance(0.3);
    for (NodeProcess process : far) {
      NodeProcess neighbour = dice.pick(near);
      separate(leader, process, linksAlone);
      near.stream()
          .filter(each -> each != neighbour && dice.chance(0.5))
          .forEach(each -> separate(each, process, linksAlone));
    }
    List<Neighbour> clients = world.members().stream().map(Neighbour::new).toList();
    clients.forEach(Neighbour::next);
    long until = world.schedule.now() + STAY_MICROS;
    boolean handedOver = false;
    while (world.schedule.now() < until) {
      world.schedule.runUntil(world.schedule.now() + 100_000);
      NodeProcess now = world.leader();
      if (!handedOver && now != null && priority(now) > priority(leader)) {
        // The path to the preferred node may be cut too, which takes as long again to detect.
        handedOver = true;
        clients.forEach(client -> client.servedAt = world.schedule.now());
      }
      clients.forEach(this::requireServed);
    }
    over = true;
  }

  private static int priority(NodeProcess process) {
    return process.machine.config().raft().priority();
  }

  private void separate(NodeProcess one, NodeProcess other, boolean linksAlone) {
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
