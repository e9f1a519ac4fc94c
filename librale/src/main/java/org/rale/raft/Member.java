package org.rale.raft;

/**
 * A member of the cluster.
 *
 * @param id 1 to 10,000
 * @param host an IPv4 or IPv6 address without brackets, or a host name
 * @param incarnation the random number that the node drew when it created its cluster.db. Another
 *     number under the same id means another disk, which may lack a vote that the first one gave
 *     (S-06)
 * @param voter false for a learner, which gets the log but does not vote
 */
public record Member(
    int id,
    String name,
    String host,
    int ralePort,
    int dstorePort,
    long incarnation,
    boolean voter) {

  public Member asVoter() {
    return new Member(id, name, host, ralePort, dstorePort, incarnation, true);
  }

  public Location location() {
    return new Location(host, ralePort, dstorePort);
  }

  /** Returns this member at another address. */
  public Member at(Location to) {
    return new Member(id, name, to.host(), to.ralePort(), to.dstorePort(), incarnation, voter);
  }

  /** Whether both members have the same host, in any spelling, and the same ports. */
  public boolean sameAddress(Member other) {
    return Hosts.same(host, other.host)
        && ralePort == other.ralePort
        && dstorePort == other.dstorePort;
  }
}
