package org.rale.client.config;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.connection.ServerAddress;
import org.rale.client.output.Failure;

/**
 * The node to use if the user names no server: 127.0.0.1:7401 or, if nothing listens there, the
 * node of the first configuration file in raled's search path that this user can read.
 *
 * <p>Unlike raled, this class does not search the working directory: the same command would reach
 * different nodes from different directories, even a node that another user has planted there.
 *
 * @param address the control socket if this user may open it, else the client address
 * @param configuration null if there is none
 * @param notes the failed attempts, for messages
 */
public record DefaultNode(ServerAddress address, @Nullable Path configuration, List<String> notes) {
  public static final ServerAddress.Tcp DEFAULT_ADDRESS =
      new ServerAddress.Tcp(ServerAddress.DEFAULT_HOST, ServerAddress.DEFAULT_PORT);

  private static final String NAME = "raled.conf";

  /** A local connection is accepted or refused at once. */
  private static final int CONNECT_MS = 200;

  public static DefaultNode find(Map<String, String> environment) {
    List<String> notes = new ArrayList<>();
    for (File place : searchPath(NAME, environment)) {
      if (!place.exists()) {
        continue;
      }
      Path file = place.toPath();
      try {
        return configured(file, NodeAddresses.of(file, environment), notes);
      } catch (Failure e) {
        // An unusable file is not an error: a node may still answer at the default address.
        notes.add(e.text());
      }
    }
    return new DefaultNode(DEFAULT_ADDRESS, null, notes);
  }

  /** Returns the default address if a process listens there, and otherwise the node's own. */
  public ServerAddress addressUnlessListening(ServerAddress.Tcp defaultAddress) {
    // Avoids equals: its first call on a record takes 30 ms.
    if (address instanceof ServerAddress.Tcp tcp
        && tcp.port() == defaultAddress.port()
        && tcp.host().equals(defaultAddress.host())) {
      return address;
    }
    // Uses a channel, since loading the plain socket classes would take milliseconds more.
    try (SocketChannel channel = SocketChannel.open()) {
      channel
          .socket()
          .connect(new InetSocketAddress(defaultAddress.host(), defaultAddress.port()), CONNECT_MS);
      return defaultAddress;
    } catch (IOException _) {
      return address;
    }
  }

  /** Adds to a failure to reach this node where it was looked for, and whether it exists yet. */
  public Failure explain(Failure failure, Map<String, String> environment) {
    Failure noted = failure.with(notes);
    return isTemplate(environment)
        ? Failure.of(
            noted.exitCode(),
            noted.code(),
            noted.text(),
            noted.details(),
            "This machine is not a node yet. Run ralectrl JOIN, or ralectrl INIT if there is no"
                + " cluster yet, or specify a server with --server.")
        : noted;
  }

  /** The package's raled.conf leaves the node id empty. */
  private boolean isTemplate(Map<String, String> environment) {
    try {
      return configuration != null
          && "".equals(ConfigFile.read(configuration, environment).setting("node_id"));
    } catch (Failure _) {
      return false;
    }
  }

  private static DefaultNode configured(Path file, NodeAddresses node, List<String> notes)
      throws Failure {
    ServerAddress.Unix socket = node.socket();
    ServerAddress address = socket;
    if (!Files.isWritable(socket.path())) {
      address = node.dstore();
      notes.add(
          socket + (Files.notExists(socket.path()) ? ": no such socket" : ": permission denied"));
    }
    notes.add("These addresses come from " + file + ".");
    return new DefaultNode(address, file, notes);
  }

  /** Returns the first readable node configuration; null if there is none. */
  public static @Nullable File file(Map<String, String> environment) {
    for (File file : searchPath(NAME, environment)) {
      if (file.canRead()) {
        return file;
      }
    }
    return null;
  }

  /** Returns the search path for a configuration file, with the user's own directory first. */
  // File rather than Path: usually none exists, and creating the first Path takes milliseconds.
  public static List<File> searchPath(String name, Map<String, String> environment) {
    File shared = new File("/etc/rale", name);
    String home = environment.getOrDefault("HOME", "");
    return home.isEmpty()
        ? List.of(shared)
        : List.of(new File(home + "/.config/rale", name), shared);
  }
}
