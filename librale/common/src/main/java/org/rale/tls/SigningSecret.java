package org.rale.tls;

import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * The form of shared secret on which login tokens depend, so that a backup of the store does not
 * suffice to sign one. INIT, ROTATE and {@code scripts/certificates} create it.
 */
public final class SigningSecret {
  private static final String PREFIX = "rale2-";

  private SigningSecret() {}

  public static String generate() {
    byte[] bytes = new byte[32];
    new SecureRandom().nextBytes(bytes);
    return PREFIX + HexFormat.of().formatHex(bytes);
  }

  public static boolean matches(String secret) {
    return secret.matches(PREFIX + "[0-9a-f]{64}");
  }
}
