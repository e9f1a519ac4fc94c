package org.rale.raled.startup;

import java.util.Locale;
import java.util.Optional;
import org.rale.RaleConfig.Founder;
import org.rale.raft.Member;
import org.rale.raft.Membership;

/**
 * Compares this node's entry in the membership with its configuration. Other nodes use the name and
 * ports that ADD gave, so a later change of the configuration does not reach them. The data
 * directory may also belong to another cluster, in which this id is another node.
 */
public final class MemberEntryCheck {
  private MemberEntryCheck() {}

  /**
   * Returns a warning if the two differ. Empty if they agree, or if this node is not a member.
   *
   * @param own this node by its configuration. The host is not compared, since ADD may have used
   *     another name for it.
   */
  public static Optional<String> warning(Founder own, Membership known) {
    return known
        .member(own.id())
        .filter(
            member ->
                !member.name().equals(own.name())
                    || member.ralePort() != own.ralePort()
                    || member.dstorePort() != own.dstorePort())
        .map(member -> describe(own, member));
  }

  private static String describe(Founder own, Member member) {
    return String.format(
        Locale.ROOT,
        "the cluster knows node %d as %s with ports %d and %d, but the configuration has %s with %d"
            + " and %d: check that the data directory is this node's. To change name or ports,"
            + " REMOVE the node and ADD it again",
        member.id(),
        member.name(),
        member.ralePort(),
        member.dstorePort(),
        own.name(),
        own.ralePort(),
        own.dstorePort());
  }
}
