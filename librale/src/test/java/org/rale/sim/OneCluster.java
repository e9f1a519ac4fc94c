package org.rale.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.VirtualStorage;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.sim.Site.Host;

/**
 * An operator does what can split a cluster in two: founds it on every node, boots the disks that
 * moves have left behind, starts clones, holds a {@link Rehearsal}, and repeats the founding on a
 * rebuilt machine. Machines that can reach each other must not go on acknowledging writes as two
 * groups, and the true members must keep serving all that they have acknowledged (S-22, S-24).
 */
final class OneCluster {
  private static final long SALT = 0x6f6e_6563_6c75L;
  static final int SETTLE_MS = 1_500;

  /** Long enough for a founding, and for a claim to be confirmed. */
  static final int NOTICE_MS = 3_000;

  final Site site;
  private final World world;
  private final Dice dice;
  private final Map<Integer, Host> members = new TreeMap<>();
  private final List<Host> leftBehind = new ArrayList<>();
  private final List<Bytes> acknowledged = new ArrayList<>();
  private int keys;

  OneCluster(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
    this.site = new Site(world, dice);
  }

  /** In some runs, plays a few of these actions on a cluster of its own. */
  void judge() {
    if (!dice.chance(0.2)) {
      return;
    }
    world.saw(CoveragePoint.SPLIT_ATTEMPTED);
    found(dice.chance(0.7) ? 3 : 5, dice.chance(0.5));
    for (int left = 3; left > 0; left--) {
      // Node 1 stays, because a disk that knows no member's address can't be told anything.
      List<Integer> others = members.keySet().stream().skip(1).toList();
      switch (dice.below(6)) {
        case 0 -> {
          Host clone = startClone(1 + dice.below(members.size()), dice.chance(0.5));
          if (clone.id != 1 && dice.chance(0.5)) {
            migrateOnto(clone);
            bootOldMachines(false, dice.chance(0.5));
          }
        }
        case 1 -> rebuild(dice.pick(others), dice.chance(0.5));
        case 2, 3 -> {
          world.saw(CoveragePoint.REHEARSAL);
          Rehearsal.play(this, dice, majority());
        }
        default -> {
          if (dice.chance(0.5)) {
            migrate(others);
          } else {
            others.stream().filter(id -> dice.chance(0.8)).forEach(id -> migrate(List.of(id)));
          }
          List<Host> old = List.copyOf(leftBehind);
          bootOldMachines(dice.chance(0.5), dice.chance(0.5));
          if (!old.isEmpty() && dice.chance(0.4)) {
            migrateOnto(dice.pick(old));
            bootOldMachines(false, dice.chance(0.5));
          }
        }
      }
    }
  }

  private List<Integer> majority() {
    List<Integer> ids = new ArrayList<>(members.keySet());
    while (ids.size() > members.size() / 2 + 1) {
      ids.remove(dice.below(ids.size()));
    }
    return ids;
  }

  List<Host> members() {
    return List.copyOf(members.values());
  }

  Host member(int id) {
    return members.get(id);
  }

  /** Starts an empty machine. */
  Host boot(int id, boolean founds) {
    Host host = site.add(id, new VirtualStorage(dice.generator()));
    host.founds = founds;
    host.start();
    return host;
  }

  /**
   * @param template whether every node has {@code bootstrap_cluster}, and not only the first
   */
  void found(int size, boolean template) {
    IntStream.rangeClosed(1, size).forEach(id -> members.put(id, boot(id, template || id == 1)));
    site.run(NOTICE_MS);
    members.values().forEach(host -> order(add(host)));
    requireOneCluster();
  }

  static Request add(Host host) {
    return new Request.Add(host.id, "node" + host.id, host.address.host(), 7400, 7401);
  }

  /** Sends a command to node 1, and repeats it a few times if it fails. */
  void order(Request request) {
    for (int left = 3;
        left > 0 && site.ask(member(1), request) instanceof Response.Failed;
        left--) {
      site.run(SETTLE_MS);
    }
  }

  /** Stops these members, and starts copies of them at new addresses. */
  void migrate(List<Integer> ids) {
    for (int id : ids) {
      member(id).stop();
      leftBehind.add(member(id));
      members.put(id, member(id).copy());
    }
    ids.forEach(id -> member(id).start());
    site.run(NOTICE_MS);
    requireOneCluster();
  }

  /** Moves a member's cluster.db to a machine that is off, and has held a copy of it before. */
  void migrateOnto(Host target) {
    Host source = members.put(target.id, target);
    source.stop();
    leftBehind.add(source);
    target.takeFileOf(source);
    target.configured = target.address;
    target.listed = List.of();
    target.isolated = false;
    target.start();
    site.run(NOTICE_MS);
    requireOneCluster();
  }

  /**
   * @param isolated whether they have time for a cluster of their own before they reach a member
   * @param unopposed whether they meet only node 1, which has just restarted
   */
  void bootOldMachines(boolean isolated, boolean unopposed) {
    if (unopposed) {
      members.values().forEach(Host::stop);
      member(1).start();
    }
    for (Host old : leftBehind) {
      old.isolated = isolated;
      old.start();
    }
    site.run(SETTLE_MS);
    // Their term and their log may well overtake the cluster's.
    for (int round = isolated ? 3 : 0; round > 0; round--) {
      leftBehind.forEach(Host::restart);
      site.run(SETTLE_MS / 2);
      leftBehind.forEach(old -> old.node().submit(put(newKey())));
      site.run(100);
    }
    leftBehind.forEach(old -> old.isolated = false);
    site.run(SETTLE_MS);
    if (unopposed) {
      members.values().stream().skip(1).forEach(Host::start);
      site.run(SETTLE_MS);
    }
    requireOneCluster();
    for (Host old : leftBehind) {
      old.isolated = true;
      old.restart();
    }
    site.run(SETTLE_MS);
    requireOneCluster();
    leftBehind.forEach(
        old -> require(old.state().equals("superseded"), old + " was left behind, and is back"));
    leftBehind.forEach(Host::stop);
    leftBehind.clear();
  }

  /**
   * @param reconfigured whether the clone knows its own address
   */
  Host startClone(int id, boolean reconfigured) {
    Host original = member(id);
    Host clone = original.copy();
    clone.configured = reconfigured ? clone.address : original.configured;
    clone.start();
    site.run(SETTLE_MS);
    original.stop();
    clone.restart();
    site.run(SETTLE_MS);
    require(write(clone).isEmpty(), clone + " has taken the place of its original");
    original.start();
    site.run(SETTLE_MS);
    requireOneCluster();
    clone.stop();
    return clone;
  }

  /**
   * Empties a member's disk, starts it with {@code bootstrap_cluster}, and then replaces the member
   * by it.
   */
  void rebuild(int id, boolean isolated) {
    Host host = members.remove(id);
    host.stop();
    host.disk = new VirtualStorage(dice.generator());
    host.founds = true;
    host.isolated = isolated;
    host.start();
    site.run(NOTICE_MS);
    host.isolated = false;
    site.run(NOTICE_MS);
    requireOneCluster();
    order(new Request.Remove(id));
    order(add(host));
    members.put(id, host);
    site.run(SETTLE_MS);
    requireOneCluster();
  }

  /**
   * Writes through every running machine. Each one that acknowledges must know all acknowledged
   * writes.
   */
  void requireOneCluster() {
    requireOneCluster(site.running());
  }

  private void requireOneCluster(List<Host> hosts) {
    List<Host> serving = new ArrayList<>();
    for (Host host : hosts) {
      write(host)
          .ifPresent(key -> {
            acknowledged.add(key);
            serving.add(host);
          });
    }
    for (Host host : serving) {
      require(
          site.ask(host, new Request.Keys(Bytes.EMPTY, 1_000)) instanceof Response.KeyList list
              && list.keys().containsAll(acknowledged),
          "two groups acknowledge writes: " + host + " lacks some of those by " + serving);
    }
    for (Host member : members.values()) {
      require(
          serving.contains(member) && member.state().equals("ok"),
          "the member " + member + " does not serve; its state is " + member.state());
    }
  }

  /** Like {@link #requireOneCluster()}, but leaves other machines alone. */
  void requireMembersServe() {
    requireOneCluster(members());
  }

  /** Returns the key, if the write is acknowledged. */
  Optional<Bytes> write(Host host) {
    return Optional.of(newKey()).filter(key -> site.ask(host, put(key)) instanceof Response.Stored);
  }

  private Bytes newKey() {
    return Bytes.utf8("k" + keys++);
  }

  private static Request put(Bytes key) {
    return new Request.Change(new StoreCommand.Put(Origin.NONE, key, key));
  }

  static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new SimFailure(otherwise);
    }
  }
}
