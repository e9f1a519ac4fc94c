package org.rale.agentkeys;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;

/**
 * A step of {@code rale-pg backup}, {@code restore} or {@code upgrade} that some agents are to
 * carry out while the database runs. It makes them run programs, so it lies beside the {@link
 * SharedConfiguration}, where only administrators write. It is on the lease of the waiting command,
 * and the work ends with it.
 *
 * @param id the same for all steps of one command
 * @param arguments see {@link TypedOrder}
 */
public record Order(String id, Task task, List<String> servers, Map<String, String> arguments) {
  /** The key below {@code pg-config/CLUSTER/}. */
  public static final String PATH = "order";

  private static final int VERSION = 1;

  /** The names are stored. */
  public enum Task {
    CHECK_REPOSITORY,
    CREATE_STANZA,
    CHECK_STANZA,
    TAKE_BACKUP,
    EXPIRE_BACKUPS,
    ARCHIVE_WAL,
    VERIFY_BACKUP,
    CHECK_RESTORE,
    PREPARE_RESTORE,
    CHECK_UPGRADE,
    PREPARE_UPGRADE,
    FINISH_UPGRADE,
    /** A task of a later release. */
    UNKNOWN
  }

  /**
   * An agent's answer, in {@code pg/CLUSTER/detail/order/NAME} on its lease.
   *
   * @param revision that of the order
   * @param message what the agent is doing, or why it has failed
   * @param facts what it has found; see {@link TypedReply}
   * @param warnings at most 20 are kept
   */
  public record Reply(
      long revision,
      State state,
      String message,
      Map<String, String> facts,
      List<String> warnings) {
    private static final int MAX_CHARS = 1200;
    private static final int MAX_WARNINGS = 20;

    /** The names are stored. */
    public enum State {
      RUNNING,
      DONE,
      FAILED
    }

    public Reply {
      message = Text.printable(message, MAX_CHARS);
      warnings =
          warnings.stream()
              .limit(MAX_WARNINGS)
              .map(each -> Text.printable(each, MAX_CHARS))
              .toList();
    }

    public static String path(String server) {
      return ClusterState.DETAIL + "order/" + server;
    }

    /** Returns a fact that is a number, or {@link Text#UNKNOWN}. */
    public long number(String name) {
      return Text.number(text(name));
    }

    /** Returns a fact; empty if it is missing. */
    public String text(String name) {
      return Text.printable(facts.getOrDefault(name, ""), MAX_CHARS);
    }

    /** Returns a fact that has several lines, each of them like {@link #text}. */
    public List<String> lines(String name) {
      return facts
          .getOrDefault(name, "")
          .lines()
          .map(line -> Text.printable(line, MAX_CHARS))
          .toList();
    }

    public String encode() {
      JsonLine json =
          JsonLine.object()
              .field("version", VERSION)
              .field("order", revision)
              .field("state", Text.word(state))
              .field("message", message)
              .strings("warnings", warnings);
      facts.forEach(json.name("facts").open('{')::field);
      return json.close('}').end();
    }

    /** Returns null if the value is malformed, or of a later version. */
    public static @Nullable Reply parse(String value) {
      try {
        JsonObject json = open(value);
        return new Reply(
            json.number("order"),
            Text.constant(json.text("state"), State.FAILED),
            json.text("message"),
            texts(json, "facts"),
            json.texts("warnings"));
      } catch (MalformedException e) {
        return null;
      }
    }
  }

  /** Returns an argument; empty if it is missing. */
  public String argument(String name) {
    return arguments.getOrDefault(name, "");
  }

  public String encode() {
    JsonLine json =
        JsonLine.object()
            .field("version", VERSION)
            .field("id", id)
            .field("task", Text.word(task))
            .strings("servers", servers);
    arguments.forEach(json.name("arguments").open('{')::field);
    return json.close('}').end();
  }

  /** Returns null if the value is malformed, or of a later version. */
  public static @Nullable Order parse(String value) {
    try {
      JsonObject json = open(value);
      return Text.isName(json.text("id"))
          ? new Order(
              json.text("id"),
              Text.constant(json.text("task"), Task.UNKNOWN),
              json.texts("servers"),
              texts(json, "arguments"))
          : null;
    } catch (MalformedException e) {
      return null;
    }
  }

  private static JsonObject open(String value) throws MalformedException {
    JsonObject json = JsonObject.parse(Bytes.utf8(value).shared());
    if (json.number("version") != VERSION) {
      throw new MalformedException("the format of a later release");
    }
    return json;
  }

  private static Map<String, String> texts(JsonObject json, String member)
      throws MalformedException {
    JsonObject object = JsonObject.of(json.members().getOrDefault(member, ""));
    Map<String, String> texts = new TreeMap<>();
    for (String name : object.members().keySet()) {
      texts.put(name, object.text(name));
    }
    return texts;
  }
}
