package org.rale.client.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;
import org.rale.client.syntax.ValueParser;
import org.rale.settings.RaledConf;

/**
 * Finds a node's listen addresses in its configuration. Reads only the settings that determine
 * them; raled checks the rest.
 */
public final class NodeAddresses {
  private static final String SOCKET = "communication_socket";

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
      return new ServerAddress.Unix(RaledConf.defaultSocket(port("rale_port")));
    }
    try {
      return new ServerAddress.Unix(Path.of(socket));
    } catch (InvalidPathException _) {
      throw Failure.usage(
          "%s: invalid value for %s: \"%s\"".formatted(config.file(), SOCKET, socket),
          "Specify a file path.");
    }
  }

  /** Returns the client address as seen from this machine. */
  public ServerAddress.Tcp dstore() throws Failure {
    String host = config.setting("bind_ip");
    if (host == null) {
      host = config.nodeIp();
    }
    if (host.isEmpty() || host.equals("0.0.0.0") || host.matches("[0:]+")) {
      host = ServerAddress.DEFAULT_HOST;
    }
    return new ServerAddress.Tcp(host, port("dstore_port"));
  }

  private int port(String key) throws Failure {
    return ValueParser.port(key, config.settingOrDefault(key));
  }
}
