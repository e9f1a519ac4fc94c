package org.rale.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.rale.access.Invitations.Claim;
import org.rale.access.Invitations.Invitation;
import org.rale.bytes.Bytes;
import org.rale.request.AccessRequest;
import org.rale.request.Secret;

class InvitationsTest {
  private static final String WITHOUT_INVITATIONS =
      "{\"rale_users\":1,\"node_key_base64\":\"AQ==\",\"users\":[{\"user\":\"bob\",\"roles\":[\"admin\"],\"passwords\":[]}],\"roles\":[]}";

  private static final Invitations TWO =
      Invitations.NONE
          .with(new Invitation(Invitations.hash(new Secret("a")), 1_000, null), 1)
          .with(
              new Invitation(
                  Invitations.hash(new Secret("b")),
                  2_000,
                  new Claim(Bytes.utf8("m"), 7, "pg2", "10.0.0.2:7401")),
              7);

  @Test
  void usersDocumentOfEarlierReleaseRoundTripsUnchanged() throws Exception {
    Users users = UsersFormat.read(Bytes.utf8(WITHOUT_INVITATIONS));
    assertThat(users.invitations()).isEqualTo(Invitations.NONE);
    assertThat(UsersFormat.write(users).toText()).isEqualTo(WITHOUT_INVITATIONS);
  }

  @Test
  void invitationsSurviveSerializationAndUserEdits() throws Exception {
    Users users = Users.NONE.withInvitations(TWO);
    for (AccessRequest change :
        List.of(
            new AccessRequest.AddRole("r"),
            new AccessRequest.AddUser("u", null, "r"),
            new AccessRequest.RemoveUser("u", false),
            new AccessRequest.RemoveRole("r"))) {
      users =
          UsersFormat.read(
              UsersFormat.write(((Edit.Made) Edit.of(users, change, null, true)).users()));
      assertThat(users.invitations()).isEqualTo(TWO);
    }
  }

  @Test
  void invitationsExpireAtTheirDeadlineButHighestNodeIdIsKept() {
    assertThat(TWO.validAt(999).find(new Secret("a"))).isPresent();
    assertThat(TWO.validAt(1_000).find(new Secret("a"))).isEmpty();
    assertThat(TWO.validAt(2_000)).isEqualTo(new Invitations(7, List.of()));
  }

  @Test
  void onlyAClaimForANodeThatIsNoMemberIsDropped() {
    assertThat(TWO.withoutOutsiders(id -> id == 7)).isEqualTo(TWO);
    assertThat(TWO.withoutOutsiders(id -> id != 7).open()).containsExactly(TWO.open().getFirst());
  }

  @Test
  void invitationReplacesOnlyTheOneWithItsHash() {
    Invitation renewed = new Invitation(Invitations.hash(new Secret("a")), 3_000, null);
    assertThat(TWO.with(renewed, 2))
        .isEqualTo(new Invitations(7, List.of(TWO.find(new Secret("b")).orElseThrow(), renewed)));
  }
}
