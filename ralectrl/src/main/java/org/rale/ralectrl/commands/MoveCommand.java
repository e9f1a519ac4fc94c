package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.server.host.Disk;
import org.rale.ralectrl.client.ClusterClient;
import org.rale.ralectrl.client.ServerAddress;
import org.rale.ralectrl.client.ServerReply;
import org.rale.ralectrl.output.Failure;
import org.rale.ralectrl.setup.LocalNetwork;
import org.rale.ralectrl.setup.Machine;
import org.rale.ralectrl.setup.NodeFile;
import org.rale.ralectrl.setup.NodeSecurity;
import org.rale.ralectrl.syntax.ParsedArguments;
import org.rale.ralectrl.syntax.Syntax;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/** A member's address can't change, so the node leaves the cluster and rejoins it under its ID. */
final class MoveCommand implements Subcommand {
  private static final Duration SILENCE = Duration.ofSeconds(15);

  @Override
  public Syntax syntax() {
    return new Syntax(
        "MOVE",
        "tell the cluster that this machine has a new address",
        List.of("ralectrl [GLOBAL OPTIONS] MOVE [--address ADDRESS]"),
        List.of(
            "Run it on a machine that INIT or JOIN has set up, once that has its new address and a"
                + " majority of the other members is running. It updates the member, its"
                + " certificates and each rale-pg, and restarts them. PostgreSQL keeps its data. It"
                + " can be repeated within an hour of an interruption; after that, the cluster"
                + " rotates its keys, and the machine must JOIN anew."),
        null,
        List.of(SetupOptions.ADDRESS));
  }

  @Override
  public void run(ParsedArguments arguments, CommandContext context) throws Failure {
    NodeSetup.run("MOVE", arguments, context, MoveCommand::move);
  }

  private static void move(NodeSetup setup) throws Failure, IOException {
    Machine machine = setup.machine();
    if (!setup.isConfigured() || Files.notExists(machine.tls("ca.key"))) {
      throw NodeSetup.refusal(
          setup.isConfigured()
              ? "the authority's key is not on this node"
              : "this machine is not a node",
          setup.isConfigured()
              ? "Put it back at " + machine.tls("ca.key") + "."
              : "Use ralectrl JOIN.");
    }
    NodeFile before = setup.configured();
    String address =
        setup.options().address(LocalNetwork.addresses(), /* canAsk= */ false, setup.context());
    if (!LocalNetwork.isFree(address, 0)) {
      throw NodeSetup.refusal(
          address + " is not an address of this machine",
          "Configure it first, or correct --address.");
    }
    NodeFile node =
        new NodeFile(
            before.id(),
            before.name(),
            address,
            before.ralePort(),
            before.dstorePort(),
            before.httpPort(),
            before.data());
    Optional<List<ServerAddress>> recorded = RecordedMembers.others(setup.dataFile());
    if (recorded.isEmpty() && setup.hasData()) {
      throw NodeSetup.refusal(
          "could not read the members from " + setup.dataFile(),
          "Check it with ralectrl DB check. If it is large, set RALE_JAVA_OPTS=-Xmx to ten times"
              + " its size.");
    }
    List<ServerAddress> others = recorded.orElse(List.of());
    if (others.isEmpty() && !address.equals(before.address())) {
      throw NodeSetup.refusal(
          "this node knows no other member", "Change node_ip, and see raled --force-new-cluster.");
    }
    boolean moves = !setup.hasData() || (!others.isEmpty() && !leave(setup, node, others));
    // An interrupted rejoin has left a note, with which it continues.
    if (moves || !address.equals(before.address()) || others.isEmpty()) {
      setup.stop();
      machine.issueCertificate(node.name(), address);
      NodeFile.changeAddress(machine, address);
      machine.run(
          "",
          machine.raled().toString(),
          "--config",
          machine.config().toString(),
          "--rejoin",
          "--exit-when-done");
    }
    setup.start();
    setup.awaitLeader(machine.timeout());
    if (members(setup.ask(new Request.ListNodes(), machine.timeout())).stream()
        .noneMatch(member -> isAt(member, node))) {
      throw NodeSetup.refusal(
          "the cluster has not recorded the new address", "Repeat the command.");
    }
    List<Path> agents = agents(machine);
    for (Path agent : agents) {
      machine.agentCommand("--config", agent.toString(), "setup", "--host", address);
    }
    setup.print(
        setup.json(node, moves).strings("agents", agents.stream().map(Path::toString).toList()),
        NodeSetup.describe(node)
            + (moves ? " has moved" : " is a member at that address")
            + ".\n"
            + (agents.isEmpty()
                ? "If this machine has a database, run: rale-pg setup --host " + address
                : "Its database server runs there too. Update your clients' host lists."));
  }

  /** Removes the member, unless it has the new address already. Returns whether it has. */
  private static boolean leave(NodeSetup setup, NodeFile node, List<ServerAddress> others)
      throws Failure, IOException {
    Machine machine = setup.machine();
    ClusterClient cluster =
        new ClusterClient(
            others, new NodeSecurity(machine.credentials(), machine.secrets()), SILENCE);
    Optional<NodeInfo> recorded =
        members(cluster.ask(new Request.ListNodes())).stream()
            .filter(member -> member.id() == node.id())
            .findAny();
    if (recorded.isPresent() && !isAt(recorded.get(), node)) {
      // With the incarnation, a stale copy of this disk can't remove its successor.
      try (ClusterDbFile file = ClusterDbFile.open(setup.dataFile())) {
        cluster.ask(new Request.Remove(node.id(), file.identity().incarnation()));
      } catch (ClusterDbException e) {
        throw NodeSetup.refusal(
            "could not read " + setup.dataFile() + ": " + e.getMessage(),
            "Use JOIN with --replace.");
      }
    }
    return recorded.filter(member -> isAt(member, node)).isPresent();
  }

  private static List<NodeInfo> members(ServerReply reply) throws Failure {
    return reply.as(Response.Nodes.class).nodes();
  }

  private static boolean isAt(NodeInfo member, NodeFile node) {
    return member.id() == node.id() && member.host().equals(node.address());
  }

  /** Returns the files that rale-pg setup has written for agents at the address of this raled. */
  private static List<Path> agents(Machine machine) throws IOException {
    List<Path> agents = new ArrayList<>();
    for (Path file :
        machine.packaged() ? Disk.list(Disk.parent(machine.config())) : List.<Path>of()) {
      try {
        Map<String, String> settings =
            Disk.name(file).endsWith(".conf") ? SettingsFile.read(file).values() : Map.of();
        if (settings.getOrDefault("rale", "").startsWith(settings.get("host") + ":")) {
          agents.add(file);
        }
      } catch (Failure ignored) {
        // It is the file of another program, such as raled.conf.
      }
    }
    return agents;
  }
}
