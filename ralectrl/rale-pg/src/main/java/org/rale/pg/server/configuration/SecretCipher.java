package org.rale.pg.server.configuration;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.SharedConfiguration;
import org.rale.pg.host.Disk;
import org.rale.pg.host.Host;
import org.rale.pg.host.OperationException;
import org.rale.pg.host.Runner;

/**
 * Encrypts the {@link Secrets} of the shared configuration, since monitoring may read all keys of
 * the store.
 *
 * <p>The key is derived from the 32 random bytes that initdb leaves in pg_control as the cluster's
 * secret for SCRAM. Every server of the database has them, even one that was away or restored, and
 * whoever can read them can read the configuration files too. So no key has to be distributed.
 *
 * <p>A text is stored as a nonce followed by its AES-256-GCM ciphertext. The nonce is an HMAC of
 * the text, so that an unchanged secret is no change.
 */
public final class SecretCipher {
  /**
   * The file in the data directory that has the key of an earlier database, as after pg_upgrade. It
   * takes precedence.
   */
  public static final String KEPT_KEY = "rale-pg.nonce";

  private static final Pattern SEED =
      Pattern.compile("Mock authentication nonce: *(?!0{64})(\\p{XDigit}{64})");
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BYTES = 16;

  private final byte[] seed;

  private SecretCipher(byte[] seed) {
    this.seed = seed;
  }

  /** Takes the output of pg_controldata. A pg_control that pg_resetwal had to guess has no key. */
  public static Optional<SecretCipher> of(String controlData) {
    return SEED.matcher(controlData)
        .results()
        .findFirst()
        .map(found -> new SecretCipher(HexFormat.of().parseHex(found.group(1))));
  }

  /** Reads the key of the local database. */
  public static SecretCipher read(Host host, Runner runner) throws IOException, OperationException {
    return read(host, runner, host.data().path());
  }

  static SecretCipher read(Host host, Runner runner, Path data)
      throws IOException, OperationException {
    Runner.Output control = runner.run(30, host.program("pg_controldata"), "-D", data.toString());
    return of(Disk.read(data.resolve(KEPT_KEY)) + String.join("\n", control.lines()))
        .orElseThrow(() ->
            new OperationException(
                "could not read the key for its secrets from pg_control: " + control.error()));
  }

  /** Returns the text for {@link #KEPT_KEY}. */
  public String export() {
    return "Mock authentication nonce: " + HexFormat.of().formatHex(seed) + "\n";
  }

  /** Returns the password with which the two sites of this database log in to each other. */
  public String sitePassword(String salt) {
    return hex("site password " + salt);
  }

  /**
   * Returns the proof that a database server has stored this version. Agents write it where other
   * users of the store may write too, and settings can run programs.
   */
  public String seal(SharedConfiguration version) {
    return hex("seal " + version.encode());
  }

  /** Returns whether the seal is that of the version. An administrator's version has none. */
  public boolean accepts(SharedConfiguration version, @Nullable String seal) {
    return seal == null
        || MessageDigest.isEqual(
            seal.getBytes(StandardCharsets.UTF_8), seal(version).getBytes(StandardCharsets.UTF_8));
  }

  /** Returns a digest of a text, against which only a database server can test a guess. */
  String digest(String text) {
    return hex("digest " + text);
  }

  private String hex(String purpose) {
    try {
      return HexFormat.of().formatHex(derive(purpose));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has HMAC-SHA256", e);
    }
  }

  public SharedConfiguration encrypt(SharedConfiguration shared) {
    return Secrets.replace(shared, this::encrypt);
  }

  private String encrypt(String text) {
    try {
      byte[] nonce = Arrays.copyOf(derive("nonce " + text), NONCE_BYTES);
      byte[] encrypted =
          cipher(Cipher.ENCRYPT_MODE, nonce).doFinal(text.getBytes(StandardCharsets.UTF_8));
      return SharedConfiguration.ENCRYPTED_PREFIX
          + HexFormat.of().formatHex(nonce)
          + HexFormat.of().formatHex(encrypted);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java has AES-GCM", e);
    }
  }

  /** What is damaged, or was encrypted for another database, stays as it is. */
  public SharedConfiguration decrypt(SharedConfiguration shared) {
    return shared.map(this::decryptPart);
  }

  private SharedConfiguration decryptPart(SharedConfiguration shared) {
    UnaryOperator<String> all =
        text ->
            SharedConfiguration.ENCRYPTED
                .matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(decrypt(found)));
    Map<String, String> settings = new TreeMap<>(shared.settings());
    settings.replaceAll((name, value) -> all.apply(value));
    return shared.with(settings, shared.rules().stream().map(all).toList());
  }

  private String decrypt(MatchResult found) {
    byte[] bytes = HexFormat.of().parseHex(found.group(1));
    if (bytes.length < NONCE_BYTES + TAG_BYTES) {
      return found.group();
    }
    try {
      Cipher cipher = cipher(Cipher.DECRYPT_MODE, Arrays.copyOf(bytes, NONCE_BYTES));
      return new String(
          cipher.doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES), StandardCharsets.UTF_8);
    } catch (GeneralSecurityException e) {
      return found.group();
    }
  }

  private Cipher cipher(int mode, byte[] nonce) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        new SecretKeySpec(derive("key"), "AES"),
        new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
    return cipher;
  }

  private byte[] derive(String purpose) throws GeneralSecurityException {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(seed, "HmacSHA256"));
    return mac.doFinal(("rale-pg config " + purpose).getBytes(StandardCharsets.UTF_8));
  }
}
