package org.rale.pg.host;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rale.agentkeys.SettingLine;

/**
 * Edits postgresql.auto.conf directly, because ALTER SYSTEM needs a running server, and catalogs
 * that users can lock.
 */
public final class AutoConf {
  /** Before a setting's name, it makes the name of the note that {@link #manage} leaves. */
  private static final String NOTE = "rale.";

  /** The settings that rale-pg writes without a note. */
  private static final Set<String> OWN =
      Set.of("primary_conninfo", "synchronous_standby_names", "wal_log_hints", "full_page_writes");

  /** Lists rale-pg's slots, since others may use the same prefix. */
  public static final String SLOTS = "rale.slots";

  /** Lists the physical slots of other clients that have been on both a primary and a standby. */
  public static final String COPIED_SLOTS = "rale.copied_slots";

  /** Lists the physical slots whose clients have been seen to follow a primary. */
  public static final String FOLLOWING_SLOTS = "rale.following_slots";

  /** Lists those of {@link #FOLLOWING_SLOTS} whose clients no longer make progress. */
  public static final String STALLED_SLOTS = "rale.stalled_slots";

  private final Path file;
  private final AutoConfWriter writer;
  private volatile Parsed parsed = new Parsed("", new ConcurrentHashMap<>());

  private record Parsed(String text, Map<String, String> values) {}

  public AutoConf(Path dataDirectory) {
    this.file = dataDirectory.resolve("postgresql.auto.conf");
    this.writer = new AutoConfWriter(file);
  }

  public Path file() {
    return file;
  }

  /** Returns the lines that rale-pg has not written, in Latin-1. */
  public String usersLines() throws IOException {
    return lines(writer.read(), /* own= */ false);
  }

  /**
   * Replaces {@link #usersLines}, unless they differ from the expected ones. The agent's lines
   * stay, because safety depends on them.
   *
   * @return what {@link #usersLines} returns now; empty if the user has changed them meanwhile
   */
  public synchronized Optional<String> replaceUsersLines(String expected, String replacement)
      throws IOException {
    UnaryOperator<String> replace = text -> replacement + lines(text, /* own= */ true);
    writer.edit(
        text -> lines(text, /* own= */ false).equals(expected) ? replace.apply(text) : text);
    String text = writer.read();
    return Optional.of(lines(text, /* own= */ false))
        .filter(lines(replace.apply(text), /* own= */ false)::equals);
  }

  /** Lets ALTER SYSTEM work again after an agent was killed in the middle of a write. */
  public synchronized void removeStaleLock() throws IOException {
    writer.removeStaleLock();
  }

  private static String lines(String text, boolean own) {
    StringBuilder selected = new StringBuilder();
    for (String line : text.split("\n")) {
      String name = SettingLine.nameOf(line);
      boolean isOwn =
          OWN.contains(name)
              || name.startsWith(NOTE)
              || (!name.isEmpty() && text.contains(NOTE + name) && isManaged(text, name));
      if (isOwn == own) {
        selected.append(line).append('\n');
      }
    }
    return selected.toString();
  }

  /** Returns the value that the file gives a setting; null if it has none. */
  public @Nullable String get(String name) {
    return valueIn(Disk.read(file), name);
  }

  /**
   * Like {@link #get}, but empty if the file has no value, and cheap enough for every poll.
   *
   * @throws IOException if the file is missing or unreadable
   */
  public String require(String name) throws IOException {
    String text = Files.readString(file, StandardCharsets.ISO_8859_1);
    Parsed last = parsed;
    if (!last.text().equals(text)) {
      last = new Parsed(text, new ConcurrentHashMap<>());
      parsed = last;
    }
    return last.values()
        .computeIfAbsent(name, key -> Objects.requireNonNullElse(valueIn(text, key), ""));
  }

  private static @Nullable String valueIn(String text, String name) {
    String value = null;
    for (SettingLine line : SettingLine.in(text)) {
      if (line.name().equalsIgnoreCase(name)) {
        value = line.value();
      }
    }
    return value;
  }

  /** Sets a value atomically and durably. Nothing is written if the file has it already. */
  public synchronized void set(String name, String value) throws IOException {
    writer.edit(
        text -> inLatin1(value).equals(valueIn(text, name)) ? text : with(text, name, value));
  }

  /** Removes a value, whoever has set it. */
  public synchronized void remove(String name) throws IOException {
    writer.edit(text -> with(with(text, name, null), NOTE + name, null));
  }

  /**
   * Sets values that rale-pg may withdraw later, and returns whether the file has changed. An empty
   * value withdraws, and so does any value if the user has set one. A note beside each tells it
   * from the user's values; the note is a setting, because ALTER SYSTEM removes comments. It ends
   * with | if an empty value was replaced.
   */
  public synchronized boolean manage(Map<String, String> values) throws IOException {
    return writer.edit(before -> {
      String text = before;
      for (Map.Entry<String, String> each : values.entrySet()) {
        text = managing(text, each.getKey(), each.getValue());
      }
      return text;
    });
  }

  /** Treats a setting as if {@link #manage} had set it, provided that it has this value. */
  synchronized void adopt(String name, String value) throws IOException {
    if (!require(NOTE + name).replace("|", "").equals(value)) {
      writer.edit(
          text -> value.equals(valueIn(text, name)) ? with(text, NOTE + name, value) : text);
    }
  }

  private static String managing(String text, String name, String value) {
    String users = usersValue(text, name);
    if (value.isEmpty() || (users != null && !users.isEmpty())) {
      return with(isManaged(text, name) ? with(text, name, users) : text, NOTE + name, null);
    }
    return value.equals(valueIn(text, name))
        ? text
        : with(with(text, name, value), NOTE + name, users == null ? value : value + "|");
  }

  /** Returns whether the setting has its value from {@link #manage}. */
  public boolean isManaged(String name) {
    return isManaged(Disk.read(file), name);
  }

  private static boolean isManaged(String text, String name) {
    String note = valueIn(text, NOTE + name);
    return note != null && note.replace("|", "").equals(valueIn(text, name));
  }

  /** Returns what {@link #get} would without {@link #manage}. */
  public @Nullable String usersValue(String name) {
    return usersValue(Disk.read(file), name);
  }

  private static @Nullable String usersValue(String text, String name) {
    if (!isManaged(text, name)) {
      return valueIn(text, name);
    }
    return String.valueOf(valueIn(text, NOTE + name)).endsWith("|") ? "" : null;
  }

  /** Returns the text with this value for a setting, or with none if it is null. */
  private static String with(String text, String name, @Nullable String value) {
    String rest = SettingLine.remove(text, "(?i)" + Pattern.quote(name));
    if (value == null) {
      return rest;
    }
    String line = SettingLine.format(name, value) + "\n";
    return rest + (rest.isEmpty() || rest.endsWith("\n") ? "" : "\n") + inLatin1(line);
  }

  /** Returns a text as it is read from the file. */
  private static String inLatin1(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }

  /** Returns the slots that rale-pg has created. */
  public List<String> ownSlots() {
    return names(SLOTS, "rale_[a-z0-9_]+");
  }

  /** Returns {@link #COPIED_SLOTS}. On a standby these are copies, and on a primary originals. */
  public List<String> copiedSlots() {
    return names(COPIED_SLOTS, "[a-z0-9_]+");
  }

  public List<String> followingSlots() {
    return names(FOLLOWING_SLOTS, "[a-z0-9_]+");
  }

  public List<String> stalledSlots() {
    return names(STALLED_SLOTS, "[a-z0-9_]+");
  }

  private List<String> names(String setting, String pattern) {
    return Stream.of(Objects.requireNonNullElse(get(setting), "").split(","))
        .filter(name -> name.matches(pattern))
        .toList();
  }

  /** Removes what only works with an agent. A standby keeps its primary_conninfo and its delay. */
  public synchronized void release(boolean standby) throws IOException {
    String source = standby ? get("primary_conninfo") : null;
    writer.edit(text -> {
      String rest = with(lines(text, /* own= */ false), "wal_log_hints", "on");
      if (standby && isManaged(text, ApplyDelay.NAME)) {
        rest = with(rest, ApplyDelay.NAME, valueIn(text, ApplyDelay.NAME));
      }
      return with(rest, "primary_conninfo", source);
    });
  }

  /** Replaces a text wherever it occurs. */
  public synchronized void replaceAll(String target, String replacement) throws IOException {
    writer.edit(text -> text.replace(target, replacement));
  }
}
