package org.rale.sim;

import static org.rale.sim.OneCluster.NOTICE_MS;
import static org.rale.sim.OneCluster.SETTLE_MS;
import static org.rale.sim.OneCluster.require;

import java.util.List;
import org.rale.raft.Member;
import org.rale.sim.Site.Host;

/**
 * Clones of a majority that record new addresses in a fenced network, and later reach the rest. In
 * contact, only one side may acknowledge writes. The originals never recorded those moves, so they
 * must serve once the clones are off (S-24).
 */
final class Rehearsal {
  private final OneCluster cluster;
  private final Site site;
  private List<Host> clones = List.of();
  private boolean connected;

  /** Clones these members while they run. */
  Rehearsal(OneCluster cluster, List<Integer> ids) {
    this.cluster = cluster;
    this.site = cluster.site;
    startCopiesOf(ids.stream().map(cluster::member).toList());
  }

  /** Plays a rehearsal in which either side may have the longer log, or the higher term. */
  static void play(OneCluster cluster, Dice dice, List<Integer> ids) {
    Rehearsal rehearsal = new Rehearsal(cluster, ids);
    for (int left = dice.below(4); left > 0; left--) {
      switch (dice.below(4)) {
        case 0 -> rehearsal.writeToClones(1 + dice.below(12));
        case 1 -> rehearsal.cloneTheClones();
        case 2 -> rehearsal.restart(List.of(dice.pick(cluster.members())));
        default -> cluster.requireMembersServe();
      }
    }
    rehearsal.connect();
    for (int left = dice.below(3); left > 0; left--) {
      rehearsal.restart(
          switch (dice.below(4)) {
            case 0 -> cluster.members();
            case 1 -> rehearsal.clones;
            default -> List.of(dice.pick(cluster.members()));
          });
    }
    if (dice.chance(0.7)) {
      cluster.requireOneCluster();
    }
    rehearsal.end();
    if (dice.chance(0.4)) {
      Host clone = dice.pick(rehearsal.clones);
      if (clone.id != 1) {
        cluster.migrateOnto(clone);
        cluster.bootOldMachines(false, dice.chance(0.5));
      }
    }
  }

  List<Host> clones() {
    return clones;
  }

  private void startCopiesOf(List<Host> originals) {
    clones = originals.stream().map(Host::copy).toList();
    List<Member> listed =
        clones.stream().map(clone -> Machine.member(clone.id).at(clone.address)).toList();
    for (Host clone : clones) {
      clone.listed = listed;
      clone.isolated = true;
      clone.start();
    }
    site.run(NOTICE_MS);
  }

  void cloneTheClones() {
    clones.forEach(Host::stop);
    startCopiesOf(clones);
  }

  void writeToClones(int count) {
    for (int left = count; left > 0; left--) {
      require(cluster.write(clones.get(0)).isPresent(), "the fenced clones do not serve");
    }
  }

  void connect() {
    connected = true;
    clones.forEach(clone -> clone.isolated = false);
    site.run(SETTLE_MS);
  }

  /** Leaves the machines off for long enough that others can take their links. */
  void restart(List<Host> hosts) {
    hosts.forEach(Host::stop);
    site.run(SETTLE_MS);
    if (connected && !hosts.equals(clones)) {
      clones.forEach(clone ->
          require(cluster.write(clone).isEmpty(), clone + " serves while an original restarts"));
    }
    hosts.forEach(Host::start);
    site.run(SETTLE_MS);
  }

  void end() {
    clones.forEach(Host::stop);
    site.run(SETTLE_MS);
    cluster.requireOneCluster();
  }
}
