package org.rale.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.rale.protocol.Lines.bytes;
import static org.rale.protocol.Lines.parse;

import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.rale.bytes.MalformedException;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;
import org.rale.request.ErrorCode;
import org.rale.request.Request;
import org.rale.request.Response.Failed;
import org.rale.request.Secret;

/** Requests about users, roles and logging in, and their replies. */
final class AccessProtocolTest {
  private static final Secret PASSWORD = new Secret("pa55");

  private static final List<AccessRight> BOTH =
      List.of(
          new AccessRight(Kind.READ, bytes("jobs/")), new AccessRight(Kind.WRITE, bytes("jobs/")));

  private static AccessRequest request(String line) {
    ParsedLine parsed = parse(line);
    assertThat(parsed).as(line).isInstanceOf(ParsedLine.Access.class);
    return ((ParsedLine.Access) parsed).request();
  }

  @Test
  void parsesAuthUserAndRoleCommandsInTextForm() {
    assertThat(request("auth bob pa55")).isEqualTo(new AccessRequest.Login("bob", PASSWORD));
    assertThat(request("USER ADD bob")).isEqualTo(new AccessRequest.AddUser("bob", null, null));
    assertThat(request("USER ADD bob pa55 app"))
        .isEqualTo(new AccessRequest.AddUser("bob", PASSWORD, "app"));
    assertThat(request("USER PASSWORD bob pa55 KEEP"))
        .isEqualTo(new AccessRequest.SetPassword("bob", PASSWORD, true));
    assertThat(request("USER REMOVE bob")).isEqualTo(new AccessRequest.RemoveUser("bob", false));
    assertThat(request("USER GRANT bob app")).isEqualTo(new AccessRequest.GrantRole("bob", "app"));
    assertThat(request("USER REVOKE bob app FORCE"))
        .isEqualTo(new AccessRequest.RevokeRole("bob", "app", true));
    assertThat(request("USER LIST")).isEqualTo(new AccessRequest.ListUsers());
    assertThat(request("ROLE ADD app")).isEqualTo(new AccessRequest.AddRole("app"));
    assertThat(request("ROLE REMOVE app")).isEqualTo(new AccessRequest.RemoveRole("app"));
    assertThat(request("ROLE GRANT app readwrite jobs/"))
        .isEqualTo(new AccessRequest.GrantRights("app", BOTH));
    assertThat(request("ROLE REVOKE app READ"))
        .isEqualTo(
            new AccessRequest.RevokeRights("app", List.of(new AccessRight(Kind.READ, bytes("")))));
    assertThat(request("ROLE LIST")).isEqualTo(new AccessRequest.ListRoles());
  }

  private static List<AccessRequest> samples() {
    return List.of(
        new AccessRequest.Login("bob", new Secret("with a space: \"\u00e9\"")),
        new AccessRequest.AddUser("bob", null, null),
        new AccessRequest.AddUser("bob", PASSWORD, "app"),
        new AccessRequest.SetPassword("bob", PASSWORD, true),
        new AccessRequest.RemoveUser("bob", true),
        new AccessRequest.GrantRole("bob", "app"),
        new AccessRequest.RevokeRole("bob", "app", false),
        new AccessRequest.ListUsers(),
        new AccessRequest.AddRole("app"),
        new AccessRequest.RemoveRole("app"),
        new AccessRequest.GrantRights("app", BOTH),
        new AccessRequest.RevokeRights("app", BOTH.subList(1, 2)),
        new AccessRequest.ListRoles(),
        new AccessRequest.CreateToken(60_000),
        new AccessRequest.Join(PASSWORD, PASSWORD, "n", true, "::1", 1, 2, "old"),
        new AccessRequest.Rotate(true),
        new AccessRequest.RotationStep(AccessRequest.RotationStep.Phase.CHECK, null));
  }

  @Test
  void samplesCoverEveryRequestType() {
    assertThat(samples().stream().<Class<?>>map(Object::getClass))
        .containsOnly(AccessRequest.class.getPermittedSubclasses());
  }

  @Test
  void onlyRequestsThatEditUsersOrRolesAreChanges() {
    for (AccessRequest request : samples()) {
      boolean changes =
          switch (request) {
            case AccessRequest.AddUser _,
                AccessRequest.SetPassword _,
                AccessRequest.RemoveUser _,
                AccessRequest.GrantRole _,
                AccessRequest.RevokeRole _,
                AccessRequest.AddRole _,
                AccessRequest.RemoveRole _,
                AccessRequest.GrantRights _,
                AccessRequest.RevokeRights _ ->
                true;
            case AccessRequest.Login _,
                AccessRequest.ListUsers _,
                AccessRequest.ListRoles _,
                AccessRequest.CreateToken _,
                AccessRequest.Join _,
                AccessRequest.Rotate _,
                AccessRequest.RotationStep _ ->
                false;
          };
      assertThat(request.changes()).as("%s", request).isEqualTo(changes);
    }
  }

  @Test
  void eachRequestGetsItsKindOfReply() throws MalformedException {
    for (AccessRequest request : samples()) {
      assertReadBack(
          request,
          switch (request) {
            case AccessRequest.ListUsers _ -> new AccessResponse.Users(List.of());
            case AccessRequest.ListRoles _ -> new AccessResponse.Roles(List.of());
            case AccessRequest.CreateToken _ -> new AccessResponse.Token(PASSWORD, "tomorrow");
            case AccessRequest.Join _ ->
                new AccessResponse.Admitted(
                    2, "n", "ca", PASSWORD, "chain", List.of(PASSWORD), "old");
            case AccessRequest.Login _,
                AccessRequest.AddUser _,
                AccessRequest.SetPassword _,
                AccessRequest.RemoveUser _,
                AccessRequest.GrantRole _,
                AccessRequest.RevokeRole _,
                AccessRequest.AddRole _,
                AccessRequest.RemoveRole _,
                AccessRequest.GrantRights _,
                AccessRequest.RevokeRights _,
                AccessRequest.Rotate _,
                AccessRequest.RotationStep _ ->
                new AccessResponse.Done("done");
          });
    }
  }

  @Test
  void requestsRoundTripThroughJson() {
    for (AccessRequest request : samples()) {
      String line = new String(RequestWriter.toJson(request, OptionalInt.of(5)), UTF_8);
      assertThat(request(line)).as(line).isEqualTo(request);
    }
  }

  @Test
  void responsesRoundTripThroughJson() throws MalformedException {
    assertReadBack(new AccessRequest.AddRole("app"), new AccessResponse.Done("role app added"));
    assertReadBack(
        new AccessRequest.ListUsers(),
        new AccessResponse.Users(
            List.of(new AccessResponse.User("bob", true, List.of("admin", "app")))));
    assertReadBack(
        new AccessRequest.ListRoles(),
        new AccessResponse.Roles(
            List.of(
                new AccessResponse.Role("admin", List.of(new AccessRight(Kind.ADMIN, bytes("")))),
                new AccessResponse.Role("app", BOTH))));
    assertReadBack(
        new AccessRequest.ListRoles(),
        new AccessResponse.Refused(Failed.of(ErrorCode.FORBIDDEN, "no", "ask")));
  }

  private static void assertReadBack(AccessRequest request, AccessResponse response)
      throws MalformedException {
    byte[] line = ReplyRenderer.render(new Form.Json(null, "7"), response);
    assertThat(new ReplyParser().parse(request, line)).isEqualTo(response);
  }

  @Test
  void jsonRequestCanCarryItsOwnCredentials() {
    assertThat(parse("{\"auth\":\"bob:pa:55\",\"command\":\"PING\"}"))
        .isEqualTo(
            new ParsedLine.WithLogin(
                new AccessRequest.Login("bob", new Secret("pa:55")),
                new ParsedLine.Parsed(
                    new Request.Ping(),
                    new Form.Json(new Request.Ping(), null),
                    OptionalInt.empty())));
    assertThat(Lines.reply("{\"auth\":\"secretive\",\"command\":\"PING\"}"))
        .contains("'auth' has no colon")
        .doesNotContain("secretive");
  }

  @Test
  void syntaxErrorsAndRequestToStringOmitPasswords() {
    assertThat(Lines.reply("AUTH bob my secret"))
        .startsWith("ERROR: too many arguments for AUTH")
        .doesNotContain("secret");
    assertThat(Lines.reply("USER ADD bob my app secret")).doesNotContain("secret");
    assertThat(request("AUTH bob pa55").toString()).doesNotContain("pa55");
  }

  @Test
  void missingOrInvalidSubcommandGetsHelpfulError() {
    assertThat(Lines.reply("USER")).contains("USER ADD, PASSWORD, REMOVE, GRANT, REVOKE or LIST");
    assertThat(Lines.reply("USER ROLE LIST")).startsWith("ERROR: Unknown command 'USER'");
    assertThat(Lines.reply("ROLE GRANT app ADMIN")).contains("USER GRANT user admin");
  }

  @Test
  void userNameWithColonOrExcessLengthIsRejected() {
    assertThat(Lines.reply("USER ADD a:b x")).contains("contains a colon");
    assertThat(Lines.reply("USER ADD " + "n".repeat(65))).contains("has 65 characters");
  }
}
