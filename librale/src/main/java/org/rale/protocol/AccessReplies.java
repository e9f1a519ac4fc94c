package org.rale.protocol;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.rale.bytes.MalformedException;
import org.rale.request.AccessRequest;
import org.rale.request.AccessResponse;
import org.rale.request.Secret;

/** Writes and reads replies about users, roles and logging in, as text and as JSON. */
final class AccessReplies {
  private AccessReplies() {}

  static byte[] render(Form form, AccessResponse response) {
    if (form instanceof Form.Text && response instanceof AccessResponse.Done done) {
      return Utf8.oneLine("OK: " + done.message()).getBytes(StandardCharsets.UTF_8);
    }
    JsonLine line =
        switch (form) {
          case Form.Json json -> JsonReplies.begin(json, "ok", 1024);
          case Form.Text _ -> new JsonLine(1024).open('{');
        };
    switch (response) {
      case AccessResponse.Done(String message) -> line.field("message", message);
      case AccessResponse.Users users -> {
        line.name("users").open('[');
        users.users().forEach(user -> user(line, user));
        line.close(']');
      }
      case AccessResponse.Roles roles -> {
        line.name("roles").open('[');
        roles.roles().forEach(role -> role(line, role));
        line.close(']');
      }
      case AccessResponse.Token(Secret token, String expires) ->
          line.field("token", token.text()).field("expires", expires);
      case AccessResponse.Admitted admitted -> admitted(line, admitted);
      case AccessResponse.Refused _ ->
          throw new IllegalStateException("failures are written elsewhere: " + response);
    }
    return line.close('}').toByteArray();
  }

  private static void admitted(JsonLine line, AccessResponse.Admitted admitted) {
    line.field("node_id", admitted.nodeId()).field("name", admitted.name());
    line.field("authority", admitted.authority());
    if (admitted.chain() != null) {
      line.field("chain", admitted.chain());
    }
    line.field("authority_key", admitted.authorityKey().text()).name("secrets").open('[');
    admitted.secrets().forEach(secret -> line.string(secret.text()));
    line.close(']');
    if (admitted.replaced() != null) {
      line.field("replaced", admitted.replaced());
    }
  }

  private static void user(JsonLine line, AccessResponse.User user) {
    line.open('{').field("user", user.name()).field("password", user.password());
    line.name("roles").open('[');
    user.roles().forEach(line::string);
    line.close(']').close('}');
  }

  private static void role(JsonLine line, AccessResponse.Role role) {
    Rights.write(line.open('{').field("role", role.name()), role.rights()).close('}');
  }

  /** Reads the reply to a request that succeeded. Most replies have only a message. */
  @SuppressWarnings("IfChainToSwitch") // ralectrl's short commands link no type switch
  static AccessResponse parse(AccessRequest request, JsonObject fields) throws MalformedException {
    if (request instanceof AccessRequest.ListUsers) {
      List<AccessResponse.User> users = new ArrayList<>();
      for (Object element : fields.list("users")) {
        JsonObject user = JsonObject.of(element);
        users.add(
            new AccessResponse.User(user.text("user"), user.flag("password"), user.texts("roles")));
      }
      return new AccessResponse.Users(users);
    }
    if (request instanceof AccessRequest.ListRoles) {
      List<AccessResponse.Role> roles = new ArrayList<>();
      for (Object element : fields.list("roles")) {
        JsonObject role = JsonObject.of(element);
        roles.add(new AccessResponse.Role(role.text("role"), Rights.read(role)));
      }
      return new AccessResponse.Roles(roles);
    }
    if (request instanceof AccessRequest.CreateToken) {
      return new AccessResponse.Token(new Secret(fields.text("token")), fields.text("expires"));
    }
    if (request instanceof AccessRequest.Join) {
      return new AccessResponse.Admitted(
          (int) fields.number("node_id"),
          fields.text("name"),
          fields.text("authority"),
          new Secret(fields.text("authority_key")),
          fields.optionalText("chain"),
          fields.texts("secrets").stream().map(Secret::new).toList(),
          fields.optionalText("replaced"));
    }
    return new AccessResponse.Done(fields.text("message"));
  }
}
