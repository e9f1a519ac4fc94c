package org.rale.pg.server.configuration;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.EffectiveConfiguration;
import org.rale.agentkeys.EffectiveConfiguration.Entries;
import org.rale.agentkeys.EffectiveConfiguration.Item;

/**
 * Makes the digests by which servers compare what they don't show.
 *
 * @param cipher null if the database has no key. All secrets then count as equal
 */
public record Digests(@Nullable SecretCipher cipher) {
  private static final int DIGITS = 12;

  /** Returns a digest against which nobody without the database's key can test a guess. */
  public String ofSecret(String text) {
    return EffectiveConfiguration.DIGEST
        + (cipher == null ? "" : cipher.digest(text).substring(0, DIGITS));
  }

  /** See {@link EffectiveConfiguration#key}. */
  public String key() {
    return cipher == null ? "" : ofSecret("");
  }

  /** Returns a digest of what is no secret, or of what is never stored. */
  public static String ofPublic(String text) {
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return EffectiveConfiguration.DIGEST + HexFormat.of().formatHex(hash, 0, DIGITS / 2);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  /** Adds the digest of all entries, in which only the ranks stand for their order. */
  public static Entries entries(List<String> paths, List<Item> entries) {
    String all =
        entries.stream()
            .map(each -> each.id() + ":" + each.rank())
            .sorted()
            .distinct()
            .collect(Collectors.joining(" "));
    return new Entries(paths, ofPublic(all), entries);
  }
}
