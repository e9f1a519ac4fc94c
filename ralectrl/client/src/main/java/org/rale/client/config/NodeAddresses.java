package org.rale.client.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;

/**
 * Finds a node's listen addresses in its configuration. Reads only the settings that determine
 * them; raled checks the rest.
 */
public final class NodeAddresses {
  private static final List<String> SOCKET = List.of("communication_socket", "socket_path");
  private static final List<String> PORT = List.of("rale_port");
  static final String DEFAULT_PORT = "5001";
  private static final List<String> DSTORE_PORT = List.of("dstore_port");
  static final String DEFAULT_DSTORE_PORT = "6001";
  private static final List<String> BIND_IP = List.of("bind_ip");

  private final ConfigFile config;

  private NodeAddresses(ConfigFile config) {
    this.config = config;
  }

  public static NodeAddresses of(Path file, Map<String, String> environment) throws Failure {
    return new NodeAddresses(ConfigFile.read(file, environment));
  }

  /** Returns the control socket, which serves the users of this machine that may open it. */
  public ServerAddress.Unix socket() throws Failure {
    String socket = config.setting(SOCKET);
    if (socket == null) {
      String port = config.setting(PORT);
      int number = ValueParser.port("rale_port", port == null ? DEFAULT_PORT : port);
      return new ServerAddress.Unix(Path.of("/tmp/rale_%d.sock".formatted(number)));
    }
    try {
      return new ServerAddress.Unix(Path.of(socket));
    } catch (InvalidPathException e) {
      throw Failure.usage(
          "%s: invalid value for %s: \"%s\"".formatted(config.file(), SOCKET.get(0), socket),
          "Specify a file path.");
    }
  }

  /** Returns the client address as seen from this machine. */
  public ServerAddress.Tcp dstore() throws Failure {
    String port = config.setting(DSTORE_PORT);
    String host = config.setting(BIND_IP);
    if (host == null) {
      host = config.nodeIp();
    }
    if (host == null || host.isEmpty() || host.equals("0.0.0.0") || host.matches("[0:]+")) {
      host = ServerAddress.DEFAULT_HOST;
    }
    return new ServerAddress.Tcp(
        host, ValueParser.port("dstore_port", port == null ? DEFAULT_DSTORE_PORT : port));
  }
}
