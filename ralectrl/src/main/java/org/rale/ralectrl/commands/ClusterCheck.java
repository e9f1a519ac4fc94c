package org.rale.ralectrl.commands;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.rale.bytes.Bytes;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerReply;
import org.rale.client.connection.SingleServerClient;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Room;

/**
 * Finds out whether the cluster works through one of the given servers. A node's own view may be
 * stale, so the evidence is a read that a majority has confirmed.
 */
final class ClusterCheck {
  private static final Duration PAUSE = Duration.ofMillis(200);

  private ClusterCheck() {}

  /** Returns the status of the first server that works, unless the store is full. */
  static ServerReply once(CommandContext context) throws Failure {
    ServerReply reply = firstWorking(context, context.timeout(CommandContext.REQUEST_TIMEOUT));
    Response.StatusReport status = reply.as(Response.StatusReport.class);
    requireRoom(
        status.number("live_bytes"),
        status.number("max_size_bytes"),
        "max_size",
        "Delete keys, or raise max_size on every node.");
    requireRoom(
        status.number("memory_bytes"),
        status.number("memory_limit_bytes"),
        "the memory limit of node " + status.number("memory_limit_node"),
        "Delete keys, or give raled a larger heap. DOCTOR says how.");
    return reply;
  }

  private static void requireRoom(long used, long limit, String name, String hint) throws Failure {
    if (Room.of(used, limit) == Room.NONE) {
      throw Failure.of(
          ExitCode.UNAVAILABLE,
          ErrorCode.STORE_FULL,
          "the store is full: the data has reached " + name,
          List.of("%d of %d bytes are used.".formatted(used, limit)),
          hint);
    }
  }

  /**
   * Keeps trying until a server works, or until the timeout. A full store passes, because its nodes
   * must be restarted to get more room.
   */
  static ServerReply await(CommandContext context) throws Failure {
    Deadline end = Deadline.in(context.timeout(CommandContext.LONG_TIMEOUT));
    while (true) {
      Duration left = Duration.ofMillis(end.leftMs());
      try {
        return firstWorking(
            context, Collections.min(List.of(left, CommandContext.REQUEST_TIMEOUT)));
      } catch (Failure e) {
        // A last attempt without time would only report a timeout, and hide the reason.
        if (e.exitCode() != ExitCode.UNAVAILABLE || end.leftMs() <= 2 * PAUSE.toMillis()) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
  }

  private static ServerReply firstWorking(CommandContext context, Duration timeout) throws Failure {
    // The local node may start meanwhile, so the servers are chosen again.
    List<ServerAddress> servers = context.servers();
    Map<ServerAddress, Failure> failures = new LinkedHashMap<>();
    for (ServerAddress server : servers) {
      try {
        return status(server, context, timeout.dividedBy(servers.size()));
      } catch (Failure e) {
        if (e.code() == ErrorCode.FORBIDDEN || e.exitCode() == ExitCode.USAGE) {
          throw e;
        }
        failures.put(server, e);
      }
    }
    Failure cause = Collections.max(failures.values(), Comparator.comparingInt(ClusterCheck::rank));
    List<String> details = new ArrayList<>(isSilence(cause) ? List.of() : cause.details());
    failures.forEach((server, failure) -> {
      if (isSilence(failure)) {
        details.addAll(failure.details());
      } else if (failures.size() > 1) {
        details.add(server + ": " + failure.text());
      }
    });
    throw Failure.of(ExitCode.UNAVAILABLE, cause.code(), cause.text(), details, cause.hint());
  }

  /** Whether the server has not replied. The details of such a failure name the server. */
  private static boolean isSilence(Failure failure) {
    return failure.json() == null && failure.code() != ErrorCode.INTERNAL;
  }

  /** The further a server got, the more its failure says about the cluster. */
  private static int rank(Failure failure) {
    if (isSilence(failure)) {
      return failure.code() == ErrorCode.TIMEOUT ? 1 : 0;
    }
    return switch (failure.code()) {
      case INTERNAL -> 4;
      case NO_LEADER -> 3;
      default -> 2;
    };
  }

  /** Asks only this server, even if it recommends others. */
  private static ServerReply status(ServerAddress server, CommandContext context, Duration timeout)
      throws Failure {
    try (SingleServerClient client = new SingleServerClient(server, context.access(), timeout)) {
      var _ = client.ask(new Request.Keys(Bytes.EMPTY, 1));
      ServerReply reply = client.ask(new Request.Status());
      Response.StatusReport status = reply.as(Response.StatusReport.class);
      String state = status.text("state");
      if (state != null && !state.equals("ok")) {
        throw Failure.of(
            ExitCode.UNAVAILABLE,
            ErrorCode.INTERNAL,
            "node %d is in the state %s".formatted(status.number("node_id"), state),
            List.of(),
            status.text("problem"));
      }
      return reply;
    }
  }
}
