package org.rale.raft;

/**
 * Where a node can be reached.
 *
 * @param host an IPv4 or IPv6 address without brackets, or a host name
 * @param ralePort the UDP port, 0 to 65,535
 * @param dstorePort the TCP port, 0 to 65,535
 */
public record Location(String host, int ralePort, int dstorePort) {
  /** Whether only the same machine can reach this location. A host name is not resolved. */
  public boolean isLoopback() {
    return host.matches("(?i)127(\\.[0-9]+){3}|localhost") || Hosts.same(host, "::1");
  }

  /** Checks whether two nodes at these locations would need the same port of one host. */
  public boolean clashesWith(Location other) {
    return Hosts.same(host, other.host)
        && (ralePort == other.ralePort || dstorePort == other.dstorePort);
  }

  /** Returns the same ports on another host. */
  public Location on(String otherHost) {
    return new Location(otherHost, ralePort, dstorePort);
  }

  @Override
  public String toString() {
    return host + " ports " + ralePort + " and " + dstorePort;
  }
}
