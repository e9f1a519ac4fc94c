package org.rale.ralectrl.doctor;

import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rale.client.config.ConfigFile;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.diagnosis.Cluster;
import org.rale.diagnosis.ExaminedNode;
import org.rale.protocol.JsonLine;
import org.rale.settings.IpNetwork;

/**
 * Whether a restart with this release would refuse a client that release 0.8 serves. A Patroni or
 * an agent that loses its store stops its primary.
 *
 * <p>BESIDE-0.8: later nodes refuse such clients already. This goes with DOCTOR's {@code
 * --upgrade}.
 *
 * @param exitCode {@link ExitCode#UNAVAILABLE} if the only obstacles are silent members
 * @param obstacles what speaks against the restart, without full stops
 * @param refused the hosts that the setting must name
 */
public record UpgradeCheck(int exitCode, List<String> obstacles, List<String> refused) {
  private static final String KEY = "trusted_networks";

  /** How many hosts release 0.8 remembers. */
  private static final int FULL_LIST = 8;

  private static final Pattern FOUNDER_HOST =
      Pattern.compile(":(\\[[^\\]]+]|[^:,\\[\\]]+):[0-9]+:[0-9]+\\s*(,|$)");

  static final UpgradeCheck PASSED = new UpgradeCheck(ExitCode.DONE, List.of(), List.of());

  /** A variable does not count, since this program's environment is not the service's. */
  static boolean isNeeded(ConfigFile file, ExaminedNode own) {
    return !own.is("require_auth")
        && file.lines().stream().noneMatch(line -> line.key().equalsIgnoreCase(KEY));
  }

  /**
   * @param ownId the node that is to be restarted, whose configuration the file is
   */
  static UpgradeCheck of(ConfigFile file, int ownId, Cluster cluster) throws Failure {
    Set<InetAddress> members = memberAddresses(file, cluster);
    List<String> obstacles = new ArrayList<>();
    Set<String> refused = new TreeSet<>();
    for (ExaminedNode node : cluster.nodes()) {
      List<InetAddress> served = served(node);
      // The line is for all nodes, and those elsewhere do not know this machine's other addresses.
      boolean runsHere =
          node.id() == ownId
              || addresses(node.member().host()).anyMatch(UpgradeCheck::isOfThisMachine);
      List<String> strangers =
          served.stream()
              .filter(host -> !host.isLoopbackAddress() && !members.contains(host))
              .filter(host -> !(runsHere && isOfThisMachine(host)))
              .map(InetAddress::getHostAddress)
              .toList();
      refused.addAll(strangers);
      if (!strangers.isEmpty()) {
        obstacles.add(
            "%s has served %s, which would be refused"
                .formatted(node.name(), String.join(", ", strangers)));
      }
      if (served.size() >= FULL_LIST) {
        obstacles.add(node.name() + " has a full list of hosts, and may have served others");
      }
    }
    int exitCode = obstacles.isEmpty() ? ExitCode.UNAVAILABLE : ExitCode.FAILED;
    for (ExaminedNode node : cluster.nodes()) {
      if (!node.answers()) {
        obstacles.add(node.name() + " did not say whom it serves: " + node.failure());
      }
    }
    return obstacles.isEmpty()
        ? PASSED
        : new UpgradeCheck(exitCode, List.copyOf(obstacles), List.copyOf(refused));
  }

  /** The field has the form {@code 10.0.0.5 (3 s ago); 10.0.0.6 (70 s ago)}. */
  private static List<InetAddress> served(ExaminedNode node) {
    return Stream.of(node.text("hosts_without_login").split("[; ]"))
        .flatMap(word -> IpNetwork.parseAddress(word).stream())
        .toList();
  }

  private static Set<InetAddress> memberAddresses(ConfigFile file, Cluster cluster) throws Failure {
    String founders = file.setting("cluster_members");
    return Stream.concat(
            cluster.nodes().stream().map(node -> node.member().host()),
            FOUNDER_HOST.matcher(founders == null ? "" : founders).results().map(m -> m.group(1)))
        .flatMap(UpgradeCheck::addresses)
        .collect(Collectors.toSet());
  }

  private static Stream<InetAddress> addresses(String host) {
    try {
      return Stream.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException e) {
      // The printed line then names that member's address too, which does no harm.
      return Stream.empty();
    }
  }

  private static boolean isOfThisMachine(InetAddress host) {
    try {
      return host.isLoopbackAddress() || NetworkInterface.getByInetAddress(host) != null;
    } catch (SocketException e) {
      return false;
    }
  }

  private String line() {
    return (KEY + " = " + String.join(", ", refused)).strip();
  }

  public String text() {
    if (obstacles.isEmpty()) {
      return "Nothing is known that would lock a client out when this node is restarted.";
    }
    return """
    The new release serves a client without a login only from trusted addresses.
    %s
    Add this line to raled.conf on every node:

    %s

    Each node shows at most %d hosts, and only for one hour, so add your other clients too.
    Any such line, even with an empty value, lets the upgrade go on.
    Release 0.8 rejects the key. Add it after the new package is unpacked, and do not reload.
    Any restart of raled, even by a reboot, now starts the new release.\
    """
        .formatted(
            obstacles.stream()
                .map(obstacle -> "- " + Output.printable(obstacle) + ".")
                .collect(Collectors.joining("\n")),
            line(),
            FULL_LIST);
  }

  public String json() {
    if (obstacles.isEmpty()) {
      return JsonLine.object().field("status", CheckResult.Level.OK.word()).end();
    }
    JsonLine json = JsonLine.object().field("status", CheckResult.Level.PROBLEM.word());
    json.field("line", line()).name("obstacles").open('[');
    obstacles.forEach(json::string);
    return json.close(']').end();
  }
}
