package org.rale.ralectrl.commands;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.DefaultNode;
import org.rale.client.config.NodeAddresses;
import org.rale.client.config.NodeIdentity;
import org.rale.client.connection.AccessClient;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.client.syntax.ParsedArguments;
import org.rale.client.syntax.ValueParser;
import org.rale.ralectrl.lock.Outage;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * The state that all commands share: the global options, the environment and the standard streams.
 *
 * @param access the TLS settings and login for servers
 * @param input standard input
 * @param output standard output and standard error
 * @param terminal whether standard error is a terminal
 */
public record CommandContext(
    GlobalOptions options,
    Map<String, String> environment,
    ConnectionSecurity access,
    InputStream input,
    Output output,
    boolean terminal) {
  /** The system property that scripts/ralectrl sets if standard output is a terminal. */
  static final String TERMINAL_OUTPUT = "rale.terminal.output";

  /** The default timeout of a single request. */
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /**
   * The default timeout of commands that wait until a process starts or ends, or a node catches up.
   */
  static final Duration LONG_TIMEOUT = Duration.ofSeconds(60);

  /**
   * The default timeout for a new password. Without SHA instructions, its hash takes seconds of
   * processor time, which can be over a minute on a busy machine.
   */
  private static final Duration PASSWORD_TIMEOUT = Duration.ofMinutes(2);

  public static CommandContext of(
      GlobalOptions options,
      Map<String, String> environment,
      InputStream input,
      Output output,
      boolean terminal) {
    ConnectionSecurity access = new Credentials(options, environment, output);
    return new CommandContext(options, environment, access, input, output, terminal);
  }

  /** Prints a response as text. */
  interface Text<R extends Response> {
    void print(R response) throws Failure, IOException;
  }

  /**
   * Sends the request and prints the reply: as JSON exactly as the server wrote it, otherwise with
   * {@code text}.
   */
  <R extends Response> void show(Request request, Class<R> type, Text<R> text)
      throws Failure, IOException {
    show(request, REQUEST_TIMEOUT, type, text);
  }

  <R extends Response> void show(
      Request request, Duration defaultTimeout, Class<R> type, Text<R> text)
      throws Failure, IOException {
    show(servers(), request, defaultTimeout, type, text);
  }

  <R extends Response> void show(
      List<ServerAddress> servers,
      Request request,
      Duration defaultTimeout,
      Class<R> type,
      Text<R> text)
      throws Failure, IOException {
    show(new ClusterClient(servers, access, timeout(defaultTimeout)).ask(request), type, text);
  }

  <R extends Response> void show(ServerReply reply, Class<R> type, Text<R> text)
      throws Failure, IOException {
    R response = reply.as(type);
    if (output.isJson()) {
      output.line(reply.json());
    } else {
      text.print(response);
    }
  }

  /** Prints the reply to a request about users. */
  interface AccessText<R extends AccessResponse> {
    void print(R response) throws IOException;
  }

  /** Sends a request about users and prints the reply. */
  <R extends AccessResponse> void show(AccessRequest request, Class<R> type, AccessText<R> text)
      throws Failure, IOException {
    Duration limit = timeout(timeoutOf(request));
    AccessClient.Reply reply = new AccessClient(servers(), access, limit).ask(request);
    if (output.isJson()) {
      output.line(reply.json());
    } else {
      text.print(type.cast(reply.response()));
    }
  }

  /** Returns the default timeout of a request about users. */
  static Duration timeoutOf(AccessRequest request) {
    if (request instanceof AccessRequest.AddUser || request instanceof AccessRequest.SetPassword) {
      return PASSWORD_TIMEOUT;
    }
    boolean slow =
        request instanceof AccessRequest.Rotate || request instanceof AccessRequest.CreateToken;
    return slow ? LONG_TIMEOUT : REQUEST_TIMEOUT;
  }

  /** Changes users or roles and prints the confirmation. */
  void change(AccessRequest request) throws Failure, IOException {
    show(request, AccessResponse.Done.class, done -> output.line(done.message()));
  }

  /**
   * Returns the servers to ask.
   *
   * @throws Failure if {@code --config} leads to another node than it describes
   */
  List<ServerAddress> servers() throws Failure {
    List<ServerAddress> servers = chooseServers();
    NodeIdentity expected = expectedNode();
    if (expected != null) {
      expected.requireAt(servers.getFirst(), access, timeout(REQUEST_TIMEOUT));
    }
    return servers;
  }

  /** Returns the node that {@code --config} describes; null without that option. */
  @Nullable NodeIdentity expectedNode() throws Failure {
    String config = options.config();
    return config == null ? null : NodeIdentity.of(Path.of(config), environment);
  }

  /** A control socket ignores a login, so it is avoided if the user has given one. */
  private List<ServerAddress> chooseServers() throws Failure {
    List<ServerAddress> servers = ServerSelection.servers(options, environment);
    if (servers.size() > 1 || !(servers.getFirst() instanceof ServerAddress.Unix)) {
      return servers;
    }
    Path node = null;
    if (options.config() != null) {
      // Scripts rely on this option for the socket, whatever the user's settings are.
      node = options.apiKey() == null ? null : Path.of(options.config());
    } else if (!ServerSelection.isNamed(options, environment)) {
      node = DefaultNode.find(environment).configuration();
    }
    return node == null || access.login() == null
        ? servers
        : List.of(NodeAddresses.of(node, environment).dstore());
  }

  /** Runs the command. If no server is reachable, adds to the failure how the server was chosen. */
  public void run(Subcommand command, ParsedArguments arguments) throws Failure, IOException {
    String key = options.apiKey();
    // A key in any other form is not a login.
    if (options.socket() != null && key != null && (key.startsWith("@") || key.contains(":"))) {
      output.warning(
          "--api-key is ignored because the control socket allows everything; use --server to"
              + " log in");
    }
    try {
      command.run(arguments, this);
    } catch (Failure e) {
      // JOIN takes its servers from the token.
      throw command instanceof JoinCommand ? e : ServerSelection.explained(e, options, environment);
    }
  }

  /** Shows one server's own view of the cluster. */
  interface View {
    /**
     * @param node asks only that server
     */
    void show(ServerReply status, ClusterClient node) throws Failure, IOException;
  }

  /**
   * Chooses the server for STATUS, LIST and LEADER, by {@link ClusterClient#member}. If that server
   * stops meanwhile, another is chosen.
   */
  void showView(View view) throws Failure, IOException {
    List<ServerAddress> left = new ArrayList<>(servers());
    Duration limit = timeout(REQUEST_TIMEOUT);
    while (true) {
      ClusterClient.Member member = new ClusterClient(left, access, limit).member();
      Duration share = limit.dividedBy(left.size());
      try {
        view.show(member.status(), new ClusterClient(List.of(member.server()), access, share));
        return;
      } catch (Failure e) {
        left.remove(member.server());
        limit = limit.minus(share);
        if (left.isEmpty() || e.exitCode() != ExitCode.UNAVAILABLE) {
          throw e;
        }
      }
    }
  }

  /**
   * Returns the servers, with cluster members first.
   *
   * <p>ADD needs this order, because a node whose data directory was emptied would found a second
   * cluster if it received an ADD for itself.
   */
  List<ServerAddress> membersFirst() throws Failure {
    List<ServerAddress> all = servers();
    if (all.size() == 1) {
      return all;
    }
    List<ServerAddress> members = new ArrayList<>();
    List<ServerAddress> others = new ArrayList<>();
    for (ServerAddress server : all) {
      (isMember(server) ? members : others).add(server);
    }
    members.addAll(others);
    return members;
  }

  private boolean isMember(ServerAddress server) throws Failure {
    Duration each = timeout(REQUEST_TIMEOUT).dividedBy(servers().size());
    try {
      ServerReply reply =
          new ClusterClient(List.of(server), access, each).ask(new Request.Status());
      return reply.as(Response.StatusReport.class).number("cluster_size") > 0;
    } catch (Failure _) {
      return false;
    }
  }

  /**
   * Returns the timeout that the user gave.
   *
   * @param defaultTimeout the timeout if the user gave none
   */
  Duration timeout(Duration defaultTimeout) throws Failure {
    String timeout = options.timeout();
    return timeout == null ? defaultTimeout : ValueParser.seconds("--timeout", timeout);
  }

  /** Returns the patience of a command that waits for ever unless the user gave a timeout. */
  Outage outage() throws Failure {
    return new Outage(options.timeout() == null ? null : timeout(REQUEST_TIMEOUT), output);
  }

  /**
   * Returns the configuration file, for commands about a node on this machine.
   *
   * @param command the name of the command, for messages
   * @throws Failure if {@code --config} is missing
   */
  String config(String command) throws Failure {
    String config = options.config();
    if (config == null) {
      throw CommandValues.usageError(command, "--config FILE is missing");
    }
    return config;
  }
}
