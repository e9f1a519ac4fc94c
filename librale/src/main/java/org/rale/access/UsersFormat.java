package org.rale.access;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.rale.access.Users.Role;
import org.rale.access.Users.User;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;
import org.rale.protocol.Rights;

/** Writes and reads the JSON document in which the cluster stores users and roles. */
public final class UsersFormat {
  /** The member that holds the format version, and distinguishes the document from other values. */
  private static final String VERSION_NAME = "rale_users";

  private static final int VERSION = 1;

  private UsersFormat() {}

  public static Bytes write(Users users) {
    JsonLine line = new JsonLine(4_096).open('{').field(VERSION_NAME, VERSION);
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
    return Bytes.wrap(line.close(']').close('}').toByteArray());
  }

  /**
   * Reads a document.
   *
   * @throws MalformedException if the value is not such a document, or comes from a later release
   */
  public static Users read(Bytes value) throws MalformedException {
    JsonObject document = JsonObject.parse(value.toByteArray());
    long version = document.number(VERSION_NAME);
    if (version != VERSION) {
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
    return new Users(document.bytes("node_key"), users, roles);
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
