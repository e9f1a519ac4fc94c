package org.rale.ralectrl.setup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.rale.client.connection.AccessClient;
import org.rale.client.connection.ConnectionSecurity;
import org.rale.client.connection.Deadline;
import org.rale.client.connection.ServerAddress;
import org.rale.client.connection.ServerReply;
import org.rale.client.connection.ServerRing;
import org.rale.client.connection.SingleServerClient;
import org.rale.client.output.ExitCode;
import org.rale.client.output.Failure;
import org.rale.client.tls.TlsContext;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.tls.JoinToken;

/** The members that a token names. Requests go to one after another until one succeeds. */
public final class JoinClient {
  /** The time for one server, so that a dead one leaves some for the others. */
  private static final Duration ATTEMPT = Duration.ofSeconds(15);

  private static final Duration PAUSE = Duration.ofMillis(500);

  /** How often to try if no server answers: on a busy machine, a first handshake may time out. */
  private static final int SILENT_ROUNDS = 3;

  /** An ADD may fail at first because the new certificate is not yet valid by a member's clock. */
  private static final int ADD_ROUNDS = 3;

  /** The errors that pass by themselves, if a server reports them. */
  private static final Set<ErrorCode> TRANSIENT =
      Set.of(
          ErrorCode.NO_LEADER,
          ErrorCode.TIMEOUT,
          ErrorCode.UNKNOWN_OUTCOME,
          ErrorCode.OVERLOADED,
          ErrorCode.SHUTTING_DOWN);

  /** The errors that any other member would report too. */
  private static final Set<ErrorCode> CLUSTER_WIDE =
      Set.of(ErrorCode.FORBIDDEN, ErrorCode.MEMBERSHIP_REFUSED, ErrorCode.NODE_UNREACHABLE);

  private final JoinToken token;
  private final Duration timeout;

  /** The one that answered last comes first. */
  private List<ServerAddress> servers = new ArrayList<>();

  /**
   * @param timeout for each request, with all its attempts
   */
  public JoinClient(JoinToken token, Duration timeout) {
    this.token = token;
    this.timeout = timeout;
    token
        .servers()
        .forEach(
            server -> servers.add(new ServerAddress.Tcp(server.getHostString(), server.getPort())));
  }

  /** Sends the token's secret, but only to a server that the token's authority has certified. */
  public AccessResponse.Admitted join(AccessRequest.Join request) throws Failure {
    ConnectionSecurity pinned = new NodeSecurity(TlsContext.pinnedBy(token), List.of());
    return ask(
        1,
        "Check that raled runs there, and that no firewall blocks its port. If those members are"
            + " gone, get a new token with ralectrl TOKEN.",
        (server, deadline) ->
            (AccessResponse.Admitted)
                new AccessClient(List.of(server), pinned, attempt(deadline))
                    .ask(request)
                    .response());
  }

  /** Makes the running node a voter. */
  public void add(NodeFile node, NodeSecurity security) throws Failure {
    ask(
        ADD_ROUNDS,
        "Repeat the command when the members can be reached. If they are gone, or have rotated"
            + " their keys meanwhile, use a new token.",
        (server, deadline) -> {
          try (SingleServerClient client =
              new SingleServerClient(server, security, attempt(deadline))) {
            // A replacement may have a member's address, and would found a cluster if it got its
            // own ADD.
            if (client
                .ask(new Request.Status())
                .as(Response.StatusReport.class)
                .fields()
                .contains(Response.Field.of("node_id", node.id()))) {
              throw failure(server + ": this is the new node itself");
            }
            requireUnusedName(node, client.ask(new Request.ListNodes()).as(Response.Nodes.class));
            ServerReply reply = client.send(node.add(), deadline);
            if (reply.response() instanceof Response.Failed failed) {
              throw addFailed(node, failed, reply.json());
            }
            return reply;
          } catch (IOException e) {
            throw failure(server + ": " + e.getMessage());
          }
        });
  }

  /**
   * The name may have changed since the token was claimed, or another machine may have taken it.
   */
  private static void requireUnusedName(NodeFile node, Response.Nodes members) throws Failure {
    for (NodeInfo member : members.nodes()) {
      if (member.id() != node.id() && member.name().equals(node.name())) {
        throw Failure.of(
            ExitCode.FAILED,
            ErrorCode.MEMBERSHIP_REFUSED,
            "node %d is already named %s".formatted(member.id(), member.name()),
            List.of(),
            "Repeat the command with another --name.");
      }
    }
  }

  private static Failure addFailed(NodeFile node, Response.Failed failed, String json) {
    String hint =
        failed.code() == ErrorCode.NODE_UNREACHABLE
            ? "Open TCP port %d and UDP port %d to the members, check that the clocks agree, and repeat the command. If %s is the wrong address, add --address, and --bind-address if the right one is translated to this machine."
                .formatted(node.dstorePort(), node.ralePort(), node.address())
            : failed.hint();
    return Failure.replied(
        failed.code(), failed.message(), Stream.ofNullable(failed.detail()).toList(), hint, json);
  }

  private static Failure failure(String detail) {
    return Failure.of(
        ExitCode.UNAVAILABLE,
        ErrorCode.NODE_UNREACHABLE,
        "no server could be reached",
        List.of(detail),
        null);
  }

  private static Duration attempt(Deadline deadline) {
    return Duration.ofMillis(Math.clamp(deadline.leftMs(), 1, ATTEMPT.toMillis()));
  }

  private interface Attempt<T> {
    T at(ServerAddress server, Deadline deadline) throws Failure;
  }

  /**
   * @param rounds how often to try after a refusal that is not transient
   * @param unreachable the hint if no server answers
   */
  private <T> T ask(int rounds, String unreachable, Attempt<T> attempt) throws Failure {
    Deadline deadline = Deadline.in(timeout);
    for (int round = 1; ; round++) {
      List<Failure> refusals = new ArrayList<>();
      List<String> notes = new ArrayList<>();
      ServerRing<ServerAddress> ring = new ServerRing<>(servers);
      T result =
          ring.tryEach((server, remaining) -> {
            try {
              return deadline.isOver() || anyOf(refusals, CLUSTER_WIDE)
                  ? null
                  : attempt.at(server, deadline);
            } catch (Failure e) {
              if (e.json() == null && e.code() != ErrorCode.MEMBERSHIP_REFUSED) {
                notes.addAll(e.details());
              } else {
                refusals.add(e.with(List.of("This answer came from " + server + ".")));
              }
              return null;
            }
          });
      if (result != null) {
        servers = ring.fromCurrent();
        return result;
      }
      Failure refusal = refusals.isEmpty() ? null : refusals.getLast();
      boolean temporary = anyOf(refusals, TRANSIENT) && !anyOf(refusals, CLUSTER_WIDE);
      boolean again = temporary || round < (refusal == null ? SILENT_ROUNDS : rounds);
      if (!again || deadline.leftMs() < 4 * PAUSE.toMillis()) {
        throw refusal != null
            ? refusal
            : Failure.of(
                ExitCode.UNAVAILABLE,
                ErrorCode.NODE_UNREACHABLE,
                "none of the members that the token names could be used",
                notes,
                unreachable
                    + " If a certificate was refused, check this machine's clock, which shows "
                    + Instant.now().truncatedTo(ChronoUnit.SECONDS)
                    + ".");
      }
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private static boolean anyOf(List<Failure> refusals, Set<ErrorCode> codes) {
    return refusals.stream().anyMatch(refusal -> codes.contains(refusal.code()));
  }
}
