package org.rale.raled.startup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rale.clusterdb.ClusterDbException;
import org.rale.clusterdb.ClusterDbFile;
import org.rale.clusterdb.FileStorage;
import org.rale.clusterdb.LostFile;
import org.rale.raled.config.LogConfig;
import org.rale.raled.config.LogDestination;
import org.rale.raled.config.NodeConfig;
import org.rale.raled.config.RelativeData;
import org.rale.raled.io.BindAddress;
import org.rale.raled.io.Hint;
import org.rale.raled.io.NativeCode;
import org.rale.raled.limits.ConnectionSlots;
import org.rale.raled.limits.OpenFiles;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.PidFile;
import org.rale.raled.process.StartException;

/**
 * Carries out {@code raled --check}: finds out whether the node could start on this machine.
 *
 * <p>It leaves nothing behind. Ports are bound for a moment and released again, and missing
 * directories are not created.
 */
public final class Preflight {
  /** The space that a rewrite may need besides the old file and the log. */
  private static final long SPARE_BYTES = 128L << 20;

  private final NodeConfig config;
  private final PrintStream out;
  private @Nullable String firstProblem;

  private Preflight(NodeConfig config, PrintStream out) {
    this.config = config;
    this.out = out;
  }

  /** A check that returns the problem, or null. */
  @FunctionalInterface
  private interface Probe {
    @Nullable String problem() throws IOException, StartException;
  }

  /**
   * Prints one line for each check. Returns true if all have passed.
   *
   * @param file the source of {@code config}
   */
  public static boolean check(NodeConfig config, Path file, Path pidFile, PrintStream out) {
    Preflight preflight = new Preflight(config, out);
    preflight.run(file, pidFile);
    return preflight.firstProblem == null;
  }

  /** Checks the ports and the control socket. Called before any data is replaced or deleted. */
  public static void requireFreePorts(NodeConfig config) throws StartException {
    Preflight preflight =
        new Preflight(config, new PrintStream(OutputStream.nullOutputStream(), false, UTF_8));
    preflight.ports();
    preflight.controlSocket();
    if (preflight.firstProblem != null) {
      throw new StartException(
          ExitCode.FAILED,
          "the node could not start, so nothing was changed: " + preflight.firstProblem + ".",
          Hint.sentence(
              "If raled is still running, stop it first; otherwise correct the configuration"));
    }
  }

  /**
   * Refuses an ordinary start that would form a cluster wherever the working directory is. Called
   * before any file is created, since a {@code cluster.db} would let the next attempt pass.
   */
  public static void requireFixedPlace(NodeConfig config, Path file) throws StartException {
    refuseIfPresent(RelativeData.refusalToStart(config, file));
  }

  static void refuseIfPresent(Optional<String> refusal) throws StartException {
    if (refusal.isPresent()) {
      throw new StartException(ExitCode.USAGE, refusal.get());
    }
  }

  /** Refuses a data directory whose {@code cluster.db} names another node. */
  static void requireOwnData(NodeConfig config) throws StartException {
    Path path = config.dataDirectory().resolve("cluster.db");
    try (ClusterDbFile file = ClusterDbFile.open(path)) {
      int owner = file.identity().nodeId();
      if (!file.isBackup() && owner != config.nodeId()) {
        throw ForeignFile.explain(
            new StartException(
                ExitCode.BAD_DATA,
                "file \"%s\" belongs to node %d, not to node %d."
                    .formatted(path, owner, config.nodeId()),
                Hint.sentence("Correct node_id or path, or move the file away")),
            config);
      }
    } catch (IOException | ClusterDbException _) {
      // A missing or damaged file names no node, and a restore is the remedy for it.
    }
  }

  private void ports() {
    port("rale port", new MemberAddress(config.bindIp(), config.ralePort()), "udp");
    port("dstore port", new MemberAddress(config.bindIp(), config.dstorePort()), "tcp");
    if (config.httpPort() != 0) {
      port("http port", new MemberAddress(config.httpIp(), config.httpPort()), "tcp");
    }
  }

  private void controlSocket() {
    report("control socket " + config.controlSocket(), () -> socket(config.controlSocket()));
  }

  private void run(Path file, Path pidFile) {
    config
        .security()
        .tls()
        .ifPresent(credentials -> report("certificate " + credentials, () -> null));
    ports();
    report("data directory " + config.dataDirectory(), () -> dataDirectory(file));
    warnOfLowSpace();
    controlSocket();
    if (config.logging().all().stream().anyMatch(log -> log.destination() == LogDestination.FILE)) {
      report("log directory " + config.logging().directory(), this::logFiles);
    }
    pidFile(pidFile);
    warnOfBindAddress();
    NativeCode.chooseDirectory(config.dataDirectory());
    NativeCode.problem().ifPresent(problem -> report("control socket", problem::getMessage));
    ConnectionSlots.warning(OpenFiles.limit(), config.maxConnections()).ifPresent(this::warn);
  }

  private void port(String name, MemberAddress address, String protocol) {
    report(name + " " + address + "/" + protocol, () -> bind(address, protocol.equals("tcp")));
  }

  private void report(String what, Probe probe) {
    String problem;
    try {
      problem = probe.problem();
    } catch (IOException | StartException e) {
      problem = e.getMessage() == null ? e.toString() : e.getMessage();
    }
    if (problem != null && firstProblem == null) {
      firstProblem = what + ": " + problem;
    }
    out.println(problem == null ? "ok      " + what : "FAILED  " + what + ": " + problem);
  }

  /** Reports a problem that does not prevent the start. */
  private void warn(String warning) {
    out.println("WARNING " + warning);
  }

  private static @Nullable String bind(MemberAddress address, boolean tcp) throws IOException {
    try (NetworkChannel socket = tcp ? ServerSocketChannel.open() : DatagramChannel.open()) {
      // As in the daemon, so that lingering connections of the previous run don't matter.
      socket.setOption(StandardSocketOptions.SO_REUSEADDR, tcp);
      socket.bind(new InetSocketAddress(BindAddress.of(address.host()), address.port()));
      return null;
    } catch (UnknownHostException _) {
      return "the host name " + address.host() + " has no address";
    } catch (UnsupportedAddressTypeException _) {
      return "this machine has no IPv6";
    }
  }

  private void warnOfBindAddress() {
    try {
      BindAddress.warning(config.bindIp(), BindAddress.of(config.bindIp())).ifPresent(this::warn);
    } catch (UnknownHostException _) {
      // The ports were reported for this reason.
    }
  }

  private @Nullable String dataDirectory(Path file) throws StartException {
    requireFixedPlace(config, file);
    requireOwnData(config);
    try {
      LostFile.requireResolved(config.dataDirectory());
    } catch (ClusterDbException e) {
      throw StartException.of(ExitCode.BAD_DATA, e);
    }
    return DirectoryCheck.problem(
        config.dataDirectory(), List.of("cluster.db", "cluster.db.new", FileStorage.LOCK_FILE));
  }

  /** Warns if a rewrite of cluster.db would be given up for lack of space. */
  private void warnOfLowSpace() {
    long free = DirectoryCheck.existing(config.dataDirectory()).toFile().getUsableSpace();
    long held = config.dataDirectory().resolve("cluster.db").toFile().length();
    long needed = held + config.rewrite().maxBytes() + SPARE_BYTES;
    if (free < needed) {
      warn(
          "data directory %s: %s MiB are free, and a rewrite of cluster.db may need %s MiB:"
                  .formatted(config.dataDirectory(), free >> 20, needed >> 20)
              + " free some space, or set a lower rewrite_max_size");
    }
  }

  /** Checks the directory of each log file, and the file itself if it exists. */
  private @Nullable String logFiles() {
    for (LogConfig log : config.logging().all()) {
      Path file = config.logging().directory().resolve(log.file()).toAbsolutePath().normalize();
      Path directory = file.getParent();
      if (log.destination() == LogDestination.FILE && directory != null) {
        String problem =
            DirectoryCheck.problem(directory, List.of(String.valueOf(file.getFileName())));
        if (problem != null) {
          return problem;
        }
      }
    }
    return null;
  }

  private static @Nullable String socket(Path path) throws IOException {
    Path directory = path.toAbsolutePath().getParent();
    if (directory == null || !Files.isDirectory(directory)) {
      return "there is no directory " + directory;
    }
    if (!Files.isWritable(directory)) {
      return directory + " can't be written to";
    }
    if (!Files.exists(path, NOFOLLOW_LINKS)) {
      return null;
    }
    boolean isSocket =
        Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS).isOther();
    if (!isSocket) {
      return "the path exists and is not a socket";
    }
    try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.connect(UnixDomainSocketAddress.of(path));
      return "another process listens on it";
    } catch (IOException _) {
      // The socket is left over from a dead process. The start replaces it if it may.
      return DirectoryCheck.obstacleToReplacing(path);
    }
  }

  private void pidFile(Path path) {
    String what = "PID file " + path;
    String obstacle = DirectoryCheck.obstacleToReplacing(path);
    if (obstacle != null && path.equals(PidFile.defaultPath(config.ralePort()))) {
      warn(what + ": " + obstacle + "; raled starts without it");
      return;
    }
    report(
        what,
        () -> {
          if (obstacle == null) {
            PidFile.check(path, ProcessHandle.current().pid());
          }
          return obstacle;
        });
  }
}
