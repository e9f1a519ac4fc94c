package org.rale.ralectrl.commands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rale.client.config.NodeAddresses;
import org.rale.client.config.NodeIdentity;
import org.rale.client.connection.ClusterClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerReply;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.output.Output;
import org.rale.proc.ProcessStatus;
import org.rale.protocol.JsonLine;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * A node that runs on this machine.
 *
 * @param socket its control socket
 * @param id its node id
 * @param pid its process id; 0 if it did not report one
 */
record LocalNode(ServerAddress.Unix socket, int id, long pid) {
  private static final long PAUSE_MS = 20;

  /**
   * Finds the node of a configuration file.
   *
   * @throws Failure if it does not run, or another node has its control socket
   */
  static LocalNode of(Path config, Map<String, String> environment, Deadline deadline)
      throws Failure {
    return find(
        NodeAddresses.of(config, environment).socket(),
        NodeIdentity.of(config, environment),
        deadline);
  }

  /**
   * Finds the node that answers on the control socket.
   *
   * @param expected null if any node will do
   * @throws Failure if none answers, or another than the expected one
   */
  static LocalNode find(
      ServerAddress.Unix socket, @Nullable NodeIdentity expected, Deadline deadline)
      throws Failure {
    ServerReply reply;
    try {
      reply = client(socket, deadline).ask(new Request.Status());
    } catch (Failure e) {
      if (e.code() != ErrorCode.NODE_UNREACHABLE) {
        throw e;
      }
      if (!Files.notExists(socket.path()) && !Files.isWritable(socket.path())) {
        throw Failure.of(
            e.exitCode(),
            ErrorCode.FORBIDDEN,
            "permission denied for the node's control socket",
            e.details(),
            "Run as raled's user, or as a member of the socket's group.");
      }
      throw Failure.of(
          e.exitCode(),
          e.code(),
          "the node is not running",
          e.details(),
          "Start it with ralectrl START.");
    }
    Response.StatusReport status = reply.as(Response.StatusReport.class);
    if (expected != null) {
      expected.require(socket, status);
    }
    return new LocalNode(socket, (int) status.number("node_id"), status.number("pid"));
  }

  /**
   * Asks the node to stop, and waits until it has.
   *
   * @throws Failure if it still runs at the deadline
   */
  void stop(Deadline deadline) throws Failure {
    try {
      client(socket, deadline).ask(new Request.Stop());
    } catch (Failure e) {
      // The node may end before it replies, or be stopping already. The loop below finds out.
      if (e.code() != ErrorCode.UNKNOWN_OUTCOME && e.code() != ErrorCode.SHUTTING_DOWN) {
        throw e;
      }
    }
    while (pid > 0 ? isAlive(pid) : responds(deadline)) {
      if (deadline.isOver()) {
        throw Failure.of(
            ExitCode.UNAVAILABLE,
            ErrorCode.TIMEOUT,
            "node %d did not stop in time".formatted(id),
            pid > 0 ? List.of("Its process ID is %d.".formatted(pid)) : List.of(),
            "The node was asked to stop. Check its log, or increase --timeout.");
      }
      pause();
    }
  }

  /**
   * Returns whether the process runs. A zombie does not: it stays until its parent reaps it, which
   * may never happen.
   */
  private static boolean isAlive(long pid) {
    if (ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isEmpty()) {
      return false;
    }
    try {
      return !ProcessStatus.read(pid).zombie();
    } catch (IOException _) {
      // The next call tries again.
      return true;
    }
  }

  private boolean responds(Deadline deadline) {
    try {
      client(socket, deadline).ask(new Request.Ping());
      return true;
    } catch (Failure e) {
      return e.code() != ErrorCode.NODE_UNREACHABLE;
    }
  }

  static void pause() throws Failure {
    try {
      Thread.sleep(PAUSE_MS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw Failure.of(
          ExitCode.FAILED, ErrorCode.INTERNAL, "interrupted while waiting", List.of(), null);
    }
  }

  private static ClusterClient client(ServerAddress.Unix socket, Deadline deadline) {
    return new ClusterClient(
        List.of(socket),
        ConnectionSecurity.OPEN,
        Duration.ofMillis(Math.max(1, deadline.leftMs())));
  }

  /** Prints the result of START or STOP, such as "node 1 started". */
  void report(Output output, String outcome) throws IOException {
    output.line(
        output.isJson()
            ? JsonLine.object().field("status", "ok").field("node_id", id).end()
            : "node " + id + " " + outcome);
  }
}
