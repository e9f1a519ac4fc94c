package org.rale.raled.auth;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Logins that were checked before, so that a returning client costs the slow hash only once. The
 * cached digest of a password is useless without a random key that never leaves this process.
 */
final class LoginCache {
  /** More than the clients of a node. */
  private static final int MAX = 10_000;

  private final byte[] key = new byte[32];

  private final Map<String, Boolean> outcomes =
      new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true) {

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Boolean> eldest) {
          return size() > MAX;
        }
      };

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

  synchronized boolean has(String mark) {
    return outcomes.containsKey(mark);
  }

  synchronized void add(String mark) {
    outcomes.put(mark, true);
  }
}
