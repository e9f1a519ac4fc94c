package org.rale.ralectrl.commands;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.rale.bytes.Bytes;
import org.rale.client.config.ConfigFile;
import org.rale.client.config.NodeAddresses;
import org.rale.client.config.Passwords;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.ValueParser;
import org.rale.client.tls.TlsContext;
import org.rale.protocol.JsonLine;
import org.rale.ralectrl.setup.LocalNetwork;
import org.rale.ralectrl.setup.Machine;
import org.rale.ralectrl.setup.NodeFile;
import org.rale.ralectrl.setup.NodeFile.Author;
import org.rale.ralectrl.setup.SetupProgress;
import org.rale.request.Enrollment;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.text.Shell;
import org.rale.tls.Certificates;

/** The steps that INIT, JOIN and MOVE share. Each can be repeated. */
record NodeSetup(
    String command,
    Machine machine,
    SetupProgress progress,
    SetupOptions options,
    CommandContext context) {
  /** How long a member may take to find its leader. */
  private static final Duration LEADER_WAIT = Duration.ofSeconds(10);

  /** The work of one of the commands. */
  interface Work {
    void run(NodeSetup setup) throws Failure, IOException;
  }

  /** Does the work, unless the machine has files that INIT and JOIN have not written. */
  static void run(String command, ParsedArguments arguments, CommandContext context, Work work)
      throws Failure {
    runOnAnyNode(
        command,
        arguments,
        context,
        setup -> {
          setup.requireOwnFiles();
          work.run(setup);
        });
  }

  static void runOnAnyNode(
      String command, ParsedArguments arguments, CommandContext context, Work work) throws Failure {
    GlobalOptions global = context.options();
    if (global.server() != null
        || global.socket() != null
        || global.host() != null
        || global.port() != null) {
      throw CommandValues.usageError(
          command,
          "it sets up this machine, so --server, --socket, --host and --port do not apply");
    }
    String config = global.config();
    try {
      Machine machine =
          Machine.of(
              config == null ? null : ValueParser.path("--config", config),
              context.environment(),
              Launcher.raled(context.environment()),
              context.timeout(CommandContext.LONG_TIMEOUT));
      try (SetupProgress progress = SetupProgress.lock(machine.config())) {
        work.run(new NodeSetup(command, machine, progress, new SetupOptions(arguments), context));
      }
    } catch (IOException e) {
      throw Failure.of(
          ExitCode.FAILED,
          ErrorCode.INTERNAL,
          "could not set up this machine",
          List.of(e.toString()),
          "Correct that, and repeat the command.");
    }
  }

  private void requireOwnFiles() throws Failure, IOException {
    if (NodeFile.author(machine) == Author.USER) {
      throw edited();
    }
    if (!isConfigured() && hasData()) {
      throw refusal(
          dataFile() + " already exists, and is not overwritten",
          machine.kind() == Machine.Kind.IMAGE
              ? "Run this command in a container of its own, with a new volume: see \"A witness\""
                  + " in store/CONTAINERS.md."
              : "Put that node's configuration back at "
                  + machine.config()
                  + ". "
                  + StartOverAdvice.ASK_THE_OTHERS);
    }
  }

  boolean isConfigured() throws IOException {
    return NodeFile.author(machine) != Author.NOBODY;
  }

  void requireUnedited() throws Failure, IOException {
    if (NodeFile.author(machine) == Author.SETUP_THEN_USER) {
      throw edited();
    }
  }

  private Failure edited() throws IOException {
    return refusal(
        machine.config() + " has been edited, and is not overwritten",
        StartOverAdvice.unlessNeeded(
            this,
            "Move it away, and repeat the command. To keep it, start raled yourself, and use ADD or"
                + " raled --rejoin."));
  }

  boolean hasData() throws Failure, IOException {
    return Files.exists(dataFile());
  }

  Path dataFile() throws Failure, IOException {
    return (isConfigured() ? configured().data() : options.data(machine.home().resolve("data")))
        .resolve("cluster.db");
  }

  /** Reads the configuration, with raled's defaults for settings that the user has removed. */
  NodeFile configured() throws Failure {
    return configured(ConfigFile.read(machine.config(), context.environment()), machine.home());
  }

  /**
   * @param directory raled's working directory
   */
  static NodeFile configured(ConfigFile file, Path directory) throws Failure {
    String bindAddress = file.setting("bind_ip");
    return new NodeFile(
        ValueParser.nodeId("node_id", file.settingOrDefault("node_id")),
        file.settingOrDefault("node_name"),
        bare(file.nodeIp()),
        bindAddress == null ? null : bare(bindAddress),
        ValueParser.port("rale_port", file.settingOrDefault("rale_port")),
        ValueParser.port("dstore_port", file.settingOrDefault("dstore_port")),
        (int) ValueParser.number("http_port", file.settingOrDefault("http_port"), 0, 65_535),
        directory.resolve(ValueParser.path("path", file.settingOrDefault("path"))));
  }

  private static String bare(String address) {
    return address.replaceFirst("^\\[(.*)]$", "$1");
  }

  /**
   * Chooses the settings of a node that does not run, and checks that it could.
   *
   * @param members the servers that the node must reach; empty for the first node
   */
  NodeFile plan(List<InetSocketAddress> members) throws Failure, IOException {
    requireUnedited();
    Optional<String> route = LocalNetwork.routeTo(members);
    NodeFile node;
    if (isConfigured()) {
      node = options.applyTo(configured());
    } else {
      boolean canAsk =
          !context.options().yes()
              && context.terminal()
              && Boolean.getBoolean(Passwords.TERMINAL_INPUT);
      node =
          options.choose(
              options.address(
                  route.isPresent() ? List.of(route.get()) : LocalNetwork.addresses(),
                  canAsk,
                  context),
              machine.home());
      if (machine.kind() == Machine.Kind.IMAGE && node.bindAddress() == null) {
        // The next container on this volume has another address of its own.
        node = node.withAddresses(node.address(), node.address().contains(":") ? "::" : "0.0.0.0");
      }
    }
    if (!node.data().resolve("cluster.db").equals(dataFile())
        && Files.exists(node.data().resolve("cluster.db"))) {
      throw refusal(
          node.data() + " already contains a cluster.db", "Choose another --data-directory.");
    }
    if (node.bindAddress() != null) {
      LocalNetwork.requireTranslatable(node, route);
    }
    LocalNetwork.requireFree(node);
    if (node.bindAddress() == null) {
      LocalNetwork.requireReachable(node.address(), route);
    }
    machine.requirePrograms();
    return node;
  }

  /** Issues the certificate, writes the configuration, and enables the service. */
  void configure(NodeFile node) throws Failure, IOException {
    machine.issueCertificate(node.name(), node.address());
    node.write(machine);
    machine.enable();
  }

  /** Starts a node whose set-up is unfinished, with any options that the user has corrected. */
  NodeFile startUnfinished() throws Failure, IOException {
    if (hasData()) {
      start();
    }
    if (!options.applyTo(configured()).equals(configured())) {
      if (hasData() && !state().equals("no_cluster")) {
        throw otherOptions();
      }
      requireUnedited();
      stop();
      NodeFile node = plan(List.of());
      machine.makeDirectories(node.data());
      configure(node);
    }
    if (!Certificates.isValidAt(
        TlsContext.certificates(machine.tls("node.crt")).getFirst(), Instant.now())) {
      // The clock has been corrected since the last attempt.
      stop();
      machine.issueCertificate(configured().name(), configured().address());
    }
    start();
    return configured();
  }

  /** Starts the node, and returns whether it was not running. */
  boolean start() throws Failure, IOException {
    boolean stopped = running().isEmpty();
    if (stopped) {
      machine.start();
    }
    return stopped;
  }

  void stop() throws Failure, IOException {
    if (machine.hasSystemd()) {
      machine.systemd().require("stop", "raled");
    }
    Optional<LocalNode> node = running();
    if (node.isPresent()) {
      node.get().stop(Deadline.in(machine.timeout()));
    }
  }

  Optional<LocalNode> running() throws Failure {
    try {
      return Optional.of(
          LocalNode.of(machine.config(), context.environment(), Deadline.in(machine.timeout())));
    } catch (Failure e) {
      if (e.code() == ErrorCode.NODE_UNREACHABLE) {
        return Optional.empty();
      }
      throw e;
    }
  }

  ServerAddress.Unix socket() throws Failure {
    return NodeAddresses.of(machine.config(), context.environment()).socket();
  }

  ServerReply ask(Request request, Duration timeout) throws Failure {
    return new ClusterClient(List.of(socket()), ConnectionSecurity.OPEN, timeout).ask(request);
  }

  /** Returns the fields of the node's STATUS. */
  Map<String, String> status() throws Failure {
    return ask(new Request.Status(), machine.timeout()).as(Response.StatusReport.class).values();
  }

  /** Returns the field {@code state} of the node, once it has read its data. */
  String state() throws Failure {
    Deadline deadline = Deadline.in(machine.timeout());
    while (true) {
      String state = status().getOrDefault("state", "");
      if (!state.equals("starting") || deadline.isOver()) {
        return state;
      }
      LocalNode.pause();
    }
  }

  /**
   * Waits until the node serves a linearizable read. Its own data can't tell whether it is a
   * member: it may have been replaced while it was down.
   */
  void awaitLeader(Duration time) throws Failure {
    Deadline deadline = Deadline.in(time);
    while (true) {
      try {
        ask(new Request.Keys(Bytes.EMPTY, 1), time);
        return;
      } catch (Failure e) {
        if (deadline.isOver()) {
          throw Failure.of(
              e.exitCode(),
              e.code(),
              "this machine has the data of a node, but that node has no leader",
              List.of(e.text()),
              "If other members are down, start them. If this node was replaced or the cluster was"
                  + " restored, use raled --rejoin. "
                  + StartOverAdvice.ASK_THE_OTHERS);
        }
        LocalNode.pause();
      }
    }
  }

  /** Reports that an earlier run has done everything, except perhaps to start the node. */
  void reportFinished(boolean started) throws Failure, IOException {
    NodeFile node = configured();
    if (!options.applyTo(node).equals(node)) {
      throw otherOptions();
    }
    awaitLeader(LEADER_WAIT);
    for (NodeInfo member :
        ask(new Request.ListNodes(), LEADER_WAIT).as(Response.Nodes.class).nodes()) {
      if (member.id() == node.id() && !member.host().equals(node.address())) {
        throw refusal(
            "the cluster knows this node at "
                + member.host()
                + ", but its node_ip is "
                + node.address(),
            "To change its address, run: ralectrl MOVE --address "
                + node.address()
                + configOption());
      }
    }
    progress.end();
    print(
        json(node, started).name("tokens").open('[').close(']'),
        "%s is already a member; %s."
                .formatted(describe(node), started ? "it was started" : "nothing was changed")
            + (Enrollment.of(status()) == Enrollment.BY_TOKEN
                ? "\nTo add a machine, get a token with: ralectrl TOKEN" + configOption()
                : ""));
  }

  private Failure otherOptions() throws Failure, IOException {
    return refusal(
        "this machine is already a node, with other settings than the options say",
        "See "
            + machine.config()
            + ". If its address has changed, run ralectrl MOVE"
            + configOption()
            + " with the same --address. "
            + startOver());
  }

  String startOver() throws Failure, IOException {
    return StartOverAdvice.of(this);
  }

  static Failure refusal(String message, String hint) {
    return Failure.of(ExitCode.FAILED, ErrorCode.BAD_REQUEST, message, List.of(), hint);
  }

  static String describe(NodeFile node) {
    return "Node %d (%s at %s)"
        .formatted(
            node.id(), node.name(), new ServerAddress.Tcp(node.address(), node.dstorePort()));
  }

  /** The option that commands for this node need, with a leading space; empty if they need none. */
  String configOption() {
    return machine.kind() != Machine.Kind.CALLERS
        ? ""
        : " --config " + Shell.word(machine.config().toString());
  }

  /** What a new node's user should know, in a cluster with this many members. */
  String advice(NodeFile node, int members) {
    return options.httpNote(node)
        + (machine.kind() == Machine.Kind.IMAGE
            ? "The node ends with this container. Start one without a command on the same volume"
                + " now.\n"
            : "")
        + """
        Every node holds the key of the certificate authority, in %s.
        To take it off the nodes, move that file to a safe place; TOKEN, JOIN and the renewal of
        certificates then wait until you put it back.

        %s, run "rale-pg setup" on each database server, then "ralectrl DOCTOR%s".\
        """
            .formatted(
                machine.tls("ca.key"),
                members < 3 ? "Once there are three nodes" : "Next",
                configOption());
  }

  /** Begins the result in JSON. */
  JsonLine json(NodeFile node, boolean changed) {
    return new JsonLine(512)
        .open('{')
        .field("status", "ok")
        .field("changed", changed)
        .field("node_id", node.id())
        .field("name", node.name())
        .field("address", node.address())
        .field("rale_port", node.ralePort())
        .field("dstore_port", node.dstorePort())
        .field("http_port", node.httpPort())
        .field("config", machine.config().toString())
        .field("tls_ca_file", machine.tls("ca.crt").toString())
        .field("tls_ca_key_file", machine.tls("ca.key").toString());
  }

  void print(JsonLine json, String text) throws IOException {
    context.output().line(context.output().isJson() ? json.end() : text);
  }
}
