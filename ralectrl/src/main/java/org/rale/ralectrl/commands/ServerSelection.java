package org.rale.ralectrl.commands;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.ClientDefaults;
import org.rale.client.config.DefaultNode;
import org.rale.client.config.NodeAddresses;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.request.ErrorCode;

/**
 * Chooses the servers: those on the command line, else those in RALE_SERVER or ralectrl.conf, else
 * {@link DefaultNode}. The command line may name them in only one way, because it would be unclear
 * which should win.
 */
final class ServerSelection {
  static final String VARIABLE = "RALE_SERVER";

  private ServerSelection() {}

  static List<ServerAddress> servers(GlobalOptions options, Map<String, String> environment)
      throws Failure {
    List<String> ways = new ArrayList<>();
    addIfGiven(ways, "--socket", options.socket());
    addIfGiven(ways, "--server", options.server());
    addIfGiven(
        ways, options.host() == null ? "--port" : "--host", either(options.host(), options.port()));
    addIfGiven(ways, "--config", options.config());
    if (ways.size() > 1) {
      throw Failure.usage(
          "%s cannot be used together".formatted(String.join(" and ", ways)),
          "Use only one of these options.");
    }
    if (options.socket() != null) {
      return List.of(new ServerAddress.Unix(ValueParser.path("--socket", options.socket())));
    }
    if (options.server() != null) {
      return ServerAddress.parseList(options.server(), "--server");
    }
    if (options.host() != null || options.port() != null) {
      return List.of(tcp(options.host(), options.port()));
    }
    if (options.config() != null) {
      return List.of(controlSocket(options.config(), environment));
    }
    String variable = environment.getOrDefault(VARIABLE, "");
    if (!variable.isBlank()) {
      return ServerAddress.parseList(variable, VARIABLE);
    }
    String setting = ClientDefaults.find(environment).text(ClientDefaults.SERVER);
    return setting == null
        ? List.of(DefaultNode.find(environment).addressUnlessListening(DefaultNode.DEFAULT_ADDRESS))
        : ServerAddress.parseList(setting, "server in ralectrl.conf");
  }

  /** If the user named no server and none was reachable, adds how the server was chosen. */
  static Failure explained(Failure failure, GlobalOptions options, Map<String, String> environment)
      throws Failure {
    String server = options.server();
    if (server != null
        && server.contains("://")
        && failure.json() == null
        && failure.exitCode() != ExitCode.USAGE) {
      return failure.with(
          List.of("A URL in --server must name the node's dstore_port, not its http_port."));
    }
    boolean unreached =
        failure.code() == ErrorCode.NODE_UNREACHABLE || failure.code() == ErrorCode.TIMEOUT;
    return unreached && failure.json() == null && !isNamed(options, environment)
        ? DefaultNode.find(environment).explain(failure, environment)
        : failure;
  }

  /** Whether the user has named the servers, in any way. */
  static boolean isNamed(GlobalOptions options, Map<String, String> environment) throws Failure {
    return options.hasServer()
        || ClientDefaults.find(environment).text(ClientDefaults.SERVER) != null;
  }

  static ServerAddress.Unix controlSocket(String config, Map<String, String> environment)
      throws Failure {
    return NodeAddresses.of(ValueParser.path("--config", config), environment).socket();
  }

  private static ServerAddress tcp(@Nullable String host, @Nullable String port) throws Failure {
    String name = host == null ? ServerAddress.DEFAULT_HOST : host;
    boolean bracketed = name.startsWith("[") && name.endsWith("]");
    String bare = bracketed ? name.substring(1, name.length() - 1) : name;
    if (bare.isEmpty() || bare.indexOf('/') >= 0 || bare.indexOf(',') >= 0) {
      throw Failure.usage(
          "invalid value for --host: \"%s\"".formatted(name),
          "Specify one host name or address. Use --server for several servers with their ports.");
    }
    int number = port == null ? ServerAddress.DEFAULT_PORT : ValueParser.port("--port", port);
    return new ServerAddress.Tcp(bare, number);
  }

  private static void addIfGiven(List<String> ways, String way, @Nullable String value) {
    if (value != null) {
      ways.add(way);
    }
  }

  private static @Nullable String either(@Nullable String one, @Nullable String other) {
    return one != null ? one : other;
  }
}
