package org.rale.raled.auth;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.rale.access.Edit;
import org.rale.access.Users;
import org.rale.request.AccessRequest;
import org.rale.request.ErrorCode;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;

final class UserAdministrationTest {
  @Test
  void unknownOutcomeOfAPasswordChangeIsCheckedByALoginBecauseNoListShowsIt() {
    AccessRequest request = new AccessRequest.SetPassword("ann", new Secret("new"), false);

    assertThat(unknownOutcome(request).hint()).isEqualTo("try to log in with the new password");
  }

  @Test
  void unknownOutcomeOfAnotherChangeIsCheckedInTheLists() {
    assertThat(unknownOutcome(new AccessRequest.GrantRole("ann", "admin")).hint())
        .startsWith("look at USER LIST and ROLE LIST");
  }

  private static Failed unknownOutcome(AccessRequest request) {
    return UserAdministration.reworded(
        Failed.of(ErrorCode.UNKNOWN_OUTCOME, "CAS may have happened", "read the key"),
        request,
        new Edit.Made(Users.NONE, "changed"));
  }
}
