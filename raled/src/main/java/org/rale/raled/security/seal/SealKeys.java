package org.rale.raled.security.seal;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** The session keys of a handshake, one for each direction and purpose. */
public final class SealKeys {
  private static final int ID_BYTES = 8;

  private final byte[] agreed;
  private final byte[] secret;
  private final boolean dialled;
  private final boolean bound;

  /**
   * @param agreed the master key
   * @param secret the secret that both sides have proved
   */
  SealKeys(byte[] agreed, byte[] secret, boolean dialled, boolean bound) {
    this.agreed = agreed;
    this.secret = secret;
    this.dialled = dialled;
    this.bound = bound;
  }

  /** Whether both sides have the same TLS around the connection, which then carries no frames. */
  public boolean isBound() {
    return bound;
  }

  /** Whether the session relies on the first of these secrets. */
  public boolean usesFirstOf(Secrets secrets) {
    return !secrets.isEmpty() && MessageDigest.isEqual(secret, secrets.get(0));
  }

  /** Whether the session relies on one of these secrets. */
  public boolean isAcceptedBy(Secrets secrets) {
    for (int index = 0; index < secrets.size(); index++) {
      if (MessageDigest.isEqual(secret, secrets.get(index))) {
        return true;
      }
    }
    return false;
  }

  AesGcm framesOut() {
    return key("frames", dialled);
  }

  AesGcm framesIn() {
    return key("frames", !dialled);
  }

  /** Seals datagrams to the other side's process. Call it once, because its numbers begin at 1. */
  public DatagramSealer datagramsOut() {
    return new DatagramSealer(datagramId(dialled), key("datagrams", dialled));
  }

  /** Opens datagrams of the other side's process. */
  public DatagramOpener datagramsIn() {
    return new DatagramOpener(datagramId(!dialled), key("datagrams", !dialled));
  }

  private long datagramId(boolean fromDialling) {
    return ByteBuffer.wrap(expand(agreed, purpose("id of datagrams", fromDialling), ID_BYTES))
        .getLong();
  }

  private AesGcm key(String what, boolean fromDialling) {
    return new AesGcm(expand(agreed, purpose(what, fromDialling), AesGcm.KEY_BYTES));
  }

  static byte[] proofOfDialling(byte[] agreed) {
    return expand(agreed, purpose("proof", true), SealHandshake.PROOF_BYTES);
  }

  static byte[] proofOfAccepting(byte[] agreed, boolean bound) {
    return expand(
        agreed, purpose(bound ? "bound proof" : "proof", false), SealHandshake.PROOF_BYTES);
  }

  private static byte[] expand(byte[] agreed, String purpose, int bytes) {
    byte[] info = purpose.getBytes(StandardCharsets.US_ASCII);
    return derive(HKDFParameterSpec.expandOnly(new SecretKeySpec(agreed, "Generic"), info, bytes));
  }

  /** Runs one step of HKDF with SHA-256 (RFC 5869). */
  static byte[] derive(HKDFParameterSpec step) {
    try {
      // Without a name, KDF loads all of the JDK's security providers, which delays the start.
      return KDF.getInstance("HKDF-SHA256", "SunJCE").deriveData(step);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("HKDF with SHA-256 failed", e);
    }
  }

  private static String purpose(String what, boolean fromDialling) {
    return "rale " + what + (fromDialling ? " of the dialling side" : " of the accepting side");
  }
}
