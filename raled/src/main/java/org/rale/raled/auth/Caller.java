package org.rale.raled.auth;

import java.util.function.IntPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rale.request.Request;

/** The sender of a request. */
public sealed interface Caller {
  /** A client that has shown no credentials. */
  Caller NOBODY = new Nobody();

  /** A client that has proved to be a member. It has all rights. */
  Caller NODE = new Administrator(/* owner= */ false);

  /** A client of the control socket. It has all rights. */
  Caller OWNER = new Administrator(/* owner= */ true);

  /**
   * A caller with all rights.
   *
   * @param owner whether it may also remove the last administrator, and give the command STOP
   */
  record Administrator(boolean owner) implements Caller {}

  /**
   * A user. Its rights follow from its roles at the time of the request.
   *
   * @param proof the stored password that the login matched: the login ends when the user no longer
   *     has it. Null for a user of a certificate
   */
  record User(String name, @Nullable Object proof) implements Caller {
    /** Creates the caller of a client certificate whose common name is this. */
    public static User ofCertificate(String commonName) {
      return new User(commonName, null);
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /**
   * A node that is not a member, and may make the requests of {@code --rejoin} for itself.
   *
   * @param names whether its certificate is for a host
   * @param isMember whether a node id is that of a member now
   */
  record Joining(Predicate<String> names, IntPredicate isMember) implements Caller {
    boolean mayAsk(Request request) {
      // A REMOVE of no member only confirms that it is none.
      return (request instanceof Request.Add add && names.test(add.host()))
          || (request instanceof Request.Remove remove
              && remove.incarnation() != 0
              && !isMember.test(remove.id()));
    }

    @Override
    public String toString() {
      return "a joining node";
    }
  }

  /** An anonymous client. */
  record Nobody() implements Caller {}
}
