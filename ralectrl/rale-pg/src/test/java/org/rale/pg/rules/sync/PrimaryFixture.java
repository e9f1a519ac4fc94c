package org.rale.pg.rules.sync;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.Quorum;
import org.rale.pg.rules.ReplicationFixture;
import org.rale.pg.rules.model.AgentInput;
import org.rale.pg.rules.model.Command;
import org.rale.pg.rules.model.Data;
import org.rale.pg.rules.model.Server;

/** The primary "a", which holds the lock. At first it has no standby, and its commits wait. */
final class PrimaryFixture extends ReplicationFixture {
  /** The port of each standby's WAL receiver. */
  static final long PORT = 4000;

  final StandbyProgress progress = new StandbyProgress(out, disk, witnesses);

  /** The setting synchronous_standby_names, in the server and in its file. */
  String names = Command.NOBODY;

  String namesInFile = Command.NOBODY;

  /** The names whose senders have yet to read the setting. */
  Set<String> disobedient = Set.of();

  Set<Address> granting = Set.of();
  boolean waitsForDisk;
  int crashes;

  /** What the agent sees in place of the primary, if it has no session. */
  @Nullable Server instead;

  private final List<Receiver> connected = new ArrayList<>();
  private long lastPid;

  /** A WAL receiver that is connected to the primary. */
  static final class Receiver {
    final String name;
    final Server.Client client;
    long flushed;
    boolean streaming = true;

    Receiver(String name, Server.Client client, long flushed) {
      this.name = name;
      this.client = client;
      this.flushed = flushed;
    }
  }

  PrimaryFixture() {
    role = Data.Role.PRIMARY;
    put("system=7", "primary=a i 0", "sync=a -", "position=3 400");
    report("a", "state=primary disk=ok");
  }

  static Quorum quorum(@Nullable String names) {
    return Quorum.of(words(names));
  }

  /** Adds a standby that streams and has all WAL; see {@link #report} for the changes. */
  Receiver standby(String name, @Nullable String changes) {
    report(
        name, "state=replica streaming=1 tl=3 lsn=500 replay=500 fast=1 disk=ok receiver=" + PORT);
    report(name, changes);
    return connect(name, address(name).host(), PORT);
  }

  Receiver connect(String name, String host, long port) {
    Receiver receiver = new Receiver(name, new Server.Client(++lastPid, host, port), lsn);
    connected.add(receiver);
    return receiver;
  }

  void disconnect(Receiver receiver) {
    connected.remove(receiver);
  }

  void load(String setting) {
    names = setting;
    namesInFile = setting;
  }

  /**
   * Makes both the key sync and PostgreSQL name these standbys, with a term if failover is fast.
   */
  void promise(@Nullable String standbys) {
    put("sync=" + quorum(standbys).encode("a", fast ? seen().token() : 0));
    load(quorum(standbys).names());
  }

  /**
   * Makes PostgreSQL refuse the agent.
   *
   * @param awaited the lowest LSN for which a commit waits; 0 if none does
   */
  Server.Unavailable refuse(long awaited) {
    Server.Unavailable refusing =
        new Server.Unavailable(vitals(), Server.Cause.REFUSING, true, "", awaited);
    instead = refusing;
    return refusing;
  }

  /** Completes a probe of the disk, which fails unless the error is empty. */
  void probeDisk(String error) {
    disk.step(seen());
    disk.probed(seen(), new AgentInput.DiskProbed(error, 1L << 30));
  }

  /** Lets the other machines say which server they reach, and which not. */
  void witness(String reached, String unreached) {
    witnesses.consult(seen());
    witnesses.answered(seen(), new AgentInput.Witnessed(Set.of(reached), Set.of(unreached), 1));
  }

  /** Lets the other machines fail to reach the primary, for long enough to blame it. */
  void closePort() {
    long end = now + stallTimeoutMs;
    witness("b", "a");
    now = end;
    witness("b", "a");
  }

  Server.Primary primary() {
    List<Server.Sender> senders =
        connected.stream()
            .sorted(Comparator.comparingLong(each -> -each.flushed))
            .map(this::sender)
            .toList();
    return new Server.Primary(
        vitals(), 3, names, namesInFile, senders, 0, false, waitsForDisk, Set.of(), granting);
  }

  private Server.Sender sender(Receiver receiver) {
    boolean named =
        receiver.name.equals(Command.STAND_IN)
            ? names.equals(Command.ALONE)
            : Quorum.parseNames(names).contains(receiver.name);
    boolean synchronous = named != disobedient.contains(receiver.name);
    return new Server.Sender(
        receiver.name,
        receiver.client,
        receiver.streaming,
        receiver.flushed,
        receiver.flushed,
        synchronous);
  }

  private Server.Vitals vitals() {
    return new Server.Vitals(0, 0, 0, crashes, 0, null, 0);
  }

  @Override
  protected Server server() {
    return instead != null ? instead : primary();
  }
}
