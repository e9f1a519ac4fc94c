package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.rale.pg.rules.model.Policy;
import org.rale.sim.Dice;

/** Strikes two sites with faults and commands, at random times and just after a site's change. */
final class SiteFaults {
  enum Kind {
    LINK_CUT,
    LINK_ONE_WAY,
    LINK_SLOW,
    SITE_LOST,
    /** One server, or all of a site, reply to the other site only with errors. */
    SERVERS_FULL,
    FORCED_PAST_ERRORS,
    CONFIRM,
    /** A demotion at a writing site, and then a promotion at the other until one succeeds. */
    SWITCH,
    /** Any command without force, at any site. */
    COMMAND,
    DEMOTE_FORCED,
    /** A demotion, and soon a forced promotion of the same site. */
    TAKE_BACK,
    FORCED_ON_LIVE_LINK,
    FORCED_ON_CUT_LINK,
    /** The same with --both-write. */
    BOTH_WRITE,
    /** A takeover on a cut link, and on a second cut one by the site that it has replaced. */
    FORCED_IN_TURN,
    /** A drill that usually ends after a while. */
    DRILL,
    /** Its beginning or its end, at any site. */
    DRILL_COMMAND,
    DISASTER,
    DATABASE_RESTORED
  }

  private static final List<Fault> LOCAL =
      List.of(
          Fault.STORE_OUTAGE,
          Fault.STORE_CUT,
          Fault.STORE_SLOW,
          Fault.STORE_FLAKY,
          Fault.STORE_RESTORED,
          Fault.WATCH_LOST,
          Fault.NETWORK_CUT,
          Fault.ISOLATION,
          Fault.SLOW_LINK,
          Fault.SLOW_REPLAY,
          Fault.SLOW_CHECKPOINT,
          Fault.ARCHIVE_FAILS,
          Fault.POLLS_HANG,
          Fault.JOBS_FAIL,
          Fault.DISK_FULL,
          Fault.POSTGRES_KILLED,
          Fault.POSTGRES_HANGS,
          Fault.BULK_LOAD,
          Fault.WAL_REMOVED,
          Fault.AGENT_KILLED,
          Fault.AGENT_STOPPED,
          Fault.AGENT_RESTARTED,
          Fault.SERVICE_STOPPED,
          Fault.POWER_LOST,
          Fault.SWITCHOVER,
          Fault.RESTART,
          Fault.PAUSE,
          Fault.FORCED_FAILOVER);

  /** Each fault causes new changes, so the number of aimed ones needs a bound. */
  private static final int MOST_AIMED = 10;

  final List<Kind> kinds = new ArrayList<>();

  private final TwoSites sites;
  private final World world;
  private final Dice dice;
  private boolean active;
  private int aimed;

  SiteFaults(TwoSites sites) {
    this.sites = sites;
    world = sites.first;
    dice = world.dice.split();
    double share = dice.pick(List.of(0.1, 0.25, 0.5));
    for (Kind kind : Kind.values()) {
      if (dice.chance(share)) {
        kinds.add(kind);
      }
    }
    kinds.addAll(Collections.nCopies(1 + kinds.size() / 3, Kind.SWITCH));
  }

  /** Draws the plan that both sites have. */
  static Plan plan(long seed, Dice dice) {
    Policy.Mode mode = dice.pick(List.of(Policy.Mode.values()));
    boolean fast = mode != Policy.Mode.OFF && dice.chance(0.35);
    double share = dice.pick(List.of(0.05, 0.12, 0.3));
    List<Fault> faults = new ArrayList<>();
    for (Fault fault : LOCAL) {
      if (dice.chance(
          fault == Fault.STORE_RESTORED || fault == Fault.POWER_LOST ? share + 0.15 : share)) {
        faults.add(fault);
      }
    }
    return new Plan(
        seed,
        dice.pick(List.of(2, 2, 3)),
        mode,
        1000 * dice.between(5, 10),
        1500,
        1L << 20,
        List.copyOf(faults),
        fast ? dice.between(20_000, 40_000) : dice.between(40_000, 80_000),
        dice.pick(List.of(5_000L, 10_000L, 20_000L)),
        dice.pick(List.of(0.0, 0.1, 0.3)),
        dice.pick(List.of(0.02, 0.2, 0.6)),
        dice.chance(0.6),
        fast,
        -1,
        false,
        false,
        "",
        "",
        false);
  }

  void begin() {
    active = true;
    for (World site : sites.both) {
      site.faults.begin();
      site.overwrites.chosen = false;
    }
    sites.onChange = this::aim;
    strikeAtRandom();
  }

  void end() {
    active = false;
  }

  private void later(long mostMs, Runnable action) {
    world.schedule.after(
        dice.between(0, mostMs),
        () -> {
          if (active) {
            action.run();
          }
        });
  }

  private void strikeAtRandom() {
    strike();
    later(16_000, this::strikeAtRandom);
  }

  private void aim(World site) {
    site.faults.aim(Faults.Moment.SWITCHING, site.primary());
    sites.other(site).faults.aim(Faults.Moment.SWITCHING, null);
    if (active && aimed < MOST_AIMED && dice.chance(world.plan.aim())) {
      aimed++;
      later(dice.pick(List.of(10L, 300L, 1500L)), this::strike);
    }
  }

  private void strike() {
    Kind kind = dice.pick(kinds);
    World any = dice.pick(sites.both);
    World writing = TwoSites.state(any).writes() ? any : sites.other(any);
    World following = sites.other(writing);
    long forMs = dice.between(100, dice.pick(List.of(1500L, 10_000L, 40_000L)));
    any.trace("site", "FAULT " + kind, forMs);
    switch (kind) {
      case LINK_CUT -> sites.network.cut(forMs);
      case LINK_ONE_WAY -> sites.network.dropFrom(any, forMs);
      case LINK_SLOW -> sites.network.slowDown(forMs);
      case SITE_LOST -> lose(any, forMs);
      case SERVERS_FULL ->
          (dice.chance(0.5) ? any.machines : List.of(dice.pick(any.machines)))
              .forEach(machine -> sites.network.fill(machine, forMs));
      case FORCED_PAST_ERRORS -> {
        writing.machines.forEach(machine -> sites.network.fill(machine, forMs + 3000));
        run(following, SiteCommand.Kind.PROMOTE_FORCED);
      }
      case CONFIRM -> run(any, SiteCommand.Kind.CONFIRM);
      case SWITCH -> {
        run(writing, SiteCommand.Kind.DEMOTE);
        promoteRepeatedly(following, 12);
      }
      case COMMAND ->
          run(any, dice.chance(0.5) ? SiteCommand.Kind.DEMOTE : SiteCommand.Kind.PROMOTE);
      case DEMOTE_FORCED -> run(any, SiteCommand.Kind.DEMOTE_FORCED);
      case TAKE_BACK -> {
        run(writing, SiteCommand.Kind.DEMOTE);
        later(4000, () -> run(writing, SiteCommand.Kind.PROMOTE_FORCED));
      }
      case DRILL -> {
        run(following, SiteCommand.Kind.BEGIN_DRILL);
        later(forMs + 5000, () -> run(following, SiteCommand.Kind.END_DRILL));
      }
      case DRILL_COMMAND -> {
        if (dice.chance(0.5)) {
          Drills.tryPorts(any, forMs);
        }
        later(
            dice.between(0, 5000),
            () ->
                run(
                    any,
                    dice.chance(0.7) ? SiteCommand.Kind.BEGIN_DRILL : SiteCommand.Kind.END_DRILL));
      }
      case FORCED_ON_LIVE_LINK -> run(following, SiteCommand.Kind.PROMOTE_FORCED);
      case FORCED_ON_CUT_LINK -> {
        sites.network.cut(forMs + 3000);
        later(1000, () -> run(following, SiteCommand.Kind.PROMOTE_FORCED));
      }
      case BOTH_WRITE -> {
        sites.network.cut(forMs + 3000);
        later(1000, () -> run(following, SiteCommand.Kind.BOTH_WRITE));
      }
      case FORCED_IN_TURN -> {
        sites.network.cut(5000);
        run(following, SiteCommand.Kind.PROMOTE_FORCED);
        later(
            20_000,
            () -> {
              sites.network.cut(forMs + 3000);
              run(writing, SiteCommand.Kind.PROMOTE_FORCED);
            });
      }
      case DISASTER -> {
        lose(writing, forMs + 3000);
        later(3000, () -> run(following, SiteCommand.Kind.PROMOTE_FORCED));
      }
      case DATABASE_RESTORED -> {
        if (!writing.restores.isPending()) {
          writing.faults.strike(Fault.DATABASE_RESTORED, writing.machines.get(0), 0);
        }
      }
    }
  }

  /** Takes the power from every machine of a site, including those of its store. */
  static void lose(World site, long forMs) {
    site.faults.strike(Fault.STORE_OUTAGE, site.machines.get(0), forMs);
    site.machines.forEach(machine -> site.faults.strike(Fault.POWER_LOST, machine, forMs));
  }

  private void promoteRepeatedly(World site, int attempts) {
    if (attempts > 0 && !TwoSites.state(site).writes()) {
      run(site, SiteCommand.Kind.PROMOTE);
      later(1500, () -> promoteRepeatedly(site, attempts - 1));
    }
  }

  private void run(World site, SiteCommand.Kind kind) {
    new SiteCommand(site, kind, dice.chance(0.15) ? dice.between(1, SiteTrials.LATE_WRITE_MS) : 0);
  }
}
