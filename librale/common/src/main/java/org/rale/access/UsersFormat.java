package org.rale.access;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.rale.access.Invitations.Invitation;
import org.rale.access.Users.Role;
import org.rale.access.Users.User;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;
import org.rale.protocol.Rights;
import org.rale.request.AccessRight;
import org.rale.request.Limits;

/** Writes and reads the JSON document in which the cluster stores users and roles. */
public final class UsersFormat {
  /** The member that holds the format version, and distinguishes the document from other values. */
  private static final String VERSION_NAME = "rale_users";

  private static final int FIRST_VERSION = 1;

  /**
   * The version with rights on other ranges than prefixes. Programs before table format 5 lack it.
   */
  private static final int RANGES_VERSION = 2;

  private UsersFormat() {}

  /**
   * Returns whether every release can read the document, which has the lowest version that fits.
   */
  private static boolean isFirstVersion(Users users) {
    return users.roles().values().stream()
        .flatMap(role -> role.rights().stream())
        .allMatch(AccessRight::isOnPrefix);
  }

  public static Bytes write(Users users) {
    int version = isFirstVersion(users) ? FIRST_VERSION : RANGES_VERSION;
    JsonLine line = new JsonLine(4_096).open('{').field(VERSION_NAME, version);
    line.base64("node_key", users.nodeKey()).name("users").open('[');
    for (User user : users.users().values()) {
      line.open('{').field("user", user.name()).name("roles").open('[');
      user.roles().forEach(line::string);
      line.close(']').name("passwords").open('[');
      for (StoredPassword password : user.passwords()) {
        line.open('{').field("rounds", password.rounds());
        line.base64("salt", password.salt()).base64("hash", password.hash()).close('}');
      }
      line.close(']').close('}');
    }
    line.close(']').name("roles").open('[');
    for (Role role : users.roles().values()) {
      line.open('{').field("role", role.name());
      Rights.write(line, role.rights()).close('}');
    }
    line.close(']');
    if (!users.invitations().equals(Invitations.NONE)) {
      write(line, users.invitations());
    }
    return Bytes.wrap(line.close('}').toByteArray());
  }

  /** These members are optional, and earlier releases skip them, so they need no new version. */
  private static void write(JsonLine line, Invitations invitations) {
    line.field("last_node_id", invitations.lastNodeId()).name("invitations").open('[');
    for (Invitation invitation : invitations.open()) {
      line.open('{').base64("hash", invitation.hash()).field("expires_ms", invitation.expiresMs());
      Invitations.Claim claim = invitation.claim();
      if (claim != null) {
        line.base64("machine", claim.machine()).field("node_id", claim.nodeId());
        line.field("name", claim.name()).field("address", claim.address());
      }
      line.close('}');
    }
    line.close(']');
  }

  /**
   * Reads a document.
   *
   * @throws MalformedException if the value is not such a document, or comes from a later release
   */
  public static Users read(Bytes value) throws MalformedException {
    JsonObject document = JsonObject.parse(value.toByteArray());
    long version = document.number(VERSION_NAME);
    if (version != FIRST_VERSION && version != RANGES_VERSION) {
      throw new MalformedException("users and roles in version " + version + " of the format");
    }
    NavigableMap<String, User> users = new TreeMap<>();
    for (Object element : document.list("users")) {
      User user = user(JsonObject.of(element));
      users.put(user.name(), user);
    }
    NavigableMap<String, Role> roles = new TreeMap<>();
    for (Object element : document.list("roles")) {
      JsonObject role = JsonObject.of(element);
      String name = role.text("role");
      roles.put(name, new Role(name, Rights.read(role)));
    }
    return new Users(document.bytes("node_key"), users, roles, invitations(document));
  }

  private static Invitations invitations(JsonObject document) throws MalformedException {
    if (!document.has("invitations")) {
      return Invitations.NONE;
    }
    List<Invitation> open = new ArrayList<>();
    for (Object element : document.list("invitations")) {
      JsonObject each = JsonObject.of(element);
      Invitations.Claim claim =
          each.has("node_id")
              ? new Invitations.Claim(
                  each.bytes("machine"),
                  nodeId(each, "node_id"),
                  each.text("name"),
                  each.text("address"))
              : null;
      open.add(new Invitation(each.bytes("hash"), each.number("expires_ms"), claim));
    }
    return new Invitations(nodeId(document, "last_node_id"), open);
  }

  private static int nodeId(JsonObject object, String name) throws MalformedException {
    long id = object.number(name);
    if (id < 0 || id > Limits.MAX_NODE_ID) {
      throw new MalformedException("a node id of " + id);
    }
    return (int) id;
  }

  private static User user(JsonObject user) throws MalformedException {
    List<StoredPassword> passwords = new ArrayList<>();
    for (Object element : user.list("passwords")) {
      JsonObject password = JsonObject.of(element);
      long rounds = password.number("rounds");
      if (rounds < 1 || rounds > StoredPassword.MAX_ROUNDS) {
        throw new MalformedException("a password with " + rounds + " rounds");
      }
      StoredPassword stored =
          new StoredPassword((int) rounds, password.bytes("salt"), password.bytes("hash"));
      if (stored.salt().length() != StoredPassword.SALT_BYTES
          || stored.hash().length() != StoredPassword.HASH_BYTES) {
        throw new MalformedException("a malformed password hash");
      }
      passwords.add(stored);
    }
    return new User(user.text("user"), passwords, user.texts("roles"));
  }
}
