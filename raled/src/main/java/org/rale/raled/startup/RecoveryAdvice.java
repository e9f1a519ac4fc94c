package org.rale.raled.startup;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.io.Hint;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.security.SecuritySettings;
import org.rale.raled.startup.rejoin.WorkingCluster;

/** Gives the advice of a restore or a forced cluster that depends on the other members. */
record RecoveryAdvice(NodeConfig config) {
  /** Returns the hint to print in place of {@code --replace}, if the listed nodes still work. */
  Optional<Hint> ifFoundersWork() {
    return ifWorking(
        config.founders().stream()
            .filter(founder -> founder.id() != config.nodeId())
            .map(founder -> new MemberAddress(founder.host(), founder.dstorePort()))
            .toList(),
        0);
  }

  /**
   * Returns the hint to print in place of {@code --replace} or {@code --confirm}, if the cluster
   * still works without this node.
   */
  Optional<Hint> ifWorking(Membership former, long clusterId) {
    return ifWorking(WorkingCluster.others(former, config.nodeId()), clusterId);
  }

  private Optional<Hint> ifWorking(List<MemberAddress> others, long clusterId) {
    return WorkingCluster.find(config.security(), others, config.nodeId(), clusterId)
        .map(member ->
            Hint.sentence(
                "The cluster still works, and a second one must not run beside it. To give"
                    + " it up, stop all of its nodes first. To bring only this node back, start"
                    + " it with: raled --rejoin --server "
                    + member));
  }

  /**
   * Says how the former members get into the new cluster, which no longer knows their addresses.
   * Those addresses are not trusted automatically, because other machines may have them by now.
   */
  List<String> returnOf(Membership former) {
    List<String> lines = new ArrayList<>();
    SecuritySettings security = config.security();
    if (security.secrets().isEmpty() && security.requireAuth()) {
      lines.add(
          "require_auth is on, and other nodes can't prove themselves without a secret: if there"
              + " are any, first give every node the same shared_secret, and reload raled"
              + " here if it runs");
    } else if (security.secrets().isEmpty()) {
      List<String> strangers = untrusted(former);
      if (!strangers.isEmpty()) {
        Stream<String> present = config.trustedNetworks().stream().map(Object::toString);
        lines.add(
            "the other nodes' addresses are no longer trusted. If they are still theirs, put this"
                + " line into raled.conf here, and reload raled if it runs:");
        lines.add(
            "  trusted_networks = "
                + String.join(", ", Stream.concat(present, strangers.stream()).toList()));
      }
    }
    lines.add(
        "when it runs, each other node returns with: raled --rejoin --replace --exit-when-done"
            + " --server "
            + new MemberAddress(config.nodeIp(), config.dstorePort()));
    return lines;
  }

  private List<String> untrusted(Membership former) {
    List<InetAddress> configured = config.hosts().stream().flatMap(RecoveryAdvice::lookUp).toList();
    return former.members().stream()
        .filter(member -> member.id() != config.nodeId())
        .map(Member::host)
        .flatMap(RecoveryAdvice::lookUp)
        .filter(host -> !host.isLoopbackAddress() && !configured.contains(host))
        .filter(host -> config.trustedNetworks().stream().noneMatch(net -> net.contains(host)))
        .map(NetUtil::toAddressString)
        .distinct()
        .toList();
  }

  /** Skips a name that does not resolve. The refusal of that node's rejoin names its address. */
  private static Stream<InetAddress> lookUp(String host) {
    try {
      return Stream.of(InetAddress.getAllByName(host));
    } catch (UnknownHostException _) {
      return Stream.empty();
    }
  }
}
