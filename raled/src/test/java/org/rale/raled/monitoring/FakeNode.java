package org.rale.raled.monitoring;

import java.time.Instant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.rale.NodeMetrics;
import org.rale.loop.Durations;
import org.rale.raft.Member;
import org.rale.raft.Membership;
import org.rale.raft.PeerStatus;
import org.rale.raft.RaftStatus;
import org.rale.raft.Role;
import org.rale.raled.auth.AccessCounters;
import org.rale.raled.security.CertificateUsage;
import org.rale.replica.ClusterView;
import org.rale.replica.ReplicaMetrics;
import org.rale.request.ErrorCode;
import org.rale.request.PathInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.wire.Identity;

/** Node 1 of two, which answers as the test says. */
final class FakeNode implements MonitoredNode {
  private static final Membership MEMBERS =
      new Membership(
          List.of(
              new Member(1, "node1", "10.0.0.1", 7400, 7401, 5, /* voter= */ true),
              new Member(2, "node2", "10.0.0.2", 7400, 7401, 6, /* voter= */ true)));

  int leader = 1;
  long term = 3;
  boolean replicaWarns;
  boolean transportWarns;

  /** Null simulates a hung node. */
  Function<Request, Response> answers = request -> new Response.Pong();

  @Override
  public void submit(Request request, int timeoutMs, Consumer<Response> reply) {
    if (answers != null) {
      reply.accept(answers.apply(request));
    }
  }

  @Override
  public ClusterView view() {
    return new ClusterView(new Identity(-2, 1, 5), MEMBERS, List.of(), leader, term);
  }

  @Override
  public void metrics(Consumer<NodeMetrics> callback) {
    callback.accept(metrics());
  }

  NodeMetrics metrics() {
    RaftStatus raft =
        new RaftStatus(
            Role.LEADER,
            term,
            1,
            leader,
            /* ready= */ true,
            /* removed= */ false,
            17,
            3,
            17,
            16,
            15,
            0,
            15,
            MEMBERS,
            MEMBERS,
            List.of(),
            List.of(new PeerStatus(2, 13, 0, 0, "replicate")));
    Durations durations = new Durations();
    durations.add(200_000);
    Map<ErrorCode, Long> errors = new EnumMap<>(ErrorCode.class);
    errors.put(ErrorCode.NO_LEADER, 2L);
    return new NodeMetrics(
        new ReplicaMetrics(1, "ok", raft, 2, 5, 600, 7, 5, 8, 1_200, 9_000, replicaWarns),
        4,
        9_000,
        durations.histogram(),
        new NodeMetrics.Requests(
            Collections.singletonMap("PUT", 11L), errors, 1, 2, durations.histogram()));
  }

  @Override
  public PathInfo path(int nodeId) {
    return nodeId == 2 ? new PathInfo(PathInfo.Use.UDP, 1_500, 10, 10, 0, 3) : PathInfo.NOTHING;
  }

  @Override
  public Figures figures() {
    return new Figures(
        "node1",
        "1.2.3",
        12,
        0.25,
        3,
        1,
        0,
        0,
        transportWarns,
        Optional.of(Instant.ofEpochSecond(1_900_000_000)),
        Map.of(new CertificateUsage.Name("CN=bob", "CN=ca", Instant.EPOCH), Instant.EPOCH),
        new AccessCounters(),
        1_000);
  }
}
