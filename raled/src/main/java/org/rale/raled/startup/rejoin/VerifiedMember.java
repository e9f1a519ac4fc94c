package org.rale.raled.startup.rejoin;

import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.rale.bytes.Bytes;
import org.rale.raled.io.Hint;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.MemberClient;
import org.rale.raled.members.MemberConnection;
import org.rale.raled.members.NodeReport;
import org.rale.raled.process.ExitCode;
import org.rale.raled.process.StartException;
import org.rale.raled.startup.rejoin.NotAgreedException.Obstacle;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;

/** A blocking connection to another node whose status shows that it is in the right cluster. */
record VerifiedMember(MemberConnection connection, long clusterId, boolean leads)
    implements AutoCloseable {
  /** The timeout of requests that need at most one round trip through the cluster. */
  static final int TIMEOUT_MS = 5_000;

  /**
   * @param nodeId this node's id
   * @param clusterId this node's former cluster, or 0 if it is unknown
   * @throws StartException if the server is in another cluster
   * @throws IOException if the server is unusable for now
   */
  static VerifiedMember connect(
      MemberClient client, MemberAddress server, int nodeId, long clusterId)
      throws IOException, StartException {
    MemberConnection connection = MemberConnection.await(client.connect(server, TIMEOUT_MS));
    try {
      NodeReport status =
          NodeReport.of(connection.status(), null).orElseThrow(() -> refusal(connection.status()));
      if (status.number("node_id") == nodeId) {
        throw new NotAgreedException(
            Obstacle.OTHER, "a raled runs there with this node's id, " + nodeId);
      }
      long actual = clusterId(status);
      if (clusterId != 0 && clusterId != actual) {
        throw new StartException(
            ExitCode.USAGE,
            "%s is in cluster %016x, and this node was in cluster %016x."
                .formatted(server, actual, clusterId),
            Hint.sentence(
                "Correct --server, cluster_members or path; to give up the old cluster, as after a"
                    + " restore, name a server with --server and add --replace"));
      }
      if (status.text("state").equals("removed")) {
        throw new NotAgreedException(Obstacle.OTHER, "it was removed from the cluster");
      }
      return new VerifiedMember(connection, actual, status.text("role").equals("leader"));
    } catch (Throwable e) {
      connection.close();
      throw e;
    }
  }

  private static IOException refusal(Response reply) {
    return reply instanceof Response.Failed failed
        ? NotAgreedException.ofStatus(failed)
        : new IOException("it returned no status");
  }

  private static long clusterId(NodeReport status) throws IOException {
    String hex = status.text("cluster_id");
    if (!hex.matches("\\p{XDigit}{1,16}")) {
      throw new IOException("its status has no valid cluster_id");
    }
    long id = HexFormat.fromHexDigitsToLong(hex);
    if (id == 0) {
      throw new IOException("it is in no cluster");
    }
    return id;
  }

  List<NodeInfo> members() throws IOException {
    return ((Response.Nodes) ask(new Request.ListNodes(), TIMEOUT_MS)).nodes();
  }

  /** Returns the member that the server regards as the leader. */
  NodeInfo leader() throws IOException {
    return members().stream()
        .filter(node -> node.role().equals("leader"))
        .findFirst()
        .orElseThrow(() -> new NotAgreedException(Obstacle.NO_LEADER, "it has no leader"));
  }

  /** Makes a linearizable read, after which the server's list of members is up to date. */
  void confirmLeader() throws IOException {
    ask(new Request.Keys(Bytes.EMPTY, 1), TIMEOUT_MS);
  }

  /**
   * @throws IOException also if the server answers with an error
   */
  Response ask(Request request, int timeoutMs) throws IOException {
    Response reply = MemberConnection.await(connection.ask(request, timeoutMs));
    if (reply instanceof Response.Failed failed) {
      throw NotAgreedException.of(failed);
    }
    return reply;
  }

  @Override
  public void close() {
    connection.close();
  }
}
