package org.rale.pg.sim;

import org.rale.agentkeys.Pairing;
import org.rale.pg.rules.model.Server;

/** A WAL sender and its receiver. If the network is cut, neither notices the other's end. */
final class Link {

  final Postgres source;
  final Machine standby;
  final Server.Client client;

  /** The application_name. */
  final String name;

  /** By the clock of the source, with which its agent measures. */
  final long openedAt;

  /** What the sender knows of the standby. */
  long flushed;

  long replayed;

  private long heardAt;
  private long messageAt;
  private boolean closed;

  Link(Postgres source, Machine standby) {
    this.source = source;
    this.standby = standby;
    name = isRemote() ? Pairing.receiverName(standby.name) : standby.name;
    client = source.machine.world.newClient(standby.connectsFrom);
    heardAt = standby.world.now();
    messageAt = heardAt;
    openedAt = source.machine.clock();
  }

  /** Returns the port that the standby's agent finds. */
  long localPort() {
    return standby.world.plan.translatesPorts() ? client.port() + 1_000_000 : client.port();
  }

  boolean isRemote() {
    return source.machine.world != standby.world;
  }

  boolean isClosed() {
    return closed;
  }

  void close() {
    closed = true;
  }

  long silentMs() {
    return standby.world.now() - heardAt;
  }

  /** Returns the time since the last message. An idle sender sends only rare keepalives. */
  long idleMs() {
    return standby.world.now() - messageAt;
  }

  boolean hasEndedAtSource() {
    return !standby.has(Trouble.SENDER_HANGS) && hasEnded(source.machine, standby);
  }

  boolean hasEndedAtStandby() {
    return !standby.has(Trouble.RECEIVER_HANGS) && hasEnded(standby, source.machine);
  }

  private boolean hasEnded(Machine here, Machine there) {
    // The agent sets wal_sender_timeout and wal_receiver_timeout to ttl.
    boolean timedOut = silentMs() >= here.world.plan.ttlMs();
    closed |= timedOut;
    return timedOut || (closed && here.reaches(there));
  }

  /** Reports the standby's positions, and then sends it more WAL. */
  void transfer(long replayedNow) {
    if (closed
        || source.isStalled()
        || standby.has(Trouble.SENDER_HANGS)
        || standby.has(Trouble.RECEIVER_HANGS)
        || !source.machine.sendsTo(standby)) {
      return;
    }
    Disk disk = standby.disk;
    Log offered = source.disk.log;
    long now = standby.world.now();
    long received = disk.log.end();
    if (standby.sendsTo(source.machine)) {
      heardAt = now;
      flushed = received;
      replayed = replayedNow;
    }
    if (offered.end() > received || idleMs() >= standby.world.plan.ttlMs() / 2) {
      messageAt = now;
    }
    if (received < source.disk.oldest || !offered.contains(disk.log.complete())) {
      close();
    } else if (offered.end() > received && standby.syncs()) {
      // A message that does not reach the end of the WAL ends on a page boundary.
      boolean slow =
          standby.has(Trouble.SLOW_LINK) || (isRemote() && standby.world.sites.network.isSlow());
      long limit = received + (slow ? 1 : 64) * Log.PAGE;
      if (!slow || standby.world.dice.chance(0.2)) {
        disk.log = offered.cut(limit - limit % Log.PAGE);
        disk.highestTimeline = Math.max(disk.highestTimeline, offered.timeline());
      }
    }
  }
}
