package org.rale.raled.auth;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.function.LongSupplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.access.Users.User;
import org.rale.bytes.Bytes;
import org.rale.raled.security.SharedSecret;
import org.rale.request.AccessRequest;

/**
 * Tokens that stand for a login, on all nodes. A token has the name of its user, the time at which
 * it ends, and a signature. The key of the signature is the stored password, which only the nodes
 * have. So no node has to remember a token, and a new password ends those of the old one. A former
 * member has the stored passwords too, so after a rotation the key also depends on the shared
 * secret.
 */
final class Tokens {
  /** How long a token lasts, in seconds. Clients log in again when it has ended. */
  static final long LIFE_S = 86_400;

  private static final char SEPARATOR = '.';

  private final LongSupplier clockMs;

  /** The first one signs. An empty text stands for a secret that is not from a rotation. */
  private volatile List<String> secrets = List.of("");

  /**
   * @param clockMs the time of day in milliseconds since 1970, which all nodes should share
   */
  Tokens(LongSupplier clockMs) {
    this.clockMs = clockMs;
  }

  /** Returns whether this has ended any tokens. */
  boolean useSecrets(List<SharedSecret> shared) {
    List<String> before = secrets;
    secrets =
        shared.isEmpty()
            ? List.of("")
            : shared.stream().map(each -> each.isRotated() ? each.text() : "").distinct().toList();
    return !secrets.containsAll(before);
  }

  /** Creates a token for a login with this password. */
  String issue(String user, StoredPassword password) {
    return issue(user, password.hash());
  }

  /** Creates the token by which a node proves to another one that it belongs to the cluster. */
  String issueForNode(Users users) {
    return issue(AccessRequest.NODE, users.nodeKey());
  }

  private String issue(String user, Bytes key) {
    String name =
        Base64.getUrlEncoder()
            .withoutPadding()
            .encodeToString(user.getBytes(StandardCharsets.UTF_8));
    String claim = name + SEPARATOR + (clockMs.getAsLong() / 1_000 + LIFE_S);
    return claim + SEPARATOR + signature(claim + secrets.getFirst(), key);
  }

  /**
   * Returns the token's user, or null if the token is malformed, expired or revoked.
   *
   * @param ended whether an expired token is accepted
   */
  Caller.@Nullable User caller(String token, Users users, boolean ended) {
    int end = token.lastIndexOf(SEPARATOR);
    int middle = token.indexOf(SEPARATOR);
    if (middle < 0 || middle == end || token.length() > 1_024) {
      return null;
    }
    String claim = token.substring(0, end);
    String name;
    try {
      if (!ended && Long.parseLong(claim.substring(middle + 1)) <= clockMs.getAsLong() / 1_000) {
        return null;
      }
      name =
          new String(
              Base64.getUrlDecoder().decode(claim.substring(0, middle)), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException _) {
      return null;
    }
    String shown = token.substring(end + 1);
    if (name.equals(AccessRequest.NODE)) {
      return !users.nodeKey().isEmpty() && isSigned(claim, shown, users.nodeKey())
          ? new Caller.User(name, users.nodeKey())
          : null;
    }
    User user = users.user(name);
    if (user != null) {
      for (StoredPassword password : user.passwords()) {
        if (isSigned(claim, shown, password.hash())) {
          return new Caller.User(name, password);
        }
      }
    }
    return null;
  }

  private boolean isSigned(String claim, String signature, Bytes key) {
    for (String secret : secrets) {
      if (MessageDigest.isEqual(
          signature(claim + secret, key).getBytes(StandardCharsets.US_ASCII),
          signature.getBytes(StandardCharsets.US_ASCII))) {
        return true;
      }
    }
    return false;
  }

  private static String signature(String claim, Bytes key) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(hmac(key.toByteArray(), ("rale token " + claim)));
  }

  static byte[] hmac(byte[] key, String text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key, "HmacSHA256"));
      return mac.doFinal(text.getBytes(StandardCharsets.UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK provides this algorithm", e);
    }
  }
}
