package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.bytes.Bytes;
import org.rale.raled.security.SharedSecret;

class TokensTest {
  private static final Users USERS = Users.NONE.withNodeKey(Bytes.utf8("key"));
  private static final StoredPassword PASSWORD =
      new StoredPassword(1, Bytes.wrap(new byte[16]), Bytes.utf8("hash"));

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

  @Test
  void tokensOfRelease09AreValidForADay() {
    long issuedMs = 1_000_000_000_000L;
    long endMs = issuedMs + TimeUnit.DAYS.toMillis(1);
    String ofBob = "Ym9i.1000086400.B5XXgRMvCqx93fG_gwR6_j-1xcbCL1ffCSfnRgr8tuQ";
    String ofNode = "cmFsZWQ.1000086400.hDOhu_a-7I2ay5QZeA635_WUUN1UdK9DKVLR8GQB-wY";
    assertThat(new Tokens(() -> issuedMs).issue("bob", PASSWORD)).isEqualTo(ofBob);
    assertThat(new Tokens(() -> issuedMs).issueForNode(USERS)).isEqualTo(ofNode);

    Caller bob = new Caller.User("bob", PASSWORD);
    assertThat(new Tokens(() -> endMs - 1).caller(ofBob, withBob(), false)).isEqualTo(bob);
    assertThat(new Tokens(() -> endMs).caller(ofBob, withBob(), false)).isNull();
    assertThat(new Tokens(() -> endMs).caller(ofBob, withBob(), /* ended= */ true)).isEqualTo(bob);
  }

  @Test
  void malformedOrForeignTokenIsRefused() {
    Tokens tokens = new Tokens(() -> 0);
    assertThat(List.of("", ".", "a.b", ".1.c", "!.99999.c", "Ym9i.x.c", "Ym9i.99999.c"))
        .allMatch(token -> tokens.caller(token, withBob(), false) == null);
    assertThat(tokens.caller(tokens.issue("bob", PASSWORD), USERS, false)).isNull();
    assertThat(tokens.caller(tokens.issueForNode(USERS), Users.NONE, false)).isNull();
  }

  private static Users withBob() {
    Users.User bob = new Users.User("bob", List.of(PASSWORD), List.of());
    return new Users(USERS.nodeKey(), new TreeMap<>(Map.of("bob", bob)), USERS.roles());
  }
}
