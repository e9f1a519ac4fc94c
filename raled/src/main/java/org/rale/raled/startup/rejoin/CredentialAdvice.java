package org.rale.raled.startup.rejoin;

import org.rale.raled.security.SecuritySettings;

/** Says what a node must do if the members do not accept it as one of theirs. */
final class CredentialAdvice {
  private static final String SECRET =
      "copy a member's secret to this node, and set shared_secret or shared_secret_file";
  private static final String TLS =
      "set enable_tls here, with a certificate that the cluster's CA has issued for this address";
  private static final String BY_HAND =
      "let an administrator REMOVE this node if LIST shows it. Only then start it with an empty"
          + " data directory, and have it added with ADD";

  private CredentialAdvice() {}

  /** For a member that has refused a request. Names only what this node lacks. */
  static String afterRefusal(SecuritySettings own) {
    if (own.isOpen()) {
      return "--rejoin needs the shared_secret and TLS if the members use them, and this node has"
          + " neither: "
          + SECRET
          + "; "
          + TLS
          + ". If the members have neither, "
          + BY_HAND;
    }
    if (own.secrets().isEmpty()) {
      return "This node has no shared_secret. If the members have one, "
          + SECRET
          + ". If they have none, its certificate must name a member's address; failing that, "
          + BY_HAND;
    }
    return own.tls().isEmpty()
        ? "This node does not use TLS. If the members do, " + TLS
        : "Check that this node has the members' secret, and a certificate that the cluster's CA"
            + " has issued for this address";
  }

  /**
   * For a failed handshake. The node can't ask whether it is still a member.
   *
   * @param byToken whether its keys are those of INIT or JOIN, which a REMOVE rotates
   */
  static String afterHandshake(boolean byToken) {
    String cause =
        "The server has answered, but its TLS settings or secret do not match this node's. ";
    return cause
        + (byToken
            ? "Run LIST on a member of this node's cluster. If it shows this node, correct --server"
                + " or the files in this node's tls directory, and repeat the command. If not, the"
                + " node was removed and its keys are no longer valid: move its configuration, tls"
                + " directory and data away, and run ralectrl JOIN here with a token from ralectrl"
                + " TOKEN"
            : "Correct them or --server, and repeat the command");
  }
}
