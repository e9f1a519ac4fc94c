package org.rale.protocol;

import static org.rale.protocol.RefusedException.badRequest;

import java.util.List;
import java.util.Locale;
import org.rale.bytes.Bytes;
import org.rale.request.AccessRequest;
import org.rale.request.AccessRequest.RotationStep;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;
import org.rale.request.Limits;
import org.rale.request.Secret;

/**
 * Parses the requests about users, roles, logging in and joining. No message repeats a password.
 */
final class AccessCommands {
  private static final String READWRITE = "READWRITE";

  private AccessCommands() {}

  static AccessRequest parse(Verb verb, Words words) throws RefusedException {
    if (verb == Verb.USER_LIST || verb == Verb.ROLE_LIST) {
      end(verb, words);
      return list(verb);
    }
    if (verb == Verb.JOIN) {
      throw badRequest("JOIN has only a JSON form", "run ralectrl JOIN on the new machine");
    }
    if (verb == Verb.ROTATE) {
      boolean force = words.skip("FORCE");
      if (!words.atEnd()) {
        throw badRequest("too many arguments for " + verb, TextRequests.usage(verb));
      }
      return new AccessRequest.Rotate(force);
    }
    if (verb == Verb.TOKEN) {
      long ttlMs =
          words.atEnd() ? AccessRequest.CreateToken.DEFAULT_TTL_MS : Arguments.ttlMs(words.text());
      if (!words.atEnd()) {
        throw badRequest("too many arguments for " + verb, TextRequests.usage(verb));
      }
      return new AccessRequest.CreateToken(ttlMs);
    }
    boolean isUserCommand = verb == Verb.AUTH || verb.toString().startsWith("USER");
    String name =
        name(
            isUserCommand ? "user" : "role",
            TextRequests.required(verb, isUserCommand ? "a user" : "a role", words));
    AccessRequest request =
        switch (verb) {
          case AUTH -> new AccessRequest.Login(name, password(verb, words));
          case USER_ADD ->
              new AccessRequest.AddUser(
                  name,
                  words.atEnd() ? null : password(verb, words),
                  words.atEnd() ? null : name("role", words.text()));
          case USER_PASSWORD ->
              new AccessRequest.SetPassword(name, password(verb, words), words.skip("KEEP"));
          case USER_REMOVE -> new AccessRequest.RemoveUser(name, words.skip("FORCE"));
          case USER_GRANT -> new AccessRequest.GrantRole(name, role(verb, words));
          case USER_REVOKE ->
              new AccessRequest.RevokeRole(name, role(verb, words), words.skip("FORCE"));
          case ROLE_ADD -> new AccessRequest.AddRole(name);
          case ROLE_REMOVE -> new AccessRequest.RemoveRole(name);
          case ROLE_GRANT, ROLE_REVOKE -> {
            String right = TextRequests.required(verb, "a right", words);
            yield rightsRequest(verb, name, right, Arguments.prefix(words.word()));
          }
          default -> throw new IllegalStateException(verb + " is parsed elsewhere");
        };
    end(verb, words);
    return request;
  }

  static AccessRequest parse(Verb verb, JsonFields fields) throws RefusedException {
    return switch (verb) {
      case USER_LIST, ROLE_LIST -> list(verb);
      case TOKEN ->
          new AccessRequest.CreateToken(
              fields.number(JsonMember.TTL_MS, AccessRequest.CreateToken.DEFAULT_TTL_MS));
      case JOIN -> join(fields);
      case ROTATE ->
          fields.has(JsonMember.OP)
              ? rotationStep(fields)
              : new AccessRequest.Rotate(fields.flag(JsonMember.FORCE));
      case AUTH -> new AccessRequest.Login(user(fields), password(fields));
      case USER_ADD ->
          new AccessRequest.AddUser(
              user(fields),
              fields.has(JsonMember.PASSWORD) ? password(fields) : null,
              fields.has(JsonMember.ROLE) ? role(fields) : null);
      case USER_PASSWORD ->
          new AccessRequest.SetPassword(
              user(fields), password(fields), fields.flag(JsonMember.KEEP));
      case USER_REMOVE -> new AccessRequest.RemoveUser(user(fields), fields.flag(JsonMember.FORCE));
      case USER_GRANT -> new AccessRequest.GrantRole(user(fields), role(fields));
      case USER_REVOKE ->
          new AccessRequest.RevokeRole(user(fields), role(fields), fields.flag(JsonMember.FORCE));
      case ROLE_ADD -> new AccessRequest.AddRole(role(fields));
      case ROLE_REMOVE -> new AccessRequest.RemoveRole(role(fields));
      case ROLE_GRANT, ROLE_REVOKE ->
          rightsRequest(
              verb,
              role(fields),
              fields.requiredText(JsonMember.RIGHT),
              JsonRequests.prefix(fields));
      default -> throw new IllegalStateException(verb + " is parsed elsewhere");
    };
  }

  /** Parses a USER:PASSWORD login that is embedded in another request. */
  static AccessRequest.Login login(String text) throws RefusedException {
    int colon = text.indexOf(':');
    if (colon < 0) {
      throw badRequest("'auth' has no colon", "expected \"USER:PASSWORD\"");
    }
    return new AccessRequest.Login(
        name("user", text.substring(0, colon)), password(text.substring(colon + 1)));
  }

  private static AccessRequest join(JsonFields fields) throws RefusedException {
    return new AccessRequest.Join(
        password(fields.requiredText(JsonMember.SECRET)),
        password(fields.requiredText(JsonMember.MACHINE)),
        Arguments.nodeName(fields.requiredText(JsonMember.NAME)),
        fields.flag(JsonMember.RENAME),
        Arguments.host(fields.requiredText(JsonMember.IP)),
        (int) fields.requiredNumber(JsonMember.RALE_PORT),
        (int) fields.requiredNumber(JsonMember.DSTORE_PORT),
        fields.has(JsonMember.REPLACE)
            ? Arguments.nodeName(fields.requiredText(JsonMember.REPLACE))
            : null);
  }

  private static AccessRequest rotationStep(JsonFields fields) throws RefusedException {
    for (RotationStep.Phase phase : RotationStep.Phase.values()) {
      if (phase.name().equals(fields.requiredText(JsonMember.OP))) {
        return new RotationStep(
            phase,
            phase == RotationStep.Phase.CHECK
                ? null
                : new RotationStep.Keys(
                    fields.requiredText(JsonMember.AUTHORITY),
                    new Secret(fields.requiredText(JsonMember.AUTHORITY_KEY)),
                    fields.requiredText(JsonMember.CHAIN),
                    password(fields.requiredText(JsonMember.SECRET))));
      }
    }
    throw badRequest("'op' is no phase of a rotation", "leave it out");
  }

  private static AccessRequest list(Verb verb) {
    return verb == Verb.USER_LIST ? new AccessRequest.ListUsers() : new AccessRequest.ListRoles();
  }

  private static AccessRequest rightsRequest(Verb verb, String role, String word, Bytes prefix)
      throws RefusedException {
    List<AccessRight> rights =
        switch (word.toUpperCase(Locale.ROOT)) {
          case "READ" -> List.of(new AccessRight(Kind.READ, prefix));
          case "WRITE" -> List.of(new AccessRight(Kind.WRITE, prefix));
          case READWRITE ->
              List.of(new AccessRight(Kind.READ, prefix), new AccessRight(Kind.WRITE, prefix));
          case "ADMIN" ->
              throw badRequest(
                  "only the role admin has administrative rights",
                  "grant that role to a user: USER GRANT user admin");
          default ->
              throw badRequest(
                  "unknown right '" + Arguments.shown(word) + "'",
                  "expected READ, WRITE or READWRITE");
        };
    return verb == Verb.ROLE_GRANT
        ? new AccessRequest.GrantRights(role, rights)
        : new AccessRequest.RevokeRights(role, rights);
  }

  private static String user(JsonFields fields) throws RefusedException {
    return name("user", fields.requiredText(JsonMember.USER));
  }

  private static String role(JsonFields fields) throws RefusedException {
    return name("role", fields.requiredText(JsonMember.ROLE));
  }

  private static String role(Verb verb, Words words) throws RefusedException {
    return name("role", TextRequests.required(verb, "a role", words));
  }

  private static Secret password(Verb verb, Words words) throws RefusedException {
    return password(TextRequests.required(verb, "a password", words));
  }

  private static Secret password(JsonFields fields) throws RefusedException {
    return password(fields.requiredText(JsonMember.PASSWORD));
  }

  private static Secret password(String text) throws RefusedException {
    if (text.isEmpty() || text.length() > Limits.MAX_PASSWORD_CHARS) {
      throw badRequest(
          "the password has " + text.length() + " characters",
          "expected 1 to " + Limits.MAX_PASSWORD_CHARS);
    }
    return new Secret(text);
  }

  private static String name(String what, String name) throws RefusedException {
    String fault = AccessNames.fault(name);
    if (fault != null) {
      throw badRequest("the " + what + " name " + fault, AccessNames.RULE);
    }
    return name;
  }

  /** Does not quote the extra words: they may be the rest of a password. */
  private static void end(Verb verb, Words words) throws RefusedException {
    if (!words.atEnd()) {
      throw badRequest(
          "too many arguments for " + verb,
          TextRequests.usage(verb) + "; a password with spaces needs the JSON form");
    }
  }
}
