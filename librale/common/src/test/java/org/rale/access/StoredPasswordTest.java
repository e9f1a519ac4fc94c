package org.rale.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.request.Secret;

final class StoredPasswordTest {
  @Test
  void onlyTheRightPasswordMatches() {
    StoredPassword stored =
        StoredPassword.of(new Secret("s3cret"), Bytes.wrap(new byte[StoredPassword.SALT_BYTES]));
    assertThat(stored.matches(new Secret("s3cret"))).isTrue();
    assertThat(stored.matches(new Secret("s3cret "))).isFalse();
    assertThat(stored.toString()).doesNotContain(stored.hash().toText());
  }

  /** The hash is the first half of a test vector in RFC 7914, section 11. */
  @Test
  void hashIsPbkdf2WithItsOwnNumberOfRounds() {
    byte[] hash =
        HexFormat.of().parseHex("55ac046e56e3089fec1691c22544b605f94185216dde0465e68b9d57c20dacbc");
    StoredPassword stored = new StoredPassword(1, Bytes.utf8("salt"), Bytes.wrap(hash));
    assertThat(stored.matches(new Secret("passwd"))).isTrue();
    assertThat(stored.matches(new Secret("password"))).isFalse();
    assertThat(stored).hasToString("***");
    StoredPassword.spend(new Secret("passwd"), 0);
  }
}
