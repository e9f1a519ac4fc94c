package org.rale.pg.host;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds where a process listens, and where it could. */
public final class Sockets {
  /** A line of /proc/net/tcp in state 0A, with its address, its port and its inode. */
  private static final Pattern LISTENING =
      Pattern.compile(
          " *\\d+: (\\p{XDigit}{8}|\\p{XDigit}{32}):(\\p{XDigit}{4}) \\S+ 0A(?: +\\S+){5} +(\\d+)");

  private Sockets() {}

  /**
   * Returns the TCP sockets on which a process listens; none if they can't all be read.
   *
   * @param process its directory in /proc
   */
  public static List<InetSocketAddress> listening(Path process) {
    try {
      Set<String> open = new HashSet<>();
      for (Path descriptor : Disk.list(process.resolve("fd"))) {
        try {
          open.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException e) {
          // The postmaster has just passed a connection on.
        }
      }
      List<InetSocketAddress> sockets = new ArrayList<>(read(process.resolve("net/tcp"), open));
      // A kernel without IPv6 lacks this table.
      if (!Files.notExists(process.resolve("net/tcp6"))) {
        sockets.addAll(read(process.resolve("net/tcp6"), open));
      }
      // A process that ends meanwhile loses its sockets one by one.
      return Files.exists(process.resolve("cwd")) ? sockets : List.of();
    } catch (IOException e) {
      return List.of();
    }
  }

  private static List<InetSocketAddress> read(Path table, Set<String> open) throws IOException {
    List<InetSocketAddress> sockets = new ArrayList<>();
    try (BufferedReader lines = Files.newBufferedReader(table)) {
      for (String line; (line = lines.readLine()) != null; ) {
        Matcher socket = LISTENING.matcher(line);
        if (socket.lookingAt() && open.contains("socket:[" + socket.group(3) + "]")) {
          sockets.add(
              new InetSocketAddress(
                  address(socket.group(1)), Integer.parseInt(socket.group(2), 16)));
        }
      }
    }
    return sockets;
  }

  /** The kernel prints each four bytes as a number in the processor's byte order. */
  private static InetAddress address(String hex) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
    for (int at = 0; at < hex.length(); at += 8) {
      bytes.putInt(Integer.parseUnsignedInt(hex, at, at + 8, 16));
    }
    return InetAddress.getByAddress(bytes.array());
  }

  /**
   * Returns whether a server could bind this address now. It does not listen, so it disturbs no
   * other program.
   *
   * @param port 0 to ask only whether this machine has the address
   */
  public static boolean canBind(InetAddress address, int port) {
    try (SocketChannel socket =
        SocketChannel.open(
            address instanceof Inet4Address
                ? StandardProtocolFamily.INET
                : StandardProtocolFamily.INET6)) {
      socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      socket.bind(new InetSocketAddress(address, port));
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
