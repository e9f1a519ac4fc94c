package org.rale.pg.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.ArchiveRetention;
import org.rale.agentkeys.Inventory;
import org.rale.agentkeys.Problem;
import org.rale.agentkeys.Roster;
import org.rale.pg.rules.Agent;
import org.rale.pg.rules.Caretaker;
import org.rale.pg.rules.model.Action;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Confinement;
import org.rale.pg.rules.model.Inheritance;
import org.rale.pg.rules.model.Policy;
import org.rale.pg.rules.model.ServerReport;
import org.rale.pg.rules.model.SiteMark;

/** One server: its clock, its disk and its processes. */
final class Machine {
  /** Shorter than in the product, so that the faults of a seed outlast it. */
  private static final long UNANSWERED_MS = 1500;

  final World world;
  final Addresses addresses;
  final int index;
  final String name;

  /** The transitions of its agents, for a {@link Scenario} to expect. */
  final List<Action.Transition> transitions = new ArrayList<>();

  /** The last {@link Action.RememberSync}. */
  boolean syncObeyed;

  /** The host that a primary sees this machine's WAL receiver connect from. */
  String connectsFrom;

  /** How long it takes to write all buffers. */
  long checkpointMs = 3000;

  /** The content of rale-pg.conf. */
  Policy configured;

  /** The file as the agent has last read it. */
  Policy loaded;

  /** Whether rale-pg.conf asks for fast failover unless the mode is off. */
  boolean wantsFast;

  boolean wantsStandIn = true;

  /** The settings that the last agent had in force. */
  Policy policy;

  @Nullable Disk disk;
  @Nullable AgentProcess agent;
  @Nullable AgentProcess caretaker;
  @Nullable Guard guard;
  @Nullable Postgres postgres;

  /** That of the present or last run of PostgreSQL. */
  Confinement confinement = Confinement.NONE;

  boolean up;

  /** Whether the machine is never to start again. */
  boolean lost;

  /** The last {@link Action.Deadline}, by this machine's clock. */
  long deadline = Action.Deadline.NONE;

  Action.ShortLease shortLease = Action.ShortLease.NONE;

  /** The lease in the state directory. */
  long lease;

  /** PostgreSQL's processes per processor, as the agent reports them. */
  int crowding;

  /** PostgreSQL's settings, as the agent reports them. */
  String settings = "";

  /** Whether its firewall bars the witness, which is the only machine to answer. */
  boolean barsWitness;

  /** How long a rewind or clone takes; 0 if that is left to chance. */
  long copyMs;

  /** What its agent's rehearsal finds. */
  List<Problem> findings = List.of();

  Inventory inventory = Inventory.NONE;

  /** What it keeps of the unarchived WAL as a standby. */
  ArchiveRetention retention;

  Roster roster = Roster.NONE;
  boolean reinit;

  /** The mark on the disk, and the report that PostgreSQL serves to the other site. */
  SiteMark mark = SiteMark.NONE;

  @Nullable ServerReport report;
  long reportedAt;

  /** Whether the disk has no room for a second copy. */
  boolean halfFull;

  /** Whether a script has each crash of the primary leave stray files. */
  boolean createsFiles;

  boolean recoveryFailed;

  /** Whether PostgreSQL had a fault here that an agent can't tell from bad data. */
  boolean suspect;

  /** Whether the last attempt to stream failed because of the WAL on either side. */
  boolean lacksWal;

  /** Until when the agent may still act on a lack of WAL that has ended since its last poll. */
  long lackedWalUntil;

  /** Until when faults give the agent a reason to stop a healthy PostgreSQL. */
  long disturbedUntil;

  /** When a guard first met the present {@link Trouble#CALLS_REFUSED}. */
  long callsRefusedSince = Long.MAX_VALUE;

  /** When it was last connected to the store or to other servers. */
  private long lastContactAt;

  private final long[] troubledUntil = new long[Trouble.COUNT];
  private final long[] dropsUntil;
  private final double usualClockRate;
  private double clockRate;
  private long clockOffset;
  private int boots;
  private String formerInstance = "";
  private boolean diskReplaced;

  Machine(World world, int index) {
    this.world = world;
    this.index = index;
    name = String.valueOf((char) ('a' + index));
    retention =
        List.of(ArchiveRetention.ALL, ArchiveRetention.LATEST, ArchiveRetention.NONE)
            .get((int) ((world.plan.seed() / 7 + index) % 3));
    addresses = new Addresses(this);
    wantsFast = world.plan.isFast(index);
    configured = world.plan.policy(name, world.plan.mode(), true, wantsFast);
    loaded = configured;
    policy = configured;
    connectsFrom = configured.address().host();
    dropsUntil = new long[world.plan.servers()];
    usualClockRate = 1 + world.dice.between(-20, 20) / 1000.0;
    clockRate = usualClockRate;
  }

  void setClockRate(double rate) {
    clockOffset = clock() - (long) (world.now() * rate);
    clockRate = rate;
    if (agent != null) {
      agent.resetAlarm();
    }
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

  void relieve(Trouble trouble) {
    troubledUntil[trouble.ordinal()] = 0;
  }

  /** Returns whether a sync of the data disk can end in this tick. */
  boolean syncs() {
    return !has(Trouble.DISK_HANGS)
        && !has(Trouble.DISK_FULL)
        && (!has(Trouble.DISK_CRAWLS) || world.now() % Probes.crawlMs(world) < World.TICK_MS);
  }

  boolean reaches(Machine other) {
    return other.up && sendsTo(other) && other.sendsTo(this);
  }

  /** Returns whether packets arrive in this direction. */
  boolean sendsTo(Machine other) {
    return isConnected()
        && other.isConnected()
        && (other.world == world
            ? world.now() >= dropsUntil[other.index]
            : world.sites.network.delivers(this, other));
  }

  /** Returns where the present or last run of PostgreSQL listens. */
  Address address() {
    return confinement.addressOf(configured.address());
  }

  /** Returns the server that accepts connections at one of this machine's addresses. */
  @Nullable Postgres postgresAt(Address address) {
    return address().equals(address) ? postgres : null;
  }

  /** Returns whether the agent would log in to this address as to the other site. */
  boolean usesSiteLogin(@Nullable Address address) {
    return address != null && agent != null && agent.site.intended.other().has(address);
  }

  boolean isConnected() {
    return up && !has(Trouble.NETWORK_CUT) && !has(Trouble.SUSPENDED);
  }

  void dropTo(Machine other, long forMs) {
    dropsUntil[other.index] = Math.max(dropsUntil[other.index], world.now() + forMs);
  }

  void deliverTo(Machine other) {
    dropsUntil[other.index] = 0;
  }

  void suspend(long forMs) {
    if (up) {
      suffer(Trouble.SUSPENDED, forMs);
    }
  }

  boolean isOnShortLease() {
    return shortLease.until() >= 0;
  }

  /** Returns the standbys that refuse calls. The agent needs some time to be sure of that. */
  Set<Address> unreachableStandbys() {
    Set<Address> addresses = new HashSet<>();
    for (Machine other : world.machines) {
      if (!other.has(Trouble.CALLS_REFUSED)) {
        other.callsRefusedSince = Long.MAX_VALUE;
      } else if (other.callsRefusedSince <= world.now() - UNANSWERED_MS) {
        addresses.add(other.address());
      }
    }
    return addresses;
  }

  void killGuard() {
    if (guard != null) {
      guard.freezer.hangUp();
      guard = null;
    }
  }

  /** Returns how much longer a checkpoint takes because of the database's size. */
  long dirtyBuffersMs() {
    return has(Trouble.DIRTY_BUFFERS) ? checkpointMs : 0;
  }

  boolean isWritable() {
    return postgres != null && postgres.isWritable();
  }

  boolean hasUsableData() {
    return disk != null && disk.isUsable();
  }

  /**
   * Returns whether the data are usable without another server, and no job is about to change them.
   * After a rewind, PostgreSQL may need one more record of the source to become consistent.
   */
  boolean isSafeCopy() {
    return hasUsableData()
        && postgres != null
        && disk.log.stint().managed
        && disk.consistentAt <= disk.log.end();
  }

  private boolean isCutOff() {
    return has(Trouble.NETWORK_CUT) && has(Trouble.STORE_CUT);
  }

  /** Returns 0 as soon as a cut ends, since the store can answer before the next tick. */
  long cutOffMs() {
    return isCutOff() ? world.now() - lastContactAt : 0;
  }

  void tick() {
    if (!isCutOff()) {
      lastContactAt = world.now();
    }
    if (guard != null) {
      guard.tick();
    } else {
      endCaretaker();
    }
    if (postgres != null && !has(Trouble.SUSPENDED)) {
      postgres.tick();
    }
  }

  /** Starts the machine if it is off, and its agent if none runs. */
  void start() {
    if (lost || agent != null) {
      return;
    }
    if (has(Trouble.SUSPENDED)) {
      world.after(100, 100, this::start);
      return;
    }
    endCaretaker();
    if (!up) {
      up = true;
      formerInstance = diskReplaced ? "" : instance();
      diskReplaced = false;
      boots++;
      clockOffset = world.dice.between(2_000, 100_000) - (long) (world.now() * clockRate);
    }
    if (postgres != null && (guard == null || postgres.isDying())) {
      // A new agent kills leftovers, and waits for their end.
      postgres.kill();
      world.after(100, 100, this::start);
      return;
    }
    Inheritance inheritance = inheritance();
    if (inheritance == null) {
      syncObeyed = false;
      deadline = Action.Deadline.NONE;
      shortLease = Action.ShortLease.NONE;
    } else {
      world.saw(isWritable() ? Seen.PRIMARY_INHERITED : Seen.STANDBY_INHERITED);
    }
    world.trace(this, "agent starts with", inheritance);
    loaded = configured;
    policy = SharedChanges.policy(this);
    agent =
        new AgentProcess(
            this, new Agent(policy, instance(), formerInstance, inheritance, roster, mark));
    agent.deliver(new AgentInput.Tick());
  }

  private @Nullable Inheritance inheritance() {
    return guard == null
        ? null
        : new Inheritance(
            lease,
            deadline,
            isOnShortLease(),
            syncObeyed,
            postgres == null ? Confinement.NONE : confinement);
  }

  /** Leaves a running server to a caretaker, and starts the next agent after this time. */
  void restartAgent(long downMs) {
    endAgent(downMs);
    Inheritance inheritance = inheritance();
    if (inheritance != null) {
      world.saw(Seen.CARETAKER_APPOINTED);
      world.trace(this, "caretaker starts with", inheritance);
      caretaker = new AgentProcess(this, new Caretaker(policy, instance(), inheritance));
      caretaker.post(new AgentInput.Tick());
    }
  }

  private void endCaretaker() {
    if (caretaker != null) {
      caretaker.end();
      caretaker = null;
    }
  }

  /** Ends the agent or its caretaker, and starts the next agent after this time. */
  void endAgent(long downMs) {
    endCaretaker();
    if (agent != null) {
      agent.end();
      agent = null;
    }
    world.schedule.after(downMs, this::start);
  }

  /** A random run decides without its dice, so that a seed's faults don't depend on this. */
  boolean leavesStrayFiles(Stint crashed) {
    return createsFiles || (!world.plan.faults().isEmpty() && crashed.end / Log.RECORD % 3 == 0);
  }

  void losePower(long downMs) {
    up = false;
    troubledUntil[Trouble.SUSPENDED.ordinal()] = 0;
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
    diskReplaced = true;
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
    Arrays.fill(dropsUntil, 0);
    if (clockRate != usualClockRate) {
      setClockRate(usualClockRate);
    }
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
    return world.plan.label() + name;
  }
}
