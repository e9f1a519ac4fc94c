package org.rale.pg.sim;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Pairing;
import org.rale.pg.rules.model.SiteReply;

/** The link between two sites, and the questions that servers answer over it. */
final class SiteNetwork {
  /** A question gives up a little early, so that the reply is in time by every clock. */
  private static final long TIMEOUT_MS = SiteReply.TIMEOUT_MS - 100;

  private final World world;
  private final long[] dropsUntil = new long[2];
  private final Map<Machine, Long> fullUntil = new HashMap<>();
  private final Set<Machine> cutOff = new HashSet<>();
  private long slowUntil;

  SiteNetwork(World first) {
    world = first;
  }

  private boolean deliversFrom(World site) {
    return world.now() >= dropsUntil[site == world ? 0 : 1];
  }

  boolean delivers(Machine from, Machine to) {
    return deliversFrom(from.world) && !cutOff.contains(from) && !cutOff.contains(to);
  }

  /** Cuts only this server off from the other site, for the rest of the run. */
  void cutOff(Machine machine) {
    cutOff.add(machine);
  }

  boolean isSlow() {
    return world.now() < slowUntil;
  }

  boolean isHealthy() {
    return world.now() >= Math.max(slowUntil, Math.max(dropsUntil[0], dropsUntil[1]));
  }

  void cut(long forMs) {
    dropFrom(world, forMs);
    dropFrom(world.sites.other(world), forMs);
  }

  void dropFrom(World site, long forMs) {
    int side = site == world ? 0 : 1;
    dropsUntil[side] = Math.max(dropsUntil[side], world.now() + forMs);
  }

  void slowDown(long forMs) {
    slowUntil = Math.max(slowUntil, world.now() + forMs);
  }

  /** Makes a server reply to every question with an error. Its streams go on. */
  void fill(Machine machine, long forMs) {
    fullUntil.merge(machine, world.now() + forMs, Math::max);
  }

  boolean isFull(Machine machine) {
    return world.now() < fullUntil.getOrDefault(machine, 0L);
  }

  void heal() {
    fullUntil.clear();
    dropsUntil[0] = 0;
    dropsUntil[1] = 0;
    slowUntil = 0;
  }

  /**
   * Asks a server of either site for its report.
   *
   * @param expected the pairing as the answering site has it
   * @param admitted runs when PostgreSQL has accepted the session
   */
  void ask(
      Machine from,
      Address address,
      Pairing expected,
      Runnable admitted,
      Consumer<SiteReply> done) {
    Machine to = world.machineAt(address);
    long there = latency(from, to);
    long back = latency(from, to);
    Runnable timeout = () -> done.accept(new SiteReply.Silence(address, "timeout"));
    if (there + back >= TIMEOUT_MS) {
      world.schedule.after(TIMEOUT_MS, timeout);
      return;
    }
    world.schedule.after(
        there,
        () -> {
          if (!getsThrough(from, to)) {
            world.schedule.after(TIMEOUT_MS - there, timeout);
            return;
          }
          if (to.postgresAt(address) != null && admits(to)) {
            admitted.run();
          }
          SiteReply reply = reply(from, address, expected);
          world.schedule.after(back, () -> done.accept(reply));
        });
  }

  private static boolean getsThrough(Machine from, Machine to) {
    return (from == to || from.reaches(to)) && (to.postgres == null || !to.postgres.isStalled());
  }

  private boolean admits(Machine to) {
    return to.postgres != null
        && to.postgres.acceptsConnections()
        && !to.postgres.isWarm()
        && !isFull(to);
  }

  /** Returns the reply to a question that takes no time, and leaves no trace. */
  SiteReply reply(Machine from, Address address, Pairing expected) {
    Machine to = world.machineAt(address);
    if (!getsThrough(from, to) || to.postgresAt(address) == null) {
      return new SiteReply.Silence(address, "no connection");
    } else if (!admits(to)) {
      return new SiteReply.ErrorReply(
          address, false, isFull(to) ? "too many clients" : "not accepting connections");
    }
    return to.report != null && to.report.isOf(expected)
        ? answer(to.postgres)
        : new SiteReply.Silence(address, "no report");
  }

  private long latency(Machine from, Machine to) {
    boolean remote = from.world != to.world;
    return remote && isSlow() ? world.dice.between(50, 1200) : world.dice.latency(remote ? 20 : 4);
  }

  private SiteReply.Answer answer(Postgres postgres) {
    Machine machine = postgres.machine;
    boolean writable = !postgres.isInRecovery();
    return new SiteReply.Answer(
        machine.address(),
        machine.report,
        writable,
        writable ? postgres.disk.log.end() : postgres.recovery.visibleEnd(),
        writable ? 0 : postgres.recovery.replayed,
        0,
        world.now() - machine.reportedAt,
        !writable && postgres.recovery.isHeld());
  }
}
