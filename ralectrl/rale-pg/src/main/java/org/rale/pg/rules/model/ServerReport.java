package org.rale.pg.rules.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.agentkeys.Address;
import org.rale.agentkeys.AgentReport;
import org.rale.agentkeys.OtherSite;
import org.rale.agentkeys.Pairing;
import org.rale.agentkeys.Position;
import org.rale.agentkeys.SiteState;
import org.rale.agentkeys.Text;

/**
 * What an agent tells the other site about its server. It lies in a file that the running
 * PostgreSQL serves, so an answer needs neither this site's store nor a port of its own.
 *
 * @param pairing see {@link Pairing#id}
 * @param first see {@link Pairing#first}
 * @param site the state in the server's {@link SiteMark}, as it is {@link SiteState#shown}
 * @param servers all servers of this site
 * @param wal on a primary and on a streaming standby, its end may be some seconds old
 * @param settled whether this is a standby whose {@code wal} includes every commit of its own site
 *     that it has or can get
 * @param ready whether the store answers, and this server could be promoted
 * @param token the fencing token of a primary; otherwise 0
 * @param abandoned the highest timeline that a primary may have left without all acknowledged
 *     commits; otherwise 0
 * @param restoredOn the timeline in this server's history that began with the last restore; 0 if
 *     there is none
 * @param slots the physical slots that it keeps for other servers
 * @param drill whether it runs for a drill, or still has the data of one (P-24). It is then neither
 *     {@code settled} nor {@code streaming}, and has no {@code token}
 * @param replaces see {@link org.rale.agentkeys.Site#replaces}
 */
public record ServerReport(
    String pairing,
    boolean first,
    SiteState site,
    Map<String, Address> servers,
    String node,
    AgentReport.State state,
    String system,
    Wal wal,
    boolean settled,
    boolean streaming,
    boolean ready,
    long token,
    long abandoned,
    long restoredOn,
    List<String> slots,
    boolean drill,
    long replaces) {

  /** A history of 10,000 promotions fits. */
  public static final int MAX_CHARS = 256 << 10;

  /** An agent writes its report at least this often, so an old file shows that it has stopped. */
  public static final long INTERVAL_MS = 5000;

  private static final String VERSION = "1";

  /** Reverses {@link #encode}; empty if the text is malformed, or of another version. */
  public static Optional<ServerReport> parse(String text) {
    Map<String, String> fields = Text.fields(text.strip());
    List<Position> history = new ArrayList<>();
    for (String entry : fields.getOrDefault("wal", "").split(",")) {
      String[] parts = entry.split(":");
      if (parts.length != 2 || Text.number(parts[0]) < 0 || Text.number(parts[1]) < 0) {
        return Optional.empty();
      }
      history.add(new Position(Text.number(parts[0]), Text.number(parts[1])));
    }
    String node = fields.getOrDefault("node", "");
    String system = fields.getOrDefault("system", "");
    if (text.length() > MAX_CHARS
        || history.isEmpty()
        || !VERSION.equals(fields.get("version"))
        || !Text.isName(node)
        || !Text.isName(system)) {
      return Optional.empty();
    }
    Position end = history.removeLast();
    return Optional.of(
        new ServerReport(
            fields.getOrDefault("pairing", ""),
            "first".equals(fields.get("side")),
            SiteState.parse(fields),
            OtherSite.parseServers(fields.getOrDefault("servers", "")),
            node,
            AgentReport.State.of(fields.getOrDefault("state", "")),
            system,
            new Wal(end, List.copyOf(history)),
            "1".equals(fields.get("settled")),
            "1".equals(fields.get("streaming")),
            "1".equals(fields.get("ready")),
            number(fields, "token"),
            number(fields, "abandoned"),
            number(fields, "restored-on"),
            Stream.of(fields.getOrDefault("slots", "").split(","))
                .filter(slot -> Text.consistsOf(slot, "_"))
                .toList(),
            "1".equals(fields.get("drill")),
            number(fields, "replaces")));
  }

  private static long number(Map<String, String> fields, String name) {
    return Math.max(0, Text.number(fields.getOrDefault(name, "")));
  }

  /** Returns one line of ASCII. A later release may add fields without changing the version. */
  public String encode() {
    return String.join(
            " ",
            "version=" + VERSION,
            "pairing=" + pairing,
            "side=" + (first ? "first" : "second"),
            site.encode(),
            "servers=" + OtherSite.encodeServers(servers),
            "node=" + node,
            "state=" + state.word(),
            "system=" + system,
            "settled=" + (settled ? 1 : 0),
            "streaming=" + (streaming ? 1 : 0),
            "ready=" + (ready ? 1 : 0),
            "token=" + token,
            "abandoned=" + abandoned,
            "restored-on=" + restoredOn,
            "slots="
                + String.join(",", slots)
                + (drill ? " drill=1" : "")
                + (replaces == 0 ? "" : " replaces=" + replaces),
            Stream.concat(wal.forks().stream(), Stream.of(wal.end()))
                .map(each -> each.timeline() + ":" + each.lsn())
                .collect(Collectors.joining(",", "wal=", "")))
        + "\n";
  }

  /** Returns whether the report comes from the site that has the pairing in this form. */
  public boolean isOf(Pairing sender) {
    return pairing.equals(sender.id()) && first == sender.first();
  }

  /** Returns the report without a position that moves all the time. */
  public ServerReport withoutProgress() {
    if (state == AgentReport.State.REPLICA && !streaming) {
      return this;
    }
    return new ServerReport(
        pairing,
        first,
        site,
        servers,
        node,
        state,
        system,
        new Wal(new Position(wal.end().timeline(), 0), wal.forks()),
        settled,
        streaming,
        ready,
        token,
        abandoned,
        restoredOn,
        slots,
        drill,
        replaces);
  }
}
