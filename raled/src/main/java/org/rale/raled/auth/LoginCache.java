package org.rale.raled.auth;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.SequencedSet;

/**
 * Logins that were checked before, so that a returning client costs the slow hash only once. The
 * cached digest of a password is useless without a random key that never leaves this process.
 */
final class LoginCache {
  /** More than the clients of a node. */
  private static final int MAX = 10_000;

  private final byte[] key = new byte[32];

  /** The least recently used mark comes first. */
  private final SequencedSet<String> marks = new LinkedHashSet<>();

  LoginCache(SecureRandom random) {
    random.nextBytes(key);
  }

  /**
   * Returns the digest under which a password is cached.
   *
   * @param against the stored hash or revision that it was checked against
   */
  String mark(String user, String password, String against) {
    return Base64.getEncoder()
        .encodeToString(
            Tokens.hmac(
                key, user.length() + ":" + user + against.length() + ":" + against + password));
  }

  /** Whether the mark is cached. A hit counts as a use, and so moves the mark to the end. */
  synchronized boolean has(String mark) {
    return marks.remove(mark) && marks.add(mark);
  }

  synchronized void add(String mark) {
    marks.addLast(mark);
    if (marks.size() > MAX) {
      marks.removeFirst();
    }
  }
}
