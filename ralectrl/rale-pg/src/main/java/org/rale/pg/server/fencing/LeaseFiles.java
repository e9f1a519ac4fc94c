package org.rale.pg.server.fencing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.NearMisses;
import org.rale.agentkeys.Text;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.rules.model.Action;

/** The files that the agent shares with scripts/postgresql/guard-lease, which documents them. */
public final class LeaseFiles {
  /** The application_name of the guard's connections. No node can have this name. */
  public static final String CALLER = "rale-pg lease";

  private static final String PARAMETERS =
      "replication=true dbname=replication application_name='%s' connect_timeout=2 tcp_user_timeout=1500"
          .formatted(CALLER);

  private static final String OFF = "off";
  private static final int WIDTH = 256;

  private final Host host;
  private final Path file;

  /** The lease without its time, as last written; null if an earlier agent wrote it. */
  private @Nullable String terms;

  private long until;
  private volatile boolean current = true;
  private volatile List<Address> grantors = List.of();

  LeaseFiles(Host host) {
    this.host = host;
    this.file = host.state("short_lease");
  }

  /** Returns whether the file puts the guard on a short lease. */
  boolean isOn() {
    return Text.number(Disk.read(file).split(" ", 2)[0]) >= 0;
  }

  /** Returns whether the file has the last lease that was to be written, apart from its time. */
  boolean isCurrent() {
    return current;
  }

  boolean isFrozen() {
    return Disk.read(host.state("frozen")).startsWith("1");
  }

  NearMisses freezes() {
    String[] words = Disk.read(host.state("thawed")).strip().split(" +");
    return words.length == 2
        ? new NearMisses(Text.number(words[0]), 0, Text.number(words[1]))
        : NearMisses.NONE;
  }

  void clearFrozen() throws IOException {
    Disk.overwrite(host.state("frozen"), "0\n");
  }

  /** Removes what an earlier guard has left. */
  void reset() throws IOException {
    write(Action.ShortLease.NONE);
    clearFrozen();
    for (Path entry : Disk.list(host.settings().stateDirectory())) {
      if (Disk.name(entry).startsWith("grant.")) {
        Files.deleteIfExists(entry);
      }
    }
  }

  /** Writes the lease in place, and returns whether the guard must learn of it at once. */
  boolean write(Action.ShortLease lease) throws IOException {
    boolean off = lease.equals(Action.ShortLease.NONE);
    String next = off ? OFF : termsOf(lease);
    boolean changed = !next.equals(terms) || lease.until() < until;
    String line = off ? OFF : lease.until() + " " + next;
    try {
      Disk.overwrite(file, line + " ".repeat(WIDTH - 1 - line.length() % WIDTH) + "\n");
    } catch (IOException e) {
      current = !changed;
      throw e;
    }
    terms = next;
    until = lease.until();
    current = true;
    grantors = lease.grantors();
    return changed;
  }

  private String termsOf(Action.ShortLease lease) {
    StringBuilder list = new StringBuilder();
    for (Address address : lease.grantors()) {
      list.append(list.isEmpty() ? "" : ",").append(address);
    }
    return String.join(
        " ",
        Long.toString(lease.term()),
        Integer.toString(lease.required()),
        list.isEmpty() ? "-" : list,
        host.settings().replicationLogin(PARAMETERS));
  }

  /** Returns the standbys that the guard was last told to call. */
  List<Address> grantors() {
    return grantors;
  }
}
