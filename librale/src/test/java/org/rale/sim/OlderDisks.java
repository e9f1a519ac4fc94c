package org.rale.sim;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.clusterdb.Batch;
import org.rale.clusterdb.ClusterDb;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.DiskTask;
import org.rale.clusterdb.Founding;
import org.rale.dstore.NaiveStore;
import org.rale.dstore.Origin;
import org.rale.dstore.Outcome;
import org.rale.dstore.StoreCodec;
import org.rale.dstore.StoreCommand;
import org.rale.raft.Entry;
import org.rale.raft.HardState;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.Payload;

/**
 * Some runs begin with the disks of a cluster that an earlier release has left in one of the table
 * formats 1 to 4. Its leases were renewed just before the run.
 */
final class OlderDisks {
  static final Bytes KEY = Bytes.utf8("older");

  private static final long SALT = 0x6f6c_6465_72L;
  private static final long TERM = 2;

  private final World world;
  private final Dice dice;
  private final List<Entry> log = new ArrayList<>();
  private final NaiveStore table = new NaiveStore();

  OlderDisks(long seed, World world) {
    this.world = world;
    this.dice = new Dice(seed ^ SALT);
  }

  void begin() {
    if (world.plan.founders() > 0 && dice.chance(0.3)) {
      write(1 + dice.below(4));
    }
  }

  /** Fills the disks of the founders, which must not have run yet. */
  void write(int format) {
    world.saw(CoveragePoint.OLDER_DISKS);
    world.trace.add("the disks have table format", format);
    try {
      List<ClusterDb.Opened> files = new ArrayList<>();
      List<Member> members = new ArrayList<>();
      for (Machine machine : world.machines.stream().filter(Machine::isFounder).toList()) {
        ClusterDb.Opened file = ClusterDb.open(machine.storage(), machine.id, dice.generator());
        Member self = machine.config().self();
        files.add(file);
        members.add(
            new Member(
                self.id(),
                self.name(),
                self.host(),
                self.ralePort(),
                self.dstorePort(),
                file.recovered().identity().incarnation(),
                /* voter= */ members.isEmpty()));
      }
      found(members);
      use(format);
      long cluster = Founding.drawClusterId(files.get(0).recovered().identity(), dice.generator());
      for (ClusterDb.Opened file : files) {
        file.db().perform(new DiskTask.Join(1, cluster, new Batch(new HardState(TERM, 0), log, 0)));
      }
    } catch (IOException | ClusterDbException e) {
      throw new SimFailure("the older disks can't be written", e);
    }
    world.machines.forEach(machine -> machine.storage().processDeath());
    world.judges.reference.inherit(log.size());
  }

  private void found(List<Member> members) {
    Membership now = new Membership(members);
    log.add(new Entry(1, 1, new Payload.Members(now)));
    append(new Payload.Empty());
    for (Member learner : members.subList(1, members.size())) {
      now = now.with(learner.asVoter());
      append(new Payload.Members(now));
    }
  }

  private void use(int format) {
    apply(new StoreCommand.Put(Origin.NONE, KEY, Bytes.utf8("older")));
    if (format >= StoreCodec.NESTED_FORMAT) {
      apply(new StoreCommand.Compact(Origin.NONE, 1));
    }
    if (format >= StoreCodec.LEASE_IDS_FORMAT) {
      apply(new StoreCommand.SkipLeaseIds(dice.between(0, 1L << 30)));
    }
    if (format > StoreCodec.FIRST_FORMAT) {
      long ttlMs = dice.between(1_000, 4_000);
      Outcome granted = apply(new StoreCommand.LeaseGrant(Origin.NONE, ttlMs));
      world.judges.leases.kept(((Outcome.LeaseGranted) granted).lease(), 0, ttlMs);
    }
  }

  private Outcome apply(StoreCommand command) {
    append(new Payload.Command(StoreCodec.encode(command)));
    return table.apply(log.size(), command);
  }

  private void append(Payload payload) {
    log.add(new Entry(log.size() + 1, TERM, payload));
  }
}
