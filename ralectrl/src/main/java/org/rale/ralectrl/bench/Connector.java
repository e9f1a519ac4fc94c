package org.rale.ralectrl.bench;

import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerConnection;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;

/**
 * Connects to one of several servers.
 *
 * @param timeout the time limit for all servers together
 */
record Connector(List<ServerAddress> servers, ConnectionSecurity access, Duration timeout) {
  Connector {
    servers = List.copyOf(servers);
  }

  /**
   * A new connection.
   *
   * @param server the index of the server
   */
  record Connected(ServerConnection.Channels channels, int server) {}

  /**
   * Tries each server once, in cyclic order.
   *
   * @param first the index of the server to start with; may exceed the number of servers
   * @throws Failure if no server could be reached
   */
  Connected from(int first) throws Failure {
    Deadline deadline = Deadline.in(timeout);
    List<String> notes = new ArrayList<>();
    for (int tried = 0; tried < servers.size(); tried++) {
      int server = (first + tried) % servers.size();
      try {
        Deadline part = deadline.part(servers.size() - tried);
        return new Connected(open(servers.get(server), part), server);
      } catch (IOException e) {
        notes.add(servers.get(server) + ": " + ServerConnection.reason(e));
      }
    }
    throw Failure.of(
        ExitCode.UNAVAILABLE,
        ErrorCode.NODE_UNREACHABLE,
        "no server could be reached",
        notes,
        "Check that raled is running there, or specify another server with --server, --socket or"
            + " --config.");
  }

  private ServerConnection.Channels open(ServerAddress server, Deadline deadline)
      throws IOException, Failure {
    ServerConnection.Channels channels = ServerConnection.open(server, access, deadline).release();
    SocketChannel channel = channels.channel();
    if (channel.supportedOptions().contains(StandardSocketOptions.TCP_NODELAY)) {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    }
    return channels;
  }
}
