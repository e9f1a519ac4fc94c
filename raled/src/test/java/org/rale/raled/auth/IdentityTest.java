package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rale.access.StoredPassword;
import org.rale.access.Users;
import org.rale.bytes.Bytes;
import org.rale.request.Request;
import org.rale.request.Secret;

/** Whose rights a connection has, and what a password costs. */
class IdentityTest {
  @TempDir private Path directory;

  @Test
  void userLoginReplacesNodeIdentityEvenIfThePasswordIsWrong() throws Exception {
    try (GuardedNode node = new GuardedNode(directory, true)) {
      GuardedNode.Client owner = node.client(Caller.OWNER);
      owner.ask("USER ADD bob his-password");
      assertThat(node.access.users().user("bob").passwords())
          .extracting(StoredPassword::rounds)
          .containsExactly(600_000);

      GuardedNode.Client right = node.client(Caller.NODE);
      right.ask("AUTH raled no-token");
      assertThat(right.ask("PUT k v")).startsWith("OK");
      assertThat(right.ask("AUTH bob his-password")).startsWith("OK");
      assertThat(right.ask("GET k")).contains("user bob may not read");

      GuardedNode.Client wrong = node.client(Caller.NODE);
      assertThat(wrong.ask("AUTH bob another")).startsWith("ERROR");
      assertThat(wrong.ask("GET k")).contains("this request needs a login");
    }
  }

  @Test
  void aJoiningNodeMayOnlyDoWhatRejoinNeeds() throws Exception {
    try (GuardedNode node = new GuardedNode(directory, true)) {
      node.client(Caller.OWNER).ask("USER ADD bob");
      node.client(Caller.OWNER).ask("PUT hidden v");
      Caller.Joining caller = new Caller.Joining("10.0.0.9"::equals, id -> id == 1);
      GuardedNode.Client joining = node.client(caller);
      assertThat(joining.ask("STATUS")).doesNotStartWith("ERROR");
      assertThat(joining.ask("LIST")).doesNotStartWith("ERROR");
      assertThat(joining.ask("{\"command\":\"KEYS\",\"limit\":1}"))
          .contains("\"ok\"")
          .doesNotContain("hidden");
      for (String line :
          List.of(
              "GET hidden",
              "KEYS",
              "PUT k v",
              "USER LIST",
              "REMOVE 1",
              "REMOVE 9",
              "ADD 9 n9 10.0.0.8 1 2")) {
        assertThat(joining.ask(line)).as(line).contains("may only add its own node");
      }
      for (String name : List.of("bob", "n9")) {
        GuardedNode.Client proving =
            node.client(Caller.User.ofCertificate(name), Optional.of(caller));
        assertThat(proving.ask("AUTH raled proof")).startsWith("OK");
        assertThat(proving.ask("GET hidden"))
            .contains(name.equals("bob") ? "user bob may not read" : "may only add its own node");
      }
      assertThat(caller.mayAsk(new Request.Add(9, "n9", "10.0.0.9", 1, 2))).isTrue();
      assertThat(caller.mayAsk(new Request.Remove(9, 5))).isTrue();
      assertThat(caller.mayAsk(new Request.Remove(1, 5))).isFalse();
    }
  }

  @Test
  void aHashWithTheRoundsOfAnEarlierReleaseStaysValid() {
    StoredPassword old =
        new StoredPassword(
            100_000,
            Bytes.wrap(new byte[16]),
            Bytes.wrap(
                HexFormat.of()
                    .parseHex("849ae89018242d7b60a4bbe113475754f425c925a7b9b83a45bd0fa14c8ecb7e")));
    assertThat(old.matches(new Secret("his-password"))).isTrue();
  }

  @Test
  void failedLoginsArePaddedToTheSameNumberOfHashRounds() {
    Users users = users(user("old", 100_000), user("none"));
    assertThat(Logins.paddingRounds(users, null)).isEqualTo(600_000);
    assertThat(Logins.paddingRounds(users, users.user("none"))).isEqualTo(600_000);
    assertThat(Logins.paddingRounds(users, users.user("old"))).isEqualTo(500_000);

    users = users(user("two", 600_000, 100_000));
    assertThat(Logins.paddingRounds(users, null)).isEqualTo(700_000);
    assertThat(Logins.paddingRounds(users, users.user("two"))).isZero();
  }

  private static Users users(Users.User... all) {
    TreeMap<String, Users.User> byName = new TreeMap<>();
    Arrays.stream(all).forEach(user -> byName.put(user.name(), user));
    return new Users(Bytes.EMPTY, byName, Users.NONE.roles());
  }

  private static Users.User user(String name, int... rounds) {
    return new Users.User(
        name,
        Arrays.stream(rounds)
            .mapToObj(each -> new StoredPassword(each, Bytes.EMPTY, Bytes.EMPTY))
            .toList(),
        List.of());
  }
}
