package org.rale.raled.access;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import org.jspecify.annotations.Nullable;
import org.rale.raled.config.NodeCertificate;
import org.rale.raled.security.Tls;

/** Who sends a request. */
public sealed interface Caller {
  /** The attribute of a connection that says who is at its other end. */
  AttributeKey<Caller> ATTRIBUTE = AttributeKey.valueOf(Caller.class, "caller");

  /** Somebody who has not shown who he is. */
  Caller NOBODY = new Nobody();

  /** May everything: another node, or whoever knows the secret of the cluster. */
  Caller NODE = new Administrator(/* owner= */ false);

  /** May everything: whoever can open the control socket. */
  Caller OWNER = new Administrator(/* owner= */ true);

  /**
   * May everything.
   *
   * @param owner whether it may also remove the last administrator, and give the command STOP
   */
  record Administrator(boolean owner) implements Caller {}

  /**
   * A user. What it may do follows from its roles at the time of the request.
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

  /** Nobody in particular. */
  record Nobody() implements Caller {}

  /**
   * Says who is at the other end of a connection. Called on its event loop by the layers that find
   * it out, before the first request is read.
   */
  static void set(Channel connection, Caller caller) {
    connection.attr(ATTRIBUTE).set(caller);
  }

  /** Returns who is at the other end of a connection, as far as its layers know. */
  static Caller of(Channel connection) {
    Caller caller = connection.attr(ATTRIBUTE).get();
    return caller == null ? Tls.certificate(connection).map(Caller::of).orElse(NOBODY) : caller;
  }

  private static Caller of(X509Certificate certificate) {
    return NodeCertificate.isOne(certificate)
        ? NODE
        : commonName(certificate).<Caller>map(User::ofCertificate).orElse(NOBODY);
  }

  private static Optional<String> commonName(X509Certificate certificate) {
    try {
      return new LdapName(certificate.getSubjectX500Principal().getName())
          .getRdns().stream()
              .filter(part -> part.getType().equalsIgnoreCase("CN"))
              .map(part -> part.getValue().toString())
              .findFirst();
    } catch (InvalidNameException e) {
      return Optional.empty();
    }
  }
}
