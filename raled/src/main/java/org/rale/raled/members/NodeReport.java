package org.rale.raled.members;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.request.NodeInfo;
import org.rale.request.Response;

/**
 * A node's replies to STATUS and LIST.
 *
 * @param fields the fields of STATUS. A node of another release may lack some
 */
public record NodeReport(Map<String, String> fields, List<NodeInfo> members) {
  private static final Pattern DIGITS = Pattern.compile("[0-9]{1,18}");

  public NodeReport {
    fields = Map.copyOf(fields);
    members = List.copyOf(members);
  }

  /** Empty if STATUS was refused. LIST may be refused, as it is while the node starts. */
  public static Optional<NodeReport> of(@Nullable Response status, @Nullable Response list) {
    if (!(status instanceof Response.StatusReport report)) {
      return Optional.empty();
    }
    Map<String, String> fields = new HashMap<>();
    report.fields().forEach(field -> fields.put(field.name(), field.value()));
    return Optional.of(
        new NodeReport(fields, list instanceof Response.Nodes nodes ? nodes.nodes() : List.of()));
  }

  /** Returns the field, or "" if it is missing. */
  public String text(String name) {
    return fields.getOrDefault(name, "");
  }

  /** Returns the field, or -1 if it is missing or is not a natural number. */
  public long number(String name) {
    return DIGITS.matcher(text(name)).matches() ? Long.parseLong(text(name)) : -1;
  }

  /** Returns the id of the leader that the node follows, or -1 if it knows none. */
  public int leaderId() {
    return (int) number("leader_id");
  }

  /** Returns the node's entry for a member. */
  public Optional<NodeInfo> member(int id) {
    return members.stream().filter(member -> member.id() == id).findFirst();
  }

  /**
   * Returns the address of the node's {@code http_port}, if it has one.
   *
   * @param host the member's host, which applies unless the node has an {@code http_ip}
   */
  public Optional<MemberAddress> httpAddress(String host) {
    long port = number("http_port");
    return port < 1 || port > MemberAddress.MAX_PORT
        ? Optional.empty()
        : Optional.of(new MemberAddress(fields.getOrDefault("http_ip", host), (int) port));
  }
}
