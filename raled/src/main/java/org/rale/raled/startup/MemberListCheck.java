package org.rale.raled.startup;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.rale.RaleConfig.Founder;
import org.rale.raft.Member;
import org.rale.raft.Membership;

/**
 * Compares the setting {@code cluster_members} with the members in {@code cluster.db}. Once a
 * cluster is founded, the setting has no effect, and an operator who edits it to change the cluster
 * must be told so.
 */
public final class MemberListCheck {
  private MemberListCheck() {}

  /**
   * Returns a warning with all differences. Empty if there are none, or if there is nothing to
   * compare.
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
                + ". Correct the list; ADD and REMOVE change the members");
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
