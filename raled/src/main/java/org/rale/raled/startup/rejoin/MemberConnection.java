package org.rale.raled.startup.rejoin;

import java.io.Closeable;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.rale.raled.members.MemberAddress;
import org.rale.raled.members.MemberClient;
import org.rale.raled.security.SecurityContext;
import org.rale.request.ErrorCode;
import org.rale.request.NodeInfo;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Field;

/** A client connection to another node that has proved to be in the right cluster. */
final class MemberConnection implements Closeable {
  /**
   * The timeout for requests that a server answers at once, or after one round through its cluster.
   */
  static final int ASK_MS = 5_000;

  /**
   * What this node is to others.
   *
   * @param clusterId the cluster that it was in, or 0 if that is not known
   * @param protection how it dials them
   */
  record OwnIds(int nodeId, long clusterId, SecurityContext protection) {}

  private final MemberClient client;
  private final long clusterId;
  private final boolean leads;

  private MemberConnection(MemberClient client, long clusterId, boolean leads) {
    this.client = client;
    this.clusterId = clusterId;
    this.leads = leads;
  }

  /**
   * Connects to the server and checks that it is usable.
   *
   * @throws RejoinException if the server is in another cluster than this node was
   * @throws ServerUnavailableException if the server is in no cluster, or has this node's id
   */
  static MemberConnection connect(MemberAddress server, OwnIds ownIds)
      throws IOException, ServerUnavailableException, RejoinException {
    MemberClient client = MemberClient.open(server, ownIds.protection());
    try {
      return check(client, server, ownIds);
    } catch (Throwable e) {
      client.close();
      throw e;
    }
  }

  private static MemberConnection check(MemberClient client, MemberAddress server, OwnIds ownIds)
      throws IOException, ServerUnavailableException, RejoinException {
    Response answer = client.ask(new Request.Status(), ASK_MS);
    if (!(answer instanceof Response.StatusReport status)) {
      throw new ServerUnavailableException(
          answer instanceof Response.Failed failed ? refusal(failed) : "it gives no status");
    }
    if (field(status, "node_id").equals(Integer.toString(ownIds.nodeId()))) {
      throw new ServerUnavailableException(
          "a raled runs there with this node's id, " + ownIds.nodeId());
    }
    long clusterId = number(field(status, "cluster_id"));
    if (clusterId == 0) {
      throw new ServerUnavailableException("it is in no cluster");
    }
    if (ownIds.clusterId() != 0 && ownIds.clusterId() != clusterId) {
      throw new RejoinException(
          RejoinException.Kind.WRONG,
          String.format(
              java.util.Locale.ROOT,
              "%s is in cluster %016x, and this node was in cluster %016x. Correct --server,"
                  + " cluster_members or path; to give up the old cluster, empty the data"
                  + " directory by hand",
              server,
              clusterId,
              ownIds.clusterId()));
    }
    if (field(status, "state").equals("removed")) {
      throw new ServerUnavailableException("it was removed from the cluster");
    }
    return new MemberConnection(client, clusterId, field(status, "role").equals("leader"));
  }

  private static String refusal(Response.Failed failed) {
    return failed.code() == ErrorCode.FORBIDDEN
        ? failed.text()
            + "; --rejoin needs the shared_secret, or TLS with a certificate for a member's"
            + " address. Otherwise start this node with an empty data directory, and let an"
            + " administrator ADD it"
        : failed.text();
  }

  private static String field(Response.StatusReport status, String name)
      throws ServerUnavailableException {
    return status.fields().stream()
        .filter(field -> field.name().equals(name))
        .map(Field::value)
        .findFirst()
        .orElseThrow(() -> new ServerUnavailableException("its status has no " + name));
  }

  private static long number(String hex) throws ServerUnavailableException {
    try {
      return HexFormat.fromHexDigitsToLong(hex);
    } catch (IllegalArgumentException e) {
      throw new ServerUnavailableException("its cluster_id is " + hex);
    }
  }

  long clusterId() {
    return clusterId;
  }

  boolean leads() {
    return leads;
  }

  List<NodeInfo> members() throws IOException, ServerUnavailableException {
    Response answer = ask(new Request.ListNodes(), ASK_MS);
    return ((Response.Nodes) answer).nodes();
  }

  /**
   * Sends a request and waits for its result.
   *
   * @throws ServerUnavailableException if the server answers with an error
   */
  Response ask(Request request, int timeoutMs) throws IOException, ServerUnavailableException {
    Response answer = client.ask(request, timeoutMs);
    if (answer instanceof Response.Failed failed) {
      throw new ServerUnavailableException(failed.text());
    }
    return answer;
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
