package org.rale.raled.members;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.raled.page.Numbers;
import org.rale.request.NodeInfo;
import org.rale.request.Response;

/**
 * What a node says of itself and of the others.
 *
 * @param fields those of its STATUS. A node of another version may lack some
 * @param members its LIST
 */
public record NodeReport(Map<String, String> fields, List<NodeInfo> members) {
  public NodeReport {
    fields = Map.copyOf(fields);
    members = List.copyOf(members);
  }

  /**
   * Returns null if there is no STATUS.
   *
   * @param list the answer to LIST. While a node starts, it refuses that
   */
  public static @Nullable NodeReport of(@Nullable Response status, @Nullable Response list) {
    if (!(status instanceof Response.StatusReport report)) {
      return null;
    }
    Map<String, String> fields = new HashMap<>();
    report.fields().forEach(field -> fields.put(field.name(), field.value()));
    return new NodeReport(fields, list instanceof Response.Nodes nodes ? nodes.nodes() : List.of());
  }

  /** Returns the field, empty if it is missing. */
  public String text(String name) {
    return fields.getOrDefault(name, "");
  }

  /** Returns the field, -1 if it is missing. */
  public long number(String name) {
    return Numbers.parse(fields.get(name));
  }

  /** Returns the node id of the leader that this node follows, -1 if it knows none. */
  public int leaderId() {
    return (int) number("leader_id");
  }

  /** Returns what this node knows of a member. */
  public Optional<NodeInfo> member(int id) {
    return members.stream().filter(member -> member.id() == id).findFirst();
  }
}
