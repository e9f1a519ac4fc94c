package org.rale.access;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.rale.bytes.Bytes;
import org.rale.request.Secret;

/**
 * A password hash: PBKDF2 with HMAC-SHA-256.
 *
 * @param rounds the iteration count, 1 to {@value #MAX_ROUNDS}
 * @param salt random bytes, different for each password
 */
public record StoredPassword(int rounds, Bytes salt, Bytes hash) {
  /** The length of a salt in bytes. */
  public static final int SALT_BYTES = 16;

  /**
   * The count that OWASP's Password Storage Cheat Sheet recommends for this function. Each hash
   * stores its own count, so hashes from other releases stay valid.
   */
  public static final int ROUNDS = 600_000;

  /** A higher count would stall a node's logins. */
  static final int MAX_ROUNDS = 10_000_000;

  static final int HASH_BYTES = 32;

  /** Hashes a new password. This is deliberately slow. */
  public static StoredPassword of(Secret password, Bytes salt) {
    return new StoredPassword(ROUNDS, salt, hash(password, salt, ROUNDS));
  }

  /** Returns whether the password matches. This is deliberately slow. */
  public boolean matches(Secret password) {
    return MessageDigest.isEqual(hash(password, salt, rounds).toByteArray(), hash.toByteArray());
  }

  /** Takes as long as checking a password with this many rounds; returns at once for 0. */
  public static void spend(Secret password, int rounds) {
    if (rounds > 0) {
      hash(password, Bytes.wrap(new byte[SALT_BYTES]), rounds);
    }
  }

  private static Bytes hash(Secret password, Bytes salt, int rounds) {
    PBEKeySpec spec =
        new PBEKeySpec(password.text().toCharArray(), salt.toByteArray(), rounds, HASH_BYTES * 8);
    try {
      return Bytes.wrap(
          SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256").generateSecret(spec).getEncoded());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK provides this algorithm", e);
    } finally {
      spec.clearPassword();
    }
  }

  @Override
  public String toString() {
    return "***";
  }
}
