package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.model.Data;
import org.rale.sim.SimFailure;

/**
 * Judges the commits of two sites: NOTHING_LOST and COMMITS_KEPT of sites.pml, and that a restore
 * at one site replaces no data at the other unless an administrator has asked for that.
 */
final class SiteData {
  private static final class History {
    /** What every primary of the site must have since its promotion; null if that was forced. */
    @Nullable Log inherited;

    /** The stint of its last primary, unless the site has been promoted or given it up since. */
    @Nullable Stint latest;

    /** The stints since its last promotion or demotion. {@link KeptData} alone judges these. */
    final Set<Stint> recent = new HashSet<>();

    /** The database of its last restore, until the site is demoted. */
    @Nullable Log restored;

    /** Returns the WAL up to the last acknowledged commit that the site stands for. */
    @Nullable Log owed() {
      return latest == null ? inherited : lastAcknowledged(latest.upTo(latest.end));
    }
  }

  private final TwoSites sites;
  private final History first = new History();
  private final History second = new History();

  /** The data directories that clones have kept. */
  private final List<Log> kept = new ArrayList<>();

  SiteData(TwoSites sites) {
    this.sites = sites;
  }

  private History of(World site) {
    return site == sites.first ? first : second;
  }

  /** Returns a log up to its last acknowledged commit; null if it has none. */
  static @Nullable Log lastAcknowledged(Log log) {
    for (Log part = log; part != null; part = part.stint().base) {
      long last = part.stint().lastCommit(Math.min(part.end(), part.stint().acknowledged));
      if (last != 0) {
        return part.stint().upTo(last);
      }
    }
    return null;
  }

  void applied(SiteCommand command) {
    History here = of(command.site);
    if (command.kind == SiteCommand.Kind.BEGIN_DRILL) {
      here.recent.clear();
    } else if (command.kind == SiteCommand.Kind.PROMOTE
        || command.kind == SiteCommand.Kind.PROMOTE_FORCED) {
      boolean proven =
          command.kind == SiteCommand.Kind.PROMOTE && !sites.writers.isOverlapped(command);
      here.inherited = proven ? of(sites.other(command.site)).owed() : null;
      here.latest = null;
      // A site that has never stopped writing only takes a new number, and goes on as one cluster.
      if (command.site.store.state().site().isChoosing()) {
        here.recent.clear();
      }
    }
  }

  void opened(Machine primary, Stint stint) {
    History here = of(primary.world);
    if (primary.postgres.confined) {
      // The site stands for no commit of a drill, but must keep a copy of each.
      here.recent.add(stint);
      return;
    }
    if (here.inherited != null && !stint.base.contains(here.inherited)) {
      throw new SimFailure(
          "the switch of sites loses the commit at "
              + here.inherited
              + ": "
              + primary
              + " has "
              + stint.base);
    }
    here.latest = stint;
    here.recent.add(stint);
  }

  void restored(World site, Log database) {
    sites.saw(SiteSeen.DATABASE_RESTORED);
    of(site).restored = database;
    of(site).inherited = null;
    of(site).latest = null;
    of(site).recent.add(database.stint());
  }

  /** Judges a rewind or a clone that begins. */
  void replaces(Machine machine, Postgres source, boolean keeps) {
    Disk disk = machine.disk;
    if (disk == null || disk.role == Data.Role.HALF_REWOUND) {
      return;
    }
    boolean remote = source.machine.world != machine.world;
    if (remote) {
      sites.saw(SiteSeen.REPAIRED);
      requireRequest(machine, source);
      giveUp(machine, source);
    }
    Log commit = lastAcknowledged(disk.log);
    if (commit == null || source.disk.log.contains(commit)) {
      return;
    }
    if (keeps) {
      sites.saw(SiteSeen.COMMITS_SET_ASIDE);
      kept.add(disk.log);
    } else if ((remote || !of(machine.world).recent.contains(commit.stint()))
        && !hasCopy(commit, machine)) {
      throw new SimFailure(
          machine + " erases the last copy of the acknowledged commit at " + commit);
    }
  }

  /** Judges a rewind that begins: the other site may be lost before it ends. */
  void rewinds(Machine machine, Postgres source) {
    replaces(machine, source, false);
    List<Machine> others = machine.world.machines.stream().filter(each -> each != machine).toList();
    if (source.machine.world != machine.world
        && !others.isEmpty()
        && others.stream()
            .noneMatch(
                each -> each.hasUsableData() && each.disk.consistentAt <= each.disk.log.end())) {
      throw new SimFailure(machine + " rewinds the last copy of its site that could be promoted");
    }
  }

  private boolean hasCopy(Log commit, Machine except) {
    return kept.stream().anyMatch(log -> log.contains(commit))
        || sites.machines.stream()
            .anyMatch(
                each -> each != except && each.hasUsableData() && each.disk.log.contains(commit));
  }

  private void requireRequest(Machine machine, Postgres source) {
    Log restored = of(source.machine.world).restored;
    long fork = restored == null ? 0 : restored.stint().start();
    if (restored != null
        && source.disk.log.contains(restored)
        && machine.disk.log.shared(restored) <= fork) {
      if (!machine.reinit) {
        throw new SimFailure(machine + " takes the restored database of the other site unasked");
      }
      sites.saw(SiteSeen.FORMER_DATABASE_REPLACED);
    }
  }

  /** A site that follows the other's present primary has given up the commits that this lacks. */
  private void giveUp(Machine machine, Postgres source) {
    History here = of(machine.world);
    Log owed = here.owed();
    if (owed != null
        && TwoSites.state(machine.world).follows()
        && source.machine.mark.site().state().number() >= machine.mark.other().state().number()) {
      here.inherited = lastAcknowledged(owed.cut(owed.shared(source.disk.log)));
      here.latest = null;
    }
  }
}
