package org.rale.pg.sim;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rale.pg.rules.Action;
import org.rale.pg.rules.Agent;
import org.rale.pg.rules.Input;
import org.rale.pg.rules.Policy;

/** One server: its clock, its disk and its processes. */
final class Machine {
  final World world;
  final String name;

  /** The content of rale-pg.conf. */
  Policy configured;

  /** The settings that the last agent had in force. */
  Policy policy;

  @Nullable Disk disk;
  @Nullable AgentProcess agent;
  @Nullable Guard guard;
  @Nullable Postgres postgres;
  boolean up;

  /** Whether the machine is never to start again. */
  boolean lost;

  /** The last {@link Action.Deadline}, by this machine's clock. */
  long deadline = Action.Deadline.NONE;

  /** The lease in the state directory. */
  long lease;

  boolean reinit;
  boolean recoveryFailed;

  /** Whether PostgreSQL had a fault here that an agent can't tell from bad data. */
  boolean suspect;

  /** Whether the last attempt to stream failed because of the WAL on either side. */
  boolean lacksWal;

  /** Until when faults give the agent a reason to stop a healthy PostgreSQL. */
  long disturbedUntil;

  private final long[] troubledUntil = new long[Trouble.COUNT];
  private final double clockRate;
  private long clockOffset;
  private int boots;

  Machine(World world, String name) {
    this.world = world;
    this.name = name;
    configured = world.plan.policy(name, world.plan.mode(), true);
    policy = configured;
    clockRate = 1 + world.dice.between(-20, 20) / 1000.0;
  }

  long clock() {
    return clockOffset + (long) (world.now() * clockRate);
  }

  /** Returns in how many milliseconds this machine's clock has reached a time. */
  long delayUntil(long time) {
    long now = clock();
    return time <= now ? 0 : (long) (Math.min(time - now, 3_600_000) / clockRate) + 2;
  }

  String instance() {
    return name + boots;
  }

  boolean has(Trouble trouble) {
    return world.now() < troubledUntil[trouble.ordinal()];
  }

  void suffer(Trouble trouble, long forMs) {
    troubledUntil[trouble.ordinal()] =
        Math.max(troubledUntil[trouble.ordinal()], world.now() + forMs);
  }

  boolean reaches(Machine other) {
    return other.up && !has(Trouble.NETWORK_CUT) && !other.has(Trouble.NETWORK_CUT);
  }

  boolean isWritable() {
    return postgres != null && postgres.isWritable();
  }

  boolean hasUsableData() {
    return disk != null && disk.isUsable();
  }

  /** Returns whether the data are usable, and no job is about to change them. */
  boolean isSafeCopy() {
    return hasUsableData() && postgres != null && disk.log.stint().managed;
  }

  void tick() {
    if (guard != null) {
      guard.tick();
    }
    if (postgres != null) {
      postgres.tick();
    }
  }

  /** Starts the machine if it is off, and its agent if none runs. */
  void start() {
    if (lost || agent != null) {
      return;
    }
    if (!up) {
      up = true;
      boots++;
      clockOffset = world.dice.between(2_000, 100_000) - (long) (world.now() * clockRate);
    }
    if (postgres != null && (guard == null || postgres.isDying())) {
      // A new agent kills leftovers, and waits for their end.
      postgres.kill();
      world.after(100, 100, this::start);
      return;
    }
    Agent.Inheritance inheritance =
        guard == null ? null : new Agent.Inheritance(lease, deadline, false);
    if (inheritance == null) {
      deadline = Action.Deadline.NONE;
    } else {
      world.saw(isWritable() ? Seen.PRIMARY_INHERITED : Seen.STANDBY_INHERITED);
    }
    world.trace(this, "agent starts with", inheritance);
    policy = configured;
    agent = new AgentProcess(this, new Agent(policy, instance(), inheritance));
    agent.deliver(new Input.Tick());
  }

  /** Ends the agent, and starts the next one after this time. */
  void endAgent(long downMs) {
    if (agent != null) {
      agent.end();
      agent = null;
    }
    world.schedule.after(downMs, this::start);
  }

  void losePower(long downMs) {
    up = false;
    endAgent(downMs);
    if (postgres != null) {
      postgres.end();
    }
    lease = 0;
    recoveryFailed = false;
  }

  /** Replaces the data while the machine is down. */
  void replaceDisk(@Nullable Disk other, long downMs) {
    losePower(downMs);
    Disk before = disk;
    disk = other;
    reinit = false;
    if (before != null) {
      world.commits.destroyed(before.log, other == null ? null : other.log);
    }
  }

  /** Ends all troubles, and continues all stopped processes. */
  void heal() {
    Arrays.fill(troubledUntil, 0);
    if (agent != null) {
      agent.stoppedUntil = 0;
    }
    if (guard != null) {
      guard.stoppedUntil = 0;
    }
    if (postgres != null) {
      postgres.recovery.pausedUntil = 0;
      postgres.refusingUntil = 0;
    }
    start();
  }

  @Override
  public String toString() {
    return name;
  }
}
