package org.rale.diagnosis;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.rale.request.NodeInfo;

/**
 * A member of the cluster, and what it says.
 *
 * @param status the fields of its STATUS; empty if it gave none
 * @param members its LIST; empty if it gave none
 * @param failure why it gave no STATUS; empty if it did, or if its answer was not awaited
 * @param clockAheadMs how far its clock is at least ahead of this machine's, or behind if negative;
 *     0 if unknown
 * @param otherCluster the id of the cluster in which it runs instead of this one; empty if none
 */
public record ExaminedNode(
    NodeInfo member,
    Map<String, String> status,
    List<NodeInfo> members,
    String failure,
    long clockAheadMs,
    String otherCluster) {
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}(\\.[0-9]{1,9})?");

  public ExaminedNode {
    status = Map.copyOf(status);
    members = List.copyOf(members);
  }

  public ExaminedNode(
      NodeInfo member,
      Map<String, String> status,
      List<NodeInfo> members,
      String failure,
      long clockAheadMs) {
    this(member, status, members, failure, clockAheadMs, "");
  }

  public static String names(List<ExaminedNode> nodes) {
    return nodes.stream().map(ExaminedNode::name).collect(Collectors.joining(", "));
  }

  public int id() {
    return member.id();
  }

  public String name() {
    return member.name();
  }

  public boolean answers() {
    return !status.isEmpty();
  }

  /** Whether the node has read its data and belongs to a cluster, so that its figures count. */
  public boolean serves() {
    return answers()
        && !Set.of("starting", "no_cluster", "removed", "contested", "superseded")
            .contains(text("state"));
  }

  /** Whether the node is configured with an address that the cluster has yet to record. */
  public boolean isMoving() {
    return !text("address_warning").isEmpty()
        && !(text("node_ip").equals(member.host())
            && number("rale_port") == member.ralePort()
            && number("dstore_port") == member.dstorePort());
  }

  /** Describes its programs. */
  public String build() {
    String commit = text("commit").isEmpty() ? "" : " commit " + text("commit");
    return "RALE %s%s on Java %s".formatted(text("version"), commit, text("java_version"));
  }

  /** Returns a field of STATUS; empty if it is missing. */
  public String text(String field) {
    return status.getOrDefault(field, "");
  }

  public boolean is(String field) {
    return text(field).equals("true");
  }

  /** Returns a field of STATUS; -1 if it is missing or no number. */
  public double decimal(String field) {
    return NUMBER.matcher(text(field)).matches() ? Double.parseDouble(text(field)) : -1;
  }

  public long number(String field) {
    return (long) decimal(field);
  }

  /** Returns this node's entry for a member. */
  public Optional<NodeInfo> sees(int id) {
    return members.stream().filter(each -> each.id() == id).findFirst();
  }
}
