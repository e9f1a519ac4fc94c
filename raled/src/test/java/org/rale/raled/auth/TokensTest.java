package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.access.Users;
import org.rale.bytes.Bytes;
import org.rale.raled.security.SharedSecret;

class TokensTest {
  private static final Users USERS = Users.NONE.withNodeKey(Bytes.utf8("key"));

  @Test
  void tokenSignedWithoutSharedSecretIsRefusedOnceTheInitialSecretIsRetired() {
    SharedSecret first = new SharedSecret("0123456789abcdef");
    SharedSecret rotated = SharedSecret.rotated();
    Tokens member = new Tokens(() -> 0);
    // An earlier release signs like this too.
    String forged = new Tokens(() -> 0).issueForNode(USERS);

    assertThat(member.useSecrets(List.of(first))).isFalse();
    assertThat(member.issueForNode(USERS)).isEqualTo(forged);
    assertThat(member.useSecrets(List.of(rotated, first))).isFalse();
    assertThat(member.caller(forged, USERS, false)).isNotNull();
    String own = member.issueForNode(USERS);

    assertThat(member.useSecrets(List.of(rotated))).isTrue();
    assertThat(member.caller(forged, USERS, false)).isNull();
    assertThat(member.caller(own, USERS, false)).isNotNull();
  }
}
