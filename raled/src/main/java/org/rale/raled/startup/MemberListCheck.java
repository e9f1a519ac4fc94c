package org.rale.raled.startup;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.rale.RaleConfig.Founder;
import org.rale.raft.Member;
import org.rale.raft.Membership;

/** Compares the configuration with the members in {@code cluster.db}. */
public final class MemberListCheck {
  private MemberListCheck() {}

  /**
   * Returns a warning with all differences from {@code cluster_members}. Once a cluster is founded,
   * the setting only suggests addresses, and an operator who edits it to change the cluster must be
   * told so.
   *
   * @param listed the members in the setting; empty if it is not set
   * @param known the members in {@code cluster.db}; none if the node is in no cluster
   */
  public static Optional<String> warning(List<Founder> listed, Membership known) {
    if (listed.isEmpty() || known.size() == 0) {
      return Optional.empty();
    }
    List<String> differences = differences(listed, known);
    return differences.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "cluster_members differs from cluster.db, which takes precedence: "
                + String.join("; ", differences)
                + ". Correct the list, unless those nodes are moving; ADD and REMOVE change the"
                + " members");
  }

  /**
   * Returns a warning if this node's entry differs from its configuration. Other nodes use the name
   * that ADD gave, so a later change of the configuration does not reach them. The data directory
   * may also belong to another cluster, in which this id is another node.
   *
   * @param own this node by its configuration. The host is not compared, since ADD may have used
   *     another name for it.
   */
  public static Optional<String> warningOfOwnEntry(Founder own, Membership known) {
    return known
        .member(own.id())
        .filter(member ->
            !member.name().equals(own.name())
                || member.ralePort() != own.ralePort()
                || member.dstorePort() != own.dstorePort())
        .map(member -> difference(own, member) + renaming(own, member));
  }

  private static String renaming(Founder own, Member member) {
    return member.name().equals(own.name())
        ? ""
        : "; a member's name can't be changed, so set node_name = " + member.name();
  }

  private static String difference(Founder own, Member member) {
    return String.format(
        Locale.ROOT,
        "the cluster knows node %d as %s with ports %d and %d, but the configuration has %s with %d"
            + " and %d: check that the data directory is this node's. New ports are recorded by"
            + " themselves",
        member.id(),
        member.name(),
        member.ralePort(),
        member.dstorePort(),
        own.name(),
        own.ralePort(),
        own.dstorePort());
  }

  private static List<String> differences(List<Founder> listed, Membership known) {
    List<String> differences = new ArrayList<>();
    for (Founder founder : listed) {
      Optional<Member> member = known.member(founder.id());
      String wanted = describe(founder);
      if (member.isEmpty()) {
        differences.add("node " + founder.id() + " is listed but is not a member");
      } else if (!describe(member.get()).equals(wanted)) {
        differences.add(
            "node " + founder.id() + " is " + describe(member.get()) + ", but listed as " + wanted);
      }
    }
    for (Member member : known.members()) {
      if (listed.stream().noneMatch(founder -> founder.id() == member.id())) {
        differences.add("node " + member.id() + " is a member but is not listed");
      }
    }
    return differences;
  }

  private static String describe(Founder node) {
    return describe(node.name(), node.host(), node.ralePort(), node.dstorePort());
  }

  private static String describe(Member node) {
    return describe(node.name(), node.host(), node.ralePort(), node.dstorePort());
  }

  private static String describe(String name, String host, int ralePort, int dstorePort) {
    return String.format(Locale.ROOT, "%s at %s ports %d and %d", name, host, ralePort, dstorePort);
  }
}
