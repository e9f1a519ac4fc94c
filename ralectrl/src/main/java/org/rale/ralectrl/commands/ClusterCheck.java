package org.rale.ralectrl.commands;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.rale.bytes.Bytes;
import org.rale.ralectrl.client.Deadline;
import org.rale.ralectrl.client.ServerAddress;
import org.rale.ralectrl.client.ServerReply;
import org.rale.ralectrl.client.SingleServerClient;
import org.rale.ralectrl.output.ExitCode;
import org.rale.ralectrl.output.Failure;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;

/**
 * Finds out whether the cluster works through one of the given servers. A node's own view may be
 * stale, so the evidence is a read that a majority has confirmed.
 */
final class ClusterCheck {
  private static final Duration PAUSE = Duration.ofMillis(200);

  private ClusterCheck() {}

  /** Returns the status of the first server that works. */
  static ServerReply once(CommandContext context) throws Failure {
    return firstWorking(context, context.timeout(CommandContext.REQUEST_TIMEOUT));
  }

  /** Like {@link #once}, but keeps trying until the timeout. */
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
    List<String> earlier = new ArrayList<>();
    for (int index = 0; ; index++) {
      try {
        return status(servers.get(index), context, timeout.dividedBy(servers.size()));
      } catch (Failure e) {
        if (e.code() == ErrorCode.FORBIDDEN || e.exitCode() == ExitCode.USAGE) {
          throw e;
        }
        if (index == servers.size() - 1) {
          earlier.addAll(e.details());
          throw Failure.of(ExitCode.UNAVAILABLE, e.code(), e.text(), earlier, e.hint());
        }
        earlier.add(servers.get(index) + ": " + e.text());
      }
    }
  }

  /** Asks only this server, even if it recommends others. */
  private static ServerReply status(ServerAddress server, CommandContext context, Duration timeout)
      throws Failure {
    try (SingleServerClient client = new SingleServerClient(server, context.access(), timeout)) {
      var unused = client.ask(new Request.Keys(Bytes.EMPTY, 1));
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
