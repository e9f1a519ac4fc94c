package org.rale.raled.monitoring;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.rale.bytes.Bytes;
import org.rale.raled.http.HttpResponder;
import org.rale.raled.members.NodeReport;
import org.rale.raled.session.ClientSession;
import org.rale.replica.ClusterView;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/** Answers load balancers: 200 sends clients here, 503 keeps them away. */
record Probes(MonitoredNode node) {
  /** How long a request to the node may take, in milliseconds. */
  private static final int TIMEOUT_MS = 2_000;

  /** The node reports a timeout itself, but slightly after the deadline. */
  private static final int GRACE_MS = 500;

  /** Succeeds whether there are such keys or not. */
  private static final Request LINEARIZABLE_READ = new Request.Keys(Bytes.utf8("health"), 1);

  private static final Failed SILENT =
      Failed.of(ErrorCode.TIMEOUT, "the node does not answer", "read its log");

  /** Asks the node, which answers in time or counts as silent. */
  void ask(ClientSession session, Request request, Consumer<Response> then) {
    query(session, reply -> node.submit(request, TIMEOUT_MS, reply), SILENT, then);
  }

  /**
   * Queries the node on behalf of an HTTP request. The answer arrives on the connection's event
   * loop, and in time even if the node's loop hangs.
   *
   * @param ask passes the node a callback for its answer
   * @param late the answer, if the node gives none
   * @param then gets the answer, once
   */
  static <T> void query(
      ClientSession session, Consumer<Consumer<T>> ask, T late, Consumer<T> then) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    Future<?> timer =
        session
            .channel()
            .eventLoop()
            .schedule(() -> answer.complete(late), TIMEOUT_MS + GRACE_MS, TimeUnit.MILLISECONDS);
    answer.thenAccept(first -> {
      timer.cancel(false);
      session.execute(() -> then.accept(first));
    });
    ask.accept(answer::complete);
  }

  /** Makes a linearizable read. Gives PONG if it succeeds. */
  void read(ClientSession session, Consumer<Response> then) {
    ask(
        session,
        LINEARIZABLE_READ,
        response -> then.accept(response instanceof Failed ? response : new Response.Pong()));
  }

  /** Whether this node can serve clients. */
  void ready(HttpResponder answer) {
    ask(
        answer.session(),
        new Request.Status(),
        response -> {
          NodeReport status = NodeReport.of(response, null).orElse(null);
          if (status == null) {
            answer(answer, false, text(response));
            return;
          }
          boolean ready = status.text("state").equals("ok");
          answer(
              answer,
              ready,
              status.fields().getOrDefault("problem", ready ? "ready" : status.text("state")));
        });
  }

  /**
   * Whether this node leads. A leader that is cut off may not know yet that it has been replaced,
   * so it has to prove that a majority still follows it: with a read, after which it is still in
   * the same term.
   */
  void leader(HttpResponder answer) {
    ClusterView before = node.view();
    if (!leads(before)) {
      answer(answer, false, describeLeader(before));
      return;
    }
    read(
        answer.session(),
        response -> {
          ClusterView now = node.view();
          if (response instanceof Failed) {
            answer(answer, false, text(response));
          } else if (leads(now) && now.term() == before.term()) {
            answer(answer, true, describeLeader(now));
          } else {
            answer(answer, false, "an election took place during the check");
          }
        });
  }

  private static boolean leads(ClusterView view) {
    return view.leaderId() == view.self().nodeId();
  }

  private static String describeLeader(ClusterView view) {
    return view.leaderId() < 0
        ? "no leader is known"
        : "node " + view.leaderId() + " leads in term " + view.term();
  }

  private static String text(Response response) {
    return response instanceof Failed failed ? failed.text() : response.toString();
  }

  static void answer(HttpResponder answer, boolean good, String sentence) {
    answer.whole(
        good ? HttpResponseStatus.OK : HttpResponseStatus.SERVICE_UNAVAILABLE,
        HttpResponder.TEXT,
        sentence + "\n");
  }
}
