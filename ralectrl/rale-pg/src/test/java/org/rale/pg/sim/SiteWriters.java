package org.rale.pg.sim;

import java.util.HashMap;
import java.util.Map;
import org.rale.agentkeys.Key;
import org.rale.agentkeys.ProblemCode;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.SiteReply;
import org.rale.sim.SimFailure;

/**
 * Judges which site may write. These are the properties ONE_WRITER, EARLIER_OUT and LATER_IN of
 * sites.pml.
 */
final class SiteWriters {
  /** After this time without a primary, every agent must regard an election as the site's first. */
  private static final long BOOT_MS = 65_000;

  /** A report that was served for this long has reached an agent that asks. */
  private static final long AUDIBLE_MS = 6000;

  private static final class History {
    /** Whether the other site was promoted without force, and this one has not been since. */
    boolean yielded;

    /** The state that its last promotion wrote, and the first stint that can belong to that. */
    SiteState promoted = SiteState.NONE;

    int firstStint;
    long forcedAt = -1;

    /** Whether it knew of the other site's last promotion at its own. */
    boolean later;

    long primaryAt;
  }

  private final TwoSites sites;
  private final History first = new History();
  private final History second = new History();

  /** Since when each server could have heard of a later promotion, without interruption. */
  private final Map<Machine, Long> audibleSince = new HashMap<>();

  SiteWriters(TwoSites sites) {
    this.sites = sites;
    second.yielded = true;
  }

  private History of(World site) {
    return site == sites.first ? first : second;
  }

  /** Returns whether a forced promotion is in the store, but not yet in every answer's reach. */
  boolean isForcedUnseen(World site) {
    return of(site).forcedAt >= 0
        && site.machines.stream()
            .noneMatch(each ->
                each.report != null && each.report.site().number() >= of(site).promoted.number());
  }

  /** Returns whether the other site was forced while this command was under way. */
  boolean isOverlapped(SiteCommand command) {
    return command.beganDuringForce || of(sites.other(command.site)).forcedAt >= command.beganAt;
  }

  void applied(SiteCommand command) {
    boolean forced = command.kind == SiteCommand.Kind.PROMOTE_FORCED;
    if (!forced && command.kind != SiteCommand.Kind.PROMOTE) {
      return;
    }
    if (forced) {
      judgeErrors(command);
    }
    World other = sites.other(command.site);
    History here = of(command.site);
    History there = of(other);
    if (!forced && !isOverlapped(command)) {
      if ((other.primary() != null && !other.primary().postgres.confined)
          || (TwoSites.state(other).writes() && !other.restores.isPending())) {
        throw new SimFailure("a site is promoted without force, although the other one may write");
      }
      there.yielded = true;
    }
    here.later = knowsLastPromotion(command, other);
    there.later = false;
    here.yielded = false;
    here.promoted = TwoSites.state(command.site);
    here.firstStint = command.site.stints.size();
    here.forcedAt = forced ? other.now() : -1;
  }

  private void judgeErrors(SiteCommand command) {
    if (command.replies.stream().anyMatch(SiteReply.ErrorReply.class::isInstance)
        && command.replies.stream().noneMatch(SiteReply.Answer.class::isInstance)) {
      if (!SiteCommand.needsBothWrite(command.verdict)) {
        throw new SimFailure("a site that replies with errors passes for lost");
      }
      sites.saw(SiteSeen.FORCED_PAST_ERROR);
    }
  }

  private boolean knowsLastPromotion(SiteCommand command, World other) {
    History there = of(other);
    boolean answered =
        command.replies.stream()
            .anyMatch(reply ->
                reply instanceof SiteReply.Answer answer
                    && answer.report().site().number() >= there.promoted.number());
    Stint opened =
        there.firstStint < other.stints.size() ? other.stints.get(there.firstStint) : null;
    return answered
        || (opened != null
            && command.site.machines.stream()
                .anyMatch(each ->
                    each.disk != null
                        && each.disk.log.shared(opened.upTo(opened.end)) > opened.start()));
  }

  /** Judges a server that an agent has made writable. */
  void opened(Machine machine) {
    if (machine.postgres.confined) {
      return;
    }
    if (of(machine.world).yielded) {
      throw new SimFailure(machine + " accepts writes, although the other site has taken over");
    }
    Machine remote = sites.other(machine.world).primary();
    if (remote != null && !remote.postgres.confined) {
      sites.saw(SiteSeen.BOTH_WRITE);
    }
  }

  /** Judges an agent's request for the lock. */
  void agentWrites(AgentProcess agent, Update update) {
    Machine machine = agent.machine;
    World site = machine.world;
    if (update.changes().stream()
        .noneMatch(each -> each.path().equals(Key.PRIMARY.path()) && each.value() != null)) {
      return;
    }
    sites.coldBoots.requestsLock(agent);
    sites.takeovers.requestsLock(machine);
    // A standby takes a lost primary for alive until its connection has timed out.
    long primaryAt = of(site).primaryAt + site.plan.ttlMs();
    if (primaryAt >= agent.site.startedAt && site.now() - primaryAt < BOOT_MS) {
      return;
    }
    SiteState own = machine.mark.site().state();
    SiteState heard = machine.mark.other().raisedTo(agent.site.heard).state();
    SiteState newest = site.store.state().otherSite().raisedTo(heard).state();
    if (heard.supersedes(own) && newest.supersedes(own)) {
      throw new SimFailure(machine + " requests the lock, although it has heard of " + heard);
    }
    // Its own site may have been promoted since the last tick.
    if (site.now() - audibleSince.getOrDefault(machine, site.now()) >= AUDIBLE_MS
        && canHearOfLaterPromotion(machine)
        && newest.writes()) {
      throw new SimFailure(machine + " requests the lock without asking the other site");
    }
  }

  void tick() {
    for (Machine machine : sites.machines) {
      World site = machine.world;
      if (machine.postgres != null && !machine.postgres.isInRecovery()) {
        of(site).primaryAt = site.now();
      }
      if (canHearOfLaterPromotion(machine)) {
        audibleSince.putIfAbsent(machine, site.now());
      } else {
        audibleSince.remove(machine);
      }
      if (site.now() % 1000 < World.TICK_MS
          && TwoSites.reports(machine, ProblemCode.SITE_SUPERSEDED)) {
        staysOut(machine);
      }
    }
  }

  private void staysOut(Machine machine) {
    sites.saw(SiteSeen.STAYED_OUT);
    History here = of(machine.world);
    long marked = machine.world.store.state().member(machine.name).agent().site().marked();
    if (here.later && marked == here.promoted.number()) {
      throw new SimFailure(machine + " stays out for a promotion that preceded its site's own");
    }
  }

  private boolean canHearOfLaterPromotion(Machine machine) {
    if (!sites.network.isHealthy()
        || machine.has(Trouble.NETWORK_CUT)
        || (machine.agent != null && machine.agent.isStopped())) {
      return false;
    }
    for (Machine remote : sites.other(machine.world).machines) {
      if (remote.report != null
          && remote.report.site().supersedes(machine.mark.site().state())
          && remote.isConnected()
          && remote.postgres != null
          && remote.postgres.acceptsConnections()
          && !sites.network.isFull(remote)
          && machine.mark.other().has(remote.address())) {
        return true;
      }
    }
    return false;
  }
}
