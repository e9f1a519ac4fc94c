package org.rale.pg.sim;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.rale.agentkeys.SiteState;
import org.rale.pg.rules.model.SiteMark;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.SiteSwitch;
import org.rale.sim.SimFailure;

/**
 * Demands that a site stops writing when it learns that it was replaced, and never otherwise. These
 * are the properties REPLACED_OUT and NO_FALSE_STOP of sites.pml. It goes by the commands that were
 * given, and not by what they have recorded.
 */
final class Takeovers {
  /** An agent decides nothing while it waits for a slow store or a slow disk. */
  private static final long STOP_MS = 12_000;

  /** Answers that are no further apart than this keep an agent informed. */
  private static final long GAP_MS = 3000;

  /** An answer counts for this long, and then for up to ttl in the report of a stopped agent. */
  private static final long LIVE_MS = 12_000;

  /** The number of a forced promotion, and that of the site which it was meant to replace. */
  private record Order(long by, long of) {}

  /** An agent has had answers of that promotion's primary from one time to the other. */
  private record Told(Order order, long since, long until) {}

  private final TwoSites sites;

  /** By the site that they replace. A restored store can give a number out again. */
  private final Map<World, Set<Order>> ordered = new HashMap<>();

  private final Map<World, Set<Order>> heard = new HashMap<>();
  private final Map<World, Long> primaryHeardAt = new HashMap<>();
  private final Map<Machine, Told> told = new HashMap<>();

  Takeovers(TwoSites sites) {
    this.sites = sites;
    for (World site : sites.both) {
      ordered.put(site, new HashSet<>());
      heard.put(site, new HashSet<>());
    }
  }

  void applied(SiteCommand command) {
    boolean forced = command.kind == SiteCommand.Kind.PROMOTE_FORCED;
    if (!forced && command.kind != SiteCommand.Kind.PROMOTE) {
      return;
    }
    long by = TwoSites.state(command.site).number();
    Set<Order> orders = ordered.get(sites.other(command.site));
    orders.removeIf(each -> each.by() == by);
    if (forced && !command.bothWrite) {
      SiteState known = new SiteSwitch(command.cluster, command.replies).other().state();
      orders.add(new Order(by, known.number()));
    }
  }

  /** A new agent knows only what the store and the mark have kept. */
  void agentStarts(Machine machine) {
    told.remove(machine);
  }

  void answered(Machine machine, SiteReply.Answer answer) {
    World site = machine.world;
    if (answer.writable()) {
      primaryHeardAt.put(site, site.now());
    }
    for (Order order : ordered.get(site)) {
      if (answer.isPrimary() && answer.report().site().number() == order.by()) {
        heard.get(site).add(order);
        if (applies(order, machine)) {
          Told last = told.get(machine);
          boolean goesOn = last != null && site.now() - last.until() <= GAP_MS;
          told.put(machine, new Told(order, goesOn ? last.since() : site.now(), site.now()));
        }
      }
    }
  }

  /** Returns whether it names the site's present number, and is the newest that can be known. */
  private static boolean applies(Order order, Machine machine) {
    SiteState own = new SiteState(SiteState.Role.WRITING, order.of());
    SiteMark stored = SiteMark.of(machine.world.store.state());
    return machine.mark.site().state().equals(own)
        && stored.site().state().number() <= own.number()
        && stored.other().state().number() <= order.by()
        && machine.mark.other().state().number() <= order.by()
        && (machine.agent == null || machine.agent.site.heard.number() <= order.by());
  }

  void requestsLock(Machine machine) {
    Told last = told.get(machine);
    if (last != null && applies(last.order(), machine)) {
      throw new SimFailure(machine + " requests the lock, although its site was replaced");
    }
  }

  /** Judges an agent that begins to stop its primary for the other site. */
  void stops(Machine machine) {
    World site = machine.world;
    if (heard.get(site).stream().noneMatch(each -> isOfPresentNumber(each, machine))) {
      throw new SimFailure(machine + " stops its primary, although its site was not replaced");
    } else if (site.now() - primaryHeardAt.get(site) > LIVE_MS + site.plan.ttlMs()) {
      throw new SimFailure(machine + " stops its primary without a live answer");
    }
    // This is a reason to stop even a promotion that makes progress.
    machine.disturbedUntil = Math.max(machine.disturbedUntil, site.now() + 60_000);
    sites.saw(SiteSeen.STOPPED_FOR_TAKEOVER);
  }

  /** The agent may have missed the latest change of its site, or have yet to mark it. */
  private static boolean isOfPresentNumber(Order order, Machine machine) {
    return order.of() == TwoSites.state(machine.world).number()
        || order.of() == machine.mark.site().state().number();
  }

  void tick() {
    for (Machine machine : sites.machines) {
      long own = machine.mark.site().state().number();
      if (machine.mark.isReplaced()
          && heard.get(machine.world).stream().noneMatch(each -> each.of() == own)) {
        throw new SimFailure(machine + " takes its site for replaced without evidence");
      }
      Told last = told.get(machine);
      if (last != null
          && machine.postgres != null
          && Math.min(last.until(), machine.postgres.lastAcknowledgedAt) > last.since() + STOP_MS
          && applies(last.order(), machine)) {
        throw new SimFailure(machine + " acknowledges commits, although its site was replaced");
      }
    }
  }
}
