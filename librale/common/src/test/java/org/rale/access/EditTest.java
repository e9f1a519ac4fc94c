package org.rale.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.KeyRange;
import org.rale.request.AccessRequest;
import org.rale.request.AccessRequest.AddRole;
import org.rale.request.AccessRequest.AddUser;
import org.rale.request.AccessRequest.GrantRights;
import org.rale.request.AccessRequest.GrantRole;
import org.rale.request.AccessRequest.RemoveRole;
import org.rale.request.AccessRequest.RemoveUser;
import org.rale.request.AccessRequest.RevokeRights;
import org.rale.request.AccessRequest.RevokeRole;
import org.rale.request.AccessRequest.SetPassword;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;
import org.rale.request.Limits;
import org.rale.request.Secret;

/** Changes of users and roles, and what these allow afterwards. */
final class EditTest {
  private static final StoredPassword OLD = stored("old");
  private static final StoredPassword NEW = stored("new");
  private static final Secret ANY = new Secret("x");

  private Users users = Users.NONE.withNodeKey(Bytes.utf8("key"));

  /** Not a real hash, which would take long. */
  private static StoredPassword stored(String text) {
    return new StoredPassword(
        1,
        Bytes.wrap(new byte[StoredPassword.SALT_BYTES]),
        Bytes.wrap(Arrays.copyOf(text.getBytes(UTF_8), StoredPassword.HASH_BYTES)));
  }

  private static AccessRight right(Kind kind, String prefix) {
    return new AccessRight(kind, Bytes.utf8(prefix));
  }

  private void make(AccessRequest... requests) {
    for (AccessRequest request : requests) {
      Edit edit = Edit.of(users, request, OLD, false);
      assertThat(edit).as("%s", request).isInstanceOf(Edit.Made.class);
      users = ((Edit.Made) edit).users();
    }
  }

  private void isRefused(AccessRequest request, String message) {
    assertThat(Edit.of(users, request, OLD, false))
        .as("%s", request)
        .isInstanceOfSatisfying(
            Edit.Refused.class, refused -> assertThat(refused.failure().text()).contains(message));
  }

  private boolean may(String user, Kind kind, KeyRange range) {
    return users.allows(users.users().get(user), kind, range);
  }

  private static KeyRange key(String key) {
    return KeyRange.of(Bytes.utf8(key));
  }

  private static KeyRange prefix(String prefix) {
    return KeyRange.startingWith(Bytes.utf8(prefix));
  }

  @Test
  void aRightCoversTheKeysOfItsPrefixAndNoOthers() {
    make(
        new AddRole("app"),
        new GrantRights("app", List.of(right(Kind.READ, "jobs/"))),
        new AddUser("bob", ANY, "app"));
    assertThat(may("bob", Kind.READ, key("jobs/1"))).isTrue();
    assertThat(may("bob", Kind.READ, prefix("jobs/"))).isTrue();
    assertThat(may("bob", Kind.READ, prefix("jobs"))).isFalse();
    assertThat(may("bob", Kind.READ, new KeyRange(Bytes.utf8("jobs/"), null))).isFalse();
    assertThat(may("bob", Kind.READ, key("job"))).isFalse();
    assertThat(may("bob", Kind.WRITE, key("jobs/1"))).isFalse();
    assertThat(users.allowsAny(users.users().get("bob"), Kind.WRITE)).isFalse();
  }

  @Test
  void writeRightDoesNotImplyReadRight() {
    make(
        new AddRole("app"),
        new GrantRights("app", List.of(right(Kind.WRITE, ""))),
        new AddUser("bob", ANY, "app"));
    assertThat(may("bob", Kind.WRITE, KeyRange.ALL)).isTrue();
    assertThat(may("bob", Kind.READ, key("k"))).isFalse();
  }

  @Test
  void adminRoleMayReadAndWriteAllKeys() {
    make(new AddUser("alice", ANY, "admin"));
    assertThat(may("alice", Kind.READ, KeyRange.ALL)).isTrue();
    assertThat(may("alice", Kind.WRITE, KeyRange.ALL)).isTrue();
  }

  @Test
  void revokedRightsAndRolesNoLongerGrantAccess() {
    make(
        new AddRole("app"),
        new GrantRights("app", List.of(right(Kind.READ, "a"), right(Kind.WRITE, "a"))),
        new AddUser("bob", ANY, "app"),
        new RevokeRights("app", List.of(right(Kind.WRITE, "a"))));
    assertThat(may("bob", Kind.WRITE, key("a"))).isFalse();
    assertThat(may("bob", Kind.READ, key("a"))).isTrue();
    make(new RevokeRole("bob", "app", false));
    assertThat(may("bob", Kind.READ, key("a"))).isFalse();
    make(new GrantRole("bob", "app"), new RemoveRole("app"), new AddRole("app"));
    assertThat(users.users().get("bob").roles()).isEmpty();
  }

  @Test
  void lastAdministratorIsRemovedOnlyWhenOwnerForcesIt() {
    make(new AddUser("alice", ANY, "admin"), new AddUser("bob", ANY, null));
    isRefused(new RemoveUser("alice", true), "alice is the last user with the role admin");
    isRefused(new RevokeRole("alice", "admin", true), "the last user with the role admin");
    assertThat(Edit.of(users, new RemoveUser("alice", true), null, /* owner= */ true))
        .isInstanceOf(Edit.Made.class);
    assertThat(Edit.of(users, new RemoveUser("alice", false), null, /* owner= */ true))
        .isInstanceOf(Edit.Refused.class);
    make(new GrantRole("bob", "admin"), new RemoveUser("alice", false));
    assertThat(users.user("alice")).isNull();
  }

  @Test
  void passwordChangeKeepsOldPasswordOnlyOnRequest() {
    make(new AddUser("bob", ANY, null));
    Edit.Made kept = (Edit.Made) Edit.of(users, new SetPassword("bob", ANY, true), NEW, false);
    assertThat(kept.users().users().get("bob").passwords()).containsExactly(NEW, OLD);
    Edit.Made alone =
        (Edit.Made) Edit.of(kept.users(), new SetPassword("bob", ANY, false), OLD, false);
    assertThat(alone.users().users().get("bob").passwords()).containsExactly(OLD);
  }

  @Test
  void invalidEditsAreRejectedWithTheReason() {
    make(new AddUser("bob", ANY, null), new AddRole("app"));
    isRefused(new AddUser("bob", ANY, null), "user bob already exists");
    isRefused(new AddUser("eve", ANY, "none"), "there is no role none");
    isRefused(new AddUser("raled", ANY, null), "the nodes use it");
    isRefused(new SetPassword("eve", ANY, false), "there is no user eve");
    isRefused(new GrantRole("bob", "none"), "there is no role none");
    isRefused(new RevokeRole("bob", "app", false), "does not have the role app");
    isRefused(new AddRole("app"), "role app already exists");
    isRefused(new AddRole("root"), "the role name root is reserved");
    isRefused(new RemoveRole("admin"), "cannot be changed or removed");
    isRefused(new GrantRights("admin", List.of(right(Kind.READ, ""))), "allows everything");
    isRefused(new RevokeRights("app", List.of(right(Kind.READ, ""))), "does not have this right");
  }

  @Test
  void usersAndRolesSurviveSerialization() throws MalformedException {
    make(
        new AddRole("app"),
        new GrantRights("app", List.of(right(Kind.READ, "jobs/"), right(Kind.WRITE, "\u00e9\""))),
        new AddUser("alice", ANY, "admin"),
        new AddUser("bob", ANY, "app"));
    assertThat(UsersFormat.read(UsersFormat.write(users))).isEqualTo(users);
  }

  @Test
  void malformedUsersDocumentIsRejected() {
    for (String value :
        List.of(
            "",
            "x",
            "{}",
            "{\"rale_users\":3}",
            "{\"rale_users\":1,\"users\":7}",
            new String(UsersFormat.write(Users.NONE).toByteArray(), UTF_8)
                .replace(
                    "\"users\":[",
                    "\"users\":[{\"user\":\"a\",\"roles\":[],\"passwords\":"
                        + "[{\"rounds\":1,\"salt\":\"\",\"hash\":\"\"}]}"))) {
      assertThat(
              org.assertj.core.api.Assertions.catchThrowable(
                  () -> UsersFormat.read(Bytes.utf8(value))))
          .as(value)
          .isInstanceOf(MalformedException.class);
    }
  }

  @Test
  void confirmationSaysWhatHasChanged() {
    List<AccessRight> both = List.of(right(Kind.READ, "a"), right(Kind.WRITE, "a"));
    make(new AddUser("bob", ANY, null), new AddRole("app"), new GrantRights("app", both));
    assertThat(message(new AddUser("eve", ANY, null), NEW)).isEqualTo("user eve added");
    assertThat(message(new AddUser("eve", null, null), null)).endsWith("it needs a certificate");
    assertThat(message(new SetPassword("bob", ANY, false), NEW))
        .isEqualTo("password of bob changed");
    assertThat(message(new GrantRights("app", both), null))
        .isEqualTo("role app may read and write keys that begin with a");
    assertThat(message(new RevokeRights("app", both), null)).startsWith("role app has no longer");
  }

  private String message(AccessRequest request, StoredPassword password) {
    return ((Edit.Made) Edit.of(users, request, password, false)).message();
  }

  @Test
  void repeatedPasswordChangeStillKeepsTheFormerPassword() {
    make(new AddUser("bob", ANY, null));
    for (int i = 0; i < 2; i++) {
      users = ((Edit.Made) Edit.of(users, new SetPassword("bob", ANY, true), NEW, false)).users();
    }
    assertThat(users.user("bob").passwords()).containsExactly(NEW, OLD);
  }

  @Test
  void requestThatChangesNoUserIsNoEdit() {
    for (AccessRequest request :
        List.of(
            new AccessRequest.Login("bob", ANY),
            new AccessRequest.ListUsers(),
            new AccessRequest.ListRoles(),
            new AccessRequest.CreateToken(1),
            new AccessRequest.Join(ANY, ANY, "n", false, "h", 1, 2, null),
            new AccessRequest.Rotate(false),
            new AccessRequest.RotationStep(AccessRequest.RotationStep.Phase.CHECK, null))) {
      assertThatIllegalArgumentException().isThrownBy(() -> Edit.of(users, request, null, false));
    }
  }

  @Test
  void listsShowTheUsersAndRolesButNoSecret() {
    AccessRight write = right(Kind.WRITE, "a");
    make(
        new AddRole("app"), new GrantRights("app", List.of(write)), new AddUser("bob", ANY, "app"));
    assertThat(users.allowsAny(users.user("bob"), Kind.WRITE)).isTrue();
    assertThat(users.listUsers().users())
        .containsExactly(new AccessResponse.User("bob", true, List.of("app")));
    assertThat(users.listRoles().roles())
        .containsExactly(
            new AccessResponse.Role("admin", List.of(right(Kind.ADMIN, ""))),
            new AccessResponse.Role("app", List.of(write)));
    assertThat(users).hasToString("1 users, 1 roles");
  }

  @Test
  void documentMayHaveTheExtremeNodeIdsAndRoundsButNoOthers() {
    assertThat(List.of(0, Limits.MAX_NODE_ID)).allMatch(id -> isReadable(id, 1));
    assertThat(List.of(-1, Limits.MAX_NODE_ID + 1)).noneMatch(id -> isReadable(id, 1));
    assertThat(isReadable(1, StoredPassword.MAX_ROUNDS)).isTrue();
    assertThat(List.of(0, StoredPassword.MAX_ROUNDS + 1))
        .noneMatch(rounds -> isReadable(1, rounds));
  }

  private boolean isReadable(int lastNodeId, int rounds) {
    StoredPassword password = new StoredPassword(rounds, OLD.salt(), OLD.hash());
    Users written =
        users
            .withUser(new Users.User("bob", List.of(password), List.of()))
            .withInvitations(
                new Invitations(
                    lastNodeId, List.of(new Invitations.Invitation(OLD.hash(), 1, null))));
    try {
      return UsersFormat.read(UsersFormat.write(written)).equals(written);
    } catch (MalformedException _) {
      return false;
    }
  }
}
