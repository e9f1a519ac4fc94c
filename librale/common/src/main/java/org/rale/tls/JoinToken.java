package org.rale.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.zip.CRC32;

/**
 * The word with which a machine joins a cluster: {@code rale1} and a number in base 36. The
 * number's bytes are a 1, the secret, the fingerprint, the servers, and two bytes of a CRC that
 * reveal a copying mistake.
 *
 * @param fingerprint the first 160 bits of the SHA-256 of the authority's certificate, in hex
 * @param secret 128 random bits, in hex
 * @param servers the client addresses of some members, unresolved
 */
public record JoinToken(String fingerprint, String secret, List<InetSocketAddress> servers) {
  private static final String NAME = "rale";
  private static final char VERSION = '1';
  private static final int RADIX = 36;
  private static final int FINGERPRINT_BYTES = 20;
  private static final int SECRET_BYTES = 16;
  private static final int CHECK_BYTES = 2;
  private static final int MAX_SERVERS = 5;

  /** Longer than a token with {@link #MAX_SERVERS} host names of the maximum length. */
  private static final int MAX_CHARS = 4_096;

  private static final HexFormat HEX = HexFormat.of();

  public JoinToken {
    servers = List.copyOf(servers);
  }

  /** Creates a token with a new secret, for the first few of these servers. */
  public static JoinToken create(
      X509Certificate authority, List<InetSocketAddress> servers, SecureRandom random) {
    byte[] secret = new byte[SECRET_BYTES];
    random.nextBytes(secret);
    return new JoinToken(
        fingerprint(authority),
        HEX.formatHex(secret),
        servers.stream().limit(MAX_SERVERS).toList());
  }

  /** Whether this is the certificate of the token's authority. */
  public boolean pins(X509Certificate certificate) {
    return fingerprint(certificate).equals(fingerprint);
  }

  private static String fingerprint(X509Certificate certificate) {
    try {
      return HEX.formatHex(
          MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded()),
          0,
          FINGERPRINT_BYTES);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("could not hash a parsed certificate", e);
    }
  }

  /** Returns the word, which contains the secret. */
  public String text() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.write(1);
      out.write(HEX.parseHex(secret + fingerprint));
      for (InetSocketAddress server : servers) {
        String host = server.getHostString();
        if (Certificates.isAddress(host) && !host.contains("%")) {
          byte[] address = InetAddress.getByName(host).getAddress();
          out.write(address.length);
          out.write(address);
        } else {
          out.write(0);
          out.writeUTF(host);
        }
        out.writeShort(server.getPort());
      }
      out.writeShort(check(bytes.toByteArray(), bytes.size()));
    } catch (IOException e) {
      throw new UncheckedIOException("a member has a malformed address", e);
    }
    return NAME + VERSION + new BigInteger(bytes.toByteArray()).toString(RADIX);
  }

  /**
   * Parses a word, in upper or lower case.
   *
   * @throws IllegalArgumentException with a sentence for the user, which does not quote the word
   */
  public static JoinToken parse(String text) {
    String word = text.toLowerCase(Locale.ROOT);
    if (word.length() > MAX_CHARS || !word.matches(NAME + "[1-9][0-9a-z]+")) {
      throw new IllegalArgumentException(
          "A token is one word of letters and digits that begins with " + NAME + VERSION + ".");
    }
    if (word.charAt(NAME.length()) != VERSION) {
      throw new IllegalArgumentException(
          "It comes from a later release of RALE. Update this machine.");
    }
    byte[] bytes = new BigInteger(word.substring(NAME.length() + 1), RADIX).toByteArray();
    try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      in.skipNBytes(1);
      String secret = HEX.formatHex(in.readNBytes(SECRET_BYTES));
      String fingerprint = HEX.formatHex(in.readNBytes(FINGERPRINT_BYTES));
      List<InetSocketAddress> servers = new ArrayList<>();
      while (in.available() > CHECK_BYTES) {
        int length = in.read();
        String host =
            length == 0
                ? in.readUTF()
                : InetAddress.getByAddress(in.readNBytes(length)).getHostAddress();
        servers.add(InetSocketAddress.createUnresolved(host, in.readUnsignedShort()));
      }
      if (servers.isEmpty() || in.readShort() != check(bytes, bytes.length - CHECK_BYTES)) {
        throw new IOException("wrong checksum");
      }
      return new JoinToken(fingerprint, secret, servers);
    } catch (IOException e) {
      throw new IllegalArgumentException("It is incomplete or mistyped.", e);
    }
  }

  private static short check(byte[] bytes, int length) {
    CRC32 crc = new CRC32();
    crc.update(bytes, 0, length);
    return (short) crc.getValue();
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "a token for " + servers;
  }
}
