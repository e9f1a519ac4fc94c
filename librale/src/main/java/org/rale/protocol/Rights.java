package org.rale.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.dstore.KeyRange;
import org.rale.request.AccessRight;
import org.rale.request.AccessRight.Kind;

/** Writes and reads the member {@code rights} of a role. */
public final class Rights {
  private Rights() {}

  public static JsonLine write(JsonLine line, List<AccessRight> rights) {
    line.name("rights").open('[');
    for (AccessRight right : rights) {
      line.open('{').field("right", right.kind().name().toLowerCase(Locale.ROOT));
      if (right.kind() != Kind.ADMIN) {
        writeRange(line, right);
      }
      line.close('}');
    }
    return line.close(']');
  }

  private static void writeRange(JsonLine line, AccessRight right) {
    Bytes end = right.range().end();
    if (right.isOnPrefix()) {
      line.field("prefix", right.prefix());
    } else if (right.isOnKey()) {
      line.field("key", right.range().from());
    } else {
      line.field("from", right.range().from());
      if (end != null) {
        line.field("end", end);
      }
    }
  }

  private static KeyRange readRange(JsonObject right) throws MalformedException {
    if (right.hasBytes("key")) {
      return KeyRange.of(right.bytes("key"));
    }
    return right.hasBytes("from")
        ? new KeyRange(right.bytes("from"), right.hasBytes("end") ? right.bytes("end") : null)
        : KeyRange.startingWith(right.bytes("prefix"));
  }

  public static List<AccessRight> read(JsonObject role) throws MalformedException {
    List<AccessRight> rights = new ArrayList<>();
    for (Object element : role.list("rights")) {
      JsonObject right = JsonObject.of(element);
      Kind kind =
          switch (right.text("right")) {
            case "read" -> Kind.READ;
            case "write" -> Kind.WRITE;
            case "admin" -> Kind.ADMIN;
            default -> throw new MalformedException("the unknown right " + right.text("right"));
          };
      rights.add(new AccessRight(kind, kind == Kind.ADMIN ? KeyRange.ALL : readRange(right)));
    }
    return rights;
  }
}
