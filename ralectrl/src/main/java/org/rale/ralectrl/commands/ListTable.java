package org.rale.ralectrl.commands;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.rale.client.output.BoxTable;
import org.rale.request.NodeInfo;
import org.rale.request.PathInfo;
import org.rale.request.Response.Field;

/**
 * Formats the reply to LIST as a table: for awk with the field names of the protocol, or for people
 * with titles.
 */
final class ListTable {
  private static final List<String> MEMBERS =
      List.of("id", "name", "ip", "rale_port", "dstore_port", "role", "state");

  private static final List<String> MEASURED =
      List.of("path", "rtt_ms", "jitter_ms", "loss", "lag", "last_contact_ms");

  /**
   * The titles for {@link #MEASURED}. The one for last_contact_ms is shorter, so that the table
   * fits into 120 columns.
   */
  private static final List<String> MEASURED_TITLES =
      List.of("path", "rtt_ms", "jitter_ms", "loss", "lag", "seen_ms");

  private static final List<String> TITLES =
      List.of(
          "Node ID",
          "Name",
          "IP Address",
          "RALE Port",
          "DStore Port",
          "Role",
          "State",
          "Path",
          "RTT ms",
          "Loss",
          "Lag",
          "Seen");

  /** Stands for an unknown value. */
  private static final String UNKNOWN = "-";

  private ListTable() {}

  static String plain(List<NodeInfo> nodes) {
    List<String> header = new ArrayList<>(MEMBERS);
    header.addAll(MEASURED_TITLES);
    return BoxTable.plain(header, nodes.stream().map(ListTable::plainRow).toList());
  }

  static String boxed(List<NodeInfo> nodes) {
    return BoxTable.boxed(TITLES, nodes.stream().map(ListTable::boxedRow).toList())
        + "\nTotal nodes: "
        + nodes.size();
  }

  private static List<String> plainRow(NodeInfo node) {
    List<String> row = member(node);
    List<Field> measured = node.measured();
    for (String name : MEASURED) {
      row.add(
          measured.stream()
              .filter(field -> field.name().equals(name))
              .map(Field::value)
              .findFirst()
              .orElse(UNKNOWN));
    }
    return row;
  }

  private static List<String> boxedRow(NodeInfo node) {
    List<String> row = member(node);
    PathInfo path = node.path();
    row.add(path.use() == PathInfo.Use.UNKNOWN ? UNKNOWN : path.use().word());
    row.add(
        path.rttMicros() == PathInfo.UNKNOWN
            ? UNKNOWN
            : String.format(Locale.ROOT, "%.2f", path.rttMicros() / 1000.0));
    row.add(
        path.lossPermille() == PathInfo.UNKNOWN
            ? UNKNOWN
            : String.format(Locale.ROOT, "%.1f%%", path.lossPermille() / 10.0));
    row.add(node.lag() == NodeInfo.UNKNOWN ? UNKNOWN : Long.toString(node.lag()));
    row.add(path.lastContactMs() == PathInfo.UNKNOWN ? UNKNOWN : time(path.lastContactMs()));
    return row;
  }

  private static List<String> member(NodeInfo node) {
    return new ArrayList<>(
        List.of(
            Integer.toString(node.id()),
            node.name(),
            node.host(),
            Integer.toString(node.ralePort()),
            Integer.toString(node.dstorePort()),
            node.role(),
            node.online() ? "online" : "offline"));
  }

  /** Formats a time in about four characters. */
  private static String time(long ms) {
    if (ms < 1_000) {
      return ms + "ms";
    } else if (ms < 60_000) {
      return String.format(Locale.ROOT, "%.1fs", ms / 1_000.0);
    } else if (ms < 3_600_000) {
      return ms / 60_000 + "min";
    }
    return ms / 3_600_000 + "h";
  }
}
