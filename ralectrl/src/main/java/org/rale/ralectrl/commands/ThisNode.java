package org.rale.ralectrl.commands;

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
import org.rale.ralectrl.client.ServerAddress;
import org.rale.ralectrl.output.Failure;

/**
 * The node that a user means who names no server: the one at 127.0.0.1:7401, as ever, or if nobody
 * listens there, that of the first configuration, where raled looks for it too, that this user can
 * read.
 *
 * <p>Other than raled, this does not look into the working directory: the same command would ask
 * different nodes in different directories, even one that somebody else has put there.
 *
 * @param address its control socket if this user may open it, else its address for clients
 * @param configuration null if there is none
 * @param notes what was tried in vain, for messages
 */
record ThisNode(ServerAddress address, @Nullable Path configuration, List<String> notes) {
  static final ServerAddress.Tcp USUAL =
      new ServerAddress.Tcp(ServerAddress.DEFAULT_HOST, ServerAddress.DEFAULT_PORT);

  private static final String NAME = "raled.conf";

  /** On this machine an answer comes at once. */
  private static final int CONNECT_MS = 200;

  static ThisNode find(Map<String, String> environment) {
    List<String> notes = new ArrayList<>();
    for (File place : places(NAME, environment)) {
      if (!place.exists()) {
        continue;
      }
      Path file = place.toPath();
      try {
        return configured(file, NodeAddresses.of(file, environment), notes);
      } catch (Failure e) {
        // Such a file is no reason to fail: without it, too, a node may answer.
        notes.add(e.text());
      }
    }
    return new ThisNode(USUAL, null, notes);
  }

  /** Returns the usual address if somebody listens there, and otherwise the node's own. */
  ServerAddress addressUnlessServed(ServerAddress.Tcp usual) {
    // Not equals: the first one of a record takes 30 ms.
    if (address instanceof ServerAddress.Tcp tcp
        && tcp.port() == usual.port()
        && tcp.host().equals(usual.host())) {
      return address;
    }
    // A channel, since the classes of a plain socket would take milliseconds more.
    try (SocketChannel channel = SocketChannel.open()) {
      channel.socket().connect(new InetSocketAddress(usual.host(), usual.port()), CONNECT_MS);
      return usual;
    } catch (IOException e) {
      return address;
    }
  }

  private static ThisNode configured(Path file, NodeAddresses node, List<String> notes)
      throws Failure {
    ServerAddress.Unix socket = node.socket();
    ServerAddress address = socket;
    if (!Files.isWritable(socket.path())) {
      address = node.dstore();
      notes.add(
          socket
              + (Files.notExists(socket.path())
                  ? ": there is no such socket"
                  : ": permission denied"));
    }
    notes.add("These are the addresses in " + file + ".");
    return new ThisNode(address, file, notes);
  }

  /** Returns the first configuration of a node that is there; null if there is none. */
  static @Nullable File file(Map<String, String> environment) {
    for (File file : places(NAME, environment)) {
      if (file.canRead()) {
        return file;
      }
    }
    return null;
  }

  /** Returns where a configuration file may be: the user's own place first. */
  // Files, and not paths: most often there is none, and the first path of a program takes
  // milliseconds.
  static List<File> places(String name, Map<String, String> environment) {
    File shared = new File("/etc/rale", name);
    String home = environment.getOrDefault("HOME", "");
    return home.isEmpty()
        ? List.of(shared)
        : List.of(new File(home + "/.config/rale", name), shared);
  }
}
