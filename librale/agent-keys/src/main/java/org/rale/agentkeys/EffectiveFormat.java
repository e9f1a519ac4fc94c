package org.rale.agentkeys;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.EffectiveConfiguration.Entries;
import org.rale.agentkeys.EffectiveConfiguration.Item;
import org.rale.agentkeys.EffectiveConfiguration.Origin;
import org.rale.agentkeys.EffectiveConfiguration.Owner;
import org.rale.agentkeys.EffectiveConfiguration.Topic;
import org.rale.agentkeys.EffectiveConfiguration.Value;
import org.rale.bytes.Bytes;
import org.rale.bytes.MalformedException;
import org.rale.protocol.JsonLine;
import org.rale.protocol.JsonObject;

/** The JSON of an {@link EffectiveConfiguration}. A later release may add members. */
final class EffectiveFormat {
  private static final int VERSION = 1;
  private static final int MAX_TEXT_CHARS = 400;
  private static final int MAX_PATHS = 8;

  private EffectiveFormat() {}

  /** Gives up the longest list of entries first, since its digest still shows a difference. */
  static String encode(EffectiveConfiguration whole) {
    EffectiveConfiguration rest = whole;
    List<Topic> longestFirst = new ArrayList<>(whole.files().keySet());
    longestFirst.sort(Comparator.comparingInt(topic -> -count(whole.files().get(topic))));
    for (Topic topic : longestFirst) {
      if (fits(write(rest))) {
        break;
      }
      Map<Topic, Entries> files = new HashMap<>(rest.files());
      files.computeIfPresent(topic, (same, all) -> new Entries(all.paths(), all.digest(), null));
      rest = rest.withFiles(files);
    }
    String text = write(rest);
    return fits(text)
        ? text
        : write(
            new EffectiveConfiguration(
                rest.key(), rest.sharedVersion(), null, rest.files(), Set.of(), Set.of()));
  }

  private static int count(@Nullable Entries file) {
    List<Item> entries = file == null ? null : file.entries();
    return entries == null ? 0 : entries.size();
  }

  private static boolean fits(String text) {
    return Bytes.utf8(text).length() <= Details.MAX_CHARS;
  }

  private static String write(EffectiveConfiguration configuration) {
    JsonLine json =
        JsonLine.object()
            .field("version", VERSION)
            .field("key", configuration.key())
            .field("shared", configuration.sharedVersion())
            .strings("pending", List.copyOf(configuration.pending()))
            .strings("changing", List.copyOf(configuration.changing()));
    Map<String, Value> settings = configuration.settings();
    if (settings != null) {
      json.name("settings").open('{');
      settings.forEach((name, value) -> write(json.name(name).open('{'), value).close('}'));
      json.close('}');
    }
    configuration
        .files()
        .forEach((topic, file) -> write(json.name(Text.word(topic)).open('{'), file).close('}'));
    return json.end();
  }

  private static JsonLine write(JsonLine json, Value value) {
    json.field("value", value.text()).field("origin", Text.word(value.origin()));
    if (!value.neutral().equals(value.text())) {
      json.field("neutral", value.neutral());
    }
    if (!value.file().isEmpty()) {
      json.field("file", value.file());
    }
    return value.usual() ? json.field("usual", true) : json;
  }

  private static JsonLine write(JsonLine json, Entries file) {
    json.strings("paths", paths(file.paths())).field("digest", file.digest());
    List<Item> entries = file.entries();
    if (entries == null) {
      return json;
    }
    json.name("entries").open('[');
    for (Item entry : entries) {
      json.open('{').field("id", entry.id()).field("label", printable(entry.label()));
      if (entry.rank() != 0) {
        json.field("rank", entry.rank());
      }
      if (entry.owner() != Owner.ADMINISTRATOR) {
        json.field("owner", Text.word(entry.owner()));
      }
      json.close('}');
    }
    return json.close(']');
  }

  static @Nullable EffectiveConfiguration parse(String text) {
    if (text.isEmpty()) {
      return null;
    }
    try {
      JsonObject json = JsonObject.parse(Bytes.utf8(text).shared());
      return json.number("version") == VERSION ? read(json) : null;
    } catch (MalformedException _) {
      return null;
    }
  }

  private static EffectiveConfiguration read(JsonObject json) throws MalformedException {
    Map<Topic, Entries> files = new HashMap<>();
    for (Topic topic : Topic.values()) {
      Object file = json.members().get(Text.word(topic));
      if (file != null) {
        files.put(topic, readEntries(JsonObject.of(file)));
      }
    }
    Object settings = json.members().get("settings");
    return new EffectiveConfiguration(
        json.text("key"),
        json.number("shared"),
        settings == null ? null : readSettings(JsonObject.of(settings)),
        files,
        Set.copyOf(json.texts("pending")),
        Set.copyOf(json.texts("changing")));
  }

  private static Map<String, Value> readSettings(JsonObject json) throws MalformedException {
    Map<String, Value> settings = new HashMap<>();
    for (Map.Entry<String, Object> each : json.members().entrySet()) {
      JsonObject value = JsonObject.of(each.getValue());
      String text = printable(value.text("value"));
      if (EffectiveConfiguration.isName(each.getKey())) {
        settings.put(
            each.getKey(),
            new Value(
                text,
                value.has("neutral") ? printable(value.text("neutral")) : text,
                Text.constant(value.text("origin"), Origin.FILE),
                value.has("usual") && value.flag("usual"),
                value.has("file") ? printable(value.text("file")) : ""));
      }
    }
    return settings;
  }

  private static Entries readEntries(JsonObject json) throws MalformedException {
    List<Item> entries = null;
    if (json.has("entries")) {
      entries = new ArrayList<>();
      for (Object each : json.list("entries")) {
        JsonObject entry = JsonObject.of(each);
        entries.add(
            new Item(
                entry.text("id"),
                printable(entry.text("label")),
                entry.has("rank") ? entry.number("rank") : 0,
                Text.constant(entry.has("owner") ? entry.text("owner") : "", Owner.ADMINISTRATOR)));
      }
    }
    return new Entries(paths(json.texts("paths")), printable(json.text("digest")), entries);
  }

  private static List<String> paths(List<String> paths) {
    return paths.stream().limit(MAX_PATHS).map(EffectiveFormat::printable).toList();
  }

  private static String printable(String text) {
    return Text.printable(text, MAX_TEXT_CHARS);
  }
}
