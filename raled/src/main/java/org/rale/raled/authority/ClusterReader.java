package org.rale.raled.authority;

import java.util.Optional;
import org.rale.access.Invitations;
import org.rale.access.Users;
import org.rale.access.UsersFormat;
import org.rale.access.UsersKey;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.agentkeys.SharedNames;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.Origin;
import org.rale.dstore.StoreCommand;
import org.rale.raled.io.Blocking;
import org.rale.raled.io.RequestHandler;
import org.rale.raled.members.MemberClient;
import org.rale.raled.members.NodeReport;
import org.rale.raled.security.SecurityContext;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response;
import org.rale.request.Response.Failed;

/**
 * Asks the own node and the other members, and waits for the answers.
 *
 * @param node answers STATUS with all of the daemon's fields
 * @param security for connections to other members
 */
record ClusterReader(RequestHandler node, SecurityContext security) {
  static final int CHANGE_MS = 10_000;
  private static final int READ_MS = 5_000;

  MemberSurvey survey() throws RefusalException {
    try (MemberClient client = MemberClient.standalone(security)) {
      return MemberSurvey.take(ownReport(), client);
    }
  }

  NodeReport ownReport() throws RefusalException {
    return NodeReport.of(ask(new Request.Status(), READ_MS), ask(new Request.ListNodes(), READ_MS))
        .orElseThrow();
  }

  /**
   * @param revision 0 if nothing is stored yet
   */
  record Document(Users users, long revision) {}

  /** The read is linearizable, so the members that this node lists afterwards are current too. */
  Document read() throws RefusalException {
    try {
      Response.Value value =
          (Response.Value) ask(new Request.Get(UsersKey.KEY, /* local= */ false), READ_MS);
      return new Document(UsersFormat.read(value.value()), value.revision());
    } catch (RefusalException e) {
      if (e.failure().code() == ErrorCode.KEY_NOT_FOUND) {
        return new Document(Users.NONE, 0);
      }
      throw e;
    } catch (MalformedException e) {
      throw new RefusalException(
          ErrorCode.NOT_SUPPORTED,
          "the users and tokens cannot be read: " + e.getMessage(),
          "USER LIST says what to do");
    }
  }

  /**
   * Replaces the tokens in the document.
   *
   * @throws RefusalException with REVISION_MISMATCH if the document has changed since it was read
   */
  void store(Document document, Invitations invitations) throws RefusalException {
    Bytes value = UsersFormat.write(document.users().withInvitations(invitations));
    StoreCommand write =
        new StoreCommand.CompareAndSet(Origin.NONE, UsersKey.KEY, document.revision(), value);
    try {
      ask(new Request.Change(write), CHANGE_MS);
    } catch (RefusalException e) {
      // The node's hint is to read the key, which no client may do. To repeat the request is safe.
      throw e.failure().code() == ErrorCode.UNKNOWN_OUTCOME
          ? new RefusalException(
              ErrorCode.UNKNOWN_OUTCOME,
              "outcome unknown: the change of the join tokens was not confirmed",
              "repeat the command")
          : e;
    }
  }

  Response ask(Request request, int timeoutMs) throws RefusalException {
    Response response = Blocking.ask(node, request, timeoutMs);
    if (response == null) {
      throw new RefusalException(
          ErrorCode.TIMEOUT,
          "the cluster did not answer in time",
          "check with STATUS that it has a leader, and try again");
    }
    if (response instanceof Failed failed) {
      throw new RefusalException(failed);
    }
    return response;
  }

  /**
   * Returns the names for the certificates of a PostgreSQL cluster. It is empty if they are not
   * known for certain, so that no name is lost to an outage or a restore.
   */
  Optional<SharedNames> sharedNames(String cluster) {
    Bytes key = Bytes.utf8(SharedConfiguration.ROOT + cluster + "/" + SharedNames.PATH);
    try {
      Response.Value value =
          (Response.Value) ask(new Request.Get(key, /* local= */ false), READ_MS);
      return Optional.ofNullable(SharedNames.parse(value.value().toText()));
    } catch (RefusalException _) {
      return Optional.empty();
    }
  }

  boolean hasKeys(String prefix) throws RefusalException {
    return !((Response.KeyList) ask(new Request.Keys(Bytes.utf8(prefix), 1), READ_MS))
        .keys()
        .isEmpty();
  }
}
