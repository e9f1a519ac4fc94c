package org.rale.raled.authority;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.rale.access.Invitations;
import org.rale.bytes.Bytes;
import org.rale.raled.members.NodeReport;
import org.rale.request.AccessRequest;
import org.rale.request.NodeInfo;
import org.rale.request.Secret;

/** The cluster has pg1 and pg2, which run, and pg3, which is down. */
class PlacementTest {
  private static final List<NodeInfo> MEMBERS =
      List.of(member(1, true), member(2, true), member(3, false));
  private static final NodeReport CURRENT =
      new NodeReport(Map.of(Renewal.FIELD, "manual"), MEMBERS);

  private MemberSurvey survey = new MemberSurvey(MEMBERS, Map.of(1, CURRENT, 2, CURRENT));
  private Invitations invitations = Invitations.NONE;

  private static NodeInfo member(int id, boolean online) {
    return new NodeInfo(id, "pg" + id, "10.0.0." + id, 7400, 7401, "follower", online);
  }

  /** A name that ends in ! was given by the user. */
  private String place(String name, int host, int port, String replace) throws RefusalException {
    Secret any = new Secret("any");
    Placement place =
        Placement.of(
            new AccessRequest.Join(
                any,
                any,
                name.replace("!", ""),
                !name.endsWith("!"),
                "10.0.0." + host,
                port - 1,
                port,
                replace),
            null,
            invitations,
            survey);
    return place.nodeId()
        + " "
        + place.name()
        + (place.replaced() == null ? "" : " for " + place.replaced().id());
  }

  @Test
  void joiningNodeGetsAnIdAboveAllPreviouslyUsedIds() throws Exception {
    assertThat(place("new", 9, 7401, null)).isEqualTo("4 new");
    invitations = new Invitations(8, List.of());
    assertThat(place("new", 9, 7401, null)).isEqualTo("9 new");
    invitations = new Invitations(10_000, List.of());
    assertThatThrownBy(() -> place("new", 9, 7401, null)).hasMessageContaining("the highest");
  }

  @Test
  void replacesADeadMemberOnlyOnRequest() throws Exception {
    assertThatThrownBy(() -> place("pg3", 9, 7401, null))
        .hasMessageContaining("same name or address");
    assertThatThrownBy(() -> place("pg3!", 3, 7411, null))
        .hasMessageContaining("same name or address");
    assertThatThrownBy(() -> place("new", 3, 7401, null))
        .hasMessageContaining("same name or address");
    assertThatThrownBy(() -> place("new", 3, 7401, "gone"))
        .hasMessageContaining("same name or address");
    assertThat(place("pg3", 3, 7401, "pg3")).isEqualTo("4 pg3 for 3");
    assertThat(place("new", 9, 7401, "pg3")).isEqualTo("4 new for 3");
    assertThat(place("new", 9, 7401, "gone")).isEqualTo("4 new");
  }

  @Test
  void neverReplacesALiveMember() {
    assertThatThrownBy(() -> place("pg2!", 9, 7401, null)).hasMessageContaining("is running");
    assertThatThrownBy(() -> place("new", 2, 7401, null)).hasMessageContaining("is running");
    assertThatThrownBy(() -> place("new", 9, 7401, "pg2")).hasMessageContaining("is running");
    survey = new MemberSurvey(MEMBERS, Map.of(1, CURRENT));
    assertThatThrownBy(() -> place("pg2", 9, 7401, "pg2")).hasMessageContaining("still hear it");
  }

  @Test
  void joinIsRefusedIfItsNameAndAddressBelongToDifferentMembers() {
    assertThatThrownBy(() -> place("pg2!", 3, 7401, null))
        .hasMessageContaining("different members");
  }

  private String hint(String name, int host, String replace) {
    try {
      return place(name, host, 7401, replace);
    } catch (RefusalException e) {
      return e.failure().hint();
    }
  }

  @Test
  void hintsOfferToStopReplaceOrRemoveOnlyAMemberThatIsNamedOrDown() {
    assertThat(hint("new", 2, null)).isEqualTo("choose another --name or address");
    assertThat(hint("new", 9, "pg2")).endsWith("stop that member first");
    assertThat(hint("new", 3, null)).contains("--replace pg3");
    assertThat(hint("pg2!", 3, null)).contains("REMOVE 3");
    assertThat(hint("pg2!", 1, null)).doesNotContain("REMOVE");

    // pg2 does not answer, but pg1 hears it.
    survey = new MemberSurvey(MEMBERS, Map.of(1, CURRENT));
    assertThat(hint("new", 2, null)).doesNotContain("--replace");
    assertThat(hint("pg2!", 1, null)).doesNotContain("REMOVE");
  }

  @Test
  void nodeIdIsAppendedToAHostNameThatIsTaken() throws Exception {
    assertThat(place("pg2", 9, 7401, null)).isEqualTo("4 pg2-4");
    assertThat(place("pg3", 3, 7411, null)).isEqualTo("4 pg3-4");
    assertThat(place("pg2", 3, 7401, "pg3")).isEqualTo("4 pg2-4 for 3");
    invitations =
        Invitations.NONE.with(
            new Invitations.Invitation(
                Bytes.EMPTY, 1, new Invitations.Claim(Bytes.EMPTY, 4, "new", "10.0.0.8:7401")),
            4);
    assertThat(place("new", 9, 7401, null)).isEqualTo("5 new-5");
    assertThat(place("new", 8, 7401, null)).isEqualTo("5 new");
  }

  @Test
  void membersWithoutTlsAreNamed() throws Exception {
    survey.requireTls();
    survey = new MemberSurvey(MEMBERS, Map.of(1, CURRENT, 2, new NodeReport(Map.of(), MEMBERS)));
    assertThatThrownBy(survey::requireTls).hasMessageEndingWith(": pg2");
  }
}
