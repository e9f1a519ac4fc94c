package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ClusterState;
import org.rale.agentkeys.KnownServer;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Update;
import org.rale.pg.rules.model.SiteReply;
import org.rale.pg.rules.sites.DrillSwitch;
import org.rale.pg.rules.sites.SiteSwitch;

/**
 * One run of {@code rale-pg site demote}, {@code promote} or {@code confirm}: it reads, asks, and
 * writes once.
 */
final class SiteCommand {
  enum Kind {
    DEMOTE,
    DEMOTE_FORCED,
    PROMOTE,
    PROMOTE_FORCED,
    /** A forced promotion with --both-write, even if the verdict does not need that. */
    BOTH_WRITE,
    CONFIRM,
    BEGIN_DRILL,
    END_DRILL;

    /** Returns the verdict for an administrator who confirms whatever is asked. */
    SiteSwitch.Verdict decide(SiteSwitch decision, List<SiteReply> local) {
      return switch (this) {
        case DEMOTE, DEMOTE_FORCED -> decision.demote(this == DEMOTE_FORCED);
        case PROMOTE -> decision.promote(local);
        case PROMOTE_FORCED ->
            decision.promoteByForce(needsBothWrite(decision.promoteByForce(false)));
        case BOTH_WRITE -> decision.promoteByForce(true);
        case CONFIRM -> decision.confirm();
        case BEGIN_DRILL ->
            decision.drills().begin(DrillSwitch.DEFAULT_PORT_SHIFT, /* force= */ true);
        case END_DRILL -> decision.drills().end();
      };
    }
  }

  static boolean needsBothWrite(SiteSwitch.@Nullable Verdict verdict) {
    return verdict instanceof SiteSwitch.Change change && change.risk().needsBothWrite();
  }

  final World site;
  final Kind kind;
  final long beganAt;
  final List<SiteReply> replies = new ArrayList<>();

  /** Null until it has decided, and if it could not read the store. */
  SiteSwitch.@Nullable Verdict verdict;

  /** Whether it has --both-write: from the start, or because the verdict has needed that. */
  boolean bothWrite;

  boolean ended;
  boolean applied;

  /** Whether the other site had been forced when it began, and no server could say so yet. */
  final boolean beganDuringForce;

  private final TwoSites sites;

  /** The store of its site, as it has read it. */
  final ClusterState cluster;

  private final long writeDelayMs;

  /**
   * @param writeDelayMs how long its write is on the way, as after the command was killed
   */
  SiteCommand(World site, Kind kind, long writeDelayMs) {
    this.site = site;
    bothWrite = kind == Kind.BOTH_WRITE;
    this.kind = bothWrite ? Kind.PROMOTE_FORCED : kind;
    this.writeDelayMs = writeDelayMs;
    sites = site.sites;
    beganAt = site.now();
    beganDuringForce = sites.writers.isForcedUnseen(sites.other(site));
    cluster = site.store.state();
    List<Machine> running = site.machines.stream().filter(each -> each.up).toList();
    if (running.isEmpty() || site.store.isDown()) {
      ended = true;
      return;
    }
    Machine machine = site.dice.pick(running);
    List<SiteReply> local = new ArrayList<>();
    List<Address> own =
        kind == Kind.PROMOTE
            ? cluster.servers().stream()
                .map(KnownServer::address)
                .filter(each -> each != null)
                .toList()
            : List.of();
    ask(
        machine,
        List.copyOf(cluster.otherSite().servers().values()),
        replies,
        () -> ask(machine, own, local, () -> decide(local)));
  }

  /**
   * Returns whether the last run has found the site in the wanted role, or has brought it there.
   */
  boolean hasSucceeded() {
    return applied || verdict instanceof SiteSwitch.Unchanged;
  }

  private void ask(Machine from, List<Address> addresses, List<SiteReply> into, Runnable then) {
    if (addresses.isEmpty()) {
      site.schedule.after(0, then);
    }
    for (Address address : addresses) {
      Pairing expected = sites.pairing(site.machineAt(address).world);
      sites.network.ask(
          from,
          address,
          expected,
          () -> {},
          reply -> {
            into.add(reply);
            if (into.size() == addresses.size()) {
              then.run();
            }
          });
    }
  }

  private void decide(List<SiteReply> local) {
    SiteSwitch decision = new SiteSwitch(cluster, List.copyOf(replies));
    verdict = (bothWrite ? Kind.BOTH_WRITE : kind).decide(decision, local);
    bothWrite |= needsBothWrite(verdict);
    if (verdict instanceof SiteSwitch.Change change) {
      site.trace("command", kind + " writes, with the risk", change.risk());
      site.schedule.after(writeDelayMs + site.dice.latency(4), () -> write(change.update()));
    } else {
      site.trace("command", kind, verdict);
      ended = true;
    }
  }

  private void write(Update update) {
    ended = true;
    applied = !site.store.isDown() && site.store.write(update);
    site.trace("command", kind, applied ? "IS APPLIED" : "is void");
    if (applied) {
      sites.applied(this);
    }
    if (writeDelayMs > 0) {
      sites.saw(applied ? SiteSeen.LATE_COMMAND_APPLIED : SiteSeen.LATE_COMMAND_VOID);
    }
  }
}
