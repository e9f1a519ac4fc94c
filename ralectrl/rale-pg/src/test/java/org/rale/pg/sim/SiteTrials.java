package org.rale.pg.sim;

import java.util.List;
import java.util.stream.Stream;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteState;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.sim.Dice;
import org.rale.sim.SimFailure;

/**
 * Demands that two sites without faults become whole if the operator follows the hints, and that
 * the procedures of the manual then work in time.
 */
final class SiteTrials {
  /** How late the write of a killed command may arrive. */
  static final long LATE_WRITE_MS = 15_000;

  /** Covers a repair at one site, a promotion, and a clone of each server at the other. */
  private static final long SETTLE_MS = 240_000;

  /** The operator gives a temporary obstacle this long before following a hint to use force. */
  private static final long PATIENCE_MS = 30_000;

  private static final long SWITCH_MS = 5000;
  private static final long FOREVER_MS = 86_400_000;

  private final TwoSites sites;
  private final World world;
  private final Dice dice;

  SiteTrials(TwoSites sites) {
    this.sites = sites;
    world = sites.first;
    dice = world.dice;
  }

  /** Waits until one site writes and all servers follow it, and returns its primary. */
  Machine settle() {
    long began = world.now();
    while (!world.await(3000, this::isWhole)) {
      require(world.now() - began < SETTLE_MS, "the sites do not become whole");
      followHints(world.now() - began >= PATIENCE_MS);
    }
    return writing().primary();
  }

  /** Waits until the sites have been whole for long enough that no earlier fault has an effect. */
  Machine calmDown() {
    for (int attempt = 0; attempt < 10; attempt++) {
      Machine primary = new Trials(settle().world).calmDown();
      if (settle() == primary) {
        return primary;
      }
    }
    throw new SimFailure("the primary keeps changing without faults");
  }

  private World writing() {
    return TwoSites.state(sites.first).writes() ? sites.first : sites.second;
  }

  boolean isWhole() {
    World writing = writing();
    World following = sites.other(writing);
    Machine primary = writing.primary();
    return primary != null
        && TwoSites.state(writing).writes()
        && TwoSites.state(following).follows()
        && !following.restores.isPending()
        && following.machines.stream().allMatch(each -> follows(each, primary))
        && writing.store.state().otherSite().servers().size() == following.machines.size()
        && new Trials(writing).isWhole();
  }

  private static boolean follows(Machine standby, Machine primary) {
    AgentReport member = standby.world.store.state().member(standby.name);
    return standby.postgres != null
        && standby.agent != null
        && !standby.agent.stopRequested
        && !standby.reinit
        && Trials.isCaughtUp(standby, primary)
        && member != null
        && member.streaming()
        && member.agent().problem() == null
        && standby.report != null
        && standby.report.streaming();
  }

  private void followHints(boolean impatient) {
    for (World site : sites.both) {
      site.operator.cancelReinitOfPrimary();
      for (Machine machine : site.machines) {
        machine.reinit |= TwoSites.reports(machine, ProblemCode.SITE_DATABASE_REPLACED);
      }
      if (site.machines.stream()
          .noneMatch(each -> TwoSites.reports(each, ProblemCode.SITE_SUPERSEDED))) {
        site.operator.forceIfStuck(dice.pick(site.machines));
      }
      if (TwoSites.state(site).isDrill()) {
        run(site, SiteCommand.Kind.END_DRILL);
      }
      if (impatient && ColdBoots.waits(site)) {
        run(site, SiteCommand.Kind.CONFIRM);
      }
      if (impatient
          && site.store.state().site().isChoosing()
          && site.machines.stream()
              .allMatch(each -> TwoSites.reports(each, ProblemCode.MISSING_WAL))) {
        run(site, SiteCommand.Kind.PROMOTE_FORCED);
      }
      if (impatient) {
        site.machines.stream()
            .filter(SiteTrials::isAwaitedInVain)
            .forEach(each -> site.faults.strike(Fault.SERVICE_STOPPED, each, PATIENCE_MS));
      }
    }
    World site = dice.pick(sites.both);
    World other = sites.other(site);
    if (site.restores.isPending() || other.restores.isPending()) {
      return;
    }
    if (TwoSites.state(site).writes() && TwoSites.state(other).writes()) {
      run(site, SiteCommand.Kind.DEMOTE);
    } else if (TwoSites.state(site).mayPromoteBeside(TwoSites.state(other))
        && run(site, SiteCommand.Kind.PROMOTE).verdict instanceof SiteSwitch.Refusal refusal
        && impatient
        && refusal.hint().contains("promote --force")) {
      run(other, SiteCommand.Kind.PROMOTE_FORCED);
    }
  }

  /**
   * Returns whether a hint says to stop a server that can never be promoted, because its rewind's
   * source was lost before it became consistent. A wait for any other server must end by itself.
   */
  private static boolean isAwaitedInVain(Machine machine) {
    return machine.hasUsableData()
        && machine.disk.consistentAt > machine.disk.log.end()
        && machine.world.store.state().members().stream()
            .map(member -> member.agent().problem())
            .anyMatch(problem ->
                problem != null && problem.hint().endsWith("stop the agent of " + machine.name));
  }

  private SiteCommand run(World site, SiteCommand.Kind kind) {
    SiteCommand command = new SiteCommand(site, kind, 0);
    world.await(FOREVER_MS, () -> command.ended);
    return command;
  }

  /** Runs a command as rale-pg does: it tries again while the obstacle is temporary. */
  void succeed(World site, SiteCommand.Kind kind) {
    long began = world.now();
    SiteCommand command = run(site, kind);
    while (!command.hasSucceeded()) {
      boolean lasting =
          command.verdict instanceof SiteSwitch.Refusal refusal && !refusal.temporary();
      require(!lasting && world.now() - began < PATIENCE_MS, kind + " fails: " + command.verdict);
      world.await(100, () -> false);
      command = run(site, kind);
    }
  }

  /** Demands that a command is refused, however often it is repeated for some seconds. */
  void requireRefusal(World site, SiteCommand.Kind kind) {
    for (long end = world.now() + 5000; world.now() < end; world.await(200, () -> false)) {
      require(run(site, kind).verdict instanceof SiteSwitch.Refusal, kind + " is not refused");
    }
  }

  /** Tries one procedure, and then takes the primary away. */
  void finish() {
    Machine primary = calmDown();
    sites.both.forEach(site -> site.clientsAreBusy = true);
    int choice = (int) (world.plan.seed() % 5);
    world.trace("trial", "of two sites", choice);
    switch (choice) {
      case 0 -> switchThereAndBack(primary.world);
      case 1 -> takeBack(primary);
      case 2 -> {
        switch (dice.below(4)) {
          case 0 -> bothWrite(primary);
          case 1 -> outdatedTakeover(primary.world);
          default -> replacement(primary);
        }
      }
      case 3 -> disaster(primary.world);
      default -> absence(primary);
    }
    if (world.plan.seed() % 3 == 0) {
      coldBoot(calmDown().world);
    } else if (world.plan.seed() % 6 == 1) {
      drill(calmDown());
    }
    World writing = calmDown().world;
    switch (dice.below(3)) {
      case 0 -> SiteFaults.lose(sites.other(writing), FOREVER_MS);
      case 1 -> sites.network.slowDown(FOREVER_MS);
      default -> {}
    }
    new Trials(writing).loseThePrimary();
    sites.saw(SiteSeen.TRIAL_FAILOVER);
  }

  private long repairs() {
    return Stream.of(Seen.REWOUND, Seen.RECLONED, Seen.KEPT).mapToLong(world.coverage::of).sum();
  }

  private void switchThereAndBack(World home) {
    long repairs = repairs();
    for (World from : List.of(home, sites.other(home))) {
      Postgres old = calmDown().postgres;
      World to = sites.other(from);
      succeed(from, SiteCommand.Kind.DEMOTE);
      succeed(to, SiteCommand.Kind.PROMOTE);
      awaitCommit(to, PATIENCE_MS);
      long gap = world.now() - old.lastAcknowledgedAt;
      require(gap <= SWITCH_MS, "a planned switch stops the writes for " + gap + " ms");
    }
    calmDown();
    require(repairs() == repairs, "a planned switch needs a rewind or a clone");
    sites.saw(SiteSeen.TRIAL_SWITCH);
  }

  private void awaitCommit(World site, long limitMs) {
    long since = world.now();
    require(
        world.await(
            limitMs,
            () -> site.primary() != null && site.primary().postgres.lastAcknowledgedAt >= since),
        "the promoted site acknowledges no commit within " + limitMs + " ms");
  }

  private void takeBack(Machine primary) {
    World site = primary.world;
    Stint stint = primary.disk.log.stint();
    succeed(site, SiteCommand.Kind.DEMOTE);
    world.await(dice.between(0, 3000), () -> false);
    SiteFaults.lose(sites.other(site), 15_000);
    succeed(site, SiteCommand.Kind.PROMOTE_FORCED);
    world.await(PATIENCE_MS, () -> !site.hasNoLeader());
    awaitCommit(site, PATIENCE_MS);
    require(
        settle().disk.log.contains(stint.upTo(stint.acknowledged)),
        "a demotion that is taken back loses a commit");
    sites.saw(SiteSeen.TRIAL_TAKE_BACK);
  }

  private void bothWrite(Machine primary) {
    World other = sites.other(primary.world);
    Postgres postgres = primary.postgres;
    sites.network.cut(dice.chance(0.5) ? 8000 : 0);
    succeed(other, SiteCommand.Kind.BOTH_WRITE);
    awaitCommit(other, PATIENCE_MS);
    requireCommits(postgres, 10_000);
    succeed(other, SiteCommand.Kind.DEMOTE);
    require(
        settle().postgres == postgres, "a forced promotion stops the primary of the other site");
    sites.saw(SiteSeen.TRIAL_BOTH_WRITE);
  }

  private void replacement(Machine primary) {
    World site = primary.world;
    World other = sites.other(site);
    Stint stint = primary.disk.log.stint();
    sites.network.cut(FOREVER_MS);
    succeed(other, SiteCommand.Kind.PROMOTE_FORCED);
    awaitCommit(other, PATIENCE_MS);
    requireCommits(primary.postgres, 3000);
    sites.network.heal();
    require(world.await(10_000, () -> site.primary() == null), "a replaced site does not stop");
    world.await(1000, () -> false);
    sites.network.cut(dice.chance(0.5) ? 25_000 : 0);
    switch (dice.below(4)) {
      case 0 -> SiteFaults.lose(site, 3000);
      case 1 -> site.faults.strike(Fault.STORE_OUTAGE, primary, 12_000);
      case 2 -> other.faults.strike(Fault.POWER_LOST, other.primary(), 15_000);
      default -> {}
    }
    require(!world.await(30_000, () -> site.primary() != null), "a replaced site writes again");
    if (dice.chance(0.5)) {
      succeed(site, SiteCommand.Kind.DEMOTE);
      require(settle().world == other, "a replaced site takes over again");
    } else {
      succeed(other, SiteCommand.Kind.DEMOTE_FORCED);
      require(world.await(PATIENCE_MS, () -> other.primary() == null), "a demotion does not end");
      succeed(site, SiteCommand.Kind.PROMOTE_FORCED);
      awaitCommit(site, PATIENCE_MS);
      require(
          settle().disk.log.contains(stint.upTo(stint.acknowledged)),
          "a site that is chosen after all loses a commit");
    }
    sites.saw(SiteSeen.TRIAL_REPLACED);
  }

  /** While the line is cut, the site takes a new number, of which the takeover knows nothing. */
  private void outdatedTakeover(World site) {
    World other = sites.other(site);
    sites.network.cut(FOREVER_MS);
    succeed(site, SiteCommand.Kind.DEMOTE_FORCED);
    require(world.await(PATIENCE_MS, () -> site.primary() == null), "a demotion does not end");
    succeed(site, SiteCommand.Kind.PROMOTE_FORCED);
    succeed(other, SiteCommand.Kind.PROMOTE_FORCED);
    // A second takeover outnumbers the site's promotion.
    succeed(other, SiteCommand.Kind.DEMOTE_FORCED);
    succeed(other, SiteCommand.Kind.PROMOTE_FORCED);
    awaitCommit(site, PATIENCE_MS);
    awaitCommit(other, PATIENCE_MS);
    sites.network.heal();
    world.await(15_000, () -> false);
    require(
        site.primary() != null && other.primary() != null,
        "a takeover stops a site whose number it did not know");
    succeed(other, SiteCommand.Kind.DEMOTE);
    sites.saw(SiteSeen.TRIAL_OTHER_NUMBER);
  }

  private void drill(Machine primary) {
    World production = primary.world;
    World site = sites.other(production);
    Postgres postgres = primary.postgres;
    sites.network.cut(dice.chance(0.3) ? 4000 : 0);
    succeed(site, SiteCommand.Kind.BEGIN_DRILL);
    awaitCommit(site, PATIENCE_MS);
    requireCommits(postgres, 5000);
    requireRefusal(production, SiteCommand.Kind.DEMOTE);
    SiteFaults.lose(production, 3000);
    world.await(1000, () -> false);
    if (dice.chance(0.3)) {
      succeed(site, SiteCommand.Kind.PROMOTE_FORCED);
      require(
          world.await(
              PATIENCE_MS, () -> site.primary() != null && !site.primary().postgres.confined),
          "a drill does not take over");
      awaitCommit(site, PATIENCE_MS);
    } else {
      require(
          world.await(SETTLE_MS, () -> production.primary() != null),
          "production elects no primary during a drill");
      succeed(site, SiteCommand.Kind.END_DRILL);
      require(settle().world == production, "a drill takes over unasked");
    }
    sites.saw(SiteSeen.TRIAL_DRILL);
  }

  private void disaster(World lost) {
    World other = sites.other(lost);
    sites.network.cut(1500);
    world.await(1000, () -> false);
    SiteFaults.lose(lost, 20_000);
    succeed(other, SiteCommand.Kind.PROMOTE_FORCED);
    awaitCommit(other, SWITCH_MS);
    require(
        world.await(
            60_000,
            () ->
                lost.machines.stream()
                    .anyMatch(each -> TwoSites.reports(each, ProblemCode.SITE_SUPERSEDED))),
        "the lost site does not say why it stays out");
    require(!world.await(10_000, () -> lost.primary() != null), "the lost site writes again");
    succeed(lost, SiteCommand.Kind.DEMOTE);
    require(settle().world == other, "the lost site takes over again");
    sites.saw(SiteSeen.TRIAL_DISASTER);
  }

  private void coldBoot(World site) {
    World other = sites.other(site);
    if (dice.chance(0.5)) {
      sites.network.cut(FOREVER_MS);
    } else {
      other.machines.forEach(machine -> sites.network.fill(machine, FOREVER_MS));
    }
    SiteFaults.lose(site, 3000);
    world.await(4000, () -> false);
    require(
        world.await(60_000, () -> ColdBoots.waits(site)),
        "a site that has booted does not say why it waits");
    require(!world.await(5000, () -> site.primary() != null), "the site does not wait");
    SiteState before = TwoSites.state(site);
    if (dice.chance(0.5)) {
      succeed(site, SiteCommand.Kind.CONFIRM);
    } else {
      sites.network.heal();
    }
    awaitCommit(site, PATIENCE_MS);
    require(TwoSites.state(site).equals(before), "the end of the wait counts as a promotion");
    sites.network.heal();
    sites.saw(SiteSeen.TRIAL_COLD_BOOT);
  }

  private void absence(Machine primary) {
    World other = sites.other(primary.world);
    switch (dice.below(4)) {
      case 0 -> SiteFaults.lose(other, 12_000);
      case 1 -> sites.network.cut(12_000);
      case 2 -> sites.network.dropFrom(other, 12_000);
      default -> sites.network.slowDown(12_000);
    }
    requireCommits(primary.postgres, 20_000);
    sites.saw(SiteSeen.TRIAL_ABSENCE);
  }

  private void requireCommits(Postgres primary, long forMs) {
    // Before the trial, the clients may have been idle.
    long began = world.now();
    require(
        !world.await(forMs, () -> world.now() - Math.max(began, primary.lastAcknowledgedAt) > 500),
        "the other site delays the commits of " + primary.machine);
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new SimFailure(otherwise);
    }
  }
}
