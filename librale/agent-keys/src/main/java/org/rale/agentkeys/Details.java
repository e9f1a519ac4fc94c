package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;

/**
 * The JSON in {@code detail/KEY}, which has the codes and exact messages that the format of KEY
 * cannot hold. Both keys are written in one transaction. The details count only while the revisions
 * match, because a large state takes several reads.
 *
 * <p>A later release may add members and codes without changing the version. If the JSON is
 * missing, malformed or of another version, each reader returns its fallback, which comes from KEY.
 */
final class Details {
  /** Longer values are ignored. The limits below keep an agent's values shorter. */
  static final int MAX_CHARS = 64 << 10;

  private static final int VERSION = 1;
  private static final int MAX_MESSAGE_CHARS = 1200;
  private static final int MAX_HINT_CHARS = 600;
  private static final int MAX_STATE_CHARS = 80;
  private static final int MAX_SILENCE_CHARS = 160;

  private interface Reader<T> {
    T read(JsonObject json) throws MalformedException;
  }

  private Details() {}

  static String path(String key) {
    return ClusterState.DETAIL + key;
  }

  static String encode(AgentStatus status) {
    JsonLine json = begin().field("state", Text.printable(status.state(), MAX_STATE_CHARS));
    if (status.problem() != null) {
      write(json.name("problem").open('{'), status.problem()).close('}');
    }
    TaskProgress progress = status.progress();
    if (progress != null) {
      json.name("progress")
          .open('{')
          .field("task", progress.task().word())
          .field("done", progress.done())
          .field("total", progress.total())
          .close('}');
    }
    if (status.failoverSeconds() >= 0) {
      json.field("failover_seconds", status.failoverSeconds());
    }
    if (status.unarchivedSeconds() >= 0) {
      json.field("unarchived_seconds", status.unarchivedSeconds());
    }
    NearMisses misses = status.nearMisses();
    if (misses != null) {
      json.field("freezes", misses.freezes())
          .field("challenges", misses.challenges())
          .field("last_near_miss", misses.lastSecond());
    }
    if (!status.inventory().equals(Inventory.NONE)) {
      write(json.name("inventory").open('{'), status.inventory()).close('}');
    }
    if (status.site() != null) {
      write(json.name("site").open('{'), status.site()).close('}');
    }
    json.name("warnings").open('[');
    for (Problem warning : status.warnings()) {
      write(json.open('{'), warning).close('}');
    }
    return json.close(']').end();
  }

  static String encode(Problem problem) {
    return write(begin(), problem).end();
  }

  static String encode(Answer answer) {
    return begin()
        .field("outcome", Text.word(answer.outcome()))
        .field("message", Text.printable(answer.message(), MAX_MESSAGE_CHARS))
        .end();
  }

  private static JsonLine begin() {
    return JsonLine.object().field("version", VERSION);
  }

  private static JsonLine write(JsonLine json, Problem problem) {
    return json.field("code", problem.code().word())
        .field("severity", problem.severity().word())
        .field("message", Text.printable(problem.message(), MAX_MESSAGE_CHARS))
        .field("hint", Text.printable(problem.hint(), MAX_HINT_CHARS));
  }

  private static JsonLine write(JsonLine json, Inventory inventory) {
    json.field("postgres", inventory.version())
        .strings("physical_slots", inventory.physicalSlots())
        .strings("logical_slots", inventory.logicalSlots());
    Inventory.SlotStates states = inventory.slotStates();
    if (states != null) {
      json.name("slot_positions").open('{');
      states.positions().forEach((slot, lsn) -> json.field(slot, lsn.longValue()));
      json.close('}')
          .strings("failover_slots", states.failover())
          .strings("invalid_slots", states.invalid())
          .field("slot_limit", states.limit());
      if (!states.clients().isEmpty()) {
        // Repeating the names of the slots could exceed MAX_CHARS.
        json.strings(
            "slot_clients",
            inventory.physicalSlots().stream()
                .map(slot -> inventory.client(slot).encode())
                .toList());
      }
    }
    UnloggedTables unlogged = inventory.unlogged();
    if (unlogged != null) {
      json.field("survey", unlogged.survey())
          .strings("unlogged_tables", unlogged.names())
          .field("more_unlogged", unlogged.more());
      if (unlogged.filled()) {
        json.field("unlogged_data", true);
      }
    }
    if (inventory.settings().containsKey(Traits.PAUSE_TOLERANCE)) {
      json.field("tolerance_set", true);
    }
    SharedSettings.Report sharing = inventory.sharing();
    if (sharing != null) {
      json.field("shared_stamp", sharing.stamp()).strings("shared_unused", sharing.unused());
      write(json.name("file_settings"), sharing.file());
    }
    return write(json.name("settings"), inventory.settings());
  }

  private static JsonLine write(JsonLine json, Map<String, String> settings) {
    json.open('{');
    settings.forEach((name, value) -> {
      if (isExact(value)) {
        json.field(name, value);
      }
    });
    return json.close('}');
  }

  private static JsonLine write(JsonLine json, AgentSiteView site) {
    if (site.equals(AgentSiteView.NONE)) {
      return json;
    }
    json.field("marked", site.marked());
    if (site.lossSeconds() >= 0) {
      json.field("loss_seconds", site.lossSeconds());
    }
    if (site.primaryLost()) {
      json.field("primary_lost", true);
    }
    if (site.unasked()) {
      json.field("unasked", true);
    }
    write(json, site.received()).name("remote").open('[');
    for (AgentSiteView.Remote server : site.remote()) {
      write(json.open('{'), server.position())
          .field("name", server.name())
          .field("condition", server.condition().word())
          .field("silence", Text.printable(server.silence(), MAX_SILENCE_CHARS))
          .close('}');
    }
    return json.close(']');
  }

  private static JsonLine write(JsonLine json, Position position) {
    return json.field("timeline", position.timeline()).field("lsn", position.lsn());
  }

  /** Other servers copy a setting, so it is left out rather than truncated or cleaned. */
  private static boolean isExact(String value) {
    return Text.printable(value, MAX_MESSAGE_CHARS).equals(value);
  }

  static AgentStatus status(String value, AgentStatus fallback) {
    return read(value, Details::readStatus, fallback);
  }

  static Problem problem(String value, Problem fallback) {
    return read(value, Details::readProblem, fallback);
  }

  static Answer answer(String value, Answer fallback) {
    return read(
        value,
        json ->
            new Answer(
                Text.constant(json.text("outcome"), fallback.outcome()),
                Text.printable(json.text("message"), MAX_MESSAGE_CHARS)),
        fallback);
  }

  private static <T> T read(String value, Reader<T> reader, T fallback) {
    if (value.isEmpty()) {
      return fallback;
    }
    try {
      JsonObject json = JsonObject.parse(Bytes.utf8(value).shared());
      return json.number("version") == VERSION ? reader.read(json) : fallback;
    } catch (MalformedException _) {
      return fallback;
    }
  }

  private static AgentStatus readStatus(JsonObject json) throws MalformedException {
    List<Problem> warnings = new ArrayList<>();
    for (Object warning : json.list("warnings")) {
      warnings.add(readProblem(JsonObject.of(warning)));
    }
    Object problem = json.members().get("problem");
    Object progress = json.members().get("progress");
    Object inventory = json.members().get("inventory");
    Object site = json.members().get("site");
    return new AgentStatus(
        Text.printable(json.text("state"), MAX_STATE_CHARS),
        problem == null ? null : readProblem(JsonObject.of(problem)),
        warnings,
        progress == null ? null : readProgress(JsonObject.of(progress)),
        json.has("failover_seconds") ? json.number("failover_seconds") : Text.UNKNOWN,
        inventory == null ? Inventory.NONE : readInventory(JsonObject.of(inventory)),
        json.has("unarchived_seconds") ? json.number("unarchived_seconds") : Text.UNKNOWN,
        json.has("freezes")
            ? new NearMisses(
                json.number("freezes"), json.number("challenges"), json.number("last_near_miss"))
            : null,
        site == null ? null : readSite(JsonObject.of(site)));
  }

  private static AgentSiteView readSite(JsonObject json) throws MalformedException {
    if (!json.has("marked")) {
      return AgentSiteView.NONE;
    }
    List<AgentSiteView.Remote> remote = new ArrayList<>();
    for (Object each : json.list("remote")) {
      JsonObject server = JsonObject.of(each);
      if (Text.isName(server.text("name"))) {
        remote.add(
            new AgentSiteView.Remote(
                server.text("name"),
                Text.constant(server.text("condition"), AgentSiteView.Condition.UNKNOWN),
                readPosition(server),
                Text.printable(server.text("silence"), MAX_SILENCE_CHARS)));
      }
    }
    return new AgentSiteView(
        json.number("marked"),
        remote,
        json.has("loss_seconds") ? json.number("loss_seconds") : Text.UNKNOWN,
        readPosition(json),
        json.has("primary_lost") && json.flag("primary_lost"),
        json.has("unasked") && json.flag("unasked"));
  }

  private static Position readPosition(JsonObject json) throws MalformedException {
    return new Position(json.number("timeline"), json.number("lsn"));
  }

  private static Map<String, String> readSettings(JsonObject json, String member)
      throws MalformedException {
    Map<String, String> settings = new HashMap<>();
    JsonObject reported = JsonObject.of(json.members().getOrDefault(member, Map.of()));
    for (String name : reported.members().keySet()) {
      if (Text.isName(name) && isExact(reported.text(name))) {
        settings.put(name, reported.text(name));
      }
    }
    return settings;
  }

  private static Inventory readInventory(JsonObject json) throws MalformedException {
    Map<String, String> settings = readSettings(json, "settings");
    // BESIDE-0.9: its agents report their default as if the file had it.
    if (!json.has("tolerance_set")) {
      settings.remove(Traits.PAUSE_TOLERANCE, Traits.FORMER_DEFAULT_TOLERANCE);
    }
    return new Inventory(
        json.number("postgres"),
        json.texts("physical_slots"),
        json.texts("logical_slots"),
        settings,
        json.has("slot_positions") ? readSlotStates(json) : null,
        json.has("survey")
            ? new UnloggedTables(
                json.number("survey"),
                json.texts("unlogged_tables"),
                Boolean.TRUE.equals(json.members().get("more_unlogged")),
                Boolean.TRUE.equals(json.members().get("unlogged_data")))
            : null,
        json.has("shared_stamp")
            ? new SharedSettings.Report(
                json.number("shared_stamp"),
                readSettings(json, "file_settings"),
                json.texts("shared_unused"))
            : null);
  }

  private static Inventory.SlotStates readSlotStates(JsonObject json) throws MalformedException {
    Map<String, Long> positions = new HashMap<>();
    JsonObject reported = JsonObject.of(json.members().getOrDefault("slot_positions", Map.of()));
    for (String slot : reported.members().keySet()) {
      positions.put(slot, reported.number(slot));
    }
    Map<String, SlotClient> clients = new HashMap<>();
    List<String> slots = json.texts("physical_slots");
    List<String> encoded = json.has("slot_clients") ? json.texts("slot_clients") : List.of();
    for (int index = 0; index < Math.min(slots.size(), encoded.size()); index++) {
      clients.put(slots.get(index), SlotClient.parse(encoded.get(index)));
    }
    return new Inventory.SlotStates(
        positions,
        json.texts("failover_slots"),
        json.texts("invalid_slots"),
        json.has("slot_limit") ? json.number("slot_limit") : Inventory.MAX_SLOTS,
        clients);
  }

  private static TaskProgress readProgress(JsonObject json) throws MalformedException {
    return new TaskProgress(
        Text.constant(json.text("task"), TaskProgress.Task.OTHER),
        json.number("done"),
        json.number("total"));
  }

  private static Problem readProblem(JsonObject json) throws MalformedException {
    ProblemCode code = Text.constant(json.text("code"), ProblemCode.UNKNOWN);
    return new Problem(
        code,
        Text.constant(json.text("severity"), code.severity()),
        "",
        Text.printable(json.text("message"), MAX_MESSAGE_CHARS),
        Text.printable(json.text("hint"), MAX_HINT_CHARS));
  }
}
