package org.rale.raled.startup.rejoin;

import java.io.IOException;
import org.rale.raled.auth.Access;
import org.rale.raled.security.Layers;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;

/** Thrown if the cluster has not agreed to a rejoin. A later attempt may succeed. */
final class NotAgreedException extends IOException {
  /** The kinds of obstacle. Of those at several servers, the first decides the hint. */
  enum Obstacle {
    /** The leader ignores this node's data, but has not noticed yet that the node has stopped. */
    NOT_YET_MISSED,
    /** The cluster hears a node with this node's id. */
    ID_ONLINE,
    /** The member does not trust this machine's address. */
    ADDRESS,
    /** The member demands credentials that this node lacks. */
    CREDENTIALS,
    NO_LEADER,
    /** The member has given another reason. */
    OTHER,
    /** The server has answered, but the handshake of TLS or of the secret has failed. */
    HANDSHAKE,
    /** No member has answered. */
    SILENCE;

    static Obstacle of(IOException failure) {
      if (failure instanceof NotAgreedException answer) {
        return answer.obstacle;
      }
      Throwable cause = failure.getCause();
      return cause != null && Layers.isDisagreement(cause) ? HANDSHAKE : SILENCE;
    }
  }

  private final Obstacle obstacle;

  NotAgreedException(Obstacle obstacle, String reason) {
    super(reason);
    this.obstacle = obstacle;
  }

  static NotAgreedException of(Failed refusal) {
    Obstacle obstacle = Obstacle.OTHER;
    if (refusal.code() == ErrorCode.FORBIDDEN) {
      obstacle = Access.isForAddress(refusal) ? Obstacle.ADDRESS : Obstacle.CREDENTIALS;
    } else if (refusal.code() == ErrorCode.NO_LEADER) {
      obstacle = Obstacle.NO_LEADER;
    }
    return new NotAgreedException(obstacle, refusal.text());
  }

  /** For a refused STATUS. Its hint to log in or to add a user is meant for clients. */
  static NotAgreedException ofStatus(Failed refusal) {
    NotAgreedException whole = of(refusal);
    return whole.obstacle == Obstacle.CREDENTIALS
        ? new NotAgreedException(Obstacle.CREDENTIALS, refusal.message())
        : whole;
  }
}
