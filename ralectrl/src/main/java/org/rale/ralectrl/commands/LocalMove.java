package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.ClientDefaults;
import org.rale.client.config.ConfigFile;
import org.rale.client.output.Failure;
import org.rale.pg.config.SettingsFile;
import org.rale.pg.host.Disk;
import org.rale.ralectrl.setup.DaemonLaunch;
import org.rale.ralectrl.setup.LocalNetwork;
import org.rale.ralectrl.setup.Machine;
import org.rale.ralectrl.setup.NodeCertificate;
import org.rale.ralectrl.setup.NodeFile;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Moves the node of this machine: changes its certificate and configuration, restarts it, and waits
 * until the cluster has recorded the address. The node keeps its data and its vote, and every step
 * can be repeated.
 */
final class LocalMove {
  private final NodeSetup setup;
  private final Machine machine;

  /** Whether raled is started as by INIT and JOIN: as the service, or with absolute paths. */
  private final boolean standard;

  /** How to start any other raled; null if that is standard, or only its administrator knows. */
  private final @Nullable DaemonLaunch launch;

  private final ConfigFile file;
  private final NodeFile before;
  private final NodeCertificate certificate;

  LocalMove(NodeSetup setup) throws Failure, IOException {
    this.setup = setup;
    this.machine = setup.machine();
    if (!setup.isConfigured()) {
      throw NodeSetup.refusal(
          "this machine is not a node",
          "Use ralectrl JOIN, or name the node's configuration with --config.");
    }
    this.standard = machine.hasSystemd() || NodeFile.isOfSetup(machine);
    this.launch = standard ? null : launch(setup);
    Path directory = launch == null ? machine.home() : launch.directory();
    this.file =
        ConfigFile.read(
            machine.config(),
            launch == null ? setup.context().environment() : launch.environment());
    this.before = NodeSetup.configured(file, directory);
    this.certificate = NodeCertificate.of(machine, file, directory);
  }

  private static @Nullable DaemonLaunch launch(NodeSetup setup) throws Failure, IOException {
    Optional<LocalNode> running = setup.running();
    if (running.isPresent()) {
      return DaemonLaunch.of(running.get().pid()).orElse(null);
    }
    Path home = setup.machine().home();
    // The package's node runs as the user rale.
    return setup.machine().packaged()
        ? null
        : new DaemonLaunch(
            Path.of("").toAbsolutePath(),
            setup.context().environment(),
            Files.isDirectory(home) ? home.resolve("raled.pid") : null);
  }

  void run() throws Failure, IOException {
    NodeFile node = plan();
    boolean reissued = certificate.extendTo(node);
    node.moveFrom(before, machine);
    boolean restarts = reissued || !node.equals(before) || !runsAs(node);
    if (restarts) {
      restart(node);
    }
    String recorded =
        members().stream()
            .filter(member -> member.id() == node.id())
            .map(NodeInfo::host)
            .findAny()
            .orElse(node.address());
    record(node, restarts);
    setup.awaitLeader(machine.timeout());
    // A member that was away checks the certificate against the address that it remembers.
    if (members().stream().allMatch(NodeInfo::online)) {
      certificate.drop(List.of(before.address(), recorded), node);
    }
    List<Path> agents = agents();
    for (Path agent : agents) {
      machine.agentCommand("--config", agent.toString(), "setup", "--host", node.address());
    }
    boolean moved = !node.address().equals(before.address()) || !node.address().equals(recorded);
    setup.print(
        setup.json(node, moved).strings("agents", agents.stream().map(Path::toString).toList()),
        NodeSetup.describe(node)
            + (moved ? " has moved" : " is a member at that address")
            + ".\n"
            + (agents.isEmpty()
                ? "If this machine has a database, run: rale-pg setup --host " + node.address()
                : "Its database server runs there too. Update your clients' host lists."));
  }

  /** Chooses the new settings, and checks that raled could start with them. */
  private NodeFile plan() throws Failure, IOException {
    SetupOptions options = setup.options();
    boolean keepsAddress =
        (!standard || before.bindAddress() != null)
            && LocalNetwork.isFree(before.listenAddress(), 0);
    String address =
        options.address(
            keepsAddress ? List.of(before.address()) : LocalNetwork.addresses(),
            /* canAsk= */ false,
            setup.context());
    NodeFile node =
        before.withAddresses(
            address,
            options.bindAddress(
                before.address().equals(before.bindAddress()) ? address : before.bindAddress()));
    if (!LocalNetwork.isFree(node.listenAddress(), 0)) {
      throw NodeSetup.refusal(
          node.listenAddress() + " is not an address of this machine",
          node.listenAddress().equals(address)
              ? "Configure it first, or correct --address. " + LocalNetwork.translationHint(address)
              : "The node listens there. Specify another with --bind-address, or 0.0.0.0 for all.");
    }
    for (String key : List.of("node_ip", "bind_ip", "cluster_members")) {
      if (!node.equals(before) && !ClientDefaults.variable(key, file.environment()).isEmpty()) {
        throw NodeSetup.refusal(
            key + " is set by a variable, which takes precedence over " + machine.config(),
            "Change the address in the variables, and restart raled. The cluster then records it.");
      }
    }
    if (launch != null && Files.notExists(dataFile())) {
      throw NodeSetup.refusal(
          dataFile() + " does not exist",
          "If the setting path is relative, repeat the command in raled's working directory.");
    }
    return node;
  }

  private Path dataFile() {
    return before.data().resolve("cluster.db");
  }

  private boolean runsAs(NodeFile node) throws Failure {
    return setup.running().isPresent()
        && setup
            .ask(new Request.Status(), machine.timeout())
            .as(Response.StatusReport.class)
            .fields()
            .containsAll(
                List.of(
                    Response.Field.of("node_ip", node.address()),
                    Response.Field.of("rale_port", node.ralePort()),
                    Response.Field.of("dstore_port", node.dstorePort())));
  }

  private void restart(NodeFile node) throws Failure, IOException {
    if (!standard && launch == null) {
      throw NodeSetup.refusal(
          machine.config()
              + " has the new address, but MOVE does not know how raled is started here",
          "Restart raled yourself, and then run: ralectrl MOVE --address "
              + node.address()
              + setup.configOption());
    }
    setup.stop();
    if (launch != null) {
      machine.start(launch);
      return;
    }
    if (NodeFile.isOfSetup(machine) && Files.notExists(dataFile())) {
      // Release 0.4 moved a node by a rejoin. An interrupted one continues from its note.
      machine.run(
          "",
          machine.raled().toString(),
          "--config",
          machine.config().toString(),
          "--rejoin",
          "--exit-when-done");
    }
    setup.start();
  }

  private void record(NodeFile node, boolean started) throws Failure, IOException {
    try {
      setup.ask(
          new Request.Move(node.id(), node.address(), node.ralePort(), node.dstorePort()),
          machine.timeout());
    } catch (Failure e) {
      if (e.code() == ErrorCode.MEMBERSHIP_REFUSED && started && runsAs(node)) {
        // The members know another process with this disk, whose next restart would let this one
        // in.
        setup.stop();
        throw e.with(List.of("The raled of this machine was stopped."));
      }
      throw e.with(
          List.of("This node keeps trying. Once the cause is removed, repeat the command."));
    }
  }

  private List<NodeInfo> members() throws Failure {
    return setup.ask(new Request.ListNodes(), machine.timeout()).as(Response.Nodes.class).nodes();
  }

  /** Returns the files that rale-pg setup has written for agents at the address of this raled. */
  private List<Path> agents() throws IOException {
    List<Path> agents = new ArrayList<>();
    for (Path path :
        machine.packaged() ? Disk.list(Disk.parent(machine.config())) : List.<Path>of()) {
      try {
        Map<String, String> settings =
            Disk.name(path).endsWith(".conf") ? SettingsFile.read(path).values() : Map.of();
        if (isOfSetup(settings)) {
          agents.add(path);
        }
      } catch (Failure _) {
        // The file belongs to another program, such as raled.conf.
      }
    }
    return agents;
  }

  /** The package's template begins with that address too, but the set-up does not edit its list. */
  static boolean isOfSetup(Map<String, String> settings) {
    String host = settings.get("host");
    return host != null
        && settings.getOrDefault("rale", "").matches(Pattern.quote(host) + ":[0-9]+");
  }
}
