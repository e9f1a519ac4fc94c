package org.rale.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.Certificate;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Lets a client with a node's certificate prove that it also has the shared secret, without sending
 * the secret. A proof is bound to the certificates at both ends of the TLS connection, so the
 * server that receives it can't use it elsewhere.
 */
public final class SecretProof {
  private static final String ALGORITHM = "HmacSHA256";
  private static final String PURPOSE = "rale proof of a client";

  private SecretProof() {}

  /**
   * Returns one proof for each secret, separated by commas: the server may know only one of the
   * secrets.
   */
  public static String of(List<String> secrets, Certificate client, Certificate server) {
    return secrets.stream()
        .map(secret -> single(secret, client, server))
        .collect(Collectors.joining(","));
  }

  /** Whether the text, which {@link #of} has made, proves any of these secrets. */
  public static boolean proves(
      String text, List<String> secrets, Certificate client, Certificate server) {
    boolean any = false;
    for (String secret : secrets) {
      byte[] expected = single(secret, client, server).getBytes(UTF_8);
      for (String proof : text.split(",", -1)) {
        any |= MessageDigest.isEqual(expected, proof.getBytes(UTF_8));
      }
    }
    return any;
  }

  private static String single(String secret, Certificate client, Certificate server) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret.getBytes(UTF_8), ALGORITHM));
      mac.update(PURPOSE.getBytes(UTF_8));
      mac.update(client.getEncoded());
      return Base64.getEncoder().encodeToString(mac.doFinal(server.getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("could not hash a certificate from a TLS session", e);
    }
  }
}
